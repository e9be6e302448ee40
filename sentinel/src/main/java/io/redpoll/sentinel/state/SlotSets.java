package io.redpoll.sentinel.state;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotRange;
import java.util.BitSet;
import java.util.List;

/// Checks proposed ranges of slots.
final class SlotSets {
    private SlotSets() {}

    /// @throws ChangeRefusedException if a range is not valid
    static BitSet toCheckedBitSet(List<SlotRange> ranges) {
        for (var range : ranges) {
            int first = range.getFirst();
            int last = range.getLast();
            if (first < 0 || last >= HashSlot.COUNT || first > last) {
                throw new ChangeRefusedException("Invalid or out of range slot");
            }
        }
        return SlotRanges.of(ranges);
    }
}
