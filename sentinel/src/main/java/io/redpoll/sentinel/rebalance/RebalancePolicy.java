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
    private static final double IMBALANCE_TO_START_MIN = 0.10;

    /// Moves end if further moves would change the load of a shard by less than this fraction.
    private static final double IMBALANCE_TO_CONTINUE_MIN = 0.03;

    /// How many consecutive checks must find worthwhile moves before moves begin.
    private static final int UNBALANCED_CHECKS_BEFORE_START = 6;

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
    /// @param weightBySlot weight of each slot
    SlotPlan planMoves(List<ShardEntry> shards, long[] weightBySlot, long nowNs) {
        movedAtNsBySlot.values().removeIf(atNs -> nowNs - atNs > SLOT_COOLDOWN_NS);
        var recentlyMovedSlots = new BitSet();
        movedAtNsBySlot.keySet().forEach(recentlyMovedSlots::set);
        shardsThatHadSlots.retainAll(shards.stream().map(ShardEntry::getId).collect(Collectors.toSet()));
        var eligibleShards =
                shards.stream().filter(this::trackAndCheckEligibility).toList();
        emptyShardIds = shards.stream()
                .filter(shard -> shard.getSlotsCount() == 0)
                .map(ShardEntry::getId)
                .collect(Collectors.toSet());
        var plan = SlotPlan.rebalance(eligibleShards, weightBySlot, recentlyMovedSlots);
        double imbalance = imbalanceCorrectedBy(plan, eligibleShards, weightBySlot);
        if (imbalance < (isRebalancing ? IMBALANCE_TO_CONTINUE_MIN : IMBALANCE_TO_START_MIN)) {
            reset();
            return new SlotPlan(List.of());
        }
        unbalancedCheckCount++;
        boolean hasNewShard = eligibleShards.stream().anyMatch(shard -> shard.getSlotsCount() == 0);
        return isRebalancing || hasNewShard || unbalancedCheckCount >= UNBALANCED_CHECKS_BEFORE_START
                ? plan
                : new SlotPlan(List.of());
    }

    /// Whether a shard has slots or may get some. A shard that has lost all its slots gets none, because it will be
    /// removed. A new shard gets none at the first check.
    private boolean trackAndCheckEligibility(ShardEntry shard) {
        if (shard.getSlotsCount() > 0) {
            shardsThatHadSlots.add(shard.getId());
            return true;
        }
        return !shardsThatHadSlots.contains(shard.getId()) && emptyShardIds.contains(shard.getId());
    }

    /// The largest change of a shard's load, as a fraction of the mean load.
    private static double imbalanceCorrectedBy(SlotPlan plan, List<ShardEntry> shards, long[] weightBySlot) {
        double totalWeight = 0;
        for (var shard : shards) {
            totalWeight += SlotRanges.of(shard.getSlotsList()).stream()
                    .mapToLong(slot -> weightBySlot[slot])
                    .sum();
        }
        var weightChangeByShardId = new HashMap<String, Long>();
        for (var step : plan.steps()) {
            weightChangeByShardId.merge(step.source().getId(), -weightBySlot[step.slot()], Long::sum);
            weightChangeByShardId.merge(step.target().getId(), weightBySlot[step.slot()], Long::sum);
        }
        long largestWeightChange = weightChangeByShardId.values().stream()
                .mapToLong(Math::abs)
                .max()
                .orElse(0);
        return totalWeight == 0 ? 0 : largestWeightChange / totalWeight * shards.size();
    }

    /// The steps of a plan for which their targets have memory.
    ///
    /// @param bytesBySlot size of each slot
    /// @param freeBytesByMaster how much each master can receive, by node id; no entry if there is no limit
    static SlotPlan stepsThatFitInMemory(SlotPlan plan, long[] bytesBySlot, Map<String, Long> freeBytesByMaster) {
        var remainingBytesByMaster = new HashMap<>(freeBytesByMaster);
        var steps = new ArrayList<Step>();
        for (var step : plan.steps()) {
            long freeBytesAfterMove =
                    remainingBytesByMaster.getOrDefault(step.target().getMaster(), Long.MAX_VALUE)
                            - bytesBySlot[step.slot()];
            if (freeBytesAfterMove > 0) {
                remainingBytesByMaster.put(step.target().getMaster(), freeBytesAfterMove);
                steps.add(step);
            }
        }
        return new SlotPlan(steps);
    }

    /// Begins to move the first slots of a plan, from one shard to another.
    ///
    /// @param bytesBySlot size of each slot
    List<Step> startNextBatch(SlotPlan plan, long[] bytesBySlot, long nowNs) {
        isRebalancing = true;
        var firstStep = plan.steps().getFirst();
        var steps = new ArrayList<Step>();
        long bytesLeft = BATCH_BYTES_MAX;
        for (var step : plan.steps()) {
            boolean hasSameSourceAndTarget =
                    step.source().equals(firstStep.source()) && step.target().equals(firstStep.target());
            if (hasSameSourceAndTarget && bytesLeft > 0 && steps.size() < BATCH_SLOTS_MAX) {
                steps.add(step);
                bytesLeft -= bytesBySlot[step.slot()];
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
