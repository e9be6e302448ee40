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
    public static SlotPlan unfinished(ClusterMap map) {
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
    /// @param count number of slots; not more than the sources have
    public static SlotPlan reshard(List<ShardEntry> sources, ShardEntry target, int count) {
        int available = sources.stream().mapToInt(SlotPlan::size).sum();
        if (count > available) {
            throw new IllegalArgumentException("%d slots were requested, and there are %d".formatted(count, available));
        }
        var wanted = new LinkedHashMap<ShardEntry, Integer>();
        int left = count;
        int remainingAvailable = available;
        for (var source : sources) {
            int given = (int) Math.round((double) left * size(source) / Math.max(1, remainingAvailable));
            wanted.put(source, size(source) - given);
            left -= given;
            remainingAvailable -= size(source);
        }
        wanted.put(target, size(target) + count);
        return toward(wanted);
    }

    /// Gives all shards the same number of slots, with as few moves as possible.
    public static SlotPlan rebalance(List<ShardEntry> shards) {
        return toward(shares(shards));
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
        return new SlotPlan(new WeightBalance(shards, weights, pinned).steps());
    }

    /// Gives the slots of a shard to the others, so that these have about the same number.
    public static SlotPlan empty(ShardEntry shard, List<ShardEntry> others) {
        var wanted = shares(others);
        wanted.put(shard, 0);
        return toward(wanted);
    }

    /// The number of slots for each shard. If the slots cannot be divided equally, the largest shards get one more.
    private static Map<ShardEntry, Integer> shares(List<ShardEntry> shards) {
        var sorted = new ArrayList<>(shards);
        sorted.sort(Comparator.comparingInt(SlotPlan::size).reversed());
        var shares = new LinkedHashMap<ShardEntry, Integer>();
        for (int i = 0; i < sorted.size(); i++) {
            shares.put(sorted.get(i), HashSlot.COUNT / sorted.size() + (i < HashSlot.COUNT % sorted.size() ? 1 : 0));
        }
        return shares;
    }

    private static SlotPlan toward(Map<ShardEntry, Integer> wanted) {
        var steps = new ArrayList<Step>();
        var sources = new ArrayList<Surplus>();
        wanted.forEach((shard, count) -> {
            if (size(shard) > count) {
                sources.add(new Surplus(shard, SlotRanges.of(shard.getSlotsList()), size(shard) - count));
            }
        });
        for (var entry : wanted.entrySet()) {
            for (int missing = entry.getValue() - size(entry.getKey()); missing > 0 && !sources.isEmpty(); missing--) {
                var source = sources.getFirst();
                steps.add(new Step(source.take(), source.shard, entry.getKey()));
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

        int take() {
            int slot = slots.length() - 1;
            slots.clear(slot);
            count--;
            return slot;
        }
    }

    public static int size(ShardEntry shard) {
        return SlotRanges.count(shard.getSlotsList());
    }

    /// The slots to move, grouped by the names of the source shard and the target shard.
    public Map<List<String>, BitSet> byShards() {
        var pairs = new LinkedHashMap<List<String>, BitSet>();
        for (var step : steps) {
            pairs.computeIfAbsent(List.of(step.source.getName(), step.target.getName()), pair -> new BitSet())
                    .set(step.slot);
        }
        return pairs;
    }
}
