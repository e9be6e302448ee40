package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class InboundFramesTest {
    private static final int DATA = 0;

    private int frames;
    private int queuedTasks;
    private int queuedTasksMax;

    @Test
    void theTasksForAServersFramesRunBeforeMuchMoreIsRead() {
        var usage = new PeerMemory(512 << 10).open(true, () -> {});
        var channel =
                new EmbeddedChannel(InboundFrames.fromServer(usage, true), new SimpleChannelInboundHandler<ByteBuf>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
                        frames++;
                        queuedTasksMax = Math.max(queuedTasksMax, ++queuedTasks);
                        context.executor().execute(() -> queuedTasks--);
                    }
                });
        var received = Unpooled.buffer();
        for (int i = 0; i < 1_000; i++) {
            received.writeMedium(1).writeByte(DATA).writeByte(0).writeInt(1).writeByte('x');
        }

        channel.writeInbound(received);

        assertEquals(1_000, frames);
        assertEquals(InboundFrames.FRAMES_AT_ONCE_MAX, queuedTasksMax);
        assertTrue(channel.config().isAutoRead());
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void aQuietConnectionNeverStopsReading() {
        var usage = new PeerMemory(512 << 10).open(true, () -> {});
        var channel = new EmbeddedChannel(InboundFrames.fromServer(usage, true));
        for (int i = 0; i < 2 * InboundFrames.FRAMES_AT_ONCE_MAX; i++) {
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
}
