package io.redpoll.node.replay;

import io.redpoll.node.changes.ChangeNotifier;
import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Creates the [Applier]s of a node. Safe for any thread.
public final class Appliers {
    private final Supplier<CommandTable> commandTable;
    private final Keyspace servedKeyspace;
    private final Clock clock;
    private final KeyspaceObservers observers;
    private final KeyWaits keyWaits;
    private final LongCommands longRunningCommands;

    /// @param commandTable called for each new applier, because some commands create appliers themselves
    /// @param servedKeyspace the keyspace that clients use
    public Appliers(
            Supplier<CommandTable> commandTable,
            Keyspace servedKeyspace,
            Clock clock,
            KeyspaceObservers observers,
            KeyWaits keyWaits,
            LongCommands longRunningCommands) {
        this.commandTable = commandTable;
        this.servedKeyspace = servedKeyspace;
        this.clock = clock;
        this.observers = observers;
        this.keyWaits = keyWaits;
        this.longRunningCommands = longRunningCommands;
    }

    /// Creates an applier for journal records that this version wrote, in which every command succeeds.
    ///
    /// @param keyspace either the keyspace that is being served, or the one that a full resynchronization fills
    public Applier forJournal(Keyspace keyspace) {
        return create(keyspace, observers.newNotifier(), null);
    }

    /// Creates an applier for a file that another server may have written: it runs scripts, and skips commands that
    /// fail.
    ///
    /// @param onCommandFailure called with the name and the error of each command that fails
    Applier forFile(Keyspace keyspace, Consumer<String> onCommandFailure) {
        return create(keyspace, observers.newNotifierForReplay(), onCommandFailure);
    }

    private Applier create(Keyspace keyspace, ChangeNotifier notifier, @Nullable Consumer<String> onCommandFailure) {
        return new Applier(
                commandTable.get(),
                keyspace,
                keyspace == servedKeyspace,
                clock,
                notifier,
                keyWaits,
                longRunningCommands,
                onCommandFailure);
    }
}
