package io.redpoll.platform.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.AttributeKey;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Resets the open TCP sockets with the fullest buffers, while these [fill the
/// container][MemoryCeiling#isFilledBySockets()]. It covers the ports for clients, and outgoing connections to
/// peers. Safe for any thread.
public final class SocketEviction {
    private static final Logger LOG = Logger.getLogger(SocketEviction.class.getName());

    private static final AttributeKey<Boolean> TRUSTED_ATTRIBUTE =
            AttributeKey.valueOf(SocketEviction.class, "trusted");
    private static final AttributeKey<Boolean> EVICTED_ATTRIBUTE =
            AttributeKey.valueOf(SocketEviction.class, "evicted");

    /// The buffers that all clients keep.
    private static final long CLIENT_BUFFERS_BYTES_MAX = MemoryCeiling.MEMORY_LIMIT_BYTES / 40;

    /// The buffers that all trusted peers keep. A full resynchronization fills those of its socket all the time.
    private static final long PEER_BUFFERS_BYTES_MAX = MemoryCeiling.MEMORY_LIMIT_BYTES / 12;

    /// Limits the replies that the kernel keeps for a peer that is not trusted.
    private static final int UNTRUSTED_SEND_BUFFER_BYTES = 16 << 10;

    private static final long CHECK_PERIOD_MS_MIN = 10;
    private static final long CHECK_PERIOD_MS_MAX = 100;

    /// How fast clients on the same machine can fill socket buffers.
    private static final long FILL_RATE_BYTES_PER_MS = 4 << 20;

    /// Linux's default limit for a send buffer.
    private static final long SEND_BUFFER_BYTES_MAX = 4 << 20;

    private static final Set<EpollSocketChannel> WATCHED_SOCKETS = ConcurrentHashMap.newKeySet();
    private static final AtomicBoolean IS_THREAD_STARTED = new AtomicBoolean();

    private record Holder(EpollSocketChannel socket, long bufferBytes) {}

    private SocketEviction() {}

    /// Makes a TCP socket a candidate until it is closed. It needs no event loop yet. The first call starts a thread
    /// that checks the buffers, because the kernel also fills them while the process is idle.
    public static void watch(Channel socket) {
        if (!MemoryCeiling.COUNTS_SOCKET_BUFFERS || !(socket instanceof EpollSocketChannel tcp)) {
            return;
        }
        WATCHED_SOCKETS.add(tcp);
        socket.closeFuture().addListener(_ -> WATCHED_SOCKETS.remove(tcp));
        if (!IS_THREAD_STARTED.getAndSet(true)) {
            Thread.ofPlatform().name("socket-eviction").daemon().start(SocketEviction::runEvictionLoop);
        }
    }

    /// Like [#watch], for a connection that this process opens to a peer.
    static void watchOutgoing(Channel socket) {
        trustOrLimitSendBuffer(socket, true);
        watch(socket);
    }

    private static void runEvictionLoop() {
        try {
            while (true) {
                long roomBytes = MemoryCeiling.PROCESS.roomBytes();
                boolean canExhaustMemory = WATCHED_SOCKETS.size() * SEND_BUFFER_BYTES_MAX >= roomBytes;
                long timeToExhaustionMs = canExhaustMemory ? roomBytes / FILL_RATE_BYTES_PER_MS : CHECK_PERIOD_MS_MAX;
                Thread.sleep(Math.clamp(timeToExhaustionMs, CHECK_PERIOD_MS_MIN, CHECK_PERIOD_MS_MAX));
                evictIfNeeded();
            }
        } catch (InterruptedException ending) {
            Thread.currentThread().interrupt();
        }
    }

    /// Notes that a socket has become the connection of a peer.
    ///
    /// @param isTrusted whether its user may replicate, fail over or control
    public static void trustOrLimitSendBuffer(Channel socket, boolean isTrusted) {
        if (isTrusted) {
            socket.attr(TRUSTED_ATTRIBUTE).set(true);
        } else {
            socket.config().setOption(ChannelOption.SO_SNDBUF, UNTRUSTED_SEND_BUFFER_BYTES);
        }
    }

    /// Whether this class has reset the socket.
    public static boolean isEvicted(Channel socket) {
        return socket.hasAttr(EVICTED_ATTRIBUTE);
    }

    /// Resets sockets if necessary, also the caller's own. Cheap otherwise.
    public static void evictIfNeeded() {
        if (MemoryCeiling.isFilledBySockets()) {
            evictClientsAndPeers();
        }
    }

    private static synchronized void evictClientsAndPeers() {
        var clients = new ArrayList<Holder>();
        var peers = new ArrayList<Holder>();
        for (var socket : WATCHED_SOCKETS) {
            long bufferBytes = isEvicted(socket) ? 0 : SocketBuffers.kernelBufferBytes(socket);
            if (bufferBytes > 0) {
                (socket.hasAttr(TRUSTED_ATTRIBUTE) ? peers : clients).add(new Holder(socket, bufferBytes));
            }
        }
        int evictedCount =
                evictFullest(clients, CLIENT_BUFFERS_BYTES_MAX) + evictFullest(peers, PEER_BUFFERS_BYTES_MAX);
        if (evictedCount > 0) {
            LOG.log(Level.WARNING, "Reset {0} connections: their socket buffers fill the container", "" + evictedCount);
        }
    }

    /// Returns how many sockets it has reset.
    private static int evictFullest(List<Holder> socketUsages, long keptBytesMax) {
        socketUsages.sort(Comparator.comparingLong(Holder::bufferBytes));
        long totalBytes = 0;
        int evictedCount = 0;
        for (var holder : socketUsages) {
            totalBytes += holder.bufferBytes();
            if (totalBytes > keptBytesMax) {
                evictWithTcpReset(holder.socket());
                evictedCount++;
            }
        }
        return evictedCount;
    }

    private static void evictWithTcpReset(EpollSocketChannel socket) {
        socket.attr(EVICTED_ATTRIBUTE).set(true);
        TcpSocketBudget.enableResetOnClose(socket);
        disconnect(socket);
        if (socket.isRegistered()) {
            // Bypasses the handlers of TLS and HTTP/2, which would wait for their last messages to be sent.
            var firstContext = socket.pipeline().firstContext();
            (firstContext == null ? socket : firstContext).close();
        }
    }

    /// Frees the buffers at once, even if the socket's event loop is busy. That loop sees a reset by the other side.
    private static void disconnect(EpollSocketChannel socket) {
        var duplicate = SocketDuplicate.of(socket);
        if (duplicate != null) {
            try {
                duplicate.disconnect();
            } catch (IOException failed) {
                // The buffers stay until the event loop closes the socket.
            } finally {
                SocketDuplicate.close(duplicate);
            }
        }
    }
}
