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
    private static final long PERIOD_MS = 10_000;
    private static final int REPLY_TIMEOUT_MS = 5_000;

    /// The speed of each migration in bytes per second, so low that clients do not notice it.
    private static final long MIGRATION_BYTES_PER_SECOND_MAX = 10 << 20;

    private final ControlGroup group;
    private final Health health;
    private final RpcChannels channels;
    private final Events events;
    private final MonotonicClock clock;
    private final Thread thread;
    private LoadHistory history = new LoadHistory();
    private RebalancePolicy policy = new RebalancePolicy();
    private volatile String advice = "";

    public AutoRebalance(ControlGroup group, Health health, RpcChannels channels, Events events, MonotonicClock clock) {
        this.group = group;
        this.health = health;
        this.channels = channels;
        this.events = events;
        this.clock = clock;
        this.thread = Thread.ofVirtual().name("rebalance").start(this::checkPeriodically);
    }

    /// A description of the slots that are moving or should move; empty if there are none, or if another sentinel
    /// leads.
    public String advice() {
        return advice;
    }

    private void checkPeriodically() {
        try {
            while (true) {
                Thread.sleep(PERIOD_MS);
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
        history = new LoadHistory();
        policy = new RebalancePolicy();
        advice = "";
    }

    private void checkBalance() {
        var map = group.state().map();
        if (map.getShardsCount() < 2 || isAnyNodeDown(map)) {
            return;
        }
        var reports = new HashMap<String, LoadHistory.Report>();
        try {
            for (var shard : map.getShardsList()) {
                var reply = channels.slotBalanceStub(node(map, shard.getMaster()), REPLY_TIMEOUT_MS)
                        .loads(SlotLoadsRequest.getDefaultInstance());
                reports.put(shard.getMaster(), LoadHistory.Report.of(shard, reply));
            }
        } catch (StatusRuntimeException unanswered) {
            if (unanswered.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                resetHistory(); // it has an older version, which does not send this setting
            }
            return;
        }
        var replies =
                reports.values().stream().map(LoadHistory.Report::ownLoads).toList();
        var mode = mostCautiousMode(replies);
        if (mode == RebalanceMode.OFF) {
            resetHistory();
            return;
        }
        boolean isQuiet = map.getMovesCount() == 0
                && map.getTransfersCount() == 0
                && replies.stream().noneMatch(SlotLoadsReply::getMigrating);
        var loads = history.addReports(reports, isQuiet);
        if (isQuiet) {
            var plan = policy.planMoves(map.getShardsList(), loads.computeSlotWeights(), clock.nowNs());
            moveOrAdvise(
                    mode,
                    map,
                    RebalancePolicy.stepsThatFitInMemory(plan, loads.byteCounts(), freeBytesByMaster(reports)),
                    loads);
        }
    }

    private static Map<String, Long> freeBytesByMaster(Map<String, LoadHistory.Report> reports) {
        return reports.entrySet().stream()
                .filter(entry -> entry.getValue().ownLoads().hasRoomBytes())
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().ownLoads().getRoomBytes()));
    }

    private boolean isAnyNodeDown(ClusterMap map) {
        var down = health.down();
        return map.getNodesList().stream().anyMatch(node -> node.getFailing() || down.contains(node.getId()));
    }

    private static NodeEntry node(ClusterMap map, String id) {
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

    private void moveOrAdvise(RebalanceMode mode, ClusterMap map, SlotPlan plan, SlotLoads loads) {
        var wanted = plan.steps().isEmpty() ? "" : describePlan(plan);
        boolean hasChanged = !wanted.isEmpty() && advice.isEmpty();
        advice = wanted;
        if (wanted.isEmpty()) {
            return;
        }
        if (mode == RebalanceMode.ON) {
            executeSteps(map, policy.startNextBatch(plan, loads.byteCounts(), clock.nowNs()));
        } else if (hasChanged) {
            events.logNotice("The load of the shards differs. cluster-auto-rebalance on would move " + wanted);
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
        var refusal = migrateSlots(map, source, target, slots);
        events.logNotice("Rebalancing: "
                + (refusal.isEmpty() ? "" : "cannot move ")
                + "slots " + SlotRanges.format(SlotRanges.fromBitSet(slots)) + " from " + source.getName() + " to "
                + target.getName()
                + (refusal.isEmpty() ? ". In total: " + advice : ": " + refusal));
    }

    private String migrateSlots(ClusterMap map, ShardEntry source, ShardEntry target, BitSet slots) {
        var request = MoveSlotsRequest.newBuilder()
                .addAllSlots(SlotRanges.fromBitSet(slots))
                .setTargetId(target.getMaster())
                .setRateMax(MIGRATION_BYTES_PER_SECOND_MAX)
                .build();
        try {
            return channels.slotBalanceStub(node(map, source.getMaster()), REPLY_TIMEOUT_MS)
                    .move(request)
                    .getRefusal();
        } catch (StatusRuntimeException unanswered) {
            return PeerErrors.describe(unanswered);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
