package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class KeyUpdateLimitTest {
    @Test
    void onlyUnsentKeyUpdatesCloseTheConnection() {
        var channel = new EmbeddedChannel(new KeyUpdateLimit());
        for (int i = 0; i < 100; i++) {
            channel.writeOutbound(answer(), answer());
        }
        assertTrue(channel.isOpen());
        for (int i = 0; i < 100; i++) {
            channel.write(answer());
        }
        assertFalse(channel.isOpen());
        channel.releaseOutbound();
    }

    private static ByteBuf answer() {
        return Unpooled.buffer(16 << 10).writeZero(43);
    }
}
