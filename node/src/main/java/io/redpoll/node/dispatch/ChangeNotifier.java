package io.redpoll.node.dispatch;

import io.redpoll.node.command.Caller;
import io.redpoll.node.command.Transaction;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Invalidator;
import io.redpoll.node.pubsub.KeyChangeListeners;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Notifier;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/// Reports the changes that one thread makes to keys: to transactions that watch them, clients that cached them, and
/// subscribers of keyspace notifications.
///
/// Called under the key's slot lock.
final class ChangeNotifier {
    private final Watches watches;
    private final Counters counters;
    private final Notifications notifications;
    private final Tracking tracking;
    private final Notifier notifier;
    private final Invalidator invalidator;
    private boolean isBlocking;

    ChangeNotifier(Watches watches, KeyChangeListeners keyChanges, Counters counters) {
        this.watches = watches;
        this.counters = counters;
        this.notifications = keyChanges.notifications();
        this.tracking = keyChanges.tracking();
        this.notifier = new Notifier(notifications);
        this.invalidator = new Invalidator(tracking);
    }

    /// Whether any client has to be notified. If not, calling [#changed] and [#told] has no effect.
    boolean isNeeded() {
        return watches.any() || notifications.isOn() || tracking.isOn();
    }

    /// Sets whether the next changes are those of a blocking command, which cannot move to a worker thread.
    void blocking(boolean is) {
        isBlocking = is;
    }

    void changed(int database, Slice key, Event event) {
        invalidate(database, key, _ -> true);
        told(database, key, event);
    }

    private void invalidate(int database, Slice key, Predicate<Transaction> isConcerned) {
        watches.touch(database, key, isConcerned);
        if (tracking.isOn()) {
            invalidator.changed(key);
        }
    }

    /// Only MIGRATE notices such a change. It watches a key to know whether its copy is still the same.
    void changedSilently(int database, Slice key) {
        watches.touch(database, key, ChangeNotifier::isOfMigrate);
    }

    private static boolean isOfMigrate(Transaction transaction) {
        return transaction.session().caller() == Caller.INTERNAL;
    }

    void told(int database, Slice key, Event event) {
        if (notifications.isOn()) {
            notifier.tell(database, key, event, !isBlocking);
        }
    }

    private void tellRemoval(int database, Slice key, Event event) {
        if (notifications.isOn()) {
            notifier.tell(database, key, event, /* isExpected= */ false);
        }
    }

    void removed(int database, Slice key, Removal why) {
        invalidate(database, key, _ -> true);
        if (why == Removal.EXPIRED) {
            counters.expiredKeys.increment();
            tellRemoval(database, key, Event.EXPIRED);
        } else {
            counters.evictedKeys.increment();
            tellRemoval(database, key, Event.EVICTED);
        }
    }

    /// Reports that fields of a hash have expired, and that the hash itself is gone if they were its last fields.
    void fieldsExpired(int database, Slice key, int count, boolean all) {
        counters.expiredSubkeys.add(count);
        invalidate(database, key, transaction -> !isOfMigrate(transaction)); // they expire in its copy too
        tellRemoval(database, key, Event.HEXPIRED);
        if (all) {
            tellRemoval(database, key, Event.DEL);
        }
    }

    /// Called under all locks before a database is emptied; −1 means all databases. As in Redis, a watched key that
    /// does not exist does not count as changed.
    ///
    /// @param isThere tests whether a key exists in a database
    void flushing(int database, BiPredicate<Integer, Slice> isThere) {
        if (watches.any()) {
            watches.touchWhere((db, key) -> (database < 0 || db == database) && isThere.test(db, key));
        }
        if (tracking.isOn()) {
            invalidator.allGone();
        }
    }

    /// Called before two databases are swapped, under all locks. As in Redis, a watched key that is in neither of them
    /// does not count as changed. Unlike in Redis, everything that clients have cached becomes invalid.
    ///
    /// @param isThere tests whether a key exists in a database
    void exchanging(int one, int other, BiPredicate<Integer, Slice> isThere) {
        if (watches.any()) {
            watches.touchWhere(
                    (db, key) -> (db == one || db == other) && (isThere.test(one, key) || isThere.test(other, key)));
        }
        if (tracking.isOn()) {
            invalidator.allGone();
        }
    }

    Invalidator invalidator() {
        return invalidator;
    }

    /// Frees its buffers, when no further change will be reported.
    void release() {
        notifier.release();
    }
}
