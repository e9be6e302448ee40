package io.redpoll.node.migration;

import com.google.protobuf.ByteString;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.dispatch.KeysInTransit;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.DeleteCopiesRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Deletes the copies that a failed MIGRATE may have left at the target of a moving slot. Otherwise a key that a client
/// deletes here would come back.
///
/// Until that is done, the keys stay in [io.redpoll.node.dispatch.KeysInTransit]: this node serves them, no other
/// MIGRATE sends them, and their slot is not given away.
///
/// A suspended target runs its requests in any order when it wakes up. So each step waits without a timeout until the
/// one before it has ended: the connection of MIGRATE, then the deletion. A timeout would let a late RESTORE bring the
/// key back, or a late deletion remove a key that has moved since. Safe for any thread.
final class KeysInDoubt implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(KeysInDoubt.class.getName());

    /// How often to look whether the move has ended, or the target's shard has another master.
    private static final int CHECK_INTERVAL_MS = 200;

    /// The approximate heap overhead of a key, in addition to the copies of its name.
    private static final int KEY_OVERHEAD_BYTES = 160;

    private final ServingState servingState;
    private final KeysInTransit keysInTransit;
    private final PeerChannels peerChannels;
    private final HeapAccount heapAccount = HeapBudget.MIGRATIONS.openAccount();
    private volatile boolean isClosed;

    KeysInDoubt(ServingState servingState, KeysInTransit keysInTransit, PeerChannels peerChannels) {
        this.servingState = servingState;
        this.keysInTransit = keysInTransit;
        this.peerChannels = peerChannels;
    }

    /// Marks a key in transit as in doubt. [#deleteCopiesInBackground] must follow.
    ///
    /// @return false if its slot is not leaving this node, so that no client is redirected to the copy
    boolean markInDoubtIfSlotIsMigrating(byte[] key) {
        boolean isSlotMigrating = outgoingMoveOf(HashSlot.of(key)) != null;
        if (isSlotMigrating) {
            keysInTransit.markInDoubt(SlotReceiver.CLUSTER_DATABASE, key);
        }
        return isSlotMigrating;
    }

    /// Deletes the copies in the background.
    ///
    /// @param keys added keys, all of one slot
    /// @param connection the connection over which they were sent; this object closes it
    void deleteCopiesInBackground(List<byte[]> keys, MigrationTarget connection) {
        var slotMove = outgoingMoveOf(HashSlot.of(keys.getFirst()));
        long heapBytes = MigrationTarget.HEAP_BYTES_PER_CONNECTION
                + keys.stream()
                        .mapToLong(key -> KEY_OVERHEAD_BYTES + 2L * key.length)
                        .sum();
        heapAccount.forceCharge(heapBytes); // above the limit, the next MIGRATE is refused
        Thread.ofVirtual().name("keys in doubt").start(() -> {
            try (connection) {
                if (slotMove != null) {
                    deleteCopiesUntilDone(slotMove, keys, connection);
                }
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            } finally {
                heapAccount.release(heapBytes);
                keys.forEach(key -> keysInTransit.remove(SlotReceiver.CLUSTER_DATABASE, key));
            }
        });
    }

    private void deleteCopiesUntilDone(SlotMove move, List<byte[]> keys, MigrationTarget connection)
            throws InterruptedException {
        var originalTarget = targetMasterOf(move);
        while (isStillMigrationTarget(originalTarget, move)
                && !connection.shutDownAndAwaitPeerClose(CHECK_INTERVAL_MS)) {
            Thread.sleep(1); // a server that keeps sending would otherwise keep the carrier of this virtual thread
        }
        boolean hasLoggedFailure = false;
        for (var target = targetMasterOf(move); target != null; target = targetMasterOf(move)) {
            var refusal = requestDeletion(target, move, keys);
            if (refusal.isEmpty()) {
                return;
            }
            if (!hasLoggedFailure) {
                hasLoggedFailure = true;
                LOG.log(
                        Level.WARNING,
                        "Slot {0} cannot finish moving until the target has deleted {1} keys of a failed MIGRATE: {2}",
                        new Object[] {Integer.toString(move.getSlot()), Integer.toString(keys.size()), refusal});
            }
            Thread.sleep(CHECK_INTERVAL_MS);
        }
        LOG.log(
                Level.WARNING,
                "This node no longer moves slot {0}. The target may have old copies of {1} keys from a failed MIGRATE",
                new Object[] {Integer.toString(move.getSlot()), Integer.toString(keys.size())});
    }

    /// Returns why the copies may still exist; empty if they are deleted.
    private String requestDeletion(NodeEntry target, SlotMove move, List<byte[]> keys) throws InterruptedException {
        var slotMap = servingState.slotMap();
        var sourceShard = slotMap.shard(move.getSource());
        if (sourceShard == null || !slotMap.isMaster()) {
            return "this node is no longer the master";
        }
        var channel = peerChannels.builderFor(target).build();
        try {
            var reply = SlotReceiverGrpc.newFutureStub(channel)
                    .deleteCopies(DeleteCopiesRequest.newBuilder()
                            .setSlot(move.getSlot())
                            .setMoveBegan(move.getBegan())
                            .setSourceEpoch(sourceShard.getEpoch())
                            .addAllKeys(keys.stream().map(ByteString::copyFrom).toList())
                            .build());
            while (isStillMigrationTarget(target, move)) {
                try {
                    return reply.get(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS).getRefusal();
                } catch (TimeoutException silent) {
                    // The request may still take effect.
                }
            }
            return "the target has changed";
        } catch (ExecutionException unanswered) {
            return "the target does not answer: " + PeerErrors.describe(unanswered);
        } finally {
            channel.shutdownNow();
        }
    }

    private boolean isStillMigrationTarget(@Nullable NodeEntry node, SlotMove move) {
        var currentTarget = targetMasterOf(move);
        return node != null
                && currentTarget != null
                && currentTarget.getId().equals(node.getId())
                && currentTarget.getHost().equals(node.getHost());
    }

    /// The master that gets the slot; null if this node does not take part in the move any more.
    private @Nullable NodeEntry targetMasterOf(SlotMove move) {
        var slotMap = servingState.slotMap();
        var shard = slotMap.shard(move.getTarget());
        return shard == null || isClosed || !move.equals(outgoingMoveOf(move.getSlot()))
                ? null
                : slotMap.masterOf(shard);
    }

    private @Nullable SlotMove outgoingMoveOf(int slot) {
        var slotMap = servingState.slotMap();
        return slotMap.isMaster() && slotMap.stateOf(slot) == SlotState.MIGRATING
                ? slotMap.ongoingMoveOfSlot(slot)
                : null;
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
