package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Sessions;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.pubsub.KeyChangeListeners;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.store.Keyspace;

/// Creates [DispatchContext]s for tests, in which no client listens for changes of keys.
public final class DispatchContexts {
    private DispatchContexts() {}

    /// Creates a context that has no commands yet.
    public static DispatchContext of(ServingState state, Keyspace keyspace, Journal journal, Slab slab, Clock clock) {
        var tracking = new Tracking(new Sessions(), slab, () -> 0, () -> 0);
        var keyChanges = new KeyChangeListeners(new Notifications(new Channels()), tracking);
        return new DispatchContext(state, keyspace, journal, clock, new Counters(), keyChanges);
    }
}
