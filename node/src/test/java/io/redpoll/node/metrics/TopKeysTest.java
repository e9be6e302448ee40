package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.Slice;
import org.junit.jupiter.api.Test;

class TopKeysTest {
    @Test
    void namesTakeLimitedMemory() {
        var top = new TopKeys(100);
        for (int i = 0; i < 100; i++) {
            top.add(Slice.of(i + "k".repeat(60_000)), 1);
        }
        assertTrue(top.ranking().size() * 60_000L <= RecentEntries.HEAP_BYTES_MAX / 2);
        top.clear();
    }
}
