package io.redpoll.node.replication;

import io.redpoll.testing.RespCommands;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;

/// A connection that sends commands and reads each reply as a line of text: arrays as `[a, b]`, nil as `nil`.
public final class TestClient implements AutoCloseable {
    private final Socket socket;
    private final DataInputStream in;

    public TestClient(int port) {
        try {
            socket = new Socket(InetAddress.getLoopbackAddress(), port);
            socket.setSoTimeout(20_000);
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends a command, whose arguments are separated by spaces.
    String call(String command) {
        send(command);
        return read();
    }

    /// Sends commands in one write.
    public void send(String... commands) {
        try {
            socket.getOutputStream().write(RespCommands.encode(commands));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Whether there is data that was not read yet.
    boolean hasReply() {
        try {
            return in.available() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Waits for the next byte. Returns true if the node closes the connection instead of sending one.
    boolean isClosedByNode() {
        try {
            return in.read() < 0;
        } catch (SocketException reset) {
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String read() {
        try {
            var line = line();
            return switch (line.charAt(0)) {
                case '+', '-', ':' -> line.substring(1);
                case '$' -> bulk(Integer.parseInt(line.substring(1)));
                case '*' -> array(Integer.parseInt(line.substring(1)));
                default -> throw new IllegalStateException(line);
            };
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String line() throws IOException {
        var text = new StringBuilder();
        for (int next = in.readUnsignedByte(); next != '\n'; next = in.readUnsignedByte()) {
            if (next != '\r') {
                text.append((char) next);
            }
        }
        return text.toString();
    }

    private String bulk(int length) throws IOException {
        if (length < 0) {
            return "nil";
        }
        var bytes = new byte[length + 2];
        in.readFully(bytes);
        return new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
    }

    private String array(int count) {
        var items = new ArrayList<String>();
        for (int i = 0; i < count; i++) {
            items.add(read());
        }
        return items.toString();
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
