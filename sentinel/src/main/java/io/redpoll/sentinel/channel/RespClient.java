package io.redpoll.sentinel.channel;

import io.redpoll.node.tls.TlsContext;
import io.redpoll.platform.bytes.LosslessUtf8;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.OutgoingSocket;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// A connection to a node's port for clients, for the few commands that a sentinel needs. Used by one thread; it
/// blocks.
public final class RespClient implements AutoCloseable {
    /// For all strings of a reply together. Longer ones, which any client can publish, are read as empty.
    private static final int BYTES_MAX = 4 << 10;

    private static final int ELEMENTS_MAX = 16;

    /// Small, because a sentinel has two of these connections to each node.
    private static final int BUFFER_BYTES = 1 << 10;

    private final OutgoingSocket.Streams streams;
    private final InputStream in;

    /// Connects.
    ///
    /// @param timeoutMs the timeout for connecting and for each reply
    public RespClient(String host, int port, TlsContext tls, int timeoutMs) throws IOException {
        var connected = new OutgoingSocket();
        try {
            connected.limitReceiveBuffer();
            connected.limitSendBuffer();
            connected.connect(HostLookups.MEMBERS.resolve(host, port, timeoutMs), timeoutMs);
            connected.setSoTimeout(timeoutMs);
            connected.setTcpNoDelay(true);
            streams = handshake(connected, tls, host, port);
            in = new BufferedInputStream(new Throttled(streams), BUFFER_BYTES);
        } catch (IOException failed) {
            connected.close();
            throw failed;
        }
    }

    private static OutgoingSocket.Streams handshake(OutgoingSocket connected, TlsContext tls, String host, int port)
            throws IOException {
        var server = connected.getRemoteSocketAddress();
        HandshakeBackoff.PROCESS.requireTurn(server);
        try {
            return tls.toServer(connected, host, port);
        } catch (IOException failed) {
            if (tls.toServers() != null) {
                HandshakeBackoff.PROCESS.failed(server);
            }
            throw failed;
        }
    }

    /// Logs in, if a password is given. If it is wrong, the next command fails.
    public RespClient authenticate(String user, String password) throws IOException {
        try {
            if (!password.isEmpty()) {
                ask(user.isEmpty() ? new String[] {"AUTH", password} : new String[] {"AUTH", user, password});
            }
            return this;
        } catch (IOException e) {
            close(); // the caller does not get this client
            throw e;
        }
    }

    /// The reply as text: a simple string, number or error with its type character; the content of a bulk string; or
    /// the first element of an array.
    public String ask(String... words) throws IOException {
        streams.out().write(encoded(words));
        var reply = next();
        return reply.isEmpty() ? "" : reply.getFirst();
    }

    /// Encodes a command.
    static byte[] encoded(String... words) {
        var request = new StringBuilder("*" + words.length + "\r\n");
        for (var word : words) {
            int bytes = LosslessUtf8.encode(word).length;
            request.append('$').append(bytes).append("\r\n").append(word).append("\r\n");
        }
        return LosslessUtf8.encode(request.toString());
    }

    /// Waits for the next reply or message: the elements of an array, or a single text for any other reply.
    public List<String> next() throws IOException {
        var head = line();
        if (!head.startsWith("*")) {
            return List.of(text(head, BYTES_MAX));
        }
        int count = number(head, ELEMENTS_MAX);
        var elements = new ArrayList<String>();
        int leftBytes = BYTES_MAX;
        for (int i = 0; i < count; i++) {
            elements.add(text(line(), leftBytes));
            leftBytes -= elements.getLast().length();
        }
        return List.copyOf(elements);
    }

    private String text(String head, int bytesMax) throws IOException {
        if (!head.startsWith("$")) {
            return head.length() > bytesMax ? "" : head;
        }
        int length = number(head, Integer.MAX_VALUE);
        if (length < 0) {
            return "";
        }
        if (length > bytesMax) {
            in.skipNBytes(length + 2L);
            return "";
        }
        var bytes = in.readNBytes(length + 2);
        return new String(bytes, 0, Math.max(0, bytes.length - 2), StandardCharsets.UTF_8);
    }

    private static int number(String head, int max) throws IOException {
        try {
            int number = Integer.parseInt(head.substring(1));
            if (number <= max) {
                return number;
            }
        } catch (NumberFormatException notOne) {
            // Reported below.
        }
        throw new IOException("a reply that begins with '" + head + "'");
    }

    private String line() throws IOException {
        var line = new ByteArrayOutputStream();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0 || line.size() > BYTES_MAX) {
                throw new IOException("the connection ended within a reply");
            }
            if (next != '\r') {
                line.write(next);
            }
        }
        return line.toString(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        try {
            streams.close();
        } catch (IOException alreadyGone) {
            // The connection was not needed any more.
        }
    }

    /// Limits the rate of all connections together to about 1.6 MB/s. A virtual thread keeps its carrier as long as the
    /// socket has data, so servers that never pause would stop all virtual threads. Yielding does not prevent that.
    private static final class Throttled extends InputStream {
        private static final long NS_PER_BYTE = 600;

        /// What a read costs besides its bytes, which matters with tiny TLS records.
        private static final int READ_BYTES = 32;

        private static final long BURST_NS = TimeUnit.MILLISECONDS.toNanos(50);

        /// The time at which the rate allows all bytes that were read so far.
        private static final AtomicLong DUE_NS = new AtomicLong(System.nanoTime() - BURST_NS);

        private final OutgoingSocket.Streams streams;

        Throttled(OutgoingSocket.Streams streams) {
            this.streams = streams;
        }

        @Override
        public int read() throws IOException {
            return streams.in().read();
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            long encryptedBefore = streams.socket().encryptedBytes();
            int count = streams.in().read(into, offset, length);
            // A TLS record can be almost all padding, which must be decrypted, too.
            long encrypted = streams.socket().encryptedBytes();
            long bytes = encrypted > 0 ? encrypted - encryptedBefore : count;
            long costNs = NS_PER_BYTE * (READ_BYTES + bytes);
            long nowNs = System.nanoTime();
            long dueNs = DUE_NS.updateAndGet(before -> nowNs + Math.max(before - nowNs, -BURST_NS) + costNs);
            try {
                Thread.sleep(Duration.ofNanos(Math.max(0, dueNs - nowNs))); // always notices an interrupt
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
            return count;
        }
    }
}
