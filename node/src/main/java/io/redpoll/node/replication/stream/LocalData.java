package io.redpoll.node.replication.stream;

import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.dispatch.Dispatchers;
import io.redpoll.node.dispatch.Evictions;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.Applier;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Position;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// This node's copy of the shard: the keyspace, its journal, and the classes that save both to disk.
///
/// @param monotonicClock for timeouts that concern other nodes
public record LocalData(
        ServingState state,
        Keyspace keyspace,
        Journal journal,
        Clock clock,
        Supplier<CommandTable> commands,
        Dispatchers dispatchers,
        Appliers appliers,
        KeyspaceObservers observers,
        KeyWaits keyWaits,
        Pauses pauses,
        Evictions evictions,
        Expirer expirer,
        SnapshotStarter snapshots,
        Recovery recovery,
        Rewriter rewriter,
        Saver saver,
        MonotonicClock monotonicClock) {
    Applier newApplier(Keyspace keyspace) {
        return appliers.forJournal(keyspace);
    }

    /// The position up to which this node has the journal.
    public Position position() {
        return EpochTables.endPosition(journal());
    }

    /// See [EpochTables#endOfWrites].
    public Position endOfWrites() {
        return EpochTables.endOfWrites(journal().epochs(), journal().end());
    }

    public long keyCount() {
        long keys = 0;
        for (int database = 0; database < keyspace().databaseCount(); database++) {
            keys += keyspace().size(database);
        }
        return keys;
    }

    /// Waits for all writes that began before a restriction, such as a pause, was set.
    public void awaitRunningWrites() {
        awaitRunningWrites(() -> false);
    }

    /// Like [#awaitRunningWrites()].
    ///
    /// @param isCancelled asked repeatedly while a slow command runs
    /// @return false if the wait was cancelled
    public boolean awaitRunningWrites(BooleanSupplier isCancelled) {
        if (!keyspace().locks().awaitAllCurrentHolders(isCancelled)) {
            return false;
        }
        evictions.awaitAll();
        expirer.awaitSweep();
        return true;
    }
}
