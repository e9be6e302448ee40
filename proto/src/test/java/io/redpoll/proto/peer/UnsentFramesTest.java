package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.DefaultByteBufHolder;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UnsentFramesTest {
    private static final int FRAMES = 10_000;

    private final PeerMemory.Usage usage = new PeerMemory(512 << 10).open(true, () -> {});
    private final EmbeddedChannel channel = new EmbeddedChannel(new UnsentFrames(usage));

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        usage.close();
    }

    @Test
    void connectionIsClosedIfTooManyFramesWait() {
        for (int i = 0; i < FRAMES; i++) {
            channel.write("frame");
        }

        assertTrue(usage.isClosed());
    }

    @Test
    void connectionIsClosedIfTooManyBytesWait() {
        for (int i = 0; i < 200; i++) {
            channel.write(new DefaultByteBufHolder(Unpooled.wrappedBuffer(new byte[30_000])));
        }

        assertTrue(usage.isClosed());
    }

    @Test
    void sentBytesAreNotCharged() {
        for (int i = 0; i < 200; i++) {
            channel.writeAndFlush(new DefaultByteBufHolder(Unpooled.wrappedBuffer(new byte[30_000])));
        }

        assertFalse(usage.isClosed());
    }

    @Test
    void sentFramesAreNotCharged() {
        for (int i = 0; i < FRAMES; i++) {
            channel.write("frame");
            if (i % 100 == 0) {
                channel.flush();
            }
        }

        assertFalse(usage.isClosed());
    }
}
