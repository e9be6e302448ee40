package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
