package io.redpoll.node.replication;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.CHANGES_CLUSTER;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.CLUSTER_DISABLED;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.cluster.ClusterMeetService;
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
    private final LocalData localDataset;
    private final @Nullable ControlLink controlLink;
    private final Function<String, @Nullable String> deleteLeftoverKeys;

    /// @param controlLink null outside a cluster
    /// @param deleteLeftoverKeys deletes leftover keys of slots that have moved to other shards. It returns null
    ///     if the node is empty afterwards, its argument if the node has other keys, and otherwise the reason for
    ///     the failure.
    ResetCommands(
            RoleChanges roleChanges,
            MasterState masterState,
            LocalData localDataset,
            @Nullable ControlLink controlLink,
            Function<String, @Nullable String> deleteLeftoverKeys) {
        this.roleChanges = roleChanges;
        this.masterState = masterState;
        this.localDataset = localDataset;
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
        var sentinelLink = controlLink;
        if (sentinelLink == null) {
            throw CLUSTER_DISABLED;
        }
        if (call.count() > 2 && !call.at(2).is("HARD") && !call.at(2).is("SOFT")) {
            throw SYNTAX;
        }
        PendingOutcome.startAndReplyWhenDone(
                call, () -> CompletableFuture.supplyAsync(() -> reset(sentinelLink), Thread::startVirtualThread));
    }

    private @Nullable String reset(ControlLink sentinelLink) {
        try {
            var refusal = leaveCluster(sentinelLink);
            // The link to the sentinels stays open: until this node joins another cluster, it redirects clients that
            // still ask it for keys.
            return refusal == null ? sentinelLink.awaitSentinelReplacement() : refusal;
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
    private @Nullable String leaveCluster(ControlLink sentinelLink) throws IOException, InterruptedException {
        if (!resetLock.tryLock(LOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            return "another CLUSTER RESET is in progress";
        }
        try {
            var keysRemainError = refusalIfKeysRemain();
            if (keysRemainError != null) {
                return keysRemainError;
            }
            var refusal = removeSelfFromClusterMap(sentinelLink);
            var slotMap = localDataset.servingState().slotMap();
            // Another client may have just removed this node by CLUSTER FORGET.
            return refusal == null || slotMap.node(slotMap.ownNodeId()) == null ? roleChanges.leaveShard() : refusal;
        } finally {
            resetLock.unlock();
        }
    }

    private @Nullable String refusalIfKeysRemain() {
        if (localDataset.servingState().isConverting()) {
            return ClusterMeetService.CONVERTING_ERROR;
        }
        if (masterState.isMaster()) {
            return deleteLeftoverKeys.apply(RoleChanges.RESET_WITH_KEYS_ERROR);
        }
        boolean awaitsElection = localDataset.servingState().slotMap().isMaster();
        return awaitsElection && localDataset.keyCount() > 0 ? RoleChanges.RESET_WITH_KEYS_ERROR : null;
    }

    private @Nullable String removeSelfFromClusterMap(ControlLink sentinelLink) throws IOException {
        var slotMap = localDataset.servingState().slotMap();
        var ownShard = slotMap.shardOfNode(slotMap.ownNodeId());
        if (ownShard == null) {
            return null;
        }
        if (slotMap.version() == 0) { // its slots are only a draft, which no sentinel knows
            sentinelLink.forgetDraftMap();
            return null;
        }
        if (slotMap.isMaster() && ownShard.getReplicasCount() > 0) {
            var reply = sentinelLink
                    .handOverShard(HandOverRequest.newBuilder()
                            .setNodeId(slotMap.ownNodeId())
                            .setGoal(HandOverGoal.TO_GO)
                            .build())
                    .join();
            if (!reply.getDone()) {
                return "no replica of this master can take over, so reset or forget them first: " + reply.getReason();
            }
        } else if (slotMap.isMaster() && ownShard.getSlotsCount() > 0) {
            var refusal = proposeAndReturnRefusal(
                    sentinelLink,
                    Proposal.newBuilder()
                            .setAssign(AssignSlots.newBuilder()
                                    .setNodeId(slotMap.ownNodeId())
                                    .addAllSlots(ownShard.getSlotsList())
                                    .setRemove(true)));
            // A retry is refused if the first attempt has succeeded without an answer.
            var ownShardAfterProposal = localDataset.servingState().slotMap().shardOfNode(slotMap.ownNodeId());
            if (refusal != null && ownShardAfterProposal != null && ownShardAfterProposal.getSlotsCount() > 0) {
                return refusal;
            }
        }
        return proposeAndReturnRefusal(
                sentinelLink,
                Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(slotMap.ownNodeId())));
    }

    /// Retries, because this node may just be connecting to another sentinel if other nodes are reset, too.
    private static @Nullable String proposeAndReturnRefusal(ControlLink sentinelLink, Proposal.Builder proposal) {
        var reply = sentinelLink.proposeAndWait(proposal.build());
        return reply.getAccepted() ? null : reply.getReason();
    }
}
