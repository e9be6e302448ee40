package io.redpoll.sentinel.channel;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Limits how often a sentinel repeats TLS handshakes that fail. Safe for use by any thread.
///
/// A handshake takes milliseconds on a thread that also runs failovers, so hundreds of failing servers would stop
/// them. They share one rate, and each waits for its turn. Connections that end later do not count: a client can
/// cause that for any node, by monitoring it with a wrong password.
final class HandshakeBackoff {
    static final HandshakeBackoff PROCESS_WIDE = new HandshakeBackoff(System::nanoTime);

    /// The rate of failures, for all servers together.
    static final long BACKOFF_NS_PER_FAILURE = TimeUnit.MILLISECONDS.toNanos(20);

    /// So many of them delay nothing.
    static final int FAILURES_WITHOUT_DELAY_MAX = 250;

    /// The longest wait.
    static final long BACKOFF_NS_MAX = TimeUnit.MINUTES.toNanos(1);

    private static final int TRACKED_SERVERS_MAX = 4_096;

    private final LongSupplier clockNs;

    /// When each server may get its next handshake, earliest first.
    @GuardedBy("this")
    private final SequencedMap<SocketAddress, Long> retryAtNsByServer = new LinkedHashMap<>();

    @GuardedBy("this")
    private long latestRetryAtNs;

    HandshakeBackoff(LongSupplier clockNs) {
        this.clockNs = clockNs;
        latestRetryAtNs = clockNs.getAsLong() - FAILURES_WITHOUT_DELAY_MAX * BACKOFF_NS_PER_FAILURE;
    }

    /// Call this between connecting and the handshake, so that a refused connection is still noticed at once.
    ///
    /// @throws IOException if the server must wait
    synchronized void throwIfBackingOff(SocketAddress serverAddress) throws IOException {
        long nowNs = clockNs.getAsLong();
        while (!retryAtNsByServer.isEmpty() && retryAtNsByServer.firstEntry().getValue() - nowNs <= 0) {
            retryAtNsByServer.pollFirstEntry();
        }
        if (retryAtNsByServer.containsKey(serverAddress)) {
            throw new IOException("the next TLS handshake must wait, because many have failed");
        }
    }

    /// Notes that a handshake has failed.
    synchronized void recordFailure(SocketAddress serverAddress) {
        long nowNs = clockNs.getAsLong();
        long waitNs = Math.max(latestRetryAtNs - nowNs, -FAILURES_WITHOUT_DELAY_MAX * BACKOFF_NS_PER_FAILURE)
                + BACKOFF_NS_PER_FAILURE;
        latestRetryAtNs = nowNs + Math.min(waitNs, BACKOFF_NS_MAX);
        retryAtNsByServer.putLast(serverAddress, latestRetryAtNs);
        if (retryAtNsByServer.size() > TRACKED_SERVERS_MAX) {
            retryAtNsByServer.pollFirstEntry();
        }
    }

    /// Applies this limit to one connection of Netty. The handler must be before the one for TLS.
    ChannelHandler newHandler() {
        return new Admission();
    }

    private final class Admission extends ChannelDuplexHandler {
        @Override
        public void connect(
                ChannelHandlerContext context,
                SocketAddress serverAddress,
                SocketAddress localAddress,
                ChannelPromise promise) {
            context.connect(serverAddress, localAddress).addListener(connecting -> {
                if (!connecting.isSuccess()) {
                    promise.tryFailure(connecting.cause());
                    return;
                }
                try {
                    throwIfBackingOff(serverAddress);
                    context.pipeline().get(SslHandler.class).handshakeFuture().addListener(handshake -> {
                        if (!handshake.isSuccess()) {
                            recordFailure(serverAddress);
                        }
                    });
                    promise.trySuccess();
                } catch (IOException refused) {
                    promise.tryFailure(refused);
                    context.close();
                }
            });
        }

        /// Netty also reports a connection that was just closed, and TLS would then compute its first message.
        @Override
        public void channelActive(ChannelHandlerContext context) {
            if (context.channel().isActive()) {
                context.fireChannelActive();
            }
        }
    }
}
