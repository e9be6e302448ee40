package io.redpoll.node.cluster;

import io.grpc.StatusRuntimeException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.GiveSlotRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.SetSlot;
import io.redpoll.proto.rpc.SetSlot.Action;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.SlotMove;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// Transfers the ownership of slots to other shards (CLUSTER SETSLOT … NODE).
///
/// Whichever node receives the command, only the master that owns a slot gives it away, because only that master can
/// tell that no key is left. Once it has seen a moving slot empty under its lock, it creates no key in the slot any
/// more. The sentinels refuse the change if, in the meantime, the move has ended or the owning
/// shard has got another master.
///
/// All calls wait for other processes.
public final class SlotOwnership {
    /// CLUSTER commands apply to database 0 only.
    private static final int DEFAULT_DATABASE = 0;

    /// The timeout for another node's answer. It may have to propose several changes.
    private static final int REPLY_TIMEOUT_SECONDS = 60;

    /// A script may lock a slot for ever.
    private static final long LOCK_WAIT_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final ServingState servingState;
    private final ControlLink controlLink;
    private final TemporaryChannels temporaryChannels;
    private final ReturningSlotGuard returningSlotGuard;
    private final Keyspace keyspace;
    private final IntPredicate hasKeysInTransit;
    private final Clock clock;

    /// @param hasKeysInTransit whether MIGRATE has not finished with some keys of a slot
    public SlotOwnership(
            ServingState servingState,
            ControlLink controlLink,
            PeerChannels peerChannels,
            ReturningSlotGuard returningSlotGuard,
            Keyspace keyspace,
            IntPredicate hasKeysInTransit,
            Clock clock) {
        this.servingState = servingState;
        this.controlLink = controlLink;
        this.temporaryChannels = new TemporaryChannels(peerChannels);
        this.returningSlotGuard = returningSlotGuard;
        this.keyspace = keyspace;
        this.hasKeysInTransit = hasKeysInTransit;
        this.clock = clock;
    }

    /// Gives a slot to the shard of a master. If another node owns it, asks that node.
    ///
    /// @param targetId node id
    /// @return the answer to the proposal; if it was accepted, with a map in which the target owns the slot
    public ProposalReply transferSlot(int slot, String targetId) {
        var slotMap = servingState.slotMap();
        var owningShard = slotMap.shardOfSlot(slot);
        if (owningShard == null || owningShard.getMaster().equals(targetId)) {
            return slotMap.ongoingMoveOfSlot(slot) == null && owningShard != null
                    ? ProposalReply.newBuilder()
                            .setAccepted(true)
                            .setMap(slotMap.clusterMap())
                            .build()
                    : deleteStaleKeysAndPropose(newSlotChange(slot, Action.OWN).setTargetId(targetId));
        }
        var master = slotMap.masterOf(owningShard);
        if (master == null) {
            return refusalReply("The owner of hash slot " + slot + " is unknown");
        }
        return master.getId().equals(slotMap.ownNodeId())
                ? transferOwnSlot(slot, targetId)
                : askOwnerToTransferSlot(master, slot, targetId);
    }

    /// Like [#transferSlot(int, String)], for a request from another node. The request is never forwarded, so that
    /// nodes with different maps do not forward it in a loop.
    public ProposalReply transferSlotIfOwner(int slot, String targetId) {
        var owningShard = servingState.slotMap().shardOfSlot(slot);
        return owningShard == null
                        || owningShard.getMaster().equals(targetId)
                        || owningShard.getMaster().equals(servingState.slotMap().ownNodeId())
                ? transferSlot(slot, targetId)
                : refusalReply("The owner of hash slot " + slot + " has changed, try again");
    }

    private ProposalReply askOwnerToTransferSlot(NodeEntry owner, int slot, String targetNodeId) {
        try {
            var reply = temporaryChannels.callNode(
                    owner,
                    channel -> ShardGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .giveSlot(GiveSlotRequest.newBuilder()
                                    .setSlot(slot)
                                    .setTargetId(targetNodeId)
                                    .build()));
            return controlLink.applyMapFromReply(reply).join();
        } catch (StatusRuntimeException unanswered) {
            return refusalReply("Cannot ask " + owner.getHost() + ":" + owner.getPort()
                    + " whether it still has keys in hash slot " + slot + ": " + PeerErrors.describe(unanswered));
        }
    }

    private ProposalReply transferOwnSlot(int slot, String targetNodeId) {
        boolean wasMoving = servingState.slotMap().ongoingMoveOfSlot(slot) != null;
        if (!wasMoving) {
            var beginMoveReply = deleteStaleKeysAndPropose(newSlotChange(slot, Action.MOVE)
                    .setSourceId(servingState.slotMap().ownNodeId())
                    .setTargetId(targetNodeId));
            if (!beginMoveReply.getAccepted()) {
                return beginMoveReply;
            }
        }
        var slotMap = servingState.slotMap();
        var ongoingMove = slotMap.ongoingMoveOfSlot(slot);
        var ownShard = slotMap.shardOfNode(slotMap.ownNodeId());
        if (ongoingMove == null
                || ownShard == null
                || !slotMap.isMaster()
                || servingState.hasRestriction(ServingState.REPLICA)) {
            return refusalReply("The owner of hash slot " + slot + " has changed, try again");
        }
        long epoch = ownShard.getEpoch(); // so that a waiting thread does not keep the shard
        var refusalReason = markSlotEmptyOrExplain(ongoingMove);
        if (refusalReason != null) {
            if (!wasMoving) {
                deleteStaleKeysAndPropose(newSlotChange(slot, Action.STABLE));
            }
            return refusalReply("Can't assign hashslot " + slot + " to a different node while " + refusalReason);
        }
        return deleteStaleKeysAndPropose(newSlotChange(slot, Action.OWN)
                .setTargetId(targetNodeId)
                .setEmptyInEpoch(epoch)
                .setMoveBegan(ongoingMove.getBegan()));
    }

    /// Makes an empty slot that is moving stay empty. Expired keys do not count, because they need not move.
    ///
    /// @return null on success, otherwise the reason of the failure
    private @Nullable String markSlotEmptyOrExplain(SlotMove ongoingMove) {
        int slot = ongoingMove.getSlot();
        if (!keyspace.locks().tryLock(slot, LOCK_WAIT_NS_MAX)) {
            return "a command locks it. Try again.";
        }
        try {
            if ((keyspace.keyCount(DEFAULT_DATABASE, slot) > 0 && hasUnexpiredKeys(slot))
                    || hasKeysInTransit.test(slot)) {
                return "I still hold keys for this hash slot.";
            }
            servingState.markMovingSlotEmpty(ongoingMove);
            return null;
        } finally {
            keyspace.locks().unlock(slot);
        }
    }

    private boolean hasUnexpiredKeys(int slot) {
        var access = keyspace.openAccess();
        try {
            access.beginCommand(DEFAULT_DATABASE, clock.nowMs());
            return access.keys().visitKeysInSlot(slot, 1, (key, type) -> {}) > 0;
        } finally {
            access.close();
        }
    }

    private static SetSlot.Builder newSlotChange(int slot, Action action) {
        return SetSlot.newBuilder().setSlot(slot).setAction(action);
    }

    private ProposalReply deleteStaleKeysAndPropose(SetSlot.Builder change) {
        var failure = change.getAction() == Action.STABLE
                ? null
                : returningSlotGuard.deleteStaleKeysOnMaster(change.getSlot(), change.getTargetId());
        if (failure != null) {
            return refusalReply(failure);
        }
        return controlLink.proposeAndWait(
                Proposal.newBuilder().setSetSlot(change).build());
    }

    private static ProposalReply refusalReply(String reason) {
        return ProposalReply.newBuilder().setReason(reason).build();
    }

    /// Cancels the move of a slot. Its owner does not change.
    ProposalReply cancelMove(int slot) {
        return servingState.slotMap().ongoingMoveOfSlot(slot) == null
                ? ProposalReply.newBuilder().setAccepted(true).build()
                : deleteStaleKeysAndPropose(newSlotChange(slot, Action.STABLE));
    }

    /// Begins to move the keys of a slot from the shard of one master to that of another.
    ProposalReply beginMove(int slot, String sourceNodeId, String targetNodeId) {
        return isMoveBetween(servingState.slotMap().ongoingMoveOfSlot(slot), sourceNodeId, targetNodeId)
                ? ProposalReply.newBuilder().setAccepted(true).build()
                : deleteStaleKeysAndPropose(newSlotChange(slot, Action.MOVE)
                        .setSourceId(sourceNodeId)
                        .setTargetId(targetNodeId));
    }

    private boolean isMoveBetween(@Nullable SlotMove ongoingMove, String sourceNodeId, String targetNodeId) {
        var sourceShard = servingState.slotMap().shardOfNode(sourceNodeId);
        var targetShard = servingState.slotMap().shardOfNode(targetNodeId);
        return ongoingMove != null
                && sourceShard != null
                && targetShard != null
                && ongoingMove.getSource().equals(sourceShard.getId())
                && ongoingMove.getTarget().equals(targetShard.getId());
    }
}
