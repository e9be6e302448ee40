package io.redpoll.node;

import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.dispatch.Dispatcher;
import io.redpoll.node.dispatch.Dispatchers;
import io.redpoll.node.dispatch.Evictions;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.KeysInTransit;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.MonotonicClock;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The parts of a node that run commands, without a server, and with no client that listens for changes of keys.
///
/// A test chooses its [commands][#commands(CommandTable)] before it runs one.
public final class TestDispatch implements AutoCloseable {
    private final ServingState state;
    private final Keyspace keyspace;
    private final Journal journal;
    private final Clock clock;
    private final Counters counters = new Counters();
    private final KeyWaits keyWaits;
    private final KeyspaceObservers observers;
    private final DispatchParts parts;
    private @Nullable CommandTable table;

    public TestDispatch(ServingState state, Keyspace keyspace, Journal journal, Slab slab, Clock clock) {
        this.state = state;
        this.keyspace = keyspace;
        this.journal = journal;
        this.clock = clock;
        var tracking = new Tracking(new Sessions(), slab, () -> 0, () -> 0);
        var notifications = new Notifications(new Channels());
        keyWaits = new KeyWaits(state);
        observers = new KeyspaceObservers(keyspace, counters, tracking, notifications, keyWaits, List.of());
        parts = new DispatchParts(
                this::table, state, keyspace, journal, clock, counters, keyWaits, observers, new AuditLog(), () -> 0);
    }

    /// Creates the parts of a master outside a cluster, with the system's clock.
    public static TestDispatch standalone(Keyspace keyspace, Slab slab) {
        var journal = new Journal(JournalConfig.defaults(Path.of(".")));
        return new TestDispatch(new ServingState(false, "a".repeat(40)), keyspace, journal, slab, Clock.SYSTEM);
    }

    public void commands(CommandTable all) {
        table = all;
    }

    public CommandTable table() {
        return Objects.requireNonNull(table, "no commands yet");
    }

    /// Creates a dispatcher.
    public Dispatcher dispatcher() {
        return parts.dispatchers.create();
    }

    public Expirer newExpirer(MonotonicClock time) {
        return new Expirer(
                state,
                keyspace,
                journal,
                clock,
                counters,
                parts.commandLogs.latencyEvents,
                observers,
                parts.evictions,
                time);
    }

    public ServingState state() {
        return state;
    }

    public KeyWaits keyWaits() {
        return keyWaits;
    }

    public KeyspaceObservers observers() {
        return observers;
    }

    public Pauses pauses() {
        return parts.clientPauses;
    }

    public LongCommands longCommands() {
        return parts.longRunningCommands;
    }

    public Evictions evictions() {
        return parts.evictions;
    }

    public Dispatchers dispatchers() {
        return parts.dispatchers;
    }

    public InternalClients internalClients() {
        return parts.internalClients;
    }

    public Appliers appliers() {
        return parts.commandAppliers;
    }

    public KeysInTransit keysInTransit() {
        return parts.keysInTransit;
    }

    public AtomicBoolean scriptsMayDebug() {
        return parts.scriptsMayRunDebugCommand;
    }

    @Override
    public void close() {
        parts.close();
    }
}
