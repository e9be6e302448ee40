package io.redpoll.node.cluster;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.CHANGES_CLUSTER;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.PendingOutcome;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.ProposalReply;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Commands that move slots key by key, and statistics for each slot.
public final class SlotCommands implements Family {
    private static final int DEFAULT_DATABASE = 0;

    private final ServingState servingState;
    private final Supplier<SlotOwnership> slotOwnership;
    private final Keyspace keyspace;
    private final Counters counters;
    private final BooleanSupplier isSlotStatsEnabled;

    /// @param isSlotStatsEnabled whether CLUSTER SLOT-STATS shows the cost of commands, which is measured only if
    ///     it is shown
    public SlotCommands(
            ServingState servingState,
            Supplier<SlotOwnership> slotOwnership,
            Keyspace keyspace,
            Counters counters,
            BooleanSupplier isSlotStatsEnabled) {
        this.servingState = servingState;
        this.slotOwnership = slotOwnership;
        this.keyspace = keyspace;
        this.counters = counters;
        this.isSlotStatsEnabled = isSlotStatsEnabled;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    final Command clusterSetslot = runs(
                    "cluster|setslot slot:integer IMPORTING|MIGRATING|NODE|STABLE [node-id] [TIMEOUT timeout]",
                    ADMIN,
                    STALE,
                    NO_ASYNC_LOADING,
                    CHANGES_CLUSTER)
            .does("Moves a slot to another shard, step by step.")
            .since("3.0.0", "O(1)")
            .by(this::setslot);

    /// Replies with OK once the sentinels have committed the change and this node uses the new map.
    ///
    /// MIGRATING on the source and IMPORTING on the target mean the same: either begins the move. NODE ends the
    /// move if the owner has no key left in the slot, no matter which node receives the command.
    void setslot(Call call) {
        var slotMap = requireSlotMap();
        int slot = Call.parseSlot(call.at(2));
        if (!slotMap.isMaster()) {
            throw CommandException.error("You can use SETSLOT only with masters.");
        }
        var ownNodeId = slotMap.ownNodeId();
        if (call.at(3).is("STABLE")) {
            requireOnlyOptionalTimeout(call, 4);
            proposeAndReply(call, () -> slotOwnership.get().cancelMove(slot));
            return;
        }
        if (call.count() < 5) {
            throw invalidSetslotError();
        }
        requireOnlyOptionalTimeout(call, 5);
        var otherNodeId = call.at(4).toString();
        if (call.at(3).is("MIGRATING")) {
            if (!slotMap.belongsToOwnShard(slot)) {
                throw CommandException.error("I'm not the owner of hash slot " + slot);
            }
            requireOtherMaster(slotMap, otherNodeId);
            proposeAndReply(call, () -> slotOwnership.get().beginMove(slot, ownNodeId, otherNodeId));
        } else if (call.at(3).is("IMPORTING")) {
            if (slotMap.belongsToOwnShard(slot)) {
                throw CommandException.error("I'm already the owner of hash slot " + slot);
            }
            requireOtherMaster(slotMap, otherNodeId);
            proposeAndReply(call, () -> slotOwnership.get().beginMove(slot, otherNodeId, ownNodeId));
        } else if (call.at(3).is("NODE")) {
            if (slotMap.node(otherNodeId) == null) {
                throw CommandException.error("Unknown node " + otherNodeId);
            }
            proposeAndReply(call, () -> slotOwnership.get().transferSlot(slot, otherNodeId));
        } else {
            throw invalidSetslotError();
        }
    }

    final Command clusterBumpepoch = runs("cluster|bumpepoch", ADMIN, STALE, NO_ASYNC_LOADING)
            .does("Changes nothing: the sentinels assign epochs.")
            .since("3.0.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::bumpepoch);

    /// Replies with `STILL` and the epoch of this node's shard, as Redis does if it has nothing to change.
    void bumpepoch(Call call) {
        var ownShard = requireSlotMap().shardOfNode(requireSlotMap().ownNodeId());
        call.reply().simple("STILL " + (ownShard == null ? 0 : ownShard.getEpoch()));
    }

    final Command clusterSlotStats = runs(
                    "cluster|slot-stats SLOTSRANGE|ORDERBY start-slot|metric [end-slot] [LIMIT limit] [ASC|DESC]",
                    LOADING,
                    STALE)
            .does("Returns statistics about the slots of this node's shard: keys, processor time, network bytes.")
            .since("8.0.0", "O(N log N) where N is the number of slots")
            .tips("nondeterministic_output", "request_policy:all_shards")
            .arity(-4)
            .by(this::slotStats);

    /// Replies with an array of slots, each with a map of figures: `key-count`, and what the commands cost if
    /// `cluster-slot-stats-enabled` is on.
    void slotStats(Call call) {
        var slotMap = requireSlotMap();
        var metrics = availableMetrics();
        if (call.at(2).is("SLOTSRANGE") && call.count() == 5) {
            int first = Call.parseSlot(call.at(3));
            int last = Call.parseSlot(call.at(4));
            if (first > last) {
                throw CommandException.error("Start slot number " + first + " is greater than end slot number " + last);
            }
            replyWithStats(
                    call,
                    metrics,
                    IntStream.rangeClosed(first, last)
                            .filter(slotMap::belongsToOwnShard)
                            .toArray());
        } else if (call.at(2).is("ORDERBY")) {
            var sortMetric = metrics.stream()
                    .filter(figure -> call.at(3).is(figure.name))
                    .findFirst()
                    .orElseThrow(() -> CommandException.error("Unrecognized sort metric for ORDERBY."));
            replyWithStats(call, metrics, slotsOrderedBy(call, sortMetric, slotMap));
        } else {
            throw CommandException.error(
                    "unknown subcommand or wrong number of arguments for 'slot-stats'. Try CLUSTER HELP.");
        }
    }

    /// @param name the field in replies
    private record Figure(String name, IntToLongFunction valueOfSlot) {}

    private List<Figure> availableMetrics() {
        var keyCountMetric = new Figure("key-count", slot -> keyspace.keyCount(DEFAULT_DATABASE, slot));
        if (!isSlotStatsEnabled.getAsBoolean()) {
            return List.of(keyCountMetric);
        }
        var slotCounters = counters.sumSlotCounters();
        return List.of(
                keyCountMetric,
                new Figure("cpu-usec", slotCounters::durationUs),
                new Figure("network-bytes-in", slotCounters::bytesIn),
                new Figure("network-bytes-out", slotCounters::bytesOut));
    }

    private static int[] slotsOrderedBy(Call call, Figure metric, SlotMap slotMap) {
        long limit = HashSlot.COUNT;
        boolean hasLimit = false;
        boolean hasDirection = false;
        boolean isAscending = false;
        for (int i = 4; i < call.count(); i++) {
            boolean isLimit = call.at(i).is("LIMIT") && i + 1 < call.count();
            boolean isDirection = call.at(i).is("ASC") || call.at(i).is("DESC");
            if (!isLimit && !isDirection) {
                throw CommandException.SYNTAX;
            }
            if (isLimit ? hasLimit : hasDirection) {
                throw CommandException.error("Multiple filters of the same type are disallowed.");
            }
            if (isLimit) {
                hasLimit = true;
                limit = call.at(++i).isLong() ? call.at(i).toLong() : 0;
            } else {
                hasDirection = true;
                isAscending = call.at(i).is("ASC");
            }
        }
        if (limit < 1 || limit > HashSlot.COUNT) {
            throw CommandException.error("Limit has to lie in between 1 and 16384 (maximum number of slots).");
        }
        int sign = isAscending ? 1 : -1;
        // A sort fails if other threads change its values.
        var metricBySlot =
                IntStream.range(0, HashSlot.COUNT).mapToLong(metric.valueOfSlot).toArray();
        return IntStream.range(0, HashSlot.COUNT)
                .filter(slotMap::belongsToOwnShard)
                .boxed()
                .sorted(Comparator.comparingLong((Integer slot) -> sign * metricBySlot[slot])
                        .thenComparing(Comparator.naturalOrder()))
                .limit(limit)
                .mapToInt(Integer::intValue)
                .toArray();
    }

    private static void replyWithStats(Call call, List<Figure> metrics, int[] slots) {
        var reply = call.reply();
        reply.array(slots.length);
        for (int slot : slots) {
            reply.array(2);
            reply.integer(slot);
            reply.map(metrics.size());
            for (var metric : metrics) {
                reply.bulk(metric.name);
                reply.integer(metric.valueOfSlot.applyAsLong(slot));
            }
        }
    }

    private SlotMap requireSlotMap() {
        servingState.requireClusterEnabled();
        return servingState.slotMap();
    }

    /// Checks that no argument follows from `nextArgumentIndex` on, except for the TIMEOUT option, which is
    /// ignored. In Valkey it limits the wait for replicas; here replicas get the map in any case.
    private static void requireOnlyOptionalTimeout(Call call, int nextArgumentIndex) {
        boolean hasTimeout = call.count() == nextArgumentIndex + 2
                && call.at(nextArgumentIndex).is("TIMEOUT");
        if (hasTimeout) {
            long _ = call.longAt(nextArgumentIndex + 1);
        } else if (call.count() != nextArgumentIndex) {
            throw invalidSetslotError();
        }
    }

    private static CommandException invalidSetslotError() {
        return CommandException.error("Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
    }

    private static void requireOtherMaster(SlotMap slotMap, String nodeId) {
        if (slotMap.node(nodeId) == null) {
            throw CommandException.error("I don't know about node " + nodeId);
        }
        var shard = slotMap.shardOfNode(nodeId);
        if (shard == null || !shard.getMaster().equals(nodeId)) {
            throw CommandException.error("Target node is not a master");
        }
        if (nodeId.equals(slotMap.ownNodeId())) {
            throw CommandException.error("Target node is myself");
        }
    }

    private static void proposeAndReply(Call call, Supplier<ProposalReply> change) {
        PendingOutcome.startAndReplyWhenDone(
                call,
                () -> CompletableFuture.supplyAsync(() -> refusalReason(change.get()), Thread::startVirtualThread));
    }

    private static @Nullable String refusalReason(ProposalReply reply) {
        return reply.getAccepted() ? null : reply.getReason();
    }
}
