package io.redpoll.node.replication;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.CHANGES_CLUSTER;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.CLUSTER_DISABLED;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.PendingOutcome;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.MasterState;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.Proposal;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// CLUSTER RESET, by which a node leaves its cluster.
public final class ResetCommands implements Family {
    private static final int LOCK_TIMEOUT_SECONDS = 10;

    private final ReentrantLock resetLock = new ReentrantLock(true);
    private final RoleChanges roleChanges;
    private final MasterState masterState;
    private final LocalData data;
    private final @Nullable ControlLink controlLink;
    private final Function<String, @Nullable String> deleteLeftoverKeys;

    /// @param controlLink null outside a cluster
    /// @param deleteLeftoverKeys deletes leftover keys of slots that have moved to other shards. It returns null
    ///     if the node is empty afterwards, its argument if the node has other keys, and otherwise the reason for
    ///     the failure.
    ResetCommands(
            RoleChanges roleChanges,
            MasterState masterState,
            LocalData data,
            @Nullable ControlLink controlLink,
            Function<String, @Nullable String> deleteLeftoverKeys) {
        this.roleChanges = roleChanges;
        this.masterState = masterState;
        this.data = data;
        this.controlLink = controlLink;
        this.deleteLeftoverKeys = deleteLeftoverKeys;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    final Command clusterReset = runs("cluster|reset [HARD|SOFT]", ADMIN, NOSCRIPT, STALE, CHANGES_CLUSTER)
            .does("Removes this node from its cluster.")
            .since("3.0.0", "O(N) where N is the number of known nodes.")
            .by(this::clusterReset);

    /// Replies with OK once this node is removed from the cluster map, and another node has taken over the sentinel
    /// that this node ran. The node then has no slots, no data and no master. A master that has keys is refused,
    /// and one that has replicas first hands its shard over to one of them. HARD does the same as SOFT: the node
    /// keeps its id.
    void clusterReset(Call call) {
        var link = controlLink;
        if (link == null) {
            throw CLUSTER_DISABLED;
        }
        if (call.count() > 2 && !call.at(2).is("HARD") && !call.at(2).is("SOFT")) {
            throw SYNTAX;
        }
        PendingOutcome.startAndReplyWhenDone(
                call, () -> CompletableFuture.supplyAsync(() -> reset(link), Thread::startVirtualThread));
    }

    private @Nullable String reset(ControlLink link) {
        try {
            var refusal = leaveCluster(link);
            // The link to the sentinels stays open: until this node joins another cluster, it redirects clients that
            // still ask it for keys.
            return refusal == null ? link.awaitSentinelReplacement() : refusal;
        } catch (CompletionException unanswered) {
            return "the sentinels do not answer: " + PeerErrors.describe(unanswered);
        } catch (IOException e) {
            return "the data directory cannot be written: " + e.getMessage();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "interrupted";
        }
    }

    /// Runs one reset at a time, because each keeps a version of the map while it waits for the sentinels.
    private @Nullable String leaveCluster(ControlLink link) throws IOException, InterruptedException {
        if (!resetLock.tryLock(LOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            return "another CLUSTER RESET is in progress";
        }
        try {
            var keysLeft = refusalIfKeysRemain();
            if (keysLeft != null) {
                return keysLeft;
            }
            var refusal = removeSelfFromClusterMap(link);
            var slots = data.servingState().slotMap();
            // Another client may have just removed this node by CLUSTER FORGET.
            return refusal == null || slots.node(slots.ownNodeId()) == null ? roleChanges.leaveShard() : refusal;
        } finally {
            resetLock.unlock();
        }
    }

    private @Nullable String refusalIfKeysRemain() {
        if (masterState.isMaster()) {
            return deleteLeftoverKeys.apply(RoleChanges.RESET_WITH_KEYS_ERROR);
        }
        boolean awaitsElection = data.servingState().slotMap().isMaster();
        return awaitsElection && data.keyCount() > 0 ? RoleChanges.RESET_WITH_KEYS_ERROR : null;
    }

    private @Nullable String removeSelfFromClusterMap(ControlLink link) throws IOException {
        var slots = data.servingState().slotMap();
        var own = slots.shardOfNode(slots.ownNodeId());
        if (own == null) {
            return null;
        }
        if (slots.version() == 0) { // its slots are only a draft, which no sentinel knows
            link.forgetDraftMap();
            return null;
        }
        if (slots.isMaster() && own.getReplicasCount() > 0) {
            var reply = link.handOverShard(HandOverRequest.newBuilder()
                            .setNodeId(slots.ownNodeId())
                            .setGoal(HandOverGoal.TO_GO)
                            .build())
                    .join();
            if (!reply.getDone()) {
                return "no replica of this master can take over, so reset or forget them first: " + reply.getReason();
            }
        } else if (slots.isMaster() && own.getSlotsCount() > 0) {
            var refusal = propose(
                    link,
                    Proposal.newBuilder()
                            .setAssign(AssignSlots.newBuilder()
                                    .setNodeId(slots.ownNodeId())
                                    .addAllSlots(own.getSlotsList())
                                    .setRemove(true)));
            // A retry is refused if the first attempt has succeeded without an answer.
            var now = data.servingState().slotMap().shardOfNode(slots.ownNodeId());
            if (refusal != null && now != null && now.getSlotsCount() > 0) {
                return refusal;
            }
        }
        return propose(
                link, Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(slots.ownNodeId())));
    }

    /// Retries, because this node may just be connecting to another sentinel if other nodes are reset, too.
    private static @Nullable String propose(ControlLink link, Proposal.Builder proposal) {
        var reply = link.proposeAndWait(proposal.build());
        return reply.getAccepted() ? null : reply.getReason();
    }
}
