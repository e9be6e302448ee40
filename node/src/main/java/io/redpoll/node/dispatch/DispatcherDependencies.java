package io.redpoll.node.dispatch;

import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.store.Keyspace;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The arguments that the constructors of all [Dispatcher]s of a node have in common.
///
/// @param commandTableSupplier called for each new dispatcher, because some commands create dispatchers themselves
/// @param flushAndSwapCount counts the commands that empty a database or swap it with another
/// @param mayScriptsRunDebug whether scripts may run DEBUG PROTOCOL, for tests (DEBUG SET-DISABLE-DENY-SCRIPTS)
public record DispatcherDependencies(
        Supplier<CommandTable> commandTableSupplier,
        ServingState servingState,
        Keyspace keyspace,
        Journal journal,
        Clock clock,
        Counters counters,
        KeyspaceObservers observers,
        KeyWaits keyWaits,
        KeysInTransit keysInTransit,
        Pauses pauses,
        LongCommands longRunningCommands,
        Evictions evictions,
        CommandLogs commandLogs,
        Monitors monitors,
        AtomicLong flushAndSwapCount,
        AtomicBoolean mayScriptsRunDebug) {}
