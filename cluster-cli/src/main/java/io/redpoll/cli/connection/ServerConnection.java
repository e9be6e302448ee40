package io.redpoll.cli.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.ssl.JdkSslContext;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.proto.resp.ReplyReader.Status;
import io.redpoll.proto.resp.RespClient;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/// A [RespClient] that logs in to a node or a sentinel, and reports each failure as a [NoAnswerException].
public final class ServerConnection implements AutoCloseable {
    private static final int TIMEOUT_MS = 5_000;
    private static final RespClient.Buffers BUFFER_SIZES = new RespClient.Buffers(8 << 10, 8 << 10);

    /// The timeout for a reply grows by a second for each 10 MiB that were sent.
    private static final int UPLOAD_BYTES_PER_SECOND_MIN = 10 << 20;

    private final HostAndPort address;
    private final RespClient client;
    private int timeoutMs;

    /// After a failure, the next reply might belong to an earlier command.
    private boolean isBroken;

    /// @throws NoAnswerException if there is no answer
    /// @throws OperatorException if the password is refused
    public ServerConnection(HostAndPort address, Credentials credentials) {
        this(address, credentials, TIMEOUT_MS);
    }

    /// @param timeoutMs the timeout for connecting and for each reply
    public ServerConnection(HostAndPort address, Credentials credentials, int timeoutMs) {
        this.address = address;
        this.timeoutMs = timeoutMs;
        var tls = credentials.tlsContext();
        try {
            client = connect(address, tls, timeoutMs);
        } catch (IOException | IllegalArgumentException e) {
            throw markBroken(e);
        }
        try {
            login(credentials.user(), credentials.password());
        } catch (OperatorException e) {
            client.close();
            throw e;
        }
    }

    private static RespClient connect(HostAndPort address, @Nullable JdkSslContext tls, int timeoutMs)
            throws IOException {
        var socket = connectToAnyIpAddress(address, timeoutMs);
        if (tls != null) {
            socket = tls.context().getSocketFactory().createSocket(socket, address.host(), address.port(), true);
        }
        return new RespClient(socket, socket.getInputStream(), socket.getOutputStream(), BUFFER_SIZES);
    }

    /// Tries all IP addresses of the host, in random order.
    private static Socket connectToAnyIpAddress(HostAndPort address, int timeoutMs) throws IOException {
        var ipAddresses = Arrays.asList(InetAddress.getAllByName(address.host()));
        Collections.shuffle(ipAddresses);
        var failures = new ArrayList<IOException>();
        for (var candidate : ipAddresses) {
            var target = new InetSocketAddress(candidate, address.port());
            var socket = new Socket();
            try {
                socket.setReuseAddress(true);
                socket.setKeepAlive(true);
                socket.setTcpNoDelay(true);
                socket.setSoLinger(true, 0);
                socket.setSoTimeout(timeoutMs);
                socket.connect(target, timeoutMs);
                return socket;
            } catch (IOException e) {
                socket.close();
                failures.add(e);
            }
        }
        throw failures.getFirst();
    }

    private void login(@Nullable String user, @Nullable String password) {
        if (password != null) {
            send(encodeArguments(user == null ? List.of("AUTH", password) : List.of("AUTH", user, password)));
            readRepliesAndReportErrors(1, (error, _) -> {
                throw new OperatorException(address.displayText() + ": " + error);
            });
        }
    }

    /// Sends a command and waits for its reply.
    ///
    /// @return a `String`, a `Long`, a list of replies, or null for nil; an error reply is returned as text that
    ///     begins with `(error)`, as in redis-cli
    @Nullable
    public Object call(List<String> words) {
        send(encodeArguments(words));
        return readReplies(1).getFirst();
    }

    /// Like [#call(List)], but arguments and replies may be binary: each string of the reply is a `byte[]`.
    ///
    /// @param timeoutMs the timeout for the reply
    @Nullable
    public Object callForBinaryReply(int timeoutMs, List<byte[]> words) {
        setSocketTimeoutMs(timeoutMs);
        send(words.toArray(byte[][]::new));
        return convertReply(flushAndRead(1).getFirst(), bytes -> bytes);
    }

    /// Sends a command without waiting for its reply, which [#readReplies(int)] returns.
    public void send(byte[]... words) {
        try {
            CommandEncoder.write(client.out(), Arrays.asList(words));
        } catch (IOException e) {
            throw markBroken(e);
        }
    }

    /// Writes an argument of a command.
    public interface Word {
        void write(OutputStream out) throws IOException;
    }

    /// Like [#send(byte[]...)], with a large argument that is never in memory as a whole.
    ///
    /// @param largeArgumentBytes size of the large argument
    public void send(
            List<byte[]> leadingArguments,
            long largeArgumentBytes,
            Word largeArgument,
            List<byte[]> trailingArguments) {
        setSocketTimeoutMs(timeoutMs + (int) (largeArgumentBytes / (UPLOAD_BYTES_PER_SECOND_MIN / 1000)));
        try {
            var out = new BufferedOutputStream(client.out(), 1 << 16);
            CommandEncoder.writeLine(out, "*" + (leadingArguments.size() + 1 + trailingArguments.size()));
            CommandEncoder.writeArguments(out, leadingArguments);
            CommandEncoder.writeLine(out, "$" + largeArgumentBytes);
            largeArgument.write(out);
            CommandEncoder.writeLine(out, "");
            CommandEncoder.writeArguments(out, trailingArguments);
            out.flush();
        } catch (IOException e) {
            throw markBroken(e);
        }
    }

    /// Reads the next `count` replies, each in the format of [#call(List)].
    public List<@Nullable Object> readReplies(int count) {
        var replies = flushAndRead(count);
        replies.replaceAll(reply -> convertReply(reply, bytes -> new String(bytes, UTF_8)));
        return replies;
    }

    /// Reads the next `count` replies, and checks only whether they are errors.
    ///
    /// @param onError called with the zero-based index and the text of each error
    void readRepliesAndReportErrors(int count, ObjIntConsumer<String> onError) {
        var replies = flushAndRead(count);
        for (int i = 0; i < count; i++) {
            if (replies.get(i) instanceof Status status && status.isError()) {
                onError.accept(new String(status.bytes(), UTF_8), i);
            }
        }
    }

    /// Sends all buffered commands, then reads replies.
    private List<@Nullable Object> flushAndRead(int count) {
        try {
            client.out().flush();
            var replies = new ArrayList<@Nullable Object>();
            while (replies.size() < count) {
                if (isBroken) {
                    throw new IOException("attempting to read from a broken connection.");
                }
                replies.add(client.replyReader().readWholeReply());
            }
            return replies;
        } catch (IOException e) {
            throw markBroken(e);
        }
    }

    /// Sends a command whose reply is a stream of data or may be huge, and returns the client for reading it.
    ///
    /// Closing this connection closes the client.
    public RespClient sendForStreaming(List<String> words) {
        return sendForStreaming(encodeArguments(words));
    }

    /// Like [#sendForStreaming(List)], but the arguments may be binary.
    public RespClient sendForStreaming(byte[]... words) {
        send(words);
        flushAndRead(0);
        return client;
    }

    /// Sets the timeout for replies; initially 5 seconds.
    void setTimeoutMs(int newTimeoutMs) {
        timeoutMs = newTimeoutMs;
        setSocketTimeoutMs(newTimeoutMs);
    }

    private void setSocketTimeoutMs(int socketTimeoutMs) {
        try {
            client.setTimeoutMs(socketTimeoutMs);
        } catch (IOException e) {
            throw markBroken(e);
        }
    }

    public HostAndPort address() {
        return address;
    }

    /// The value of a directive; null if the server has no such directive.
    @Nullable
    public String readConfigValue(String directive) {
        if (call(List.of("CONFIG", "GET", directive)) instanceof List<?> pair
                && pair.size() == 2
                && pair.get(1) instanceof String value) {
            return value;
        }
        return null;
    }

    private static byte[][] encodeArguments(List<String> words) {
        return words.stream().map(word -> word.getBytes(UTF_8)).toArray(byte[][]::new);
    }

    /// @param stringConverter converts each simple string and bulk string
    private static @Nullable Object convertReply(@Nullable Object reply, Function<byte[], Object> stringConverter) {
        return switch (reply) {
            case Status status when status.isError() -> "(error) " + new String(status.bytes(), UTF_8);
            case Status status -> stringConverter.apply(status.bytes());
            case byte[] bytes -> stringConverter.apply(bytes);
            case List<?> list -> {
                var elements = new ArrayList<@Nullable Object>();
                list.forEach(element -> elements.add(convertReply(element, stringConverter)));
                yield elements;
            }
            case null, default -> reply;
        };
    }

    private NoAnswerException markBroken(Exception e) {
        isBroken = true;
        Throwable rootCause = e;
        while (rootCause.getCause() != null || rootCause.getSuppressed().length > 0) {
            rootCause = rootCause.getCause() != null
                    ? rootCause.getCause()
                    : rootCause.getSuppressed()[0];
        }
        var reason = e instanceof EOFException ? "unexpected end of stream." : String.valueOf(rootCause.getMessage());
        return new NoAnswerException(address.displayText() + " does not answer: " + reason.toLowerCase(Locale.ROOT));
    }

    @Override
    public void close() {
        try (client) {
            client.out().flush();
        } catch (IOException e) {
            // No caller waits for the replies to these commands.
        }
    }
}
