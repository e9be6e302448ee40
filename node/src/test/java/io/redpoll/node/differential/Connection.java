package io.redpoll.node.differential;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// A connection to one of the compared servers. Arguments are encoded in Latin-1, like the strings of a [Reply].
final class Connection implements AutoCloseable {
    private static final int TIMEOUT_MS = 60_000;

    private final Socket socket;
    private final InputStream in;

    Connection(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MS);
        in = new BufferedInputStream(socket.getInputStream());
    }

    Reply ask(String... words) throws IOException {
        send(List.of(Command.of(words)));
        return read();
    }

    /// Sends commands in one piece.
    void send(List<Command> commands) throws IOException {
        var out = new ByteArrayOutputStream();
        for (var command : commands) {
            out.writeBytes(latin("*" + command.words().size() + "\r\n"));
            for (var word : command.words()) {
                out.writeBytes(latin("$" + word.length() + "\r\n" + word + "\r\n"));
            }
        }
        out.writeTo(socket.getOutputStream());
    }

    private static byte[] latin(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    Reply read() throws IOException {
        return Reply.read(in);
    }

    /// Whether unread data has arrived.
    boolean hasMore() throws IOException {
        return in.available() > 0;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
