package io.redpoll.proto.process;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class MeasuredHeapTest {
    @Test
    void ownerMayGrowOnlyByWhatTheRealHeapHasLeft() {
        var runtime = Runtime.getRuntime();

        assertTrue(MeasuredHeap.allowsGrowth(1 << 20, 1 << 20));
        assertFalse(MeasuredHeap.allowsGrowth(runtime.maxMemory(), runtime.maxMemory()));
        assertTrue(MeasuredHeap.allowsGrowth(1 << 20, 1 << 20), "a refusal does not affect charges that fit");
    }
}
