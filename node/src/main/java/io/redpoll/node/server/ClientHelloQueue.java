package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Lets the clients of an event loop take turns with the first messages of new TLS connections. Answering one takes
/// a key exchange and a signature, and anybody can send thousands at once. Owned by its event loop.
final class ClientHelloQueue {
    /// A turn is as long as the other work since the last one, within these bounds.
    private static final long TURN_NS_MIN = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long TURN_NS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

    /// The type of a record with a ServerHello, the offset of its random bytes, and how these begin in a
    /// HelloRetryRequest (RFC 8446, section 4.1.3).
    private static final byte HANDSHAKE_RECORD_TYPE = 22;

    private static final int SERVER_RANDOM_OFFSET = 11;
    private static final long HELLO_RETRY_RANDOM_PREFIX = 0xCF21AD74E59A6111L;

    private final EventLoop loop;
    private final Queue<Gate> waitingConnections = new ArrayDeque<>();
    private boolean isTurnScheduled;
    private long scheduledAtNs;

    ClientHelloQueue(EventLoop loop) {
        this.loop = loop;
    }

    /// A handler that sits before the one for TLS. Another one before it must limit the received bytes.
    ChannelHandler newHandler() {
        return new Gate();
    }

    private void scheduleTurn() {
        if (!isTurnScheduled && !waitingConnections.isEmpty()) {
            isTurnScheduled = true;
            scheduledAtNs = System.nanoTime();
            loop.schedule(this::runTurn, 1, TimeUnit.NANOSECONDS); // without a delay, it would run before other clients
        }
    }

    private void runTurn() {
        isTurnScheduled = false;
        long beganNs = System.nanoTime();
        long turnNs = Math.clamp(beganNs - scheduledAtNs, TURN_NS_MIN, TURN_NS_MAX);
        do {
            waitingConnections.remove().forwardHeldBytes();
        } while (!waitingConnections.isEmpty() && System.nanoTime() - beganNs < turnNs);
        scheduleTurn();
    }

    /// A HelloRetryRequest does not count, because a second ClientHello follows it.
    private static boolean isServerHello(ByteBuf record) {
        int start = record.readerIndex();
        return record.readableBytes() >= SERVER_RANDOM_OFFSET + Long.BYTES
                && record.getByte(start) == HANDSHAKE_RECORD_TYPE
                && record.getLong(start + SERVER_RANDOM_OFFSET) != HELLO_RETRY_RANDOM_PREFIX;
    }

    /// Holds back what a connection receives until the server has answered. No requests can come before that.
    private final class Gate extends ChannelDuplexHandler {
        private @Nullable ChannelHandlerContext context;
        private @Nullable ByteBuf heldBytes;
        private boolean hasSentServerHello;

        @Override
        public void channelRead(ChannelHandlerContext from, Object message) {
            var received = (ByteBuf) message;
            if (heldBytes == null) {
                context = from;
                heldBytes = from.alloc().buffer(received.readableBytes());
                waitingConnections.add(this);
                scheduleTurn();
            }
            heldBytes.writeBytes(received);
            received.release();
        }

        void forwardHeldBytes() {
            var received = heldBytes;
            var to = context;
            if (received == null || to == null || !to.channel().isActive()) {
                return;
            }
            heldBytes = null;
            to.fireChannelRead(received).fireChannelReadComplete();
            if (hasSentServerHello && !to.isRemoved()) {
                to.pipeline().remove(this);
            }
        }

        @Override
        public void write(ChannelHandlerContext to, Object message, ChannelPromise promise) {
            hasSentServerHello |= message instanceof ByteBuf record && isServerHello(record);
            to.write(message, promise);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext from) {
            context = null;
            if (heldBytes != null) {
                heldBytes.release();
                heldBytes = null;
            }
        }
    }
}
