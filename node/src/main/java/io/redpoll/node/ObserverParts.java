package io.redpoll.node;

import io.redpoll.node.changes.KeyspaceObserver;
import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.config.PubSubConfig;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Tracking;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/// The parts that observe changes of keys: client tracking, keyspace notifications, blocked clients and WATCH.
final class ObserverParts {
    final Tracking tracking;
    final KeyWaits keyWaits;
    final KeyspaceObservers keyspaceObservers;

    /// @param moreObservers receive all changes of keys, in addition to the node's own observers
    ObserverParts(Core core, StorageParts storage, ClientParts clients, List<KeyspaceObserver> moreObservers) {
        var pubSubConfig = new AtomicReference<PubSubConfig>();
        var notifications = new Notifications(clients.channels);
        tracking = new Tracking(
                clients.sessions,
                storage.slab,
                () -> pubSubConfig.get().trackedKeysMax(),
                storage.keyspaceConfig::maxmemoryBytes);
        pubSubConfig.set(core.config().subscribe(PubSubConfig::of, next -> {
            pubSubConfig.set(next);
            notifications.setEnabledClasses(next.notifiedEventClasses());
            tracking.evictToLimit();
        }));
        notifications.setEnabledClasses(pubSubConfig.get().notifiedEventClasses());
        keyWaits = new KeyWaits(core.state());
        keyspaceObservers = new KeyspaceObservers(
                core.keyspace(), core.counters(), tracking, notifications, keyWaits, moreObservers);
    }
}
