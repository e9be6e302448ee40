package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.DispatchContext;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.Applier;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Position;
import java.util.function.BooleanSupplier;

/// This node's copy of the shard: the keyspace, its journal, and the classes that save both to disk.
///
/// @param time for timeouts that concern other nodes
public record LocalData(
        DispatchContext dispatch,
        Expirer expirer,
        SnapshotStarter cuts,
        Recovery recovery,
        Rewriter rewriter,
        Saver saver,
        MonotonicClock time) {
    Journal journal() {
        return dispatch.journal();
    }

    Keyspace keyspace() {
        return dispatch.keyspace();
    }

    ServingState state() {
        return dispatch.state();
    }

    Applier applier(Keyspace keyspace) {
        return new Applier(dispatch, keyspace);
    }

    /// The position up to which this node has the journal.
    Position position() {
        return EpochTables.position(journal());
    }

    /// See [EpochTables#endOfWrites].
    Position endOfWrites() {
        return EpochTables.endOfWrites(journal().epochs(), journal().end());
    }

    long keys() {
        long keys = 0;
        for (int database = 0; database < keyspace().databases(); database++) {
            keys += keyspace().size(database);
        }
        return keys;
    }

    /// Waits for all writes that began before a restriction, such as a pause, was set.
    void awaitWrites() {
        awaitWrites(() -> false);
    }

    /// Like [#awaitWrites()].
    ///
    /// @param isCancelled asked repeatedly while a slow command runs
    /// @return false if the wait was cancelled
    boolean awaitWrites(BooleanSupplier isCancelled) {
        if (!keyspace().locks().passAll(isCancelled)) {
            return false;
        }
        dispatch.awaitEvictions();
        expirer.awaitSweep();
        return true;
    }
}
