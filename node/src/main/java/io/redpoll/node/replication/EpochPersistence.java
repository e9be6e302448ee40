package io.redpoll.node.replication;

import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replication.stream.LocalData;

/// Keeps snapshots and the append-only file consistent with the epochs that this node begins as the master. Used
/// under the monitor of `ShardRole`.
public final class EpochPersistence {
    private final LocalData localDataset;
    private final SnapshotStarter snapshotStarter;
    private final Rewriter aofRewriter;

    private boolean wasAofEditedExternally;

    public EpochPersistence(LocalData localDataset, SnapshotStarter snapshotStarter, Rewriter aofRewriter) {
        this.localDataset = localDataset;
        this.snapshotStarter = snapshotStarter;
        this.aofRewriter = aofRewriter;
    }

    /// Notes that the start has found an edited log, whose epochs do not count until it has a new base.
    void markAofEdited() {
        wasAofEditedExternally = true;
    }

    /// Runs a change of the journal either before or after a snapshot notes its position.
    void runBetweenSnapshots(Runnable journalChange) {
        snapshotStarter.runExcludingSnapshotStart(journalChange::run);
    }

    /// Makes the data that of the shard, although writes are missing or local, and requests a rewrite if the file
    /// does not match the new epoch.
    void onEpochBegun() {
        boolean isFirstEpoch =
                localDataset.journal().epochHistory().epochStarts().size() == 1; // a master's history brings a new base
        if (wasAofEditedExternally
                && isFirstEpoch
                && localDataset.recovery().appendOnlyFile().isEnabled()) {
            aofRewriter.requestMandatoryRewrite();
        }
        var localWrites = localDataset.servingState().localWrites();
        if (localDataset.recovery().missingWrites().areWritesMissing() || localWrites.hasAny()) {
            localWrites.clear();
            localDataset
                    .recovery()
                    .missingWrites()
                    .acceptLoss(localDataset.journal().end());
            if (localDataset.recovery().appendOnlyFile().isEnabled()) {
                aofRewriter
                        .requestMandatoryRewrite(); // a newer version could apply the write when it loads the present
                // file
            }
        }
    }
}
