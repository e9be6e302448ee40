package io.redpoll.proto.peer;

import static io.redpoll.testing.Http2Frames.ACK;
import static io.redpoll.testing.Http2Frames.DATA;
import static io.redpoll.testing.Http2Frames.END_HEADERS;
import static io.redpoll.testing.Http2Frames.HEADERS;
import static io.redpoll.testing.Http2Frames.PREFACE;
import static io.redpoll.testing.Http2Frames.SETTINGS;
import static io.redpoll.testing.Http2Frames.frame;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.internal.CompositeReadableBuffer;
import io.grpc.internal.ForwardingReadableBuffer;
import io.grpc.internal.ReadableBuffers;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.redpoll.platform.process.HeapBudget;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class InboundFramesTest {
    private int frames;
    private int queuedTasks;
    private int queuedTasksMax;

    @Test
    void readingYieldsToTasksAfterAFewServerFrames() {
        var usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
        var channel = new EmbeddedChannel(InboundFrames.forOutgoingConnection(usage, true), new TaskForEachFrame());
        var received = Unpooled.buffer();
        for (int i = 0; i < 1_000; i++) {
            received.writeMedium(1).writeByte(DATA).writeByte(0).writeInt(1).writeByte('x');
        }

        receive(channel, received);

        assertEquals(1_000, frames);
        assertEquals(InboundFrames.OUTGOING_FRAMES_PER_YIELD, queuedTasksMax);
        assertTrue(channel.config().isAutoRead());
        channel.finishAndReleaseAll();
        usage.close();
    }

    /// A sentinel's health checks are such timers.
    @Test
    void timerDoesNotWaitForAFloodOfFrames() throws Exception {
        var usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
        var channel = new EmbeddedChannel(InboundFrames.forOutgoingConnection(usage, true), new TaskForEachFrame());
        var received = Unpooled.buffer();
        for (int i = 0; i < 1_000; i++) {
            received.writeBytes(frame(DATA, 0, 1, new byte[0]));
        }
        var framesAtTimer = channel.eventLoop().schedule(() -> frames, 0, TimeUnit.NANOSECONDS);

        receive(channel, received);

        assertEquals(InboundFrames.OUTGOING_FRAMES_PER_YIELD, framesAtTimer.get());
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void aQuietConnectionNeverStopsReading() {
        var usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
        var channel = new EmbeddedChannel(InboundFrames.forOutgoingConnection(usage, true));
        for (int i = 0; i < 2 * InboundFrames.OUTGOING_FRAMES_PER_YIELD; i++) {
            var frame = Unpooled.buffer()
                    .writeMedium(1)
                    .writeByte(DATA)
                    .writeByte(0)
                    .writeInt(1)
                    .writeByte('x');
            channel.pipeline().fireChannelRead(frame).fireChannelReadComplete();
            channel.releaseInbound();

            assertTrue(channel.config().isAutoRead());
        }
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void readingYieldsToTasksAfterAFewNewCalls() {
        var usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
        var channel = new EmbeddedChannel(new InboundFrames(usage), new TaskForEachFrame());
        channel.writeInbound(Unpooled.copiedBuffer(PREFACE, US_ASCII));
        var received = Unpooled.buffer();
        for (int i = 0; i < 50; i++) {
            received.writeBytes(frame(HEADERS, END_HEADERS, 2 * i + 1, new byte[0]));
        }

        receive(channel, received);

        assertEquals(1 + 50, frames);
        assertEquals(InboundFrames.NEW_CALLS_PER_YIELD, queuedTasksMax);
        channel.finishAndReleaseAll();
        usage.close();
    }

    /// The handshake never ends, so no write does.
    @Test
    void writesQueuedInTheTlsHandlerAreCharged() throws NoSuchAlgorithmException {
        var usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
        var engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(false);
        var channel = new EmbeddedChannel(new SslHandler(engine), new InboundFrames(usage));
        for (int i = 0; i < 9_000; i++) {
            channel.write(Unpooled.wrappedBuffer(frame(SETTINGS, ACK, 0, new byte[0])));
        }

        channel.pipeline().fireChannelReadComplete();

        assertTrue(usage.isClosed());
        channel.pipeline().remove(SslHandler.class);
        channel.finishAndReleaseAll();
    }

    @Test
    void floodOfEmptyClientFramesIsReadInBatches() {
        var usage = new PeerMemory(8 << 20).registerConnection(true, () -> {});
        var channel = new EmbeddedChannel(new InboundFrames(usage), new TaskForEachFrame());
        var received = Unpooled.buffer().writeBytes(PREFACE.getBytes(US_ASCII));
        for (int i = 0; i < 5 * InboundFrames.INCOMING_FRAMES_PER_YIELD; i++) {
            received.writeBytes(frame(DATA, 0, 1, new byte[0]));
        }

        receive(channel, received);

        assertEquals(InboundFrames.INCOMING_FRAMES_PER_YIELD, queuedTasksMax);
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void repliesToFramesAreChargedBeforeReadingYields() {
        var usage = new PeerMemory(512 << 10).registerConnection(true, () -> {});
        var replying = new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
                frames++;
                context.write(Unpooled.wrappedBuffer(new byte[13]));
            }
        };
        var channel = new EmbeddedChannel(InboundFrames.forOutgoingConnection(usage, false), replying);
        var received = Unpooled.buffer();
        for (int i = 0; i < 10_000; i++) {
            received.writeBytes(frame(DATA, 0, 1, new byte[1]));
        }

        receive(channel, received);

        assertTrue(usage.isClosed());
        assertTrue(frames < 2_000, frames + " frames got a reply");
        channel.finishAndReleaseAll();
    }

    @Test
    void largeFramesDoNotRaiseTheLimitOnSmallFrames() {
        var usage = new PeerMemory(8 << 20).registerConnection(true, () -> {});
        var channel = new EmbeddedChannel(InboundFrames.forOutgoingConnection(usage, false));
        int large = 400;
        var received = Unpooled.buffer();
        for (int i = 0; i < large + 1_000; i++) {
            received.writeBytes(frame(DATA, 0, 1, new byte[i < large ? 16 << 10 : 1000]));
        }

        receive(channel, received);

        assertEquals(
                large + InboundFrames.HELD_COPYABLE_FRAMES_MAX,
                channel.inboundMessages().size());
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void pausedConnectionIsClosedAfterItsPeerHasLeft() {
        var usage = new PeerMemory(8 << 20).registerConnection(true, () -> {});
        var socket = new ResettableSocket();
        var channel = new EmbeddedChannel(socket, new InboundFrames(usage));
        var received = Unpooled.buffer().writeBytes(PREFACE.getBytes(US_ASCII));
        for (int i = 0; i < 100; i++) {
            received.writeBytes(frame(DATA, 0, 1, new byte[1]));
        }
        receive(channel, received);
        assertFalse(channel.config().isAutoRead());

        passMinute(channel);
        assertTrue(channel.isOpen());
        socket.isReset = true;
        passMinute(channel);

        assertFalse(channel.isOpen());
        channel.finishAndReleaseAll();
        usage.close();
    }

    private static void passMinute(EmbeddedChannel channel) {
        channel.advanceTimeBy(1, TimeUnit.MINUTES);
        channel.runPendingTasks();
    }

    @Test
    void copyOfSmallFramesIsChargedUntilItsCancelledCallEnds() {
        var usage = new PeerMemory(8 << 20).registerConnection(true, () -> {});
        var channel = new EmbeddedChannel(InboundFrames.forOutgoingConnection(usage, false), new GrpcBuffer());
        var received = Unpooled.buffer();
        for (int i = 0; i < 40; i++) {
            received.writeBytes(frame(DATA, 0, 1, new byte[1000]));
        }
        received.writeBytes(frame(DATA, 0, 1, new byte[2000]));
        usage.beginCall();

        receive(channel, received);
        channel.finishAndReleaseAll();

        long cancelled = HeapBudget.PEERS.usedBytes();
        usage.endCall();
        assertTrue(cancelled - HeapBudget.PEERS.usedBytes() >= 40 * 1000);
        usage.close();
    }

    @Test
    void closedConnectionIsChargedOnlyForFrameCopiesInUse() {
        var memory = new PeerMemory(1 << 20);
        var usage = memory.registerConnection(true, () -> {});
        for (int i = 0; i < 100; i++) {
            usage.beginCall();
        }
        usage.recordFrameCopy(100_000);
        assertTrue(usage.isClosed());

        for (int i = 0; i < 99; i++) {
            usage.endCall();
        }

        assertEquals(100_000, memory.closedConnectionBytes());
        usage.endCall();
        assertEquals(0, memory.closedConnectionBytes());
    }

    @Test
    void queuesStayChargedAfterTheyHaveGrown() {
        long before = HeapBudget.PEERS.usedBytes();
        var usage = new PeerMemory(8 << 20).registerConnection(true, () -> {});

        usage.chargeAndEvictIfFull(9_000 * InboundFrames.BUFFER_OVERHEAD_BYTES, 0);
        usage.chargeAndEvictIfFull(-9_000 * InboundFrames.BUFFER_OVERHEAD_BYTES, 0);

        assertTrue(HeapBudget.PEERS.usedBytes() - before > 9_000 * 3 * Integer.BYTES);
        usage.close();
        assertTrue(HeapBudget.PEERS.usedBytes() <= before);
    }

    private static void receive(EmbeddedChannel channel, ByteBuf bytes) {
        channel.writeInbound(bytes);
        while (channel.hasPendingTasks()) {
            channel.runPendingTasks();
        }
    }

    private static final class ResettableSocket extends ChannelOutboundHandlerAdapter {
        private boolean isReset;

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            ((ByteBuf) message).release();
            if (isReset) {
                promise.setFailure(new IOException("Connection reset by peer"));
            } else {
                promise.setSuccess();
            }
        }
    }

    /// Keeps the frames as gRPC does before a call asks for a request.
    private static final class GrpcBuffer extends ChannelInboundHandlerAdapter {
        private final CompositeReadableBuffer unprocessed = new CompositeReadableBuffer();

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            var frame = (ByteBuf) message;
            unprocessed.addBuffer(new ForwardingReadableBuffer(ReadableBuffers.wrap(ByteBufUtil.getBytes(frame))) {
                @Override
                public void close() {
                    frame.release();
                }
            });
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            unprocessed.close();
        }
    }

    private final class TaskForEachFrame extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
            frames++;
            queuedTasksMax = Math.max(queuedTasksMax, ++queuedTasks);
            context.executor().execute(() -> queuedTasks--);
        }
    }
}
