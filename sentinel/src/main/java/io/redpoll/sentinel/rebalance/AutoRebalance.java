package io.redpoll.sentinel.rebalance;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.SlotLoads;
import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.cluster.SlotPlan.Step;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.MoveSlotsRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.RebalanceMode;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotLoadsReply;
import io.redpoll.proto.rpc.SlotLoadsRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Monitors the load of all slots, and moves some of them if a shard has much more load than others.
///
/// Only the sentinel that leads the group does so. It follows the masters' setting of `cluster-auto-rebalance`; if they
/// differ, the most cautious one applies.
public final class AutoRebalance implements AutoCloseable {
    private static final long CHECK_INTERVAL_MS = 10_000;
    private static final int REPLY_TIMEOUT_MS = 5_000;

    /// The speed of each migration in bytes per second, so low that clients do not notice it.
    private static final long MIGRATION_BYTES_PER_SECOND_MAX = 10 << 20;

    private final ControlGroup group;
    private final Health health;
    private final RpcChannels channels;
    private final Events events;
    private final MonotonicClock clock;
    private final Thread checkThread;
    private LoadHistory loadHistory = new LoadHistory();
    private RebalancePolicy policy = new RebalancePolicy();
    private volatile String plannedMovesText = "";

    public AutoRebalance(ControlGroup group, Health health, RpcChannels channels, Events events, MonotonicClock clock) {
        this.group = group;
        this.health = health;
        this.channels = channels;
        this.events = events;
        this.clock = clock;
        this.checkThread = Thread.ofVirtual().name("rebalance").start(this::checkPeriodically);
    }

    /// A description of the slots that are moving or should move; empty if there are none, or if another sentinel
    /// leads.
    public String plannedMovesText() {
        return plannedMovesText;
    }

    private void checkPeriodically() {
        try {
            while (true) {
                Thread.sleep(CHECK_INTERVAL_MS);
                checkBalanceIfLeader();
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private void checkBalanceIfLeader() {
        try {
            if (group.isLeader()) {
                checkBalance();
            } else {
                resetHistory();
            }
        } catch (RuntimeException failure) {
            events.logNotice("cannot compare the load of the shards, trying again: " + failure);
        }
    }

    private void resetHistory() {
        loadHistory = new LoadHistory();
        policy = new RebalancePolicy();
        plannedMovesText = "";
    }

    private void checkBalance() {
        var clusterMap = group.state().map();
        if (clusterMap.getShardsCount() < 2 || isAnyNodeDown(clusterMap)) {
            return;
        }
        var reports = new HashMap<String, LoadHistory.Report>();
        try {
            for (var shard : clusterMap.getShardsList()) {
                var reply = channels.slotBalanceStub(nodeById(clusterMap, shard.getMaster()), REPLY_TIMEOUT_MS)
                        .loads(SlotLoadsRequest.getDefaultInstance());
                reports.put(shard.getMaster(), LoadHistory.Report.of(shard, reply));
            }
        } catch (StatusRuntimeException unanswered) {
            if (unanswered.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                resetHistory(); // it has an older version, which does not send this setting
            }
            return;
        }
        var replies = reports.values().stream()
                .map(LoadHistory.Report::ownedSlotLoads)
                .toList();
        var mode = mostCautiousMode(replies);
        if (mode == RebalanceMode.OFF) {
            resetHistory();
            return;
        }
        boolean isFreeOfMigrations = clusterMap.getMovesCount() == 0
                && clusterMap.getTransfersCount() == 0
                && replies.stream().noneMatch(SlotLoadsReply::getMigrating);
        var loads = loadHistory.updateAndComputeLoads(reports, isFreeOfMigrations);
        if (isFreeOfMigrations) {
            var plan = policy.planMoves(clusterMap.getShardsList(), loads.computeSlotWeights(), clock.nowNs());
            executeOrLogPlan(
                    mode,
                    clusterMap,
                    RebalancePolicy.stepsThatFitInMemory(plan, loads.byteCounts(), freeBytesByMaster(reports)),
                    loads);
        }
    }

    private static Map<String, Long> freeBytesByMaster(Map<String, LoadHistory.Report> reports) {
        return reports.entrySet().stream()
                .filter(entry -> entry.getValue().ownedSlotLoads().hasRoomBytes())
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        entry -> entry.getValue().ownedSlotLoads().getRoomBytes()));
    }

    private boolean isAnyNodeDown(ClusterMap map) {
        var downNodeIds = health.down();
        return map.getNodesList().stream().anyMatch(node -> node.getFailing() || downNodeIds.contains(node.getId()));
    }

    private static NodeEntry nodeById(ClusterMap map, String id) {
        return map.getNodesList().stream()
                .filter(node -> node.getId().equals(id))
                .findFirst()
                .orElseThrow();
    }

    private static RebalanceMode mostCautiousMode(List<SlotLoadsReply> replies) {
        var mode = RebalanceMode.ON;
        for (var reply : replies) {
            mode = reply.getModeValue() < mode.getNumber() ? reply.getMode() : mode;
        }
        return mode;
    }

    private void executeOrLogPlan(RebalanceMode mode, ClusterMap map, SlotPlan plan, SlotLoads loads) {
        var planText = plan.steps().isEmpty() ? "" : describePlan(plan);
        boolean isNewlyUnbalanced = !planText.isEmpty() && plannedMovesText.isEmpty();
        plannedMovesText = planText;
        if (planText.isEmpty()) {
            return;
        }
        if (mode == RebalanceMode.ON) {
            executeSteps(map, policy.startNextBatch(plan, loads.byteCounts(), clock.nowNs()));
        } else if (isNewlyUnbalanced) {
            events.logNotice("The load of the shards differs. cluster-auto-rebalance on would move " + planText);
        }
    }

    private static String describePlan(SlotPlan plan) {
        return plan.slotsBySourceAndTarget().entrySet().stream()
                .map(entry -> "%d slots from %s to %s"
                        .formatted(
                                entry.getValue().cardinality(),
                                entry.getKey().getFirst(),
                                entry.getKey().getLast()))
                .collect(Collectors.joining(", "));
    }

    private void executeSteps(ClusterMap map, List<Step> steps) {
        var slots = new BitSet();
        steps.forEach(step -> slots.set(step.slot()));
        var source = steps.getFirst().source();
        var target = steps.getFirst().target();
        var refusalReason = requestSlotMigration(map, source, target, slots);
        events.logNotice("Rebalancing: "
                + (refusalReason.isEmpty() ? "" : "cannot move ")
                + "slots " + SlotRanges.format(SlotRanges.fromBitSet(slots)) + " from " + source.getName() + " to "
                + target.getName()
                + (refusalReason.isEmpty() ? ". In total: " + plannedMovesText : ": " + refusalReason));
    }

    private String requestSlotMigration(ClusterMap map, ShardEntry source, ShardEntry target, BitSet slots) {
        var request = MoveSlotsRequest.newBuilder()
                .addAllSlots(SlotRanges.fromBitSet(slots))
                .setTargetId(target.getMaster())
                .setRateMax(MIGRATION_BYTES_PER_SECOND_MAX)
                .build();
        try {
            return channels.slotBalanceStub(nodeById(map, source.getMaster()), REPLY_TIMEOUT_MS)
                    .move(request)
                    .getRefusal();
        } catch (StatusRuntimeException unanswered) {
            return PeerErrors.describe(unanswered);
        }
    }

    @Override
    public void close() {
        checkThread.interrupt();
    }
}
