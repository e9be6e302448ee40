package io.redpoll.platform.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class HeapCleanerTest {
    private static final long MB = 1 << 20;

    private long live = 15 * MB;
    private long garbage;
    private int collections;
    private final HeapCleaner cleaner = new HeapCleaner(() -> live + garbage, () -> {
        garbage = 0;
        collections++;
    });

    @Test
    void garbageDoesNotPileUp() {
        for (int minute = 0; minute < 100; minute++) {
            garbage += 5 * MB;
            cleaner.collectIfHeapHasDoubled();
            assertTrue(garbage <= live + HeapCleaner.GC_THRESHOLD_SLACK_BYTES, garbage + " bytes");
        }
        assertTrue(collections < 10, collections + " collections");
    }

    @Test
    void manyLiveObjectsCauseOnlyOneCollection() {
        live = 200 * MB;
        for (int minute = 0; minute < 100; minute++) {
            cleaner.collectIfHeapHasDoubled();
        }
        assertEquals(1, collections);
    }

    @Test
    void lowMemoryCausesACollectionOnlyIfThereIsGarbage() {
        garbage = 2 * HeapCleaner.GROWTH_BEFORE_GC_BYTES_MIN;
        for (int i = 0; i < 10; i++) {
            cleaner.collectIfAbove(live / 2);
        }
        assertEquals(1, collections);
    }
}
