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
    final AtomicLong databaseFlushCount = new AtomicLong();
    final AtomicBoolean scriptsMayRunDebugCommand = new AtomicBoolean();
    final CommandLogs commandLogs;
    final Monitors monitorClients;
    final Pauses clientPauses;
    final LongCommands longRunningCommands;
    final Evictions evictions;
    final Dispatchers dispatchers;
    final InternalClients internalClients;
    final Appliers commandAppliers;

    DispatchParts(Core core, ClientParts clientParts, ObserverParts observerParts) {
        this(
                core.commandTable(),
                core.servingState(),
                core.keyspace(),
                core.journal(),
                core.clock(),
                core.counters(),
                observerParts.blockedClientWaits,
                observerParts.keyspaceObservers,
                clientParts.userAccounts.auditLog(),
                clientParts.clientLimits::subscriberOutputBytesMax);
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
            AuditLog auditLog,
            LongSupplier monitorOutputBytesMax) {
        clientPauses = new Pauses(state, keyspace.locks(), keyWaits::redirectOrRetryAll);
        longRunningCommands = new LongCommands(state, clientPauses);
        keyspace.setLongLockHoldListener(() -> longRunningCommands.registerRunningCommand(false)::end);
        commandLogs = new CommandLogs(clock, auditLog);
        monitorClients = new Monitors(clock, monitorOutputBytesMax);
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
                clientPauses,
                longRunningCommands,
                evictions,
                commandLogs,
                monitorClients,
                databaseFlushCount,
                scriptsMayRunDebugCommand));
        internalClients = new InternalClients(dispatchers, keyspace);
        commandAppliers = new Appliers(commands, keyspace, clock, observers, keyWaits, longRunningCommands);
        var diskBackPressure = new DiskBackPressure(journal, state, clientPauses);
        // A virtual thread could wait for a carrier while the journal fills the memory.
        journal.file()
                .setLagStateListener(() ->
                        Thread.ofPlatform().name("slow disk").daemon().start(diskBackPressure::onCongestionChanged));
    }

    /// Stops the worker threads, once the slow commands in progress have ended.
    @Override
    public void close() {
        dispatchers.close();
    }
}
