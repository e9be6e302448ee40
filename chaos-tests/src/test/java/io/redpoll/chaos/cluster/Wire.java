package io.redpoll.chaos.cluster;

import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A [RespClient] for a server under test, which returns replies as Java values. It does not follow redirections
/// or hide errors.
public final class Wire implements AutoCloseable {
    /// An error reply, without its `-`.
    public record Failure(String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final RespClient client;

    public Wire(String host, int port) throws IOException {
        var socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(host, port), (int) TIMEOUT.toMillis());
            client = new RespClient(socket, StandardCharsets.UTF_8, (int) TIMEOUT.toMillis());
        } catch (IOException failed) {
            socket.close();
            throw failed;
        }
    }

    public Wire(ClusterServer member) throws IOException {
        this(member.host(), member.port());
    }

    /// Sends one command on a new connection.
    public static @Nullable Object ask(ClusterServer member, String... command) throws IOException {
        try (var wire = new Wire(member)) {
            return wire.ask(command);
        }
    }

    /// Sends a command and returns its reply: a String, a Long, a List of replies, a [Failure], or null.
    public @Nullable Object ask(String... command) throws IOException {
        send(List.of(List.of(command)));
        return read();
    }

    /// Like [#ask(String...)], for a reply that is a single string.
    public String text(String... command) throws IOException {
        return String.valueOf(ask(command));
    }

    /// Sends commands as one pipeline, without waiting for [their replies][#read()].
    public void send(List<List<String>> commands) throws IOException {
        client.sendAll(commands);
    }

    /// Reads the next reply, as [#ask(String...)] returns it.
    public @Nullable Object read() throws IOException {
        return value(client.readReply());
    }

    private static @Nullable Object value(Reply reply) throws IOException {
        return switch (reply.type()) {
            case '+', '$' -> reply.text();
            case '-' -> new Failure(reply.text());
            case ':' -> reply.number();
            case Reply.NIL -> null;
            case '*' -> {
                var elements = new ArrayList<@Nullable Object>();
                for (var item : reply.items()) {
                    elements.add(value(item));
                }
                yield elements;
            }
            default -> throw new IOException("not RESP2: " + reply);
        };
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
