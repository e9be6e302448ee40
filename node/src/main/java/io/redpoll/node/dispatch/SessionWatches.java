package io.redpoll.node.dispatch;

import io.redpoll.node.changes.Watches;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Transaction;
import io.redpoll.node.store.Access;
import io.redpoll.platform.bytes.Slice;

/// Registers and removes the watched keys (WATCH) of the sessions of one event loop.
final class SessionWatches {
    private final ServingState servingState;
    private final Watches watches;
    private final Access access;
    private final HeldSlots heldSlots;

    SessionWatches(ServingState servingState, Watches watches, Access access, HeldSlots heldSlots) {
        this.servingState = servingState;
        this.watches = watches;
        this.access = access;
        this.heldSlots = heldSlots;
    }

    /// Watches a key of the session's database. The key's slot is locked.
    void watch(Session session, Slice key) {
        var transaction = session.transaction();
        if (transaction == null) {
            transaction = new Transaction(session);
            session.setTransaction(transaction);
        }
        // Looked up before the key is watched: an expired key is removed now, which does not count as a change.
        long expiresAtMs = access.keys().expiresAt(key);
        if (transaction.watchedKeyCount() == 0) {
            transaction.setClusterMapVersionAtWatch(servingState.slotMap().version());
        }
        watches.watch(transaction, session.db(), key);
        if (expiresAtMs >= 0) {
            transaction.noteWatchedKeyExpiry(expiresAtMs);
        }
    }

    /// Stops watching all keys of the session.
    void unwatch(Session session) {
        var transaction = session.transaction();
        if (transaction != null) {
            watches.unwatch(transaction);
            if (!transaction.isInMulti()) {
                session.setTransaction(null);
            }
        }
    }

    /// Drops the queued commands and the watched keys of a session.
    void discardTransaction(Session session) {
        var transaction = session.transaction();
        if (transaction != null) {
            watches.unwatch(transaction);
            transaction.release();
            session.setTransaction(null);
        }
    }

    /// Adds the slots of the watched keys to those that EXEC locks, so that none changes after it was checked. A
    /// transaction that changes the cluster locks none: it uses no keys, and its commands wait for all locks.
    void addWatchedSlots(Transaction transaction) {
        if (transaction.watchedKeyCount() > 0 && !transaction.changesCluster()) {
            watches.forEachWatchedSlot(transaction, heldSlots::addSlotToLock);
        }
    }

    /// Whether a watched key may have changed on another node, because its slot moves or has moved there.
    boolean mayWatchedKeyHaveMoved(Transaction transaction) {
        var slotMap = servingState.slotMap();
        return transaction.watchedKeyCount() > 0
                && transaction.clusterMapVersionAtWatch() != slotMap.version()
                && watches.anyWatchedKeyMatches(
                        transaction, (database, key) -> mayHaveChangedOnOtherNode(slotMap, database, key));
    }

    private boolean mayHaveChangedOnOtherNode(SlotMap slotMap, int database, Slice key) {
        int slot = key.slot();
        if (!slotMap.stateOf(slot).isMovingKeyByKey()) {
            return !slotMap.belongsToOwnShard(slot);
        }
        return !heldSlots.holds(slot) || !access.keys().existsIn(database, key);
    }
}
