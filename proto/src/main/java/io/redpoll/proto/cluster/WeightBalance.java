package io.redpoll.proto.cluster;

import io.redpoll.proto.cluster.SlotPlan.Step;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Selects slots to move, so that all shards get about the same weight.
///
/// In each step, the heaviest shard gives a slot to the lightest shard. The slot weighs at most half of the difference
/// between the two, so the difference gets smaller with each move, and no slot moves twice. Heavy slots are moved
/// first, so that few moves are needed; then adjacent slots, so that ranges stay long.
final class WeightBalance {
    /// No slots move between shards whose weights differ by less than this fraction of the mean.
    private static final double TOLERANCE = 0.02;

    /// A slot counts as heavy if fewer than this many slots of the same weight would balance the two shards.
    private static final int HEAVY_SLOT_DIVISOR = 20;

    private static final Comparator<Load> BY_WEIGHT = Comparator.comparingLong(load -> load.weight);

    private final List<Load> loads = new ArrayList<>();
    private final long tolerated;

    /// @param weights weight of each slot
    /// @param pinned slots that must not be moved
    WeightBalance(List<ShardEntry> shards, long[] weights, BitSet pinned) {
        shards.forEach(shard -> loads.add(new Load(shard, weights, pinned)));
        long all = loads.stream().mapToLong(load -> load.weight).sum();
        tolerated = (long) (all * TOLERANCE / Math.max(1, shards.size()));
    }

    List<Step> steps() {
        var steps = new ArrayList<Step>();
        for (var step = next(); step != null; step = next()) {
            steps.add(step);
        }
        return steps;
    }

    /// The next slot to move; null if no move would help.
    private @Nullable Step next() {
        loads.sort(BY_WEIGHT);
        var lightest = loads.isEmpty() ? null : loads.getFirst();
        for (var source : loads.reversed()) {
            if (lightest == null || source.weight - lightest.weight <= tolerated) {
                return null;
            }
            int slot = source.take((source.weight - lightest.weight) / 2);
            if (slot >= 0) {
                lightest.weight += source.weights[slot];
                return new Step(slot, source.shard, lightest.shard);
            }
        }
        return null;
    }

    /// A shard's weight and movable slots, updated as moves are planned.
    private static final class Load {
        private final ShardEntry shard;
        private final long[] weights;

        /// The slots that can be moved. Slots that the shard receives are not moved again.
        private final BitSet slots;

        /// The same slots, the lightest first. Filled when it is first needed.
        private final TreeSet<Integer> byWeight;

        private long weight;

        Load(ShardEntry shard, long[] weights, BitSet pinned) {
            this.shard = shard;
            this.weights = weights;
            slots = SlotRanges.of(shard.getSlotsList());
            weight = slots.stream().mapToLong(slot -> weights[slot]).sum();
            slots.andNot(pinned);
            byWeight = new TreeSet<>(
                    Comparator.comparingLong((Integer slot) -> weights[slot]).thenComparing(Comparator.naturalOrder()));
        }

        /// Chooses the next slot to move, and removes it.
        ///
        /// @return −1 if every slot is above the limit or has no weight
        int take(long limit) {
            if (byWeight.isEmpty()) {
                slots.stream().forEach(byWeight::add);
            }
            int slot = heaviest(limit);
            if (slot < 0 || weights[slot] == 0) {
                return -1;
            }
            if (weights[slot] <= limit / HEAVY_SLOT_DIVISOR) {
                slot = slots.length() - 1;
                while (weights[slot] > limit) {
                    slot = slots.previousSetBit(slot - 1);
                }
            }
            slots.clear(slot);
            byWeight.remove(slot);
            weight -= weights[slot];
            return slot;
        }

        private int heaviest(long limit) {
            for (var slot : byWeight.descendingSet()) {
                if (weights[slot] <= limit) {
                    return slot;
                }
            }
            return -1;
        }
    }
}
