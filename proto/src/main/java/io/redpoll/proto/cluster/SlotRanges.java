package io.redpoll.proto.cluster;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.SlotRange;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;

/// Calculations with ranges of hash slots.
public final class SlotRanges {
    private SlotRanges() {}

    /// The slots from `firstSlot` to `lastSlot`, both inclusive.
    public static SlotRange range(int firstSlot, int lastSlot) {
        return SlotRange.newBuilder().setFirst(firstSlot).setLast(lastSlot).build();
    }

    /// Divides all slots into ranges whose sizes differ by at most one.
    ///
    /// As in redis-cli: the ranges end at the rounded multiples of 16384 ÷ masters, so that three masters get
    /// 0–5460, 5461–10922 and 10923–16383 (seen with redis-cli 7.0.15).
    public static List<SlotRange> splitEvenly(int masterCount) {
        var ranges = new ArrayList<SlotRange>();
        double slotsPerMaster = (double) HashSlot.COUNT / masterCount;
        double exactFirstSlot = 0;
        int firstSlot = 0;
        for (int master = 0; master < masterCount; master++) {
            int lastSlot = master == masterCount - 1
                    ? HashSlot.COUNT - 1
                    : (int) Math.round(exactFirstSlot + slotsPerMaster - 1);
            ranges.add(range(firstSlot, lastSlot));
            firstSlot = lastSlot + 1;
            exactFirstSlot += slotsPerMaster;
        }
        return ranges;
    }

    /// The slots of all [valid][#isValid(SlotRange)] ranges. Others are skipped, because an entry of the Raft log must
    /// not fail when it is applied.
    public static BitSet of(List<SlotRange> ranges) {
        var slots = new BitSet(HashSlot.COUNT);
        for (var range : ranges) {
            if (isValid(range)) {
                slots.set(range.getFirst(), range.getLast() + 1);
            }
        }
        return slots;
    }

    /// Whether a range is ascending and within 0–16383.
    public static boolean isValid(SlotRange range) {
        return range.getFirst() >= 0 && range.getFirst() <= range.getLast() && range.getLast() < HashSlot.COUNT;
    }

    /// Total number of slots in the ranges.
    public static int countSlots(List<SlotRange> ranges) {
        return of(ranges).cardinality();
    }

    /// The format of CLUSTER NODES: `0-5460 5462`.
    public static String format(List<SlotRange> ranges) {
        return ranges.stream()
                .map(range -> range.getFirst() == range.getLast()
                        ? Integer.toString(range.getFirst())
                        : range.getFirst() + "-" + range.getLast())
                .collect(Collectors.joining(" "));
    }

    /// Parses the format of [#format(List)].
    ///
    /// @throws IllegalArgumentException if the text has another format
    public static BitSet parse(String text) {
        var slots = new BitSet(HashSlot.COUNT);
        for (var range : text.isEmpty() ? new String[0] : text.split(" ", -1)) {
            var bounds = range.split("-", -1);
            int firstSlot = Integer.parseInt(bounds[0]);
            int lastSlot = Integer.parseInt(bounds[bounds.length - 1]);
            if (bounds.length > 2 || firstSlot > lastSlot || lastSlot >= HashSlot.COUNT) {
                throw new IllegalArgumentException("no range of slots: " + range);
            }
            slots.set(firstSlot, lastSlot + 1);
        }
        return slots;
    }

    /// Converts slots to ascending ranges, each as long as possible.
    public static List<SlotRange> fromBitSet(BitSet slots) {
        var ranges = new ArrayList<SlotRange>();
        for (int first = slots.nextSetBit(0); first >= 0; ) {
            int slotAfterRange = slots.nextClearBit(first);
            ranges.add(range(first, slotAfterRange - 1));
            first = slots.nextSetBit(slotAfterRange);
        }
        return ranges;
    }
}
