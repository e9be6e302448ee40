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
        var byId = new HashMap<String, ShardEntry>();
        map.getShardsList().forEach(shard -> byId.put(shard.getId(), shard));
        var steps = new ArrayList<Step>();
        for (var move : map.getMovesList()) {
            var source = byId.get(move.getSource());
            var target = byId.get(move.getTarget());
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
        int available = sources.stream().mapToInt(SlotPlan::slotCount).sum();
        if (movedSlotCount > available) {
            throw new IllegalArgumentException(
                    "%d slots were requested, and there are %d".formatted(movedSlotCount, available));
        }
        var wanted = new LinkedHashMap<ShardEntry, Integer>();
        int left = movedSlotCount;
        int remainingAvailable = available;
        for (var source : sources) {
            int given = (int) Math.round((double) left * slotCount(source) / Math.max(1, remainingAvailable));
            wanted.put(source, slotCount(source) - given);
            left -= given;
            remainingAvailable -= slotCount(source);
        }
        wanted.put(target, slotCount(target) + movedSlotCount);
        return toReachSlotCounts(wanted);
    }

    /// Gives all shards the same number of slots, with as few moves as possible.
    public static SlotPlan rebalance(List<ShardEntry> shards) {
        return toReachSlotCounts(balancedSlotCounts(shards));
    }

    /// Gives all shards about the same weight, with few moves: see [WeightBalance].
    ///
    /// @param weights weight of each slot
    public static SlotPlan rebalance(List<ShardEntry> shards, long[] weights) {
        return rebalance(shards, weights, new BitSet());
    }

    /// Like [#rebalance(List, long[])].
    ///
    /// @param pinned slots that must not be moved
    public static SlotPlan rebalance(List<ShardEntry> shards, long[] weights, BitSet pinned) {
        return new SlotPlan(new WeightBalance(shards, weights, pinned).planSteps());
    }

    /// Gives the slots of a shard to the others, so that these have about the same number.
    public static SlotPlan drainShard(ShardEntry shard, List<ShardEntry> others) {
        var wanted = balancedSlotCounts(others);
        wanted.put(shard, 0);
        return toReachSlotCounts(wanted);
    }

    /// The number of slots for each shard. If the slots cannot be divided equally, the largest shards get one more.
    private static Map<ShardEntry, Integer> balancedSlotCounts(List<ShardEntry> shards) {
        var sorted = new ArrayList<>(shards);
        sorted.sort(Comparator.comparingInt(SlotPlan::slotCount).reversed());
        var shares = new LinkedHashMap<ShardEntry, Integer>();
        for (int i = 0; i < sorted.size(); i++) {
            shares.put(sorted.get(i), HashSlot.COUNT / sorted.size() + (i < HashSlot.COUNT % sorted.size() ? 1 : 0));
        }
        return shares;
    }

    private static SlotPlan toReachSlotCounts(Map<ShardEntry, Integer> wantedSlotCounts) {
        var steps = new ArrayList<Step>();
        var sources = new ArrayList<Surplus>();
        wantedSlotCounts.forEach((shard, count) -> {
            if (slotCount(shard) > count) {
                sources.add(new Surplus(shard, SlotRanges.of(shard.getSlotsList()), slotCount(shard) - count));
            }
        });
        for (var entry : wantedSlotCounts.entrySet()) {
            for (int missing = entry.getValue() - slotCount(entry.getKey());
                    missing > 0 && !sources.isEmpty();
                    missing--) {
                var source = sources.getFirst();
                steps.add(new Step(source.takeHighestSlot(), source.shard, entry.getKey()));
                if (source.count == 0) {
                    sources.removeFirst();
                }
            }
        }
        return new SlotPlan(steps);
    }

    /// The slots that a shard gives away, beginning with the highest.
    private static final class Surplus {
        private final ShardEntry shard;
        private final BitSet slots;
        private int count;

        Surplus(ShardEntry shard, BitSet slots, int count) {
            this.shard = shard;
            this.slots = slots;
            this.count = count;
        }

        int takeHighestSlot() {
            int slot = slots.length() - 1;
            slots.clear(slot);
            count--;
            return slot;
        }
    }

    public static int slotCount(ShardEntry shard) {
        return SlotRanges.countSlots(shard.getSlotsList());
    }

    /// The slots to move, grouped by the names of the source shard and the target shard.
    public Map<List<String>, BitSet> slotsBySourceAndTarget() {
        var pairs = new LinkedHashMap<List<String>, BitSet>();
        for (var step : steps) {
            pairs.computeIfAbsent(List.of(step.source.getName(), step.target.getName()), pair -> new BitSet())
                    .set(step.slot);
        }
        return pairs;
    }
}
