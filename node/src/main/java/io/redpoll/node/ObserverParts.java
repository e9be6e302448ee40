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
    final Tracking clientCacheTracking;
    final KeyWaits blockedClientWaits;
    final KeyspaceObservers keyspaceObservers;

    /// @param moreObservers receive all changes of keys, in addition to the node's own observers
    ObserverParts(Core core, StorageParts storageParts, ClientParts clientParts, List<KeyspaceObserver> moreObservers) {
        var pubSubConfig = new AtomicReference<PubSubConfig>();
        var keyspaceNotifications = new Notifications(clientParts.pubSubChannels);
        clientCacheTracking = new Tracking(
                clientParts.sessions,
                storageParts.slabAllocator,
                () -> pubSubConfig.get().trackedKeysMax(),
                storageParts.keyspaceConfig::maxmemoryBytes);
        pubSubConfig.set(core.config().subscribe(PubSubConfig::of, next -> {
            pubSubConfig.set(next);
            keyspaceNotifications.setEnabledClasses(next.notifiedEventClasses());
            clientCacheTracking.evictToLimit();
        }));
        keyspaceNotifications.setEnabledClasses(pubSubConfig.get().notifiedEventClasses());
        blockedClientWaits = new KeyWaits(core.servingState());
        keyspaceObservers = new KeyspaceObservers(
                core.keyspace(),
                core.counters(),
                clientCacheTracking,
                keyspaceNotifications,
                blockedClientWaits,
                moreObservers);
    }
}
