package io.redpoll.node.migration;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.dispatch.InternalClient;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.TooManyClientsException;
import io.redpoll.node.store.Keyspace;
import io.redpoll.proto.resp.ReplyReader;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;

/// Deletes copies of keys in slots that belong to another shard.
///
/// They remain after a whole slot has moved away, after the transfer of a slot to this shard was cancelled, and when a
/// replica that lagged behind becomes master. Nobody can read them, but they take memory, and DBSIZE and SCAN show
/// them. Before the slot comes back key by key, they must be gone: see [SlotReceiver#deleteStaleCopies(int)].
///
/// Safe for any thread.
public final class StaleKeyCleaner {
    private static final Logger LOG = Logger.getLogger(StaleKeyCleaner.class.getName());
    private static final int CLUSTER_DATABASE = 0;
    private static final int STATES_BLOCKING_CLEANUP = ServingState.REPLICA
            | ServingState.LOADING
            | ServingState.ANY_WRITE_PAUSE
            | ServingState.MASTER_CHANGING
            | ServingState.DISK_FULL;

    private final ServingState servingState;
    private final Keyspace keyspace;
    private final InternalClients internalClients;
    private final AtomicBoolean isCleanupRunning = new AtomicBoolean();

    public StaleKeyCleaner(ServingState servingState, Keyspace keyspace, InternalClients internalClients) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.internalClients = internalClients;
    }

    /// Checks whether there are such copies, and deletes them on another thread. Called periodically.
    public void startCleanupIfNeeded() {
        if (!servingState.hasRestriction(STATES_BLOCKING_CLEANUP)
                && slotsWithStaleKeys().findAny().isPresent()
                && isCleanupRunning.compareAndSet(false, true)) {
            Thread.ofPlatform().name("old copies").daemon().start(this::deleteAllStaleKeys);
        }
    }

    /// The slots with old copies.
    private IntStream slotsWithStaleKeys() {
        var slotMap = servingState.slotMap();
        return slotMap.movedAwaySlots().filter(slot -> keyspace.keyCount(CLUSTER_DATABASE, slot) > 0);
    }

    private void deleteAllStaleKeys() {
        try {
            long deletedKeyCount = deleteStaleKeys(slotsWithStaleKeys().toArray());
            if (deletedKeyCount > 0) {
                LOG.log(Level.INFO, "Deleted {0} old copies of keys that have moved to other shards", new Object[] {
                    Long.toString(deletedKeyCount)
                });
            }
        } catch (TooManyClientsException e) {
            // The next tick tries again.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            isCleanupRunning.set(false);
        }
    }

    /// Deletes the copies in some slots. Skips a slot that belongs to this shard or is moving here.
    ///
    /// @return how many there were
    long deleteStaleKeys(int... slots) throws TooManyClientsException, InterruptedException {
        long deletedKeyCount = 0;
        try (var client = internalClients.open().restrictToMovedAwaySlots()) {
            for (int slot : slots) {
                for (int deletedInBatch = deleteBatch(client, slot);
                        deletedInBatch > 0;
                        deletedInBatch = deleteBatch(client, slot)) {
                    deletedKeyCount += deletedInBatch;
                }
            }
        }
        return deletedKeyCount;
    }

    /// Returns the number of deleted keys; 0 if the slot is empty or moving back, or if writes are stopped.
    private int deleteBatch(InternalClient client, int slot) throws InterruptedException {
        if (servingState.slotMap().stateOf(slot) != SlotState.MOVED_AWAY
                || servingState.hasRestriction(STATES_BLOCKING_CLEANUP)) {
            return 0;
        }
        int count = client.bufferUnlinkOfSlotKeys(CLUSTER_DATABASE, slot);
        return count > 0 && tryUnlink(client) ? count : 0;
    }

    private static boolean tryUnlink(InternalClient client) throws InterruptedException {
        return ReplyReader.firstError(client.runAndCollectReplies(CLUSTER_DATABASE))
                .isEmpty();
    }
}
