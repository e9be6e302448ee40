package io.redpoll.proto.cluster;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// A list of slots to move between shards.
public record SlotPlan(List<Step> steps) {
    /// The move of one slot.
    public record Step(int slot, ShardEntry source, ShardEntry target) {}

    public SlotPlan {
        steps = List.copyOf(steps);
    }

    /// The moves that any tool has begun and that are not complete yet.
    public static SlotPlan ofUnfinishedMoves(ClusterMap map) {
        var shardsById = new HashMap<String, ShardEntry>();
        map.getShardsList().forEach(shard -> shardsById.put(shard.getId(), shard));
        var steps = new ArrayList<Step>();
        for (var move : map.getMovesList()) {
            var source = shardsById.get(move.getSource());
            var target = shardsById.get(move.getTarget());
            if (source != null && target != null) {
                steps.add(new Step(move.getSlot(), source, target));
            }
        }
        return new SlotPlan(steps);
    }

    /// Takes slots from some shards, in proportion to their sizes.
    ///
    /// @param movedSlotCount number of slots; not more than the sources have
    public static SlotPlan reshard(List<ShardEntry> sources, ShardEntry target, int movedSlotCount) {
        int availableSlotCount = sources.stream().mapToInt(SlotPlan::slotCount).sum();
        if (movedSlotCount > availableSlotCount) {
            throw new IllegalArgumentException(
                    "%d slots were requested, and there are %d".formatted(movedSlotCount, availableSlotCount));
        }
        var wantedSlotCounts = new LinkedHashMap<ShardEntry, Integer>();
        int slotsLeftToMove = movedSlotCount;
        int remainingAvailableSlots = availableSlotCount;
        for (var source : sources) {
            int slotsFromSource = (int)
                    Math.round((double) slotsLeftToMove * slotCount(source) / Math.max(1, remainingAvailableSlots));
            wantedSlotCounts.put(source, slotCount(source) - slotsFromSource);
            slotsLeftToMove -= slotsFromSource;
            remainingAvailableSlots -= slotCount(source);
        }
        wantedSlotCounts.put(target, slotCount(target) + movedSlotCount);
        return planForSlotCounts(wantedSlotCounts);
    }

    /// Gives all shards the same number of slots, with as few moves as possible.
    public static SlotPlan rebalance(List<ShardEntry> shards) {
        return planForSlotCounts(balancedSlotCounts(shards));
    }

    /// Gives all shards about the same weight, with few moves: see [WeightBalance].
    ///
    /// @param slotWeights weight of each slot
    public static SlotPlan rebalance(List<ShardEntry> shards, long[] slotWeights) {
        return rebalance(shards, slotWeights, new BitSet());
    }

    /// Like [#rebalance(List, long[])].
    ///
    /// @param pinnedSlots slots that must not be moved
    public static SlotPlan rebalance(List<ShardEntry> shards, long[] slotWeights, BitSet pinnedSlots) {
        return new SlotPlan(new WeightBalance(shards, slotWeights, pinnedSlots).planSteps());
    }

    /// Gives the slots of a shard to the others, so that these have about the same number.
    public static SlotPlan drainShard(ShardEntry shard, List<ShardEntry> remainingShards) {
        var wantedSlotCounts = balancedSlotCounts(remainingShards);
        wantedSlotCounts.put(shard, 0);
        return planForSlotCounts(wantedSlotCounts);
    }

    /// The number of slots for each shard. If the slots cannot be divided equally, the largest shards get one more.
    private static Map<ShardEntry, Integer> balancedSlotCounts(List<ShardEntry> shards) {
        var shardsLargestFirst = new ArrayList<>(shards);
        shardsLargestFirst.sort(Comparator.comparingInt(SlotPlan::slotCount).reversed());
        var slotCountsByShard = new LinkedHashMap<ShardEntry, Integer>();
        for (int i = 0; i < shardsLargestFirst.size(); i++) {
            slotCountsByShard.put(
                    shardsLargestFirst.get(i),
                    HashSlot.COUNT / shardsLargestFirst.size()
                            + (i < HashSlot.COUNT % shardsLargestFirst.size() ? 1 : 0));
        }
        return slotCountsByShard;
    }

    private static SlotPlan planForSlotCounts(Map<ShardEntry, Integer> wantedSlotCounts) {
        var steps = new ArrayList<Step>();
        var surpluses = new ArrayList<Surplus>();
        wantedSlotCounts.forEach((shard, count) -> {
            if (slotCount(shard) > count) {
                surpluses.add(new Surplus(shard, SlotRanges.of(shard.getSlotsList()), slotCount(shard) - count));
            }
        });
        for (var entry : wantedSlotCounts.entrySet()) {
            for (int missingSlotCount = entry.getValue() - slotCount(entry.getKey());
                    missingSlotCount > 0 && !surpluses.isEmpty();
                    missingSlotCount--) {
                var source = surpluses.getFirst();
                steps.add(new Step(source.takeHighestSlot(), source.shard, entry.getKey()));
                if (source.surplusSlotCount == 0) {
                    surpluses.removeFirst();
                }
            }
        }
        return new SlotPlan(steps);
    }

    /// The slots that a shard gives away, beginning with the highest.
    private static final class Surplus {
        private final ShardEntry shard;
        private final BitSet ownedSlots;
        private int surplusSlotCount;

        Surplus(ShardEntry shard, BitSet ownedSlots, int surplusSlotCount) {
            this.shard = shard;
            this.ownedSlots = ownedSlots;
            this.surplusSlotCount = surplusSlotCount;
        }

        int takeHighestSlot() {
            int slot = ownedSlots.length() - 1;
            ownedSlots.clear(slot);
            surplusSlotCount--;
            return slot;
        }
    }

    public static int slotCount(ShardEntry shard) {
        return SlotRanges.countSlots(shard.getSlotsList());
    }

    /// The slots to move, grouped by the names of the source shard and the target shard.
    public Map<List<String>, BitSet> slotsBySourceAndTarget() {
        var slotsByShardNames = new LinkedHashMap<List<String>, BitSet>();
        for (var step : steps) {
            slotsByShardNames
                    .computeIfAbsent(List.of(step.source.getName(), step.target.getName()), pair -> new BitSet())
                    .set(step.slot);
        }
        return slotsByShardNames;
    }
}
