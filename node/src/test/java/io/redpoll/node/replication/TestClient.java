package io.redpoll.node.replication;

import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.RespCommands;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/// A [RespClient] without checked exceptions, which shows replies without their types: `[a, b]`, `nil`.
public final class TestClient implements AutoCloseable {
    private static final int TIMEOUT_MS = 20_000;

    private final RespClient client;

    public TestClient(int port) {
        try {
            var socket = new Socket(InetAddress.getLoopbackAddress(), port);
            client = new RespClient(socket, StandardCharsets.ISO_8859_1, TIMEOUT_MS);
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
            client.sendRaw(RespCommands.encode(commands));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Whether there is data that was not read yet.
    boolean hasReply() {
        try {
            return client.hasData();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Waits for the next byte. Returns true if the node closes the connection instead of sending one.
    boolean isClosedByNode() {
        try {
            return client.isClosedByServer();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String read() {
        try {
            return text(client.readReply());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String text(Reply reply) {
        return switch (reply.type()) {
            case '+', '-', ':', '$' -> reply.text();
            case Reply.NIL -> reply.text().equals("*") ? "[]" : "nil";
            case '*' -> reply.items().stream().map(TestClient::text).toList().toString();
            default -> throw new IllegalStateException(reply.toString());
        };
    }

    @Override
    public void close() {
        try {
            client.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
