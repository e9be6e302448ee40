package io.redpoll.node.cluster;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.CHANGES_CLUSTER;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.PendingOutcome;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Replicate;
import io.redpoll.proto.rpc.SlotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Changes of the cluster: each becomes a proposal to the sentinels, and is answered when they have committed it.
///
/// The session waits meanwhile; its event loop does not.
public final class TopologyCommands implements Family {

    /// The heap for each slot of a change, because the owners may divide one range into many.
    private static final int HEAP_BYTES_PER_SLOT = 40;

    private final ServingState servingState;
    private final Supplier<ControlLink> controlLink;
    private final Supplier<ClusterMeetService> meetService;
    private final Supplier<ReturningSlotGuard> returningSlotGuard;
    private final Supplier<FailoverReadiness> failoverReadiness;

    public TopologyCommands(
            ServingState servingState,
            Supplier<ControlLink> controlLink,
            Supplier<ClusterMeetService> meetService,
            Supplier<ReturningSlotGuard> returningSlotGuard,
            Supplier<FailoverReadiness> failoverReadiness) {
        this.servingState = servingState;
        this.controlLink = controlLink;
        this.meetService = meetService;
        this.returningSlotGuard = returningSlotGuard;
        this.failoverReadiness = failoverReadiness;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    final Command clusterMeet = runs(
                    "cluster|meet ip port:integer [cluster-bus-port:integer]", ADMIN, STALE, CHANGES_CLUSTER)
            .does("Adds another node to this node's cluster.")
            .since("3.0.0", "O(1)")
            .by(this::meet);

    /// Replies with OK once the node is in the map, and the sentinels survive the loss of a node: see
    /// [FailoverReadiness].
    void meet(Call call) {
        servingState.requireClusterEnabled();
        var host = call.at(2).toString();
        int port = parsePortArgument(call, 3);
        if (call.count() > 4) {
            parsePortArgument(call, 4); // there is no bus port
        }
        runInBackgroundAndReply(call, () -> {
            var failure = meetService.get().meet(new HostAndPort(host, port).requireHostAndValidPort());
            return failure == null ? failoverReadiness.get().awaitFaultTolerantSentinels() : failure;
        });
    }

    private static int parsePortArgument(Call call, int index) {
        long port = call.longAt(index);
        if (port < 1 || port > 65535) {
            throw CommandException.error("Invalid node address specified: " + call.at(2) + ":" + call.at(3));
        }
        return (int) port;
    }

    final Command clusterAddslots = runs(
                    "cluster|addslots slot:integer [slot:integer ...]", ADMIN, STALE, NO_ASYNC_LOADING, CHANGES_CLUSTER)
            .does("Assigns unassigned slots to this node.")
            .since("3.0.0", "O(N) where N is the number of slots")
            .by(this::addslots);

    /// Replies with OK.
    void addslots(Call call) {
        servingState.requireClusterEnabled();
        addOrRemoveSlots(call, parseSingleSlots(call), false);
    }

    final Command clusterAddslotsrange = runs(
                    "cluster|addslotsrange start-slot:integer end-slot:integer [start-slot:integer end-slot:integer ...]",
                    ADMIN,
                    STALE,
                    NO_ASYNC_LOADING,
                    CHANGES_CLUSTER)
            .does("Assigns ranges of unassigned slots to this node.")
            .since("7.0.0", "O(N) where N is the number of slots")
            .by(this::addslotsrange);

    /// Replies with OK.
    void addslotsrange(Call call) {
        servingState.requireClusterEnabled();
        addOrRemoveSlots(call, parseSlotRanges(call), false);
    }

    final Command clusterDelslots = runs(
                    "cluster|delslots slot:integer [slot:integer ...]", ADMIN, STALE, NO_ASYNC_LOADING, CHANGES_CLUSTER)
            .does("Removes slots from this node, which no node serves then.")
            .since("3.0.0", "O(N) where N is the number of slots")
            .by(this::delslots);

    /// Replies with OK.
    void delslots(Call call) {
        servingState.requireClusterEnabled();
        addOrRemoveSlots(call, parseSingleSlots(call), true);
    }

    final Command clusterDelslotsrange = runs(
                    "cluster|delslotsrange start-slot:integer end-slot:integer [start-slot:integer end-slot:integer ...]",
                    ADMIN,
                    STALE,
                    NO_ASYNC_LOADING,
                    CHANGES_CLUSTER)
            .does("Removes ranges of slots from this node, which no node serves then.")
            .since("7.0.0", "O(N) where N is the number of slots")
            .by(this::delslotsrange);

    /// Replies with OK.
    void delslotsrange(Call call) {
        servingState.requireClusterEnabled();
        addOrRemoveSlots(call, parseSlotRanges(call), true);
    }

    final Command clusterFlushslots = runs("cluster|flushslots", ADMIN, STALE, NO_ASYNC_LOADING, CHANGES_CLUSTER)
            .does("Removes all slots from this node.")
            .since("3.0.0", "O(1)")
            .by(this::flushslots);

    /// Replies with OK. As in Redis, a node that has keys is refused, because no client could reach them any more.
    void flushslots(Call call) {
        servingState.requireClusterEnabled();
        runSlotChange(call, HashSlot.COUNT, () -> {
            var failure =
                    returningSlotGuard.get().deleteAllLocalStaleKeys("DB must be empty to perform CLUSTER FLUSHSLOTS.");
            var shard =
                    servingState.slotMap().shardOfNode(servingState.slotMap().ownNodeId());
            // A copy, so that the wait keeps no part of the map.
            var slots =
                    shard == null ? List.<SlotRange>of() : SlotRanges.fromBitSet(SlotRanges.of(shard.getSlotsList()));
            return failure == null ? meetService.get().changeOwnSlots(slots, true) : failure;
        });
    }

    private static List<SlotRange> parseSingleSlots(Call call) {
        var slots = new ArrayList<SlotRange>();
        var isSlotSeen = new boolean[HashSlot.COUNT];
        for (int i = 2; i < call.count(); i++) {
            int slot = Call.parseSlot(call.at(i));
            markSlotsOrRejectDuplicate(isSlotSeen, slot, slot);
            slots.add(SlotRanges.range(slot, slot));
        }
        return slots;
    }

    private static List<SlotRange> parseSlotRanges(Call call) {
        if (call.count() % 2 == 1) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var slots = new ArrayList<SlotRange>();
        var isSlotSeen = new boolean[HashSlot.COUNT];
        for (int i = 2; i < call.count(); i += 2) {
            int firstSlot = Call.parseSlot(call.at(i));
            int lastSlot = Call.parseSlot(call.at(i + 1));
            if (firstSlot > lastSlot) {
                throw CommandException.error(
                        "start slot number " + firstSlot + " is greater than end slot number " + lastSlot);
            }
            markSlotsOrRejectDuplicate(isSlotSeen, firstSlot, lastSlot);
            slots.add(SlotRanges.range(firstSlot, lastSlot));
        }
        return slots;
    }

    private static void markSlotsOrRejectDuplicate(boolean[] isSlotSeen, int firstSlot, int lastSlot) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (isSlotSeen[slot]) {
                throw CommandException.error("Slot " + slot + " specified multiple times");
            }
            isSlotSeen[slot] = true;
        }
    }

    private void addOrRemoveSlots(Call call, List<SlotRange> slots, boolean isRemoval) {
        int slotCount = slots.stream()
                .mapToInt(range -> range.getLast() - range.getFirst() + 1)
                .sum();
        runSlotChange(call, slotCount, () -> meetService.get().changeOwnSlots(slots, isRemoval));
    }

    private static void runSlotChange(Call call, int slotCount, Callable<@Nullable String> task) {
        PendingOutcome.startAndReplyWhenDone(
                call, (long) HEAP_BYTES_PER_SLOT * slotCount, () -> runOnVirtualThread(task), RespWriter::ok);
    }

    private static void runInBackgroundAndReply(Call call, Callable<@Nullable String> task) {
        PendingOutcome.startAndReplyWhenDone(call, () -> runOnVirtualThread(task));
    }

    /// Runs a task on a new thread, because the task waits for other processes.
    private static CompletableFuture<@Nullable String> runOnVirtualThread(Callable<@Nullable String> task) {
        var failureReason = new CompletableFuture<@Nullable String>();
        Thread.ofVirtual().name("cluster change").start(() -> {
            try {
                failureReason.complete(task.call());
            } catch (Exception e) {
                failureReason.completeExceptionally(e);
            }
        });
        return failureReason;
    }

    final Command clusterReplicate = runs("cluster|replicate node-id", ADMIN, STALE, NO_ASYNC_LOADING, CHANGES_CLUSTER)
            .does("Makes this node a replica of a master.")
            .since("3.0.0", "O(1)")
            .by(this::replicate);

    /// Replies with OK. As in Redis, a master that has keys is refused. Old copies of keys in slots that have moved to
    /// other shards do not count: they are deleted first, because the node could not change its shard otherwise.
    ///
    /// The reply waits for the first synchronization with the master: see [FailoverReadiness].
    void replicate(Call call) {
        servingState.requireClusterEnabled();
        if (call.count() > 3) {
            throw CommandException.SYNTAX;
        }
        var masterId = call.at(2).toString();
        if (servingState.slotMap().node(masterId) == null) {
            throw CommandException.error("Unknown node " + masterId);
        }
        if (masterId.equals(servingState.slotMap().ownNodeId())) {
            throw CommandException.error("Can't replicate myself");
        }
        var shard = servingState.slotMap().shardOfNode(masterId);
        if (shard != null && !shard.getMaster().equals(masterId)) {
            throw CommandException.error("I can only replicate a master, not a replica.");
        }
        runInBackgroundAndReply(call, () -> {
            var failure = servingState.slotMap().isMaster()
                    ? returningSlotGuard
                            .get()
                            .deleteAllLocalStaleKeys(
                                    "To set a master the node must be empty and without assigned slots.")
                    : null;
            if (failure != null) {
                return failure;
            }
            var refusal = proposeAndGetRefusal(Proposal.newBuilder()
                    .setReplicate(Replicate.newBuilder()
                            .setNodeId(servingState.slotMap().ownNodeId())
                            .setMasterId(masterId))
                    .build());
            if (refusal == null) {
                failoverReadiness.get().awaitSyncWithMaster(masterId);
            }
            return refusal;
        });
    }

    final Command clusterForget = runs("cluster|forget node-id", ADMIN, STALE, NO_ASYNC_LOADING, CHANGES_CLUSTER)
            .does("Removes a node from the cluster.")
            .since("3.0.0", "O(1)")
            .by(this::forget);

    /// Replies with OK. A master without slots first hands its shard over to a replica, if it has any: `redis-cli
    /// --cluster del-node` gives the replicas another master only after this command.
    void forget(Call call) {
        servingState.requireClusterEnabled();
        var nodeId = call.at(2).toString();
        if (nodeId.equals(servingState.slotMap().ownNodeId())) {
            throw CommandException.error("I tried hard but I can't forget myself...");
        }
        if (servingState.hasNodeRecentlyLeft(nodeId) && servingState.slotMap().node(nodeId) == null) {
            call.reply().ok(); // removed already, by the same command on another node
            return;
        }
        if (servingState.slotMap().node(nodeId) == null) {
            throw CommandException.error("Unknown node " + nodeId);
        }
        PendingOutcome.startAndReplyWhenDone(
                call,
                () -> handOverIfShardHasNoSlots(nodeId)
                        .thenCompose(refusal -> refusal != null
                                ? CompletableFuture.completedFuture(refusal)
                                : runOnVirtualThread(() -> proposeAndGetRefusal(Proposal.newBuilder()
                                        .setForget(ForgetNode.newBuilder().setNodeId(nodeId))
                                        .build())))
                        .thenApply(refusal -> servingState.slotMap().node(nodeId) == null ? null : refusal));
    }

    private CompletableFuture<@Nullable String> handOverIfShardHasNoSlots(String masterId) {
        var slotMap = servingState.slotMap();
        var shard = slotMap.shardOfNode(masterId);
        var node = slotMap.node(masterId);
        boolean isHandOverNeeded = shard != null
                && shard.getMaster().equals(masterId)
                && shard.getSlotsCount() == 0
                && shard.getReplicasCount() > 0
                && node != null
                && !node.getFailing();
        return isHandOverNeeded
                ? requestHandOver(masterId, HandOverGoal.TO_GO, false)
                : CompletableFuture.completedFuture(null);
    }

    final Command clusterFailover = runs("cluster|failover [FORCE|TAKEOVER]", ADMIN, STALE, CHANGES_CLUSTER)
            .does("Makes this replica the master of its shard.")
            .since("3.0.0", "O(1)")
            .by(this::failover);

    /// Replies with OK once this node is the master. TAKEOVER, which in Redis needs no agreement of other nodes,
    /// is the same as FORCE here: no node becomes the master without the sentinels.
    ///
    /// With FORCE, this node becomes the master even if no node is known to have all data. A master that the
    /// sentinels cannot elect for that reason also accepts FORCE, and then becomes the master again.
    void failover(Call call) {
        servingState.requireClusterEnabled();
        boolean force = false;
        if (call.count() > 2) {
            if (!call.at(2).is("FORCE") && !call.at(2).is("TAKEOVER")) {
                throw SYNTAX;
            }
            force = true;
        }
        if (servingState.slotMap().isMaster() && !(force && servingState.hasRestriction(ServingState.REPLICA))) {
            throw CommandException.error("You should send CLUSTER FAILOVER to a replica");
        }
        boolean isForced = force;
        PendingOutcome.startAndReplyWhenDone(
                call, () -> requestHandOver(servingState.slotMap().ownNodeId(), HandOverGoal.TO_LEAD, isForced));
    }

    private CompletableFuture<@Nullable String> requestHandOver(String nodeId, HandOverGoal goal, boolean force) {
        return controlLink
                .get()
                .handOverShard(HandOverRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setGoal(goal)
                        .setForce(force)
                        .build())
                .thenApply(reply -> reply.getDone() ? null : reply.getReason());
    }

    final Command clusterSetConfigEpoch = runs(
                    "cluster|set-config-epoch config-epoch:integer", ADMIN, STALE, NO_ASYNC_LOADING)
            .does("Accepted without effect: the sentinels assign epochs.")
            .since("3.0.0", "O(1)")
            .by(this::acceptWithoutEffect);

    final Command clusterSaveconfig = runs("cluster|saveconfig", ADMIN, STALE, NO_ASYNC_LOADING)
            .does("Accepted without effect: the map is always on disk.")
            .since("3.0.0", "O(1)")
            .by(this::acceptWithoutEffect);

    /// Replies with OK.
    void acceptWithoutEffect(Call call) {
        servingState.requireClusterEnabled();
        call.reply().ok();
    }

    /// Blocks until the sentinels have answered.
    ///
    /// @return null on success, otherwise the reason for the refusal
    private @Nullable String proposeAndGetRefusal(Proposal proposal) {
        var reply = controlLink.get().proposeAndWait(proposal);
        return reply.getAccepted() ? null : reply.getReason();
    }
}
