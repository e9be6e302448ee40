package io.redpoll.node.replication;

import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.RespCommands;
import java.io.IOException;
import java.io.UncheckedIOException;

/// A [RespClient] without checked exceptions, which shows replies without their types: `[a, b]`, `nil`.
public final class TestClient implements AutoCloseable {
    private static final int TIMEOUT_MS = 20_000;

    private final RespClient client;

    public TestClient(int port) {
        client = unchecked(() -> RespClient.latin1(port, TIMEOUT_MS));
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
        return unchecked(client::hasData);
    }

    /// Waits for the next byte. Returns true if the node closes the connection instead of sending one.
    boolean isClosedByNode() {
        return unchecked(client::isClosedByServer);
    }

    public String read() {
        return unchecked(() -> text(client.readReply()));
    }

    private static String text(Reply reply) {
        return switch (reply.type()) {
            case '+', '-', ':', '$' -> reply.text();
            case Reply.NIL -> reply.text().equals("*") ? "[]" : "nil";
            case '*' -> reply.items().stream().map(TestClient::text).toList().toString();
            default -> throw new IllegalStateException(reply.toString());
        };
    }

    private interface Step<T> {
        T run() throws IOException;
    }

    private static <T> T unchecked(Step<T> step) {
        try {
            return step.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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
