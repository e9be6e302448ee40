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
    private static final long TIME_SLICE_NS_MIN = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long TIME_SLICE_NS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

    /// The type of a record with a ServerHello, the offset of its random bytes, and how these begin in a
    /// HelloRetryRequest (RFC 8446, section 4.1.3).
    private static final byte HANDSHAKE_RECORD_TYPE = 22;

    private static final int SERVER_RANDOM_OFFSET = 11;
    private static final long HELLO_RETRY_RANDOM_PREFIX = 0xCF21AD74E59A6111L;

    private final EventLoop loop;
    private final Queue<Gate> waitingConnections = new ArrayDeque<>();
    private boolean isProcessingScheduled;
    private long scheduledAtNs;

    ClientHelloQueue(EventLoop loop) {
        this.loop = loop;
    }

    /// A handler that sits before the one for TLS. Another one before it must limit the received bytes.
    ChannelHandler newQueueingHandler() {
        return new Gate();
    }

    private void scheduleProcessing() {
        if (!isProcessingScheduled && !waitingConnections.isEmpty()) {
            isProcessingScheduled = true;
            scheduledAtNs = System.nanoTime();
            loop.schedule(
                    this::processQueuedHellos,
                    1,
                    TimeUnit.NANOSECONDS); // without a delay, it would run before other clients
        }
    }

    private void processQueuedHellos() {
        isProcessingScheduled = false;
        long beganNs = System.nanoTime();
        long timeSliceNs = Math.clamp(beganNs - scheduledAtNs, TIME_SLICE_NS_MIN, TIME_SLICE_NS_MAX);
        do {
            waitingConnections.remove().forwardHeldBytes();
        } while (!waitingConnections.isEmpty() && System.nanoTime() - beganNs < timeSliceNs);
        scheduleProcessing();
    }

    /// A HelloRetryRequest does not count, because a second ClientHello follows it.
    private static boolean isServerHello(ByteBuf tlsRecord) {
        int recordStartIndex = tlsRecord.readerIndex();
        return tlsRecord.readableBytes() >= SERVER_RANDOM_OFFSET + Long.BYTES
                && tlsRecord.getByte(recordStartIndex) == HANDSHAKE_RECORD_TYPE
                && tlsRecord.getLong(recordStartIndex + SERVER_RANDOM_OFFSET) != HELLO_RETRY_RANDOM_PREFIX;
    }

    /// Holds back what a connection receives until the server has answered. No requests can come before that.
    private final class Gate extends ChannelDuplexHandler {
        private @Nullable ChannelHandlerContext context;
        private @Nullable ByteBuf heldClientBytes;
        private boolean hasSentServerHello;

        @Override
        public void channelRead(ChannelHandlerContext inboundContext, Object message) {
            var received = (ByteBuf) message;
            if (heldClientBytes == null) {
                context = inboundContext;
                heldClientBytes = inboundContext.alloc().buffer(received.readableBytes());
                waitingConnections.add(this);
                scheduleProcessing();
            }
            heldClientBytes.writeBytes(received);
            received.release();
        }

        void forwardHeldBytes() {
            var received = heldClientBytes;
            var inboundContext = context;
            if (received == null
                    || inboundContext == null
                    || !inboundContext.channel().isActive()) {
                return;
            }
            heldClientBytes = null;
            inboundContext.fireChannelRead(received).fireChannelReadComplete();
            if (hasSentServerHello && !inboundContext.isRemoved()) {
                inboundContext.pipeline().remove(this);
            }
        }

        @Override
        public void write(ChannelHandlerContext outboundContext, Object message, ChannelPromise promise) {
            hasSentServerHello |= message instanceof ByteBuf tlsRecord && isServerHello(tlsRecord);
            outboundContext.write(message, promise);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext removedContext) {
            context = null;
            if (heldClientBytes != null) {
                heldClientBytes.release();
                heldClientBytes = null;
            }
        }
    }
}
