package io.redpoll.node;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.Config;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.store.Keyspace;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/// The objects that most parts of a node need. Only the classes that construct a node use this record.
///
/// @param commandTable not called before all parts exist, because the commands need the parts
/// @param timerExecutor ends commands and pauses at their time limits, so its tasks must never wait for a command or
///     the disk
record Core(
        Config config,
        ServingState servingState,
        Keyspace keyspace,
        Journal journal,
        Clock clock,
        Counters counters,
        Supplier<CommandTable> commandTable,
        ScheduledExecutorService timerExecutor) {}
