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
    private static final double TOLERATED_IMBALANCE_FRACTION = 0.02;

    /// A slot counts as heavy if fewer than this many slots of the same weight would balance the two shards.
    private static final int LIGHT_SLOT_WEIGHT_DIVISOR = 20;

    private static final Comparator<Load> BY_WEIGHT = Comparator.comparingLong(load -> load.totalWeight);

    private final List<Load> shardLoads = new ArrayList<>();
    private final long toleratedWeightDifference;

    /// @param slotWeights weight of each slot
    /// @param pinnedSlots slots that must not be moved
    WeightBalance(List<ShardEntry> shards, long[] slotWeights, BitSet pinnedSlots) {
        shards.forEach(shard -> shardLoads.add(new Load(shard, slotWeights, pinnedSlots)));
        long weightOfAllShards =
                shardLoads.stream().mapToLong(load -> load.totalWeight).sum();
        toleratedWeightDifference =
                (long) (weightOfAllShards * TOLERATED_IMBALANCE_FRACTION / Math.max(1, shards.size()));
    }

    List<Step> planSteps() {
        var steps = new ArrayList<Step>();
        for (var step = planNextStep(); step != null; step = planNextStep()) {
            steps.add(step);
        }
        return steps;
    }

    /// The next slot to move; null if no move would help.
    private @Nullable Step planNextStep() {
        shardLoads.sort(BY_WEIGHT);
        var lightestShard = shardLoads.isEmpty() ? null : shardLoads.getFirst();
        for (var source : shardLoads.reversed()) {
            if (lightestShard == null || source.totalWeight - lightestShard.totalWeight <= toleratedWeightDifference) {
                return null;
            }
            int slot = source.removeSlotToMove((source.totalWeight - lightestShard.totalWeight) / 2);
            if (slot >= 0) {
                lightestShard.totalWeight += source.slotWeights[slot];
                return new Step(slot, source.shard, lightestShard.shard);
            }
        }
        return null;
    }

    /// A shard's weight and movable slots, updated as moves are planned.
    private static final class Load {
        private final ShardEntry shard;
        private final long[] slotWeights;

        /// The slots that can be moved. Slots that the shard receives are not moved again.
        private final BitSet movableSlots;

        /// The same slots, the lightest first. Filled when it is first needed.
        private final TreeSet<Integer> movableSlotsByWeight;

        private long totalWeight;

        Load(ShardEntry shard, long[] slotWeights, BitSet pinnedSlots) {
            this.shard = shard;
            this.slotWeights = slotWeights;
            movableSlots = SlotRanges.of(shard.getSlotsList());
            totalWeight =
                    movableSlots.stream().mapToLong(slot -> slotWeights[slot]).sum();
            movableSlots.andNot(pinnedSlots);
            movableSlotsByWeight = new TreeSet<>(Comparator.comparingLong((Integer slot) -> slotWeights[slot])
                    .thenComparing(Comparator.naturalOrder()));
        }

        /// Chooses the next slot to move, and removes it.
        ///
        /// @return −1 if every slot is above the limit or has no weight
        int removeSlotToMove(long weightMax) {
            if (movableSlotsByWeight.isEmpty()) {
                movableSlots.stream().forEach(movableSlotsByWeight::add);
            }
            int slot = heaviestSlotUpTo(weightMax);
            if (slot < 0 || slotWeights[slot] == 0) {
                return -1;
            }
            if (slotWeights[slot] <= weightMax / LIGHT_SLOT_WEIGHT_DIVISOR) {
                slot = movableSlots.length() - 1;
                while (slotWeights[slot] > weightMax) {
                    slot = movableSlots.previousSetBit(slot - 1);
                }
            }
            movableSlots.clear(slot);
            movableSlotsByWeight.remove(slot);
            totalWeight -= slotWeights[slot];
            return slot;
        }

        private int heaviestSlotUpTo(long weightMax) {
            for (var slot : movableSlotsByWeight.descendingSet()) {
                if (slotWeights[slot] <= weightMax) {
                    return slot;
                }
            }
            return -1;
        }
    }
}
