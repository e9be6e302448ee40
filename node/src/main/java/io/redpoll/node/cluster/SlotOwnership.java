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
    private static final int DATABASE = 0;

    /// The timeout for another node's answer. It may have to propose several changes.
    private static final int ANSWER_SECONDS_MAX = 60;

    /// A script may lock a slot for ever.
    private static final long LOCK_WAIT_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final ServingState state;
    private final ControlLink control;
    private final TemporaryChannels channels;
    private final ReturningSlotGuard formerSlots;
    private final Keyspace keyspace;
    private final IntPredicate hasKeysInTransit;
    private final Clock clock;

    /// @param hasKeysInTransit whether MIGRATE has not finished with some keys of a slot
    public SlotOwnership(
            ServingState state,
            ControlLink control,
            PeerChannels peers,
            ReturningSlotGuard formerSlots,
            Keyspace keyspace,
            IntPredicate hasKeysInTransit,
            Clock clock) {
        this.state = state;
        this.control = control;
        this.channels = new TemporaryChannels(peers);
        this.formerSlots = formerSlots;
        this.keyspace = keyspace;
        this.hasKeysInTransit = hasKeysInTransit;
        this.clock = clock;
    }

    /// Gives a slot to the shard of a master. If another node owns it, asks that node.
    ///
    /// @param target node id
    /// @return the answer to the proposal; if it was accepted, with a map in which the target owns the slot
    public ProposalReply give(int slot, String target) {
        var slots = state.slots();
        var owner = slots.shardOfSlot(slot);
        if (owner == null || owner.getMaster().equals(target)) {
            return slots.move(slot) == null && owner != null
                    ? ProposalReply.newBuilder()
                            .setAccepted(true)
                            .setMap(slots.map())
                            .build()
                    : propose(change(slot, Action.OWN).setTargetId(target));
        }
        var master = slots.master(owner);
        if (master == null) {
            return refusal("The owner of hash slot " + slot + " is unknown");
        }
        return master.getId().equals(slots.self()) ? giveOwn(slot, target) : askOwner(master, slot, target);
    }

    /// Like [#give(int, String)], for a request from another node. The request is never forwarded, so that nodes with
    /// different maps do not forward it in a loop.
    public ProposalReply giveIfOwner(int slot, String target) {
        var owner = state.slots().shardOfSlot(slot);
        return owner == null
                        || owner.getMaster().equals(target)
                        || owner.getMaster().equals(state.slots().self())
                ? give(slot, target)
                : refusal("The owner of hash slot " + slot + " has changed, try again");
    }

    private ProposalReply askOwner(NodeEntry owner, int slot, String target) {
        try {
            var reply = channels.call(
                    owner,
                    channel -> ShardGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(ANSWER_SECONDS_MAX, TimeUnit.SECONDS)
                            .giveSlot(GiveSlotRequest.newBuilder()
                                    .setSlot(slot)
                                    .setTargetId(target)
                                    .build()));
            return control.applyMapOf(reply).join();
        } catch (StatusRuntimeException unanswered) {
            return refusal("Cannot ask " + owner.getHost() + ":" + owner.getPort()
                    + " whether it still has keys in hash slot " + slot + ": " + PeerErrors.describe(unanswered));
        }
    }

    private ProposalReply giveOwn(int slot, String target) {
        boolean wasMoving = state.slots().move(slot) != null;
        if (!wasMoving) {
            var begun = propose(
                    change(slot, Action.MOVE).setSourceId(state.slots().self()).setTargetId(target));
            if (!begun.getAccepted()) {
                return begun;
            }
        }
        var slots = state.slots();
        var move = slots.move(slot);
        var own = slots.shardOfNode(slots.self());
        if (move == null || own == null || !slots.isMaster() || state.is(ServingState.REPLICA)) {
            return refusal("The owner of hash slot " + slot + " has changed, try again");
        }
        long epoch = own.getEpoch(); // so that a waiting thread does not keep the shard
        var obstacle = markIfEmpty(move);
        if (obstacle != null) {
            if (!wasMoving) {
                propose(change(slot, Action.STABLE));
            }
            return refusal("Can't assign hashslot " + slot + " to a different node while " + obstacle);
        }
        return propose(change(slot, Action.OWN)
                .setTargetId(target)
                .setEmptyInEpoch(epoch)
                .setMoveBegan(move.getBegan()));
    }

    /// Makes an empty slot that is moving stay empty. Expired keys do not count, because they need not move.
    ///
    /// @return null on success, otherwise the reason of the failure
    private @Nullable String markIfEmpty(SlotMove move) {
        int slot = move.getSlot();
        if (!keyspace.locks().tryLock(slot, LOCK_WAIT_NS_MAX)) {
            return "a command locks it. Try again.";
        }
        try {
            if ((keyspace.size(DATABASE, slot) > 0 && hasKeysLeft(slot)) || hasKeysInTransit.test(slot)) {
                return "I still hold keys for this hash slot.";
            }
            state.noteEmptied(move);
            return null;
        } finally {
            keyspace.locks().unlock(slot);
        }
    }

    private boolean hasKeysLeft(int slot) {
        var access = keyspace.openAccess();
        try {
            access.begin(DATABASE, clock.nowMs());
            return access.keys().visitKeysInSlot(slot, 1, (key, type) -> {}) > 0;
        } finally {
            access.close();
        }
    }

    private static SetSlot.Builder change(int slot, Action action) {
        return SetSlot.newBuilder().setSlot(slot).setAction(action);
    }

    private ProposalReply propose(SetSlot.Builder change) {
        var failure = change.getAction() == Action.STABLE
                ? null
                : formerSlots.deleteCopies(change.getSlot(), change.getTargetId());
        if (failure != null) {
            return refusal(failure);
        }
        return control.proposeAndWait(Proposal.newBuilder().setSetSlot(change).build());
    }

    private static ProposalReply refusal(String reason) {
        return ProposalReply.newBuilder().setReason(reason).build();
    }

    /// Cancels the move of a slot. Its owner does not change.
    ProposalReply end(int slot) {
        return state.slots().move(slot) == null
                ? ProposalReply.newBuilder().setAccepted(true).build()
                : propose(change(slot, Action.STABLE));
    }

    /// Begins to move the keys of a slot from the shard of one master to that of another.
    ProposalReply move(int slot, String source, String target) {
        return isMoving(state.slots().move(slot), source, target)
                ? ProposalReply.newBuilder().setAccepted(true).build()
                : propose(change(slot, Action.MOVE).setSourceId(source).setTargetId(target));
    }

    private boolean isMoving(@Nullable SlotMove move, String source, String target) {
        var from = state.slots().shardOfNode(source);
        var to = state.slots().shardOfNode(target);
        return move != null
                && from != null
                && to != null
                && move.getSource().equals(from.getId())
                && move.getTarget().equals(to.getId());
    }
}
