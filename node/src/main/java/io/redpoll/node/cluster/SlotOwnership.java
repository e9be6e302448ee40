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

    private final ServingState state;
    private final ControlLink controlLink;
    private final TemporaryChannels channels;
    private final ReturningSlotGuard returningSlotGuard;
    private final Keyspace keyspace;
    private final IntPredicate hasKeysInTransit;
    private final Clock clock;

    /// @param hasKeysInTransit whether MIGRATE has not finished with some keys of a slot
    public SlotOwnership(
            ServingState state,
            ControlLink controlLink,
            PeerChannels peers,
            ReturningSlotGuard returningSlotGuard,
            Keyspace keyspace,
            IntPredicate hasKeysInTransit,
            Clock clock) {
        this.state = state;
        this.controlLink = controlLink;
        this.channels = new TemporaryChannels(peers);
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
        var slots = state.slotMap();
        var owner = slots.shardOfSlot(slot);
        if (owner == null || owner.getMaster().equals(targetId)) {
            return slots.moveOfSlot(slot) == null && owner != null
                    ? ProposalReply.newBuilder()
                            .setAccepted(true)
                            .setMap(slots.clusterMap())
                            .build()
                    : propose(newSlotChange(slot, Action.OWN).setTargetId(targetId));
        }
        var master = slots.masterOf(owner);
        if (master == null) {
            return refusalReply("The owner of hash slot " + slot + " is unknown");
        }
        return master.getId().equals(slots.ownNodeId())
                ? transferOwnSlot(slot, targetId)
                : askOwnerToTransferSlot(master, slot, targetId);
    }

    /// Like [#transferSlot(int, String)], for a request from another node. The request is never forwarded, so that
    /// nodes with different maps do not forward it in a loop.
    public ProposalReply transferSlotIfOwner(int slot, String targetId) {
        var owner = state.slotMap().shardOfSlot(slot);
        return owner == null
                        || owner.getMaster().equals(targetId)
                        || owner.getMaster().equals(state.slotMap().ownNodeId())
                ? transferSlot(slot, targetId)
                : refusalReply("The owner of hash slot " + slot + " has changed, try again");
    }

    private ProposalReply askOwnerToTransferSlot(NodeEntry owner, int slot, String target) {
        try {
            var reply = channels.callNode(
                    owner,
                    channel -> ShardGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .giveSlot(GiveSlotRequest.newBuilder()
                                    .setSlot(slot)
                                    .setTargetId(target)
                                    .build()));
            return controlLink.applyMapFromReply(reply).join();
        } catch (StatusRuntimeException unanswered) {
            return refusalReply("Cannot ask " + owner.getHost() + ":" + owner.getPort()
                    + " whether it still has keys in hash slot " + slot + ": " + PeerErrors.describe(unanswered));
        }
    }

    private ProposalReply transferOwnSlot(int slot, String target) {
        boolean wasMoving = state.slotMap().moveOfSlot(slot) != null;
        if (!wasMoving) {
            var begun = propose(newSlotChange(slot, Action.MOVE)
                    .setSourceId(state.slotMap().ownNodeId())
                    .setTargetId(target));
            if (!begun.getAccepted()) {
                return begun;
            }
        }
        var slots = state.slotMap();
        var move = slots.moveOfSlot(slot);
        var own = slots.shardOfNode(slots.ownNodeId());
        if (move == null || own == null || !slots.isMaster() || state.hasRestriction(ServingState.REPLICA)) {
            return refusalReply("The owner of hash slot " + slot + " has changed, try again");
        }
        long epoch = own.getEpoch(); // so that a waiting thread does not keep the shard
        var obstacle = sealSlotIfEmpty(move);
        if (obstacle != null) {
            if (!wasMoving) {
                propose(newSlotChange(slot, Action.STABLE));
            }
            return refusalReply("Can't assign hashslot " + slot + " to a different node while " + obstacle);
        }
        return propose(newSlotChange(slot, Action.OWN)
                .setTargetId(target)
                .setEmptyInEpoch(epoch)
                .setMoveBegan(move.getBegan()));
    }

    /// Makes an empty slot that is moving stay empty. Expired keys do not count, because they need not move.
    ///
    /// @return null on success, otherwise the reason of the failure
    private @Nullable String sealSlotIfEmpty(SlotMove move) {
        int slot = move.getSlot();
        if (!keyspace.locks().tryLock(slot, LOCK_WAIT_NS_MAX)) {
            return "a command locks it. Try again.";
        }
        try {
            if ((keyspace.keyCount(DEFAULT_DATABASE, slot) > 0 && hasKeysLeft(slot)) || hasKeysInTransit.test(slot)) {
                return "I still hold keys for this hash slot.";
            }
            state.markMovingSlotEmpty(move);
            return null;
        } finally {
            keyspace.locks().unlock(slot);
        }
    }

    private boolean hasKeysLeft(int slot) {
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

    private ProposalReply propose(SetSlot.Builder change) {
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
        return state.slotMap().moveOfSlot(slot) == null
                ? ProposalReply.newBuilder().setAccepted(true).build()
                : propose(newSlotChange(slot, Action.STABLE));
    }

    /// Begins to move the keys of a slot from the shard of one master to that of another.
    ProposalReply beginMove(int slot, String source, String target) {
        return isMoveBetween(state.slotMap().moveOfSlot(slot), source, target)
                ? ProposalReply.newBuilder().setAccepted(true).build()
                : propose(newSlotChange(slot, Action.MOVE).setSourceId(source).setTargetId(target));
    }

    private boolean isMoveBetween(@Nullable SlotMove move, String source, String target) {
        var from = state.slotMap().shardOfNode(source);
        var to = state.slotMap().shardOfNode(target);
        return move != null
                && from != null
                && to != null
                && move.getSource().equals(from.getId())
                && move.getTarget().equals(to.getId());
    }
}
