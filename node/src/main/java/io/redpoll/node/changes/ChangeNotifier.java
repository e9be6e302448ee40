package io.redpoll.node.changes;

import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Invalidator;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reports the changes that one thread makes to all [KeyspaceObserver]s.
///
/// The thread calls it under the key's slot lock, and calls [#reportChangedKeys()] before it releases the lock. The
/// methods that every write may reach call the built-in observers by their fields, because the JIT cannot inline a
/// loop over many classes.
public final class ChangeNotifier {
    private final Keyspace keyspace;
    private final Counters counters;
    private final Watches watchedKeys;
    private final Tracking clientCacheTracking;
    private final Notifications keyspaceNotifications;
    private final TrackingObserver trackingObserver;
    private final NotificationObserver notificationObserver;
    private final KeyspaceObserver blockedClientObserver;
    private final KeyspaceObserver[] extraObservers;
    private final boolean hasExtraObservers;
    private final KeyspaceObserver[] allObservers;
    private final ChangedKeys unreportedChangedKeys = new ChangedKeys();

    /// Separate from the command's access, so that observers do not disturb its counts. Created at the first use.
    private @Nullable Access observerAccess;

    ChangeNotifier(
            Keyspace keyspace,
            Counters counters,
            Watches watchedKeys,
            Tracking clientCacheTracking,
            Notifications keyspaceNotifications,
            KeyspaceObserver blockedClientObserver,
            List<KeyspaceObserver> extraObservers) {
        this.keyspace = keyspace;
        this.counters = counters;
        this.watchedKeys = watchedKeys;
        this.clientCacheTracking = clientCacheTracking;
        this.keyspaceNotifications = keyspaceNotifications;
        this.trackingObserver = new TrackingObserver(clientCacheTracking);
        this.notificationObserver = new NotificationObserver(keyspaceNotifications);
        this.blockedClientObserver = blockedClientObserver;
        this.extraObservers = extraObservers.toArray(KeyspaceObserver[]::new);
        this.hasExtraObservers = !extraObservers.isEmpty();
        this.allObservers = Stream.concat(
                        Stream.of(watchedKeys, trackingObserver, notificationObserver, blockedClientObserver),
                        extraObservers.stream())
                .toArray(KeyspaceObserver[]::new);
    }

    /// Whether the next command must report its writes and events. The caller checks for blocked clients itself.
    public boolean isAnyObserverActive() {
        return watchedKeys.isActive()
                || keyspaceNotifications.isEnabled()
                || clientCacheTracking.hasTrackingClients()
                || (hasExtraObservers && isAnyExtraObserverActive());
    }

    private boolean isAnyExtraObserverActive() {
        for (var observer : extraObservers) {
            if (observer.isActive()) {
                return true;
            }
        }
        return false;
    }

    /// Sets whether the next changes are those of a blocking command, which cannot move to a worker thread.
    public void setBlockingCommand(boolean isBlocking) {
        notificationObserver.setBlockingCommand(isBlocking);
    }

    /// See [KeyspaceObserver#onWrite].
    public void onWrite(int database, Slice key, Event event) {
        watchedKeys.onWrite(database, key, event);
        trackingObserver.onWrite(database, key, event);
        notificationObserver.onWrite(database, key, event);
        blockedClientObserver.onWrite(database, key, event);
        for (var observer : extraObservers) {
            observer.onWrite(database, key, event);
        }
        recordChangedKey(database, key);
    }

    /// See [KeyspaceObserver#onEvent]. Of the built-in observers, only notifications use it.
    public void onEvent(int database, Slice key, Event event) {
        if (event == Event.ENTRIES_RELEASED) {
            blockedClientObserver.onWrite(database, key, event);
            return;
        }
        notificationObserver.onEvent(database, key, event);
        for (var observer : extraObservers) {
            observer.onEvent(database, key, event);
        }
    }

    /// See [KeyspaceObserver#onWriteWithoutEvent].
    public void onWriteWithoutEvent(int database, Slice key) {
        for (var observer : allObservers) {
            observer.onWriteWithoutEvent(database, key);
        }
        recordChangedKey(database, key);
    }

    /// Names the fields of a hash to which the last event applies. Only notifications use them.
    public void onFieldsOfEvent(int database, Slice key, Event event, FieldNames fields) {
        notificationObserver.onFieldsOfEvent(database, key, event, fields);
    }

    /// Counts and reports an expired or evicted key.
    public void beforeRemoval(int database, Slice key, Removal cause) {
        if (cause == Removal.EXPIRED) {
            counters.expiredKeys.increment();
        } else {
            counters.evictedKeys.increment();
        }
        watchedKeys.beforeRemoval(database, key, cause);
        trackingObserver.beforeRemoval(database, key, cause);
        notificationObserver.beforeRemoval(database, key, cause);
        blockedClientObserver.beforeRemoval(database, key, cause);
        for (var observer : extraObservers) {
            observer.beforeRemoval(database, key, cause);
            observer.keyRemoved(database, key);
        }
    }

    /// Counts keys and hash fields whose removal a command reports itself.
    public void countExpired(int keyCount, int fieldCount) {
        counters.expiredKeys.add(keyCount);
        counters.expiredHashFields.add(fieldCount);
    }

    /// Counts and reports expired fields of a hash.
    ///
    /// @param removesKey whether these are its last fields
    public void beforeFieldExpiry(int database, Slice key, FieldNames fields, boolean removesKey) {
        counters.expiredHashFields.add(fields.count());
        for (var observer : allObservers) {
            observer.beforeFieldExpiry(database, key, fields, removesKey);
        }
        recordChangedKey(database, key);
    }

    /// Notes a key for [#reportChangedKeys()]. Callers need it only for a change that has no event.
    public void recordChangedKey(int database, Slice key) {
        if (hasExtraObservers && isAnyExtraObserverActive()) {
            unreportedChangedKeys.add(database, key);
        }
    }

    /// Reports the new state of the changed keys. Called after each command, while its slots are still locked.
    public void reportChangedKeys() {
        if (hasExtraObservers && !unreportedChangedKeys.isEmpty()) {
            unreportedChangedKeys.drain(this::reportKeyChangedOrRemoved);
        }
    }

    private void reportKeyChangedOrRemoved(Slice key, int database) {
        assert keyspace.locks().isLocked(key.slot()) : "a change is reported after its slot was unlocked";
        var access = observerAccess();
        access.beginCommand(database, Access.BEFORE_ANY_EXPIRY);
        boolean exists = access.keys().exists(key);
        for (var observer : extraObservers) {
            if (exists) {
                observer.keyChanged(database, key, access);
            } else {
                observer.keyRemoved(database, key);
            }
        }
    }

    private Access observerAccess() {
        var access = observerAccess;
        if (access == null) {
            access = keyspace.openAccess();
            access.setMarksKeysUsed(false);
            observerAccess = access;
        }
        return access;
    }

    /// Empties a database, or [Keyspace#ALL_DATABASES] of them, and reports it. The caller holds all locks.
    ///
    /// @param keyExists tests whether a key exists in a database, at the time of the command
    public void flushDatabaseAndNotify(int database, BiPredicate<Integer, Slice> keyExists) {
        for (var observer : allObservers) {
            observer.beforeFlush(database, keyExists);
        }
        keyspace.flushLocked(database);
        for (var observer : allObservers) {
            observer.databaseEmptied(database);
        }
    }

    /// Swaps two databases, and reports it. The caller holds all locks.
    ///
    /// @param keyExists see [#flushDatabaseAndNotify]
    public void swapDatabasesAndNotify(int firstDatabase, int secondDatabase, BiPredicate<Integer, Slice> keyExists) {
        for (var observer : allObservers) {
            observer.beforeSwap(firstDatabase, secondDatabase, keyExists);
        }
        keyspace.swapDatabasesLocked(firstDatabase, secondDatabase);
        for (var observer : allObservers) {
            observer.databasesSwapped(firstDatabase, secondDatabase);
        }
    }

    void reportDataReplaced() {
        for (var observer : allObservers) {
            observer.dataReplaced();
        }
    }

    public Invalidator cacheInvalidator() {
        return trackingObserver.cacheInvalidator();
    }

    /// Frees its buffers, when no further change will be reported.
    public void release() {
        notificationObserver.release();
        if (observerAccess != null) {
            observerAccess.close();
        }
    }
}
