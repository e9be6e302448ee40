package io.redpoll.cli.connection;

import io.netty.handler.ssl.JdkSslContext;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.DefaultJedisSocketFactory;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/// One RESP connection to a node or a sentinel.
public final class RespClient implements AutoCloseable {
    private static final int TIMEOUT_MS = 5_000;

    /// The timeout for a reply grows by a second for each 10 MiB that were sent.
    private static final int BYTES_PER_SECOND_MIN = 10 << 20;

    private final HostAndPort address;
    private final SocketSource sockets;
    private final Connection connection;
    private int timeoutMs;

    /// Creates the socket for Jedis and keeps a reference to it, to stream large commands, which Jedis cannot send in
    /// parts.
    private static final class SocketSource extends DefaultJedisSocketFactory {
        private final redis.clients.jedis.HostAndPort address;
        private final @Nullable JdkSslContext tls;
        private @Nullable Socket socket;

        SocketSource(redis.clients.jedis.HostAndPort address, JedisClientConfig config, @Nullable JdkSslContext tls) {
            super(address, config);
            this.address = address;
            this.tls = tls;
        }

        @Override
        public Socket createSocket() {
            var made = encrypted(super.createSocket());
            socket = made;
            return made;
        }

        private Socket encrypted(Socket plain) {
            try {
                return tls == null
                        ? plain
                        : tls.context()
                                .getSocketFactory()
                                .createSocket(plain, address.getHost(), address.getPort(), true);
            } catch (IOException e) {
                throw new JedisConnectionException(e);
            }
        }

        OutputStream output() throws IOException {
            return new BufferedOutputStream(Objects.requireNonNull(socket).getOutputStream(), 1 << 16);
        }
    }

    /// @throws NoAnswerException if there is no answer
    /// @throws OperatorException if the password is refused
    public RespClient(HostAndPort address, Credentials credentials) {
        this(address, credentials, TIMEOUT_MS);
    }

    /// @param timeoutMs the timeout for connecting and for each reply
    public RespClient(HostAndPort address, Credentials credentials, int timeoutMs) {
        this.address = address;
        this.timeoutMs = timeoutMs;
        var config = DefaultJedisClientConfig.builder()
                .serverDefaultProtocol()
                .autoNegotiateProtocol(false)
                .timeoutMillis(timeoutMs)
                .clientSetInfoConfig(ClientSetInfoConfig.DISABLED);
        if (credentials.password() != null) {
            config.user(credentials.user()).password(credentials.password());
        }
        sockets = new SocketSource(
                new redis.clients.jedis.HostAndPort(address.host(), address.port()), config.build(), credentials.tls());
        try {
            connection = new Connection(sockets, config.build());
            connection.connect();
        } catch (JedisException e) {
            throw unreachable(e);
        }
    }

    /// Sends a command and waits for its reply.
    ///
    /// @return a `String`, a `Long`, a list of replies, or null for nil; an error reply is returned as text that
    ///     begins with `(error)`, as in redis-cli
    @Nullable
    public Object call(List<String> words) {
        var name = words.getFirst().getBytes(StandardCharsets.UTF_8);
        var arguments = new CommandArguments(() -> name);
        words.stream().skip(1).forEach(arguments::add);
        try {
            return decoded(connection.executeCommand(arguments));
        } catch (JedisConnectionException e) {
            throw unreachable(e);
        } catch (JedisDataException e) {
            return "(error) " + e.getMessage();
        }
    }

    /// Like [#call(List)], but arguments and replies may be binary: each string of the reply is a `byte[]`.
    ///
    /// @param timeoutMs the timeout for the reply
    @Nullable
    public Object callBytes(int timeoutMs, List<byte[]> words) {
        var arguments = new CommandArguments(words::getFirst);
        words.stream().skip(1).forEach(arguments::add);
        try {
            connection.setSoTimeout(timeoutMs);
            return connection.executeCommand(arguments);
        } catch (JedisConnectionException e) {
            throw unreachable(e);
        } catch (JedisDataException e) {
            return "(error) " + e.getMessage();
        }
    }

    /// Sends a command without waiting for its reply, which [#replies(int)] returns.
    public void send(byte[]... words) {
        var arguments = new CommandArguments(() -> words[0]);
        for (int i = 1; i < words.length; i++) {
            arguments.add(words[i]);
        }
        try {
            connection.sendCommand(arguments);
        } catch (JedisConnectionException e) {
            throw unreachable(e);
        }
    }

    /// Writes an argument of a command.
    public interface Word {
        void write(OutputStream out) throws IOException;
    }

    /// Like [#send(byte[]...)], with a large argument that is never in memory as a whole.
    ///
    /// @param bytes size of the large argument
    public void send(List<byte[]> before, long bytes, Word large, List<byte[]> behind) {
        try {
            connection.getMany(0); // sends all buffered commands
            connection.setSoTimeout(timeoutMs + (int) (bytes / (BYTES_PER_SECOND_MIN / 1000)));
            var out = sockets.output();
            write(out, "*" + (before.size() + 1 + behind.size()));
            for (var word : before) {
                write(out, word);
            }
            write(out, "$" + bytes);
            large.write(out);
            write(out, "");
            for (var word : behind) {
                write(out, word);
            }
            out.flush();
        } catch (IOException e) {
            throw unreachable(new JedisConnectionException(e));
        } catch (JedisConnectionException e) {
            throw unreachable(e);
        }
    }

    private static void write(OutputStream out, byte[] word) throws IOException {
        write(out, "$" + word.length);
        out.write(word);
        write(out, "");
    }

    private static void write(OutputStream out, String line) throws IOException {
        out.write((line + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    /// Reads the next `count` replies, each in the format of [#call(List)].
    public List<@Nullable Object> replies(int count) {
        try {
            var replies = new ArrayList<@Nullable Object>();
            connection.getMany(count).forEach(reply -> replies.add(decoded(reply)));
            return replies;
        } catch (JedisConnectionException e) {
            throw unreachable(e);
        }
    }

    /// Reads the next `count` replies, and checks only whether they are errors.
    ///
    /// @param refused called with the zero-based index and the text of each error
    void requireReplies(int count, ObjIntConsumer<String> refused) {
        try {
            var replies = connection.getMany(count);
            for (int i = 0; i < count; i++) {
                if (replies.get(i) instanceof JedisDataException error) {
                    refused.accept(String.valueOf(error.getMessage()), i);
                }
            }
        } catch (JedisConnectionException e) {
            throw unreachable(e);
        }
    }

    /// Sends a command after which the server streams data that is not RESP replies, and returns the socket for reading
    /// that data.
    ///
    /// Closing this client closes the socket.
    public Socket handOver(List<String> words) {
        return handOver(words.stream()
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new));
    }

    /// Like [#handOver(List)], but the arguments may be binary.
    public Socket handOver(byte[]... words) {
        try {
            send(words);
            connection.getMany(0); // sends all buffered commands
            return Objects.requireNonNull(sockets.socket);
        } catch (JedisConnectionException e) {
            throw unreachable(e);
        }
    }

    /// Sets the timeout for replies; initially 5 seconds.
    void timeoutMs(int ms) {
        timeoutMs = ms;
        connection.setSoTimeout(ms);
    }

    public HostAndPort address() {
        return address;
    }

    /// The value of a directive; null if the server has no such directive.
    @Nullable
    public String config(String directive) {
        if (call(List.of("CONFIG", "GET", directive)) instanceof List<?> pair
                && pair.size() == 2
                && pair.get(1) instanceof String value) {
            return value;
        }
        return null;
    }

    private static @Nullable Object decoded(@Nullable Object reply) {
        return switch (reply) {
            case byte[] bytes -> new String(bytes, StandardCharsets.UTF_8);
            case List<?> list -> {
                var decoded = new ArrayList<@Nullable Object>();
                list.forEach(element -> decoded.add(decoded(element)));
                yield decoded;
            }
            case JedisDataException error -> "(error) " + error.getMessage();
            case null, default -> reply;
        };
    }

    private OperatorException unreachable(JedisException e) {
        Throwable root = e;
        while (root.getCause() != null || root.getSuppressed().length > 0) {
            root = root.getCause() != null ? root.getCause() : root.getSuppressed()[0];
        }
        String reason = String.valueOf(root.getMessage());
        return root instanceof JedisDataException
                ? new OperatorException(address.display() + ": " + reason)
                : new NoAnswerException(address.display() + " does not answer: " + reason.toLowerCase(Locale.ROOT));
    }

    @Override
    public void close() {
        connection.close();
    }
}
