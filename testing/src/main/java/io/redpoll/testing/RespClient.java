package io.redpoll.testing;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// A RESP client for tests, which shows replies as text in the format of [ReplyReader].
public final class RespClient implements AutoCloseable {
    /// Long enough for a large reply on a busy machine.
    private static final int TIMEOUT_MS = 60_000;

    private final Socket socket;
    private final InputStream in;
    private final ReplyReader replies;

    public RespClient(int port) throws IOException {
        this(InetAddress.getLoopbackAddress(), port);
    }

    public RespClient(InetAddress address, int port) throws IOException {
        this(new Socket(address, port));
    }

    /// A client that uses an existing connection, for instance one with TLS. Closing the client closes the
    /// connection.
    public RespClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MS);
        in = new BufferedInputStream(socket.getInputStream());
        replies = new ReplyReader(in, StandardCharsets.UTF_8);
    }

    /// Sends a command and returns its reply.
    public String ask(String line) throws IOException {
        send(line);
        return read();
    }

    /// Sends a command whose reply is a string, and returns its bytes.
    public byte[] askBytes(String line) throws IOException {
        send(line);
        return in.readNBytes(Integer.parseInt(replies.line().substring(1)) + 2);
    }

    /// Returns a numeric field of INFO.
    public long info(String field) throws IOException {
        var text = new String(askBytes("INFO"), StandardCharsets.UTF_8);
        return text.lines()
                .filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1)))
                .findFirst()
                .orElseThrow(() -> new AssertionError("INFO has no " + field + ": " + text));
    }

    /// Sends inline commands in one piece; `\r\n` separates them.
    public void sendInline(String lines) throws IOException {
        sendRaw((lines + "\r\n").getBytes(StandardCharsets.UTF_8));
    }

    /// Sends a command, with arguments separated by blanks; an argument in double quotes may contain blanks and `\n`,
    /// `\r`, `\xhh`.
    public void send(String line) throws IOException {
        var words = words(line);
        var out = new ByteArrayOutputStream();
        out.writeBytes(("*" + words.size() + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
        for (var word : words) {
            out.writeBytes(("$" + word.length + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
            out.writeBytes(word);
            out.write('\r');
            out.write('\n');
        }
        sendRaw(out.toByteArray());
    }

    public void sendRaw(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    private static List<byte[]> words(String line) {
        var words = new ArrayList<byte[]>();
        var word = new ByteArrayOutputStream();
        boolean inWord = false;
        boolean quoted = false;
        for (int i = 0; i < line.length(); i++) {
            char next = line.charAt(i);
            if (next == '"') {
                quoted = !quoted;
                inWord = true;
            } else if (quoted && next == '\\') {
                i++;
                switch (line.charAt(i)) {
                    case 'n' -> word.write('\n');
                    case 'r' -> word.write('\r');
                    case 'x' -> {
                        word.write(Integer.parseInt(line.substring(i + 1, i + 3), 16));
                        i += 2;
                    }
                    default -> word.write(line.charAt(i));
                }
            } else if (next == ' ' && !quoted) {
                if (inWord) {
                    words.add(word.toByteArray());
                    word.reset();
                    inWord = false;
                }
            } else {
                word.writeBytes(String.valueOf(next).getBytes(StandardCharsets.UTF_8));
                inWord = true;
            }
        }
        if (inWord) {
            words.add(word.toByteArray());
        }
        return words;
    }

    /// Reads the next reply or message; `(closed)` if the server has closed the connection, `(nothing)` after a
    /// timeout.
    public String read() throws IOException {
        try {
            return replies.next();
        } catch (SocketTimeoutException e) {
            return "(nothing)";
        } catch (IOException e) {
            return "(closed)";
        }
    }

    /// Reads the next reply, of any size, without storing it.
    ///
    /// @return total length of the strings in it
    public long skip() throws IOException {
        return ReplyReader.skip(in);
    }

    /// Whether nothing more arrives within this time.
    public boolean isSilent(int ms) throws IOException {
        socket.setSoTimeout(ms);
        try {
            in.mark(1);
            boolean silent = in.read() < 0;
            in.reset();
            return silent;
        } catch (SocketTimeoutException e) {
            return true;
        } finally {
            socket.setSoTimeout(TIMEOUT_MS);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
