package io.redpoll.node;

import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.dispatch.CommandLogs;
import io.redpoll.node.dispatch.DiskBackPressure;
import io.redpoll.node.dispatch.DispatcherDependencies;
import io.redpoll.node.dispatch.Dispatchers;
import io.redpoll.node.dispatch.Evictions;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.KeysInTransit;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.dispatch.Monitors;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.store.Keyspace;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The parts that run commands: those of clients, of the node itself, and of files and masters.
///
/// Only the classes that construct a node use this one. All others get the single parts that they need.
final class DispatchParts implements AutoCloseable {
    final KeysInTransit keysInTransit = new KeysInTransit();
    final AtomicLong flushCount = new AtomicLong();
    final AtomicBoolean scriptsMayDebug = new AtomicBoolean();
    final CommandLogs commandLogs;
    final Monitors monitors;
    final Pauses pauses;
    final LongCommands longCommands;
    final Evictions evictions;
    final Dispatchers dispatchers;
    final InternalClients internalClients;
    final Appliers appliers;

    DispatchParts(Core core, ClientParts clients, ObserverParts observers) {
        this(
                core.commands(),
                core.state(),
                core.keyspace(),
                core.journal(),
                core.clock(),
                core.counters(),
                observers.keyWaits,
                observers.keyspaceObservers,
                clients.accounts.auditLog(),
                clients.limits::subscriberOutputBytesMax);
    }

    /// @param commands not called before the first command runs, because some commands need these parts
    /// @param monitorOutputBytesMax the output limit for clients of MONITOR; 0 for none
    DispatchParts(
            Supplier<CommandTable> commands,
            ServingState state,
            Keyspace keyspace,
            Journal journal,
            Clock clock,
            Counters counters,
            KeyWaits keyWaits,
            KeyspaceObservers observers,
            AuditLog audit,
            LongSupplier monitorOutputBytesMax) {
        pauses = new Pauses(state, keyspace.locks(), keyWaits::redirectOrRetryAll);
        longCommands = new LongCommands(state, pauses);
        keyspace.setLongLockHoldListener(() -> longCommands.registerRunningCommand(false)::end);
        commandLogs = new CommandLogs(clock, audit);
        monitors = new Monitors(clock, monitorOutputBytesMax);
        evictions = new Evictions(state, keyspace, commandLogs.latencyEvents);
        dispatchers = new Dispatchers(new DispatcherDependencies(
                commands,
                state,
                keyspace,
                journal,
                clock,
                counters,
                observers,
                keyWaits,
                keysInTransit,
                pauses,
                longCommands,
                evictions,
                commandLogs,
                monitors,
                flushCount,
                scriptsMayDebug));
        internalClients = new InternalClients(dispatchers, keyspace);
        appliers = new Appliers(commands, keyspace, clock, observers, keyWaits, longCommands);
        var disk = new DiskBackPressure(journal, state, pauses);
        // A virtual thread could wait for a carrier while the journal fills the memory.
        journal.file()
                .setLagStateListener(
                        () -> Thread.ofPlatform().name("slow disk").daemon().start(disk::onCongestionChanged));
    }

    /// Stops the worker threads, once the slow commands in progress have ended.
    @Override
    public void close() {
        dispatchers.close();
    }
}
