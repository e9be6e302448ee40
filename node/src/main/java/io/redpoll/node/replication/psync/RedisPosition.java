package io.redpoll.node.replication.psync;

/// The position up to which this node has the replication stream of a Redis server.
///
/// @param replicationId the id of the stream's history; `?` if there is none
/// @param offset the master's replication offset; within a transaction, the offset of its MULTI
/// @param selectedDatabase the database in which the next command runs
record RedisPosition(String replicationId, long offset, int selectedDatabase) {
    static final RedisPosition NONE = new RedisPosition("?", 0, 0);

    boolean isKnown() {
        return !replicationId.equals("?");
    }

    /// The same offset, after a new master has continued the history under its own id.
    RedisPosition withReplicationId(String id) {
        return new RedisPosition(id, offset, selectedDatabase);
    }

    RedisPosition advancedBy(long bytes, int selectedDatabase) {
        return new RedisPosition(replicationId, offset + bytes, selectedDatabase);
    }
}
