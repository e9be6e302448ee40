package io.redpoll.node.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.DeleteCopiesRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// Deletes the old copies of keys in slots that have moved away from a shard. Normally its nodes delete them in the
/// background, so some may still exist.
///
/// If such a slot comes back without its keys, or key by key, the copies would count as current keys, and deleted keys
/// would reappear. So the shard's master deletes the copies first. No command can create new keys in the slot
/// meanwhile.
///
/// All calls may wait for other processes.
public final class ReturningSlotGuard {
    /// The timeout is long because a slot may have millions of keys to delete.
    private static final int REPLY_TIMEOUT_SECONDS = 60;

    private static final int DEFAULT_DATABASE = 0;

    private final ServingState servingState;
    private final TemporaryChannels temporaryChannels;
    private final Keyspace keyspace;
    private final IntFunction<@Nullable String> deleteLocalStaleKeys;

    /// @param deleteLocalStaleKeys deletes the old copies that this node has in a slot; returns the reason if it
    ///     fails
    public ReturningSlotGuard(
            ServingState servingState,
            PeerChannels peerChannels,
            Keyspace keyspace,
            IntFunction<@Nullable String> deleteLocalStaleKeys) {
        this.servingState = servingState;
        this.temporaryChannels = new TemporaryChannels(peerChannels);
        this.keyspace = keyspace;
        this.deleteLocalStaleKeys = deleteLocalStaleKeys;
    }

    /// Deletes old copies at the master of a shard that will get a slot.
    ///
    /// @param masterId id of the master
    /// @return null on success, otherwise the reason of the failure
    @Nullable
    String deleteStaleKeysOnMaster(int slot, String masterId) {
        var slotMap = servingState.slotMap();
        if (masterId.equals(slotMap.ownNodeId())) {
            return slotMap.stateOf(slot) == SlotState.MOVED_AWAY ? deleteLocalStaleKeys.apply(slot) : null;
        }
        var shard = slotMap.shardOfNode(masterId);
        var master = slotMap.node(masterId);
        if (shard == null
                || master == null
                || !SlotRanges.of(shard.getMovedAwayList()).get(slot)) {
            return null;
        }
        return askMasterToDeleteStaleKeys(master, slot);
    }

    private @Nullable String askMasterToDeleteStaleKeys(NodeEntry master, int slot) {
        try {
            var refusal = temporaryChannels
                    .callNode(
                            master,
                            channel -> SlotReceiverGrpc.newBlockingStub(channel)
                                    .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                    .deleteCopies(DeleteCopiesRequest.newBuilder()
                                            .setSlot(slot)
                                            .build()))
                    .getRefusal();
            return refusal.isEmpty() ? null : refusal;
        } catch (StatusRuntimeException unanswered) {
            if (unanswered.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                return null; // an older version does not delete old copies first
            }
            return "Cannot ask " + master.getHost() + ":" + master.getPort()
                    + " to delete its old copies of keys in hash slot " + slot + ": "
                    + PeerErrors.describe(unanswered);
        }
    }

    /// Whether this node has keys in a slot that are neither old copies nor copies from an unfinished atomic migration.
    boolean hasLiveKeys(int slot) {
        var slotMap = servingState.slotMap();
        return slotMap.stateOf(slot) != SlotState.MOVED_AWAY
                && slotMap.stateOf(slot) != SlotState.IMPORTING_ATOMICALLY
                && keyspace.keyCount(DEFAULT_DATABASE, slot) > 0;
    }

    /// Deletes all old copies that this node has.
    ///
    /// @param otherKeysError the error message to return if other keys remain
    /// @return null if the node is empty now, otherwise an error message
    public @Nullable String deleteAllLocalStaleKeys(String otherKeysError) {
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            if (servingState.slotMap().stateOf(slot) == SlotState.MOVED_AWAY
                    && keyspace.keyCount(DEFAULT_DATABASE, slot) > 0) {
                var failure = deleteLocalStaleKeys.apply(slot);
                if (failure != null) {
                    return failure;
                }
            }
        }
        return keyspace.keyCount(DEFAULT_DATABASE) == 0 ? null : otherKeysError;
    }
}
