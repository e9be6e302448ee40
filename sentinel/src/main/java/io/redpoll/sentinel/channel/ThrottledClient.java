package io.redpoll.sentinel.channel;

import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.proto.resp.RespClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// A connection to a node's port for clients, whose replies are limited in size and rate. Used by one thread; it
/// blocks.
public final class ThrottledClient implements AutoCloseable {
    /// For all strings of a reply together. Longer ones, which any client can publish, are read as empty.
    private static final int REPLY_BYTES_MAX = 4 << 10;

    private static final int REPLY_ELEMENTS_MAX = 16;

    /// Small, because a sentinel has two of these connections to each node.
    private static final RespClient.Buffers SMALL_BUFFERS = new RespClient.Buffers(1 << 10, 0);

    private final RespClient client;

    /// Connects.
    ///
    /// @param timeoutMs the timeout for connecting and for each reply
    public ThrottledClient(String host, int port, TlsContext tls, int timeoutMs) throws IOException {
        var socket = new OutgoingSocket();
        try {
            socket.limitReceiveBuffer();
            socket.limitSendBuffer();
        } catch (IOException failed) {
            socket.close();
            throw failed;
        }
        RespClient.Handshake handshake = (connected, _, _) -> tlsHandshake(connected, tls, host, port);
        client = RespClient.connect(
                socket, HostLookups.FOR_KNOWN_HOSTS, new HostAndPort(host, port), timeoutMs, handshake, SMALL_BUFFERS);
    }

    private static OutgoingSocket.Streams tlsHandshake(
            OutgoingSocket connectedSocket, TlsContext tls, String host, int port) throws IOException {
        var serverAddress = connectedSocket.getRemoteSocketAddress();
        HandshakeBackoff.PROCESS_WIDE.throwIfBackingOff(serverAddress);
        try {
            var streams = tls.encryptIfConfigured(connectedSocket, host, port);
            return new OutgoingSocket.Streams(new Throttled(streams), streams.out(), connectedSocket);
        } catch (IOException failed) {
            if (tls.outgoingContext() != null) {
                HandshakeBackoff.PROCESS_WIDE.recordFailure(serverAddress);
            }
            throw failed;
        }
    }

    /// Logs in, if a password is given. If it is wrong, the next command fails.
    public ThrottledClient authenticate(String user, String password) throws IOException {
        try {
            if (!password.isEmpty()) {
                sendAndReadReply(CommandEncoder.authCommand(user, password));
            }
            return this;
        } catch (IOException e) {
            close(); // the caller does not get this client
            throw e;
        }
    }

    /// The reply as text: a simple string, number or error with its type character; the content of a bulk string; or
    /// the first element of an array.
    public String sendAndReadReply(String... commandAndArguments) throws IOException {
        client.send(commandAndArguments);
        var reply = readReply();
        return reply.isEmpty() ? "" : reply.getFirst();
    }

    /// Waits for the next reply or message: the elements of an array, or a single text for any other reply.
    public List<String> readReply() throws IOException {
        return client.replyReader().readReplyAsStrings(REPLY_ELEMENTS_MAX, REPLY_BYTES_MAX);
    }

    @Override
    public void close() {
        client.close();
    }

    /// Limits the rate of all connections together to about 1.6 MB/s. A virtual thread keeps its carrier as long as the
    /// socket has data, so servers that never pause would stop all virtual threads. Yielding does not prevent that.
    private static final class Throttled extends InputStream {
        private static final long DELAY_NS_PER_BYTE = 600;

        /// What a read costs besides its bytes, which matters with tiny TLS records.
        private static final int READ_OVERHEAD_BYTES = 32;

        private static final long BURST_ALLOWANCE_NS = TimeUnit.MILLISECONDS.toNanos(50);

        /// The time at which the rate allows all bytes that were read so far.
        private static final AtomicLong NEXT_READ_AT_NS = new AtomicLong(System.nanoTime() - BURST_ALLOWANCE_NS);

        private final OutgoingSocket.Streams streams;

        Throttled(OutgoingSocket.Streams streams) {
            this.streams = streams;
        }

        @Override
        public int read() throws IOException {
            return streams.in().read();
        }

        @Override
        public int read(byte[] destination, int offset, int length) throws IOException {
            long tlsBytesReadBefore = streams.socket().tlsBytesRead();
            int bytesRead = streams.in().read(destination, offset, length);
            // A TLS record can be almost all padding, which must be decrypted, too.
            long tlsBytesReadAfter = streams.socket().tlsBytesRead();
            long chargedBytes = tlsBytesReadAfter > 0 ? tlsBytesReadAfter - tlsBytesReadBefore : bytesRead;
            long costNs = DELAY_NS_PER_BYTE * (READ_OVERHEAD_BYTES + chargedBytes);
            long nowNs = System.nanoTime();
            long resumeAtNs = NEXT_READ_AT_NS.updateAndGet(
                    before -> nowNs + Math.max(before - nowNs, -BURST_ALLOWANCE_NS) + costNs);
            try {
                Thread.sleep(Duration.ofNanos(Math.max(0, resumeAtNs - nowNs))); // always notices an interrupt
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
            return bytesRead;
        }
    }
}
