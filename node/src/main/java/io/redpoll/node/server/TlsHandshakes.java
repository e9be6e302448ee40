package io.redpoll.node.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.session.SurplusConnections;
import io.redpoll.node.session.User;
import io.redpoll.platform.net.HandshakeLimit;
import io.redpoll.platform.net.KeyUpdateLimit;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.tls.TlsContext;
import java.net.InetSocketAddress;
import java.security.cert.CertificateEncodingException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/// Runs the TLS handshake for new connections. A connection becomes a client only after its handshake, so a peer
/// without a valid handshake costs little and sees nothing.
///
/// Connections that are still in the handshake count towards `maxclients`, and are closed if it takes longer than ten
/// seconds. If there are too many for that limit or for the memory, a new one displaces the one of median age, so that
/// the older half completes when all clients reconnect at once. If there is no memory for another session, the
/// connection only gets a moment to show that it is a peer.
final class TlsHandshakes {
    private static final Logger LOG = Logger.getLogger(TlsHandshakes.class.getName());

    /// The native memory to which a handshake may grow.
    private static final int HANDSHAKE_NATIVE_BYTES_MAX = 96 << 10;

    /// The heap of a handshake with BoringSSL, and with the JDK, which keeps incomplete messages there.
    private static final int NATIVE_ENGINE_HEAP_BYTES = 6 << 10;

    private static final int JDK_ENGINE_HEAP_BYTES = 64 << 10;

    /// Enough for a ClientHello and a chain of the largest sizes that the engines accept.
    private static final int HANDSHAKE_INPUT_BYTES_MAX = 64 << 10;

    /// Enough for the first message of a client.
    private static final int TYPICAL_CLIENT_HELLO_BYTES_MAX = 2 << 10;

    /// Enough for a client's certificate with those of two authorities.
    private static final int SMALL_CERT_CHAIN_BYTES_MAX = 5 << 10;

    /// So many handshakes, and so many sessions, need no room under the ceiling: for peers and operators.
    static final int CONNECTIONS_ALWAYS_ADMITTED = 32;

    /// A session can grow to about 50 KiB of native memory with an incomplete record. This limit keeps all of them
    /// within a quarter of a container, and is above 10,000 with the default heap.
    private static final long TLS_SESSIONS_MAX = HeapBudget.CLIENTS.bytesMax() / (10 << 10);

    /// The margin above the ceiling has room for incomplete records of so many sessions.
    static final int TLS_SESSIONS_AT_LOW_MEMORY_MAX = 256;

    /// Clients cannot write the process this far above the ceiling, so its JVM has grown.
    private static final long BYTES_OVER_MEMORY_CEILING_MAX = 10 << 20;

    private static final long PEER_UPGRADE_TIMEOUT_MS = 500;

    private final TlsContext tlsContext;
    private final ServerLimits limits;
    private final Sessions clientSessions;
    private final BiConsumer<Channel, User> onHandshakeSucceeded;
    private final MemoryCeiling memoryCeiling;
    private final HeapAccount handshakeHeapAccount = HeapBudget.CLIENTS.openAccount(HeapBudget.CLIENTS.bytesMax() / 2);
    private final AtomicInteger tlsSessionCount = new AtomicInteger();
    private final FailedHandshakes failedHandshakes = new FailedHandshakes();
    private final Map<EventLoop, ClientHelloQueue> helloQueueByLoop = new ConcurrentHashMap<>();

    /// The connections that can be displaced, oldest first, each with the heap that it is charged.
    @GuardedBy("this")
    private final Map<Channel, Integer> heapBytesByPendingChannel = new LinkedHashMap<>();

    /// The clients and peers that have completed their handshake, oldest first.
    @GuardedBy("this")
    private final SequencedSet<Channel> establishedChannels = new LinkedHashSet<>();

    /// @param onHandshakeSucceeded starts serving a connection as a client of the given user; called on the
    ///     connection's event loop
    TlsHandshakes(
            TlsContext tlsContext,
            ServerLimits limits,
            Sessions clientSessions,
            MemoryCeiling memoryCeiling,
            BiConsumer<Channel, User> onHandshakeSucceeded) {
        this.tlsContext = tlsContext;
        this.limits = limits;
        this.clientSessions = clientSessions;
        this.memoryCeiling = memoryCeiling;
        this.onHandshakeSucceeded = onHandshakeSucceeded;
    }

    void startHandshake(Channel channel) {
        var sslHandler = tlsContext.newServerSslHandler(channel.alloc());
        boolean isNativeEngine = usesNativeEngine(sslHandler);
        int initialHeapBytes = handshakeHeapBytes(isNativeEngine, 0);
        for (var evictedChannel = evictPendingHandshakeIfFull(initialHeapBytes);
                evictedChannel != null;
                evictedChannel = evictPendingHandshakeIfFull(initialHeapBytes)) {
            rejectConnection(evictedChannel);
        }
        addPendingHandshake(channel, initialHeapBytes);
        channel.closeFuture().addListener(closed -> removeClosedChannel(channel));
        if (!isNativeEngine) {
            channel.pipeline().addLast(new KeyUpdateLimit());
        }
        var handshakeLimit = new HandshakeLimit(HANDSHAKE_INPUT_BYTES_MAX, receivedBytes -> {
            boolean fitsInHeap = tryRaiseHeapCharge(channel, handshakeHeapBytes(isNativeEngine, receivedBytes));
            if (!fitsInHeap) {
                clientSessions.countRejectedConnection();
            }
            return fitsInHeap;
        });
        var helloGate = helloQueueByLoop
                .computeIfAbsent(channel.eventLoop(), ClientHelloQueue::new)
                .newQueueingHandler();
        var incompleteRecordWatcher = new IncompleteRecords(this::closeIfMemoryExhausted);
        channel.pipeline()
                .addLast(handshakeLimit, helloGate, new ReadBufferRelease(), incompleteRecordWatcher, sslHandler);
        if (isNativeEngine) {
            channel.pipeline().addLast(new TicketFlush());
        }
        channel.pipeline().addLast(new Handshake());
    }

    /// Sessions that were idle while the memory filled may all begin a record now. Peers have their own limits.
    private void closeIfMemoryExhausted(Channel channel) {
        if (tlsSessionCount.get() > TLS_SESSIONS_AT_LOW_MEMORY_MAX
                && memoryCeiling.isExhausted()
                && channel.pipeline().get(Http2ConnectionHandler.class) == null) {
            clientSessions.budget().countEviction();
            channel.close();
        }
    }

    /// Closes up to an eighth of the connections, newest first, if the process is far above its ceiling. Even idle ones
    /// hold native memory, which no other limit frees. Called periodically.
    void closeNewestIfOverMemoryCeiling() {
        if (memoryCeiling.hasRoom(-BYTES_OVER_MEMORY_CEILING_MAX)) {
            return;
        }
        var newestChannels = removeNewestEstablishedChannels();
        if (!newestChannels.isEmpty()) {
            LOG.log(
                    Level.WARNING,
                    "Closing {0} TLS connections: the process is near its memory limit",
                    newestChannels.size());
        }
        for (var channel : newestChannels) {
            var sslContext = channel.pipeline().context(SslHandler.class);
            if (sslContext != null) {
                clientSessions.budget().countEviction();
                sslContext.close(); // gRPC's handler would wait for its calls
            }
        }
    }

    private synchronized List<Channel> removeNewestEstablishedChannels() {
        int removalCount = Math.clamp(
                (long) establishedChannels.size() - CONNECTIONS_ALWAYS_ADMITTED, 0, establishedChannels.size() / 8);
        var newestChannels =
                establishedChannels.reversed().stream().limit(removalCount).toList();
        newestChannels.forEach(establishedChannels::remove);
        return newestChannels;
    }

    private synchronized void addEstablishedChannel(Channel channel) {
        if (channel.isOpen()) {
            establishedChannels.add(channel);
        }
    }

    private synchronized void removeClosedChannel(Channel channel) {
        removePendingHandshake(channel);
        establishedChannels.remove(channel);
    }

    private static boolean usesNativeEngine(SslHandler sslHandler) {
        return sslHandler.engine() instanceof ReferenceCountedOpenSslEngine;
    }

    private static int handshakeHeapBytes(boolean isNativeEngine, int receivedBytes) {
        return isNativeEngine
                ? NATIVE_ENGINE_HEAP_BYTES
                : JDK_ENGINE_HEAP_BYTES
                        + HandshakeLimit.HEAP_BYTES_PER_RECEIVED_BYTE
                                * Math.max(0, receivedBytes - TYPICAL_CLIENT_HELLO_BYTES_MAX);
    }

    /// Removes a pending connection; null if there is room for another one that takes this much heap.
    private synchronized @Nullable Channel evictPendingHandshakeIfFull(int newHandshakeHeapBytes) {
        int pendingHandshakeCount = heapBytesByPendingChannel.size();
        if (pendingHandshakeCount < CONNECTIONS_ALWAYS_ADMITTED) {
            return null;
        }
        boolean isFull = pendingHandshakeCount + clientSessions.count() - SurplusConnections.WAITING_CONNECTIONS_MAX
                        >= limits.clientsMax()
                || handshakeHeapAccount.usedBytes() >= handshakeHeapAccount.bytesMax()
                || (pendingHandshakeCount + 1L) * HANDSHAKE_NATIVE_BYTES_MAX > memoryCeiling.availableBytes()
                || !MeasuredHeap.allowsGrowth(
                        handshakeHeapAccount.usedBytes() + newHandshakeHeapBytes, newHandshakeHeapBytes);
        if (!isFull) {
            return null;
        }
        var evictedChannel = heapBytesByPendingChannel.keySet().stream()
                .skip(pendingHandshakeCount / 2)
                .findFirst()
                .orElseThrow();
        removePendingHandshake(evictedChannel);
        return evictedChannel;
    }

    private synchronized void addPendingHandshake(Channel channel, int heapBytes) {
        heapBytesByPendingChannel.put(channel, heapBytes);
        handshakeHeapAccount.forceCharge(heapBytes);
    }

    /// Charges a handshake that is not complete after a read; returns false if there is no memory for it.
    private synchronized boolean tryRaiseHeapCharge(Channel channel, int heapBytes) {
        var chargedBytes = heapBytesByPendingChannel.get(channel);
        if (chargedBytes == null) {
            return true;
        }
        if (heapBytes > chargedBytes && !handshakeHeapAccount.tryCharge(heapBytes - chargedBytes)) {
            return false;
        }
        heapBytesByPendingChannel.put(channel, heapBytes);
        return heapBytesByPendingChannel.size() <= CONNECTIONS_ALWAYS_ADMITTED || memoryCeiling.hasRoom(0);
    }

    private synchronized void removePendingHandshake(Channel channel) {
        var heapBytes = heapBytesByPendingChannel.remove(channel);
        if (heapBytes != null) {
            handshakeHeapAccount.release(heapBytes);
        }
    }

    /// Counts a connection that has completed its handshake; returns false if there is no memory for it.
    private boolean tryAdmitTlsSession(Channel channel) {
        int admittedCount = tlsSessionCount.get();
        if (admittedCount >= CONNECTIONS_ALWAYS_ADMITTED
                && (admittedCount >= TLS_SESSIONS_MAX || memoryCeiling.availableBytes() < HANDSHAKE_NATIVE_BYTES_MAX)) {
            return false;
        }
        removePendingHandshake(channel);
        tlsSessionCount.incrementAndGet();
        channel.closeFuture().addListener(closed -> tlsSessionCount.decrementAndGet());
        return true;
    }

    /// Closes a connection for which there was no memory, unless there is now or the limits for peers apply to it.
    private void retryAdmissionOrReject(Channel channel) {
        if (channel.pipeline().get(ClientConnection.class) == null) {
            removePendingHandshake(channel);
        } else if (!tryAdmitTlsSession(channel)) {
            rejectConnection(channel);
        }
    }

    /// Closes a connection without a reply, as Redis does, because no error can be sent before the handshake.
    private void rejectConnection(Channel channel) {
        clientSessions.countRejectedConnection();
        channel.close();
    }

    /// The handshake of one connection. In the pipeline, this handler sits between the TLS handler and the client's
    /// handler, which do not know about each other. It does not keep a dropped engine alive.
    private final class Handshake extends ChannelDuplexHandler {
        /// The next handler gets this event after the handshake.
        @Override
        public void channelActive(ChannelHandlerContext context) {}

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof SslHandshakeCompletionEvent handshakeResult) {
                var sslHandler = context.pipeline().get(SslHandler.class);
                if (handshakeResult.isSuccess() && lacksHeapForSession(sslHandler)) {
                    sslHandler.engine().getSession().invalidate();
                    rejectConnection(context.channel());
                    HandshakeLimit.freeTlsEngine(context.channel());
                } else if (handshakeResult.isSuccess()) {
                    var channel = context.channel();
                    addEstablishedChannel(channel);
                    if (!tryAdmitTlsSession(channel)) {
                        var admissionRetry = context.executor()
                                .schedule(
                                        () -> retryAdmissionOrReject(channel),
                                        PEER_UPGRADE_TIMEOUT_MS,
                                        TimeUnit.MILLISECONDS);
                        channel.closeFuture().addListener(closed -> admissionRetry.cancel(false));
                    }
                    onHandshakeSucceeded.accept(channel, certificateUserOrDefault(sslHandler));
                    context.fireChannelActive();
                } else if (context.channel().remoteAddress() instanceof InetSocketAddress peerAddress) {
                    failedHandshakes.log(peerAddress.getAddress(), handshakeResult.cause());
                }
            } else if (!(event instanceof SslCloseCompletionEvent)) {
                context.fireUserEventTriggered(event);
            } else if (context.pipeline().get(ClientConnection.class) != null) {
                context.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
            } else {
                close(context, context.newPromise()); // gRPC's handler would wait for its calls
            }
        }

        /// The JDK keeps what the client has sent in the heap, and only the garbage collector knows its size. BoringSSL
        /// keeps only its certificates there.
        private boolean lacksHeapForSession(SslHandler sslHandler) {
            boolean usesLittleHeap =
                    usesNativeEngine(sslHandler) && certificateChainBytes(sslHandler) <= SMALL_CERT_CHAIN_BYTES_MAX;
            return !usesLittleHeap && !MeasuredHeap.hasRoomForClient(0);
        }

        private static long certificateChainBytes(SslHandler sslHandler) {
            try {
                long chainBytes = 0;
                for (var certificate : sslHandler.engine().getSession().getPeerCertificates()) {
                    chainBytes += certificate.getEncoded().length;
                }
                return chainBytes;
            } catch (SSLPeerUnverifiedException | CertificateEncodingException withoutChain) {
                return 0;
            }
        }

        /// The user that the client's certificate names, otherwise the default one.
        private User certificateUserOrDefault(SslHandler sslHandler) {
            var userName = TlsHandshakes.this.tlsContext.certifiedUserNameOf(
                    sslHandler.engine().getSession());
            var user = userName == null ? null : limits.findCertificateUser(userName);
            return user == null ? limits.defaultUser() : user;
        }

        /// Also called if a client sends bytes that are not TLS after the handshake.
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            LOG.log(Level.FINE, "Closing a TLS connection", cause);
            close(context, context.newPromise());
        }

        /// Sends the TLS close_notify alert if the socket accepts it immediately, but never waits for a client that
        /// does not read.
        @Override
        public void close(ChannelHandlerContext context, ChannelPromise promise) {
            var sslContext = context.pipeline().context(SslHandler.class);
            if (sslContext != null) { // null if the channel has just been closed
                ((SslHandler) sslContext.handler()).closeOutbound();
                sslContext.close(promise);
            } else {
                context.close(promise);
            }
        }
    }
}
