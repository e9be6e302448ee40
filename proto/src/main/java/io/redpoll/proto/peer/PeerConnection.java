package io.redpoll.proto.peer;

import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.redpoll.platform.net.RefusalLog;
import io.redpoll.platform.net.SocketEviction;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// A connection that a peer has switched to gRPC, on the server's side. Safe for use by any thread.
public final class PeerConnection {
    static final Context.Key<PeerConnection> CONTEXT_KEY = Context.key("peer");

    /// How many bytes a peer that is not trusted may send over one connection. This limit bounds the memory that
    /// gRPC holds for it: messages, the buffers of their fragments, and replies to control frames. After half of
    /// these bytes, the peer is told to use a new connection for its next calls.
    private static final int UNTRUSTED_INPUT_BYTES_MAX = 64 << 10;

    private final Channel channel;
    private final String peerIp;
    private final PeerUser user;
    private final boolean isTrusted;
    private final RefusalLog refusalLog;
    private final PeerMemory.Usage memoryUsage;

    /// The number of calls in progress, for each method that has any.
    private final Map<MethodDescriptor<?, ?>, Integer> activeCallCountsByMethod = new ConcurrentHashMap<>();

    /// Called on the channel's event loop.
    ///
    /// @param isTrusted whether the user may replicate, fail over or control
    PeerConnection(Channel channel, PeerUser user, boolean isTrusted, PeerMemory memory, RefusalLog refusalLog) {
        this.isTrusted = isTrusted;
        this.channel = channel;
        this.peerIp = ((InetSocketAddress) channel.remoteAddress()).getAddress().getHostAddress();
        this.user = user;
        this.refusalLog = refusalLog;
        SocketEviction.trustOrLimitSendBuffer(channel, isTrusted);
        channel.pipeline().addLast(new BeforeGrpc());
        memoryUsage = memory.registerConnection(isTrusted, () -> logRefusalAndClose("the memory for peers is used up"));
        channel.pipeline().addLast(new InboundFrames(memoryUsage));
        channel.closeFuture().addListener(closed -> memoryUsage.close());
    }

    /// The connection of the call that the current thread handles.
    public static PeerConnection current() {
        return Objects.requireNonNull(CONTEXT_KEY.get(), "this thread handles no call");
    }

    /// The IP address of the peer.
    public String peerIp() {
        return peerIp;
    }

    public PeerUser user() {
        return user;
    }

    /// The event loop of this connection. Sending from there needs no change of thread. It serves others, too, so
    /// tasks must not block.
    public SingleThreadEventLoop eventLoop() {
        return (SingleThreadEventLoop) channel.eventLoop();
    }

    boolean isTrusted() {
        return isTrusted;
    }

    PeerMemory.Usage memoryUsage() {
        return memoryUsage;
    }

    /// Closes the connection, and logs why.
    void logRefusalAndClose(String reason) {
        refusalLog.recordRefusal(peerIp, reason);
        close();
    }

    int activeCallCount() {
        return activeCallCountsByMethod.values().stream()
                .mapToInt(Integer::intValue)
                .sum();
    }

    void onCallStarted(MethodDescriptor<?, ?> method) {
        activeCallCountsByMethod.merge(method, 1, Integer::sum);
    }

    void onCallEnded(MethodDescriptor<?, ?> method) {
        activeCallCountsByMethod.computeIfPresent(method, (_, count) -> count == 1 ? null : count - 1);
    }

    /// Closes the connection if it has a call in progress of such a method. A single call cannot be closed instead,
    /// because another thread may be sending on it.
    void closeIfAnyCallMatches(Predicate<MethodDescriptor<?, ?>> mustEnd) {
        if (activeCallCountsByMethod.keySet().stream().anyMatch(mustEnd)) {
            close();
        }
    }

    /// Closes the socket at once.
    void close() {
        var contextBeforeGrpc = channel.pipeline().context(BeforeGrpc.class);
        if (contextBeforeGrpc != null) { // null if the channel is closed
            contextBeforeGrpc.close();
        }
    }

    private void sendGoAway() {
        var context = channel.pipeline().context(Http2ConnectionHandler.class);
        if (context != null
                && context.handler() instanceof Http2ConnectionHandler grpc
                && !grpc.connection().goAwaySent()) {
            grpc.goAway(
                    context,
                    Integer.MAX_VALUE,
                    Http2Error.NO_ERROR.code(),
                    Unpooled.EMPTY_BUFFER,
                    context.newPromise());
            context.flush();
        }
    }

    /// Skips gRPC's graceful shutdown, whose timer keeps a closed connection in the heap for 10 s.
    private static final class BehindGrpc extends ChannelOutboundHandlerAdapter {
        private final ChannelHandlerContext contextBeforeGrpc;

        BehindGrpc(ChannelHandlerContext contextBeforeGrpc) {
            this.contextBeforeGrpc = contextBeforeGrpc;
        }

        @Override
        public void close(ChannelHandlerContext context, ChannelPromise promise) {
            contextBeforeGrpc.close(promise);
        }
    }

    /// The first handler after that of TLS.
    private final class BeforeGrpc extends ChannelDuplexHandler {
        private boolean hasRepliedToUpgrade;
        private long receivedBytes;
        private boolean hasSentGoAway;

        /// Replies to UPGRADE only when gRPC sends its first bytes, because it is not ready to read before that.
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            if (!hasRepliedToUpgrade) {
                var grpcHandler = context.pipeline().get(Http2ConnectionHandler.class);
                RequestCheck.install(PeerConnection.this, grpcHandler);
                CallCharges.trackStreamClosing(grpcHandler.connection());
                ClosedStreams.install(grpcHandler.connection(), memoryUsage);
                // Netty would wait until the peer has acknowledged this limit.
                grpcHandler.connection().remote().maxActiveStreams(PeerServer.CALLS_PER_CONNECTION_MAX);
                context.pipeline().addLast(new BehindGrpc(context));
                hasRepliedToUpgrade = true;
                context.writeAndFlush(Unpooled.copiedBuffer("+OK\r\n", StandardCharsets.US_ASCII));
            }
            context.write(message, promise);
        }

        /// Until gRPC has its handlers, Netty would log the error of a client that disconnects.
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            if (hasRepliedToUpgrade) {
                context.fireExceptionCaught(cause);
            } else {
                context.close();
            }
        }

        /// A peer must wait for the reply. Earlier bytes would pass the other handlers before gRPC has added its own.
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            var received = (ByteBuf) message;
            receivedBytes += received.readableBytes();
            if (!hasRepliedToUpgrade || (!isTrusted && receivedBytes > UNTRUSTED_INPUT_BYTES_MAX)) {
                received.release();
                context.close();
                return;
            }
            context.fireChannelRead(received);
            if (!isTrusted && receivedBytes > UNTRUSTED_INPUT_BYTES_MAX / 2 && !hasSentGoAway) {
                hasSentGoAway = true;
                sendGoAway();
            }
        }
    }
}
