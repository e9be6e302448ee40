package io.redpoll.node.replication;

import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.Position;
import org.jspecify.annotations.Nullable;

/// Finds out whether a monitored master has lost writes in a restart without an append-only file. Only its replicas
/// know that, so its first writes wait for them.
///
/// Such a master does not simply wait for an election, because its replicas or its sentinels may be gone for good.
/// Safe for any thread.
final class LostWritesCheck {
    /// A running replica connects within this time.
    private static final long WRITE_PAUSE_AFTER_RESTART_MS = 2_500;

    private final LocalData localDataset;
    private final NodeIdentity identity;
    private final FailoverPause failoverPause;

    /// The end of the journal after the restart; null if there is nothing to check.
    private volatile @Nullable Position positionAtRestart;

    private volatile long writePauseId;
    private volatile boolean wasEmptyAtRestart;
    private volatile String replicaIdWithNewerWrites = "";

    LostWritesCheck(LocalData localDataset, NodeIdentity identity, FailoverPause failoverPause) {
        this.localDataset = localDataset;
        this.identity = identity;
        this.failoverPause = failoverPause;
    }

    /// Called when the master has begun its epoch, before clients can write.
    void recordRestartAndPauseWrites() {
        writePauseId = failoverPause.pauseWrites(WRITE_PAUSE_AFTER_RESTART_MS, false);
        wasEmptyAtRestart = localDataset.keyCount() == 0;
        positionAtRestart = localDataset.journalPosition();
    }

    /// Whether the master has taken no write since its restart.
    boolean isUnchangedSinceRestart() {
        return localDataset.journalPosition().equals(positionAtRestart);
    }

    /// Whether the master has restarted without keys, and has taken no write since. It must not replace a successor.
    boolean isStillEmpty() {
        return wasEmptyAtRestart && isUnchangedSinceRestart();
    }

    /// The id of the replica that may have newer writes; empty if there is none, or if the journal has changed since.
    String replicaIdWithNewerWrites() {
        return replicaIdWithNewerWrites.isEmpty() || !isUnchangedSinceRestart() ? "" : replicaIdWithNewerWrites;
    }

    /// Compares the journal of a replica with the master's. If it has just the loaded writes, the pause ends.
    ///
    /// @return whether the replica may have writes that the master lacks
    boolean detectLostWrites(Hello replicaHello) {
        if (!isUnchangedSinceRestart()
                || !replicaHello.getShardId().equals(identity.shardId())
                || !Ids.isValid(replicaHello.getNodeId())) {
            return false;
        }
        var journal = localDataset.journal();
        long commonOffset = EpochTables.commonOffset(journal.epochHistory(), journal.end(), replicaHello);
        // Only an election can compare files without a history.
        boolean mayReplicaBeAhead = replicaHello.getHistoryCount() == 0
                ? replicaHello.getHasKeys()
                : commonOffset < replicaHello.getOffset();
        if (mayReplicaBeAhead) {
            replicaIdWithNewerWrites = replicaHello.getNodeId();
        } else if (commonOffset
                == journal.epochHistory().epochStarts().getLast().offset()) {
            failoverPause.endWritePause(writePauseId);
        }
        return mayReplicaBeAhead;
    }
}
