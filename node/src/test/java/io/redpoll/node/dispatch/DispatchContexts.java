package io.redpoll.node.dispatch;

import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.store.Keyspace;
import java.nio.file.Path;
import java.util.List;

/// Creates [DispatchContext]s for tests, in which no client listens for changes of keys.
public final class DispatchContexts {
    private DispatchContexts() {}

    /// Like [#of], for a master outside a cluster, with the system's clock.
    static DispatchContext standalone(Keyspace keyspace, Slab slab) {
        var journal = new Journal(JournalConfig.defaults(Path.of(".")));
        return of(new ServingState(false, TwoNodes.SELF), keyspace, journal, slab, Clock.SYSTEM);
    }

    /// Creates a context that has no commands yet.
    public static DispatchContext of(ServingState state, Keyspace keyspace, Journal journal, Slab slab, Clock clock) {
        var tracking = new Tracking(new Sessions(), slab, () -> 0, () -> 0);
        var counters = new Counters();
        var keyWaits = new KeyWaits();
        var notifications = new Notifications(new Channels());
        var observers = new KeyspaceObservers(keyspace, counters, tracking, notifications, keyWaits, List.of());
        return new DispatchContext(state, keyspace, journal, clock, counters, keyWaits, observers);
    }
}
