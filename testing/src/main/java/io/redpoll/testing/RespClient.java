package io.redpoll.testing;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// A RESP client for tests, which returns replies as text in the format of [ReplyReader], or with their types.
public final class RespClient implements AutoCloseable {
    /// Long enough for a large reply on a busy machine.
    private static final int TIMEOUT_MS = 60_000;

    private final Socket socket;
    private final InputStream in;
    private final ReplyReader replies;
    private final Charset charset;

    public RespClient(int port) throws IOException {
        this(InetAddress.getLoopbackAddress(), port);
    }

    public RespClient(InetAddress address, int port) throws IOException {
        this(new Socket(address, port));
    }

    /// A client that uses an existing connection, for instance one with TLS. Closing the client closes the
    /// connection.
    public RespClient(Socket socket) throws IOException {
        this(socket, StandardCharsets.UTF_8, TIMEOUT_MS);
    }

    /// @param charset for the strings of replies, and for the arguments of [#sendAll(List)]
    /// @param timeoutMs for each read; 0 for none
    public RespClient(Socket socket, Charset charset, int timeoutMs) throws IOException {
        this.socket = socket;
        this.charset = charset;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(timeoutMs);
        in = new BufferedInputStream(socket.getInputStream());
        replies = new ReplyReader(in, charset);
    }

    /// A client of a local port for which each character of a string is one byte.
    public static RespClient latin1(int port, int timeoutMs) throws IOException {
        return new RespClient(
                new Socket(InetAddress.getLoopbackAddress(), port), StandardCharsets.ISO_8859_1, timeoutMs);
    }

    /// Sends a command and returns its reply.
    public String ask(String line) throws IOException {
        send(line);
        return read();
    }

    /// Sends a command and returns its reply with its types.
    public Reply askReply(String... words) throws IOException {
        sendAll(List.of(List.of(words)));
        return readReply();
    }

    /// Sends a command whose reply is a string, and returns its bytes.
    public byte[] askBytes(String line) throws IOException {
        send(line);
        return in.readNBytes(Integer.parseInt(replies.readLine().substring(1)) + 2);
    }

    /// Returns a numeric field of INFO.
    public long infoNumber(String field) throws IOException {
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
        sendRaw(RespCommands.encodeWords(splitWords(line)));
    }

    /// Sends commands in one piece. Each is a list of words.
    public void sendAll(List<List<String>> commands) throws IOException {
        var out = new ByteArrayOutputStream();
        for (var words : commands) {
            out.writeBytes(RespCommands.encodeWords(
                    words.stream().map(word -> word.getBytes(charset)).toList()));
        }
        sendRaw(out.toByteArray());
    }

    public void sendRaw(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    private static List<byte[]> splitWords(String line) {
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
            return replies.readAsText();
        } catch (SocketTimeoutException e) {
            return "(nothing)";
        } catch (IOException e) {
            return "(closed)";
        }
    }

    /// Reads the next reply or message with its types. Unlike [#read()], it throws if none arrives.
    public Reply readReply() throws IOException {
        return replies.read();
    }

    /// Whether unread data has arrived.
    public boolean hasData() throws IOException {
        return in.available() > 0;
    }

    /// Waits for the next byte. Returns true if the server closes the connection instead of sending one.
    public boolean isClosedByServer() throws IOException {
        try {
            return in.read() < 0;
        } catch (SocketException reset) {
            return true;
        }
    }

    /// Reads the next reply, of any size, without storing it.
    ///
    /// @return total length of the strings in it
    public long skipReply() throws IOException {
        return ReplyReader.skipReply(in);
    }

    /// Whether nothing more arrives within this time.
    public boolean isSilentFor(int ms) throws IOException {
        int timeoutMs = socket.getSoTimeout();
        socket.setSoTimeout(ms);
        try {
            in.mark(1);
            boolean silent = in.read() < 0;
            in.reset();
            return silent;
        } catch (SocketTimeoutException e) {
            return true;
        } finally {
            socket.setSoTimeout(timeoutMs);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
