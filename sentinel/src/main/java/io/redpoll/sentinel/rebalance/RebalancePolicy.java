package io.redpoll.sentinel.rebalance;

import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.cluster.SlotPlan.Step;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Decides whether slots should move, and which ones move next. Used by one thread.
///
/// Slots must not move back and forth, even if the load varies. So moves begin only if they would change the load of a
/// shard considerably, and if that has been true for a minute. A new shard gets its first slots only at the second
/// check, because a node that is about to become a replica is the master of a new shard for a few seconds. Moves end
/// when further moves would change little. A slot that has moved is not moved again for an hour.
final class RebalancePolicy {
    /// Moves begin if they would change the load of a shard by more than this fraction of the mean load.
    private static final double START_GAIN_MIN = 0.10;

    /// Moves end if further moves would change the load of a shard by less than this fraction.
    private static final double CONTINUE_GAIN_MIN = 0.03;

    /// How many consecutive checks must find worthwhile moves before moves begin.
    private static final int CHECKS_BEFORE_START = 6;

    /// Slots are moved in steps of a few seconds, so that the load can be checked again in between, and a
    /// failure does not last long.
    static final int BATCH_SLOTS_MAX = 1000;

    static final long BATCH_BYTES_MAX = 100 << 20;

    private static final long SLOT_COOLDOWN_NS = TimeUnit.HOURS.toNanos(1);

    /// When the last move of each slot began. A failed one counts, too: the slot may be larger than its estimate.
    private final Map<Integer, Long> movedAtNsBySlot = new HashMap<>();

    /// Ids of the present shards that have had slots.
    private final Set<String> shardsThatHadSlots = new HashSet<>();

    /// Ids of the shards that had no slots at the last check.
    private Set<String> emptyShardIds = Set.of();

    private int unbalancedCheckCount;
    private boolean isRebalancing;

    /// All moves that are worthwhile. Called periodically.
    ///
    /// @param weights weight of each slot
    SlotPlan planMoves(List<ShardEntry> shards, long[] weights, long nowNs) {
        movedAtNsBySlot.values().removeIf(atNs -> nowNs - atNs > SLOT_COOLDOWN_NS);
        var coolingDown = new BitSet();
        movedAtNsBySlot.keySet().forEach(coolingDown::set);
        shardsThatHadSlots.retainAll(shards.stream().map(ShardEntry::getId).collect(Collectors.toSet()));
        var candidates = shards.stream().filter(this::mayHaveSlots).toList();
        emptyShardIds = shards.stream()
                .filter(shard -> shard.getSlotsCount() == 0)
                .map(ShardEntry::getId)
                .collect(Collectors.toSet());
        var plan = SlotPlan.rebalance(candidates, weights, coolingDown);
        double gain = relativeGain(plan, candidates, weights);
        if (gain < (isRebalancing ? CONTINUE_GAIN_MIN : START_GAIN_MIN)) {
            reset();
            return new SlotPlan(List.of());
        }
        unbalancedCheckCount++;
        boolean hasNewShard = candidates.stream().anyMatch(shard -> shard.getSlotsCount() == 0);
        return isRebalancing || hasNewShard || unbalancedCheckCount >= CHECKS_BEFORE_START
                ? plan
                : new SlotPlan(List.of());
    }

    /// Whether a shard has slots or may get some. A shard that has lost all its slots gets none, because it will be
    /// removed. A new shard gets none at the first check.
    private boolean mayHaveSlots(ShardEntry shard) {
        if (shard.getSlotsCount() > 0) {
            shardsThatHadSlots.add(shard.getId());
            return true;
        }
        return !shardsThatHadSlots.contains(shard.getId()) && emptyShardIds.contains(shard.getId());
    }

    /// The largest change of a shard's load, as a fraction of the mean load.
    private static double relativeGain(SlotPlan plan, List<ShardEntry> shards, long[] weights) {
        double all = 0;
        for (var shard : shards) {
            all += SlotRanges.of(shard.getSlotsList()).stream()
                    .mapToLong(slot -> weights[slot])
                    .sum();
        }
        var changes = new HashMap<String, Long>();
        for (var step : plan.steps()) {
            changes.merge(step.source().getId(), -weights[step.slot()], Long::sum);
            changes.merge(step.target().getId(), weights[step.slot()], Long::sum);
        }
        long largest = changes.values().stream().mapToLong(Math::abs).max().orElse(0);
        return all == 0 ? 0 : largest / all * shards.size();
    }

    /// The steps of a plan for which their targets have memory.
    ///
    /// @param bytes size of each slot
    /// @param roomBytes how much each master can receive, by node id; no entry if there is no limit
    static SlotPlan stepsThatFitInMemory(SlotPlan plan, long[] bytes, Map<String, Long> roomBytes) {
        var leftBytes = new HashMap<>(roomBytes);
        var steps = new ArrayList<Step>();
        for (var step : plan.steps()) {
            long left = leftBytes.getOrDefault(step.target().getMaster(), Long.MAX_VALUE) - bytes[step.slot()];
            if (left > 0) {
                leftBytes.put(step.target().getMaster(), left);
                steps.add(step);
            }
        }
        return new SlotPlan(steps);
    }

    /// Begins to move the first slots of a plan, from one shard to another.
    ///
    /// @param bytes size of each slot
    List<Step> startNextBatch(SlotPlan plan, long[] bytes, long nowNs) {
        isRebalancing = true;
        var first = plan.steps().getFirst();
        var steps = new ArrayList<Step>();
        long bytesLeft = BATCH_BYTES_MAX;
        for (var step : plan.steps()) {
            boolean isSame =
                    step.source().equals(first.source()) && step.target().equals(first.target());
            if (isSame && bytesLeft > 0 && steps.size() < BATCH_SLOTS_MAX) {
                steps.add(step);
                bytesLeft -= bytes[step.slot()];
                movedAtNsBySlot.put(step.slot(), nowNs);
            }
        }
        return steps;
    }

    /// Called when no moves are worthwhile any more, or when they are switched off.
    void reset() {
        unbalancedCheckCount = 0;
        isRebalancing = false;
    }
}
