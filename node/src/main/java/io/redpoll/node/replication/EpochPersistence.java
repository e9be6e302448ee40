package io.redpoll.node.replication;

import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.ShardRole;

/// Keeps snapshots and the append-only file consistent with the epochs that this node begins as the master. Used
/// under the monitor of [ShardRole].
public final class EpochPersistence {
    private final LocalData data;
    private final SnapshotStarter snapshots;
    private final Rewriter rewriter;

    private boolean wasAofEdited;

    public EpochPersistence(LocalData data, SnapshotStarter snapshots, Rewriter rewriter) {
        this.data = data;
        this.snapshots = snapshots;
        this.rewriter = rewriter;
    }

    /// Notes that the start has found an edited log, whose epochs do not count until it has a new base.
    void markAofEdited() {
        wasAofEdited = true;
    }

    /// Runs a change of the journal either before or after a snapshot notes its position.
    void runBetweenSnapshots(Runnable change) {
        snapshots.runJournalChange(change::run);
    }

    /// Accepts the loss of missing writes, and requests a rewrite if the file does not match the new epoch.
    void onEpochBegun() {
        boolean isFirstEpoch =
                data.journal().epochHistory().epochStarts().size() == 1; // a master's history brings a new base
        if (wasAofEdited && isFirstEpoch && data.recovery().appendOnlyFile().isEnabled()) {
            rewriter.requestFreshRewrite();
        }
        if (data.recovery().missingWrites().hasAny()) {
            data.recovery().missingWrites().acceptLoss(data.journal().end());
            if (data.recovery().appendOnlyFile().isEnabled()) {
                rewriter.requestFreshRewrite(); // a newer version could apply the write when it loads the present file
            }
        }
    }
}
