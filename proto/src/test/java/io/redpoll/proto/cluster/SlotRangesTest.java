package io.redpoll.proto.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class SlotRangesTest {
    @Test
    void rangeBeyondTheLastSlotIsSkipped() {
        assertEquals(16_384, SlotRanges.countSlots(List.of(SlotRanges.range(0, 16_383))));
        for (int last : new int[] {16_384, Integer.MAX_VALUE - 1, -1}) {
            var ranges = List.of(SlotRanges.range(0, last));
            assertEquals(0, SlotRanges.countSlots(ranges));
        }
    }
}
