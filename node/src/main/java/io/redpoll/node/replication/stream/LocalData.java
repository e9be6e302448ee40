package io.redpoll.node.replication.stream;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Position;

/// This node's copy of the shard: the keyspace, its journal, and the files from which both are recovered.
///
/// @param monotonicClock for timeouts that concern other nodes
public record LocalData(
        ServingState servingState,
        Keyspace keyspace,
        Journal journal,
        Recovery recovery,
        MonotonicClock monotonicClock) {
    /// The position up to which this node has the journal.
    public Position journalPosition() {
        return EpochTables.endPosition(journal());
    }

    /// See [EpochTables#endOfWrites].
    public Position endOfWrites() {
        return EpochTables.endOfWrites(journal().epochHistory(), journal().end());
    }

    public long keyCount() {
        long keys = 0;
        for (int database = 0; database < keyspace().databaseCount(); database++) {
            keys += keyspace().keyCount(database);
        }
        return keys;
    }
}
