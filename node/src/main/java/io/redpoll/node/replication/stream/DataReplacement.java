package io.redpoll.node.replication.stream;

import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Rewrite;
import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.store.Keyspace;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Replaces this node's data as a whole: by a master's, by an earlier state, or by nothing.
///
/// In the last step of a full resynchronization, keys, functions and the journal's position are replaced at one
/// moment. The old append-only file stays until the new one is complete. Safe for any thread.
public final class DataReplacement {
    private static final Logger LOG = Logger.getLogger(DataReplacement.class.getName());
    private static final long SNAPSHOT_PERMIT_WAIT_MS = 50;
    private static final long ROLLBACK_PERMIT_WAIT_MS = 200;

    private final LocalData localDataset;
    private final Appliers appliers;
    private final KeyspaceObservers keyspaceObservers;
    private final SnapshotStarter snapshotStarter;
    private final Rewriter aofRewriter;

    /// Loads the new keys.
    @FunctionalInterface
    public interface Loading {
        /// Returns the texts of the new libraries of functions.
        List<byte[]> load() throws IOException;
    }

    public DataReplacement(
            LocalData localDataset,
            Appliers appliers,
            KeyspaceObservers keyspaceObservers,
            SnapshotStarter snapshotStarter,
            Rewriter aofRewriter) {
        this.localDataset = localDataset;
        this.appliers = appliers;
        this.keyspaceObservers = keyspaceObservers;
        this.snapshotStarter = snapshotStarter;
        this.aofRewriter = aofRewriter;
    }

    /// Begins a full resynchronization. For the parameters, see the constructor of [FullSync].
    FullSync beginFullSync(
            long startPosition,
            EpochTable epochHistory,
            ReassemblyBuffer buffer,
            long masterMemoryBytes,
            BooleanSupplier isCancelled)
            throws IOException {
        return new FullSync(
                localDataset, appliers, this, startPosition, epochHistory, buffer, masterMemoryBytes, isCancelled);
    }

    /// Deletes all keys, all function libraries and the journal's history.
    public void replaceByEmptyData() throws IOException, InterruptedException {
        try (var buffer = new ReassemblyBuffer();
                var emptySync = beginFullSync(0, EpochTable.EMPTY, buffer, 0, () -> false)) {
            emptySync.tryReplaceData();
        }
    }

    /// Returns to the data as of an earlier position of the journal.
    ///
    /// @return false if that is not possible, or was cancelled
    boolean rollBackTo(long position, BooleanSupplier isCancelled) throws IOException, InterruptedException {
        if (!acquireSnapshotPermit(ROLLBACK_PERMIT_WAIT_MS, isCancelled)) {
            return false;
        }
        snapshotStarter.lockForJournalApply();
        try {
            return localDataset.recovery().reloader().rollBackTo(position);
        } finally {
            keyspaceObservers.reportDataReplaced();
            snapshotStarter.unlockAfterJournalApply();
            snapshotStarter.releasePermit();
        }
    }

    /// Replaces all keys, all function libraries and the journal's position at one moment.
    ///
    /// @param newKeyspace the new keys; it contains the old ones afterwards
    /// @param resetJournal run at the moment of the replacement, with all slots locked
    /// @param libraries the texts of the new libraries of functions
    /// @param isCancelled asked repeatedly while this method waits for a running snapshot; if it returns true, the
    ///     replacement is cancelled
    /// @return false if it was cancelled, so that nothing was changed
    /// @throws IllegalStateException if a library cannot be loaded: nothing was changed
    public boolean replaceWithLoadedKeyspace(
            Keyspace newKeyspace, Runnable resetJournal, List<byte[]> libraries, BooleanSupplier isCancelled)
            throws InterruptedException {
        var replaceLibrariesTask = prepareLibraries(libraries);
        if (!acquireSnapshotPermit(SNAPSHOT_PERMIT_WAIT_MS, isCancelled)) {
            return false;
        }
        finishRewriteOrReleasePermit(swapData(newKeyspace, resetJournal, replaceLibrariesTask));
        return true;
    }

    /// Like [#replaceWithLoadedKeyspace], if there is no memory for old and new data together: deletes the old
    /// data before it loads the new.
    ///
    /// @throws IllegalStateException if the new data cannot be loaded: see
    ///     [DataReloader#restoreDataFromAofIfPossible()]
    public boolean deleteOldDataThenLoad(
            Keyspace newKeyspace, Runnable resetJournal, Loading loader, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        if (!acquireSnapshotPermit(SNAPSHOT_PERMIT_WAIT_MS, isCancelled)) {
            return false;
        }
        LOG.info("Not enough memory for old and new data: deleting the old data first. Clients get LOADING meanwhile");
        @Nullable Rewrite[] begunRewrite = {null};
        @Nullable Exception[] failure = {null};
        localDataset.recovery().reloader().deleteAllAndLoad(() -> {
            Runnable replaceLibrariesTask;
            try {
                replaceLibrariesTask = prepareLibraries(loader.load());
            } catch (IOException | RuntimeException e) {
                failure[0] = e;
                newKeyspace.deleteAll();
                localDataset.recovery().reloader().restoreDataFromAofIfPossible();
                keyspaceObservers.reportDataReplaced();
                return;
            }
            begunRewrite[0] = swapData(newKeyspace, resetJournal, replaceLibrariesTask);
        });
        finishRewriteOrReleasePermit(begunRewrite[0]);
        if (failure[0] != null) {
            throw new IllegalStateException(failure[0]);
        }
        return true;
    }

    /// Waits until no snapshot is in progress, and keeps others from beginning.
    private boolean acquireSnapshotPermit(long pollMs, BooleanSupplier isCancelled) throws InterruptedException {
        aofRewriter.cancel();
        while (!snapshotStarter.tryAcquirePermit(pollMs)) {
            if (isCancelled.getAsBoolean()) {
                return false;
            }
            aofRewriter.cancel();
        }
        return true;
    }

    private @Nullable Rewrite swapData(Keyspace newKeyspace, Runnable resetJournal, Runnable replaceLibrariesTask) {
        @Nullable Rewrite[] begunRewrite = {null};
        snapshotStarter.lockForJournalApply();
        try {
            localDataset.keyspace().replaceContentFrom(newKeyspace, () -> {
                localDataset.keyspace().countChange();
                replaceLibrariesTask.run();
                resetJournal.run();
                localDataset.recovery().missingWrites().clear();
                localDataset.servingState().localWrites().clear();
                begunRewrite[0] = beginRewrite();
            });
            keyspaceObservers.reportDataReplaced();
        } finally {
            snapshotStarter.unlockAfterJournalApply();
        }
        return begunRewrite[0];
    }

    private void finishRewriteOrReleasePermit(@Nullable Rewrite rewrite) {
        if (rewrite == null) {
            snapshotStarter.releasePermit();
        } else {
            aofRewriter.completeRewriteAfterFullSync(rewrite);
        }
    }

    private Runnable prepareLibraries(List<byte[]> libraries) {
        try {
            return localDataset.recovery().functionLibraries().prepareReplacement(libraries);
        } catch (CommandException e) {
            throw new IllegalStateException("a library of functions cannot be loaded: " + e.getMessage(), e);
        }
    }

    private @Nullable Rewrite beginRewrite() {
        localDataset.journal().startRecording();
        var aofWriter = localDataset.recovery().appendOnlyFile().writer();
        return aofWriter == null ? null : aofRewriter.beginRewriteForFullSync(aofWriter);
    }
}
