package io.redpoll.node.changes;

import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import java.util.List;

/// All [KeyspaceObserver]s of a node. Safe for any thread.
///
/// WATCH, tracking, notifications and blocked clients are built in; all others are *registered*. Each thread that
/// changes keys reports to them through its own [ChangeNotifier].
public final class KeyspaceObservers {
    private final Keyspace keyspace;
    private final Counters counters;
    private final Watches watches = new Watches();
    private final Tracking clientCacheTracking;
    private final Notifications notifications;
    private final KeyspaceObserver blockedClientObserver;
    private final List<KeyspaceObserver> extraObservers;

    /// @param keyspace the one that clients use. Another one is reported only when it replaces this one's content
    /// @param blockedClientObserver lets the event loops of blocked clients serve them
    public KeyspaceObservers(
            Keyspace keyspace,
            Counters counters,
            Tracking clientCacheTracking,
            Notifications notifications,
            KeyspaceObserver blockedClientObserver,
            List<KeyspaceObserver> extraObservers) {
        this.keyspace = keyspace;
        this.counters = counters;
        this.clientCacheTracking = clientCacheTracking;
        this.notifications = notifications;
        this.blockedClientObserver = blockedClientObserver;
        this.extraObservers = List.copyOf(extraObservers);
        keyspace.setLoadListener(this::reportDataLoaded);
    }

    public Watches watches() {
        return watches;
    }

    public Notifications notifications() {
        return notifications;
    }

    /// Creates a notifier for a thread that does not serve blocked clients itself.
    public ChangeNotifier newNotifier() {
        return newNotifier(blockedClientObserver);
    }

    /// Creates a notifier for a thread that serves blocked clients after its commands.
    ///
    /// @param readyKeys collects the keys of these clients
    public ChangeNotifier newNotifier(KeyspaceObserver readyKeys) {
        return new ChangeNotifier(
                keyspace, counters, watches, clientCacheTracking, notifications, readyKeys, extraObservers);
    }

    /// Like [#newNotifier()], for the replay of a file. Registered observers get only its result, as loaded keys.
    public ChangeNotifier newNotifierForReplay() {
        return new ChangeNotifier(
                keyspace, counters, watches, clientCacheTracking, notifications, blockedClientObserver, List.of());
    }

    /// Reports a full resynchronization or a rollback: transactions that watch a key fail, clients' caches become
    /// invalid, and the commands of blocked clients are retried. The caller holds no slot lock.
    public void reportDataReplaced() {
        var notifier = newNotifier();
        try {
            notifier.reportDataReplaced();
        } finally {
            notifier.release();
        }
    }

    /// Reports the whole content as new. All slots are locked.
    private void reportDataLoaded() {
        for (var observer : extraObservers) {
            observer.databaseEmptied(Keyspace.ALL_DATABASES);
            if (observer.isActive()) {
                reportAllKeysAsLoaded(observer);
            }
        }
    }

    private void reportAllKeysAsLoaded(KeyspaceObserver observer) {
        var scanAccess = keyspace.openAccess();
        var readAccess = keyspace.openAccess();
        readAccess.setMarksKeysUsed(false);
        try {
            for (int database = 0; database < keyspace.databaseCount(); database++) {
                if (keyspace.keyCount(database) > 0) {
                    reportKeysAsLoaded(database, observer, scanAccess, readAccess);
                }
            }
        } finally {
            scanAccess.close();
            readAccess.close();
        }
    }

    private static void reportKeysAsLoaded(
            int database, KeyspaceObserver observer, Access scanAccess, Access readAccess) {
        scanAccess.beginCommand(database, Access.BEFORE_ANY_EXPIRY);
        readAccess.beginCommand(database, Access.BEFORE_ANY_EXPIRY);
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            scanAccess
                    .keys()
                    .visitKeysInSlot(
                            slot, Integer.MAX_VALUE, (key, _) -> observer.keyLoaded(database, key, readAccess));
        }
    }
}
