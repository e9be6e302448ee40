package io.redpoll.node.replication.stream;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Rewrite;
import io.redpoll.node.store.Keyspace;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The last step of a full resynchronization: replaces keys, functions and the journal's position at one moment. The
/// old append-only file stays until the new one is complete.
public final class DataReplacement {
    private static final Logger LOG = Logger.getLogger(DataReplacement.class.getName());
    private static final long PERMIT_WAIT_MS = 50;

    private final LocalData data;
    private final Keyspace newKeyspace;
    private final Runnable resetJournal;

    /// Loads the new keys.
    @FunctionalInterface
    public interface Loading {
        /// Returns the texts of the new libraries of functions.
        List<byte[]> run() throws IOException;
    }

    /// @param newKeyspace the new keys; it contains the old ones afterwards
    /// @param resetJournal run at the moment of the replacement, with all slots locked
    public DataReplacement(LocalData data, Keyspace newKeyspace, Runnable resetJournal) {
        this.data = data;
        this.newKeyspace = newKeyspace;
        this.resetJournal = resetJournal;
    }

    /// Replaces all keys, all function libraries and the journal's position at one moment.
    ///
    /// @param libraries the texts of the new libraries of functions
    /// @param isCancelled asked repeatedly while this method waits for a running snapshot; if it returns true, the
    ///     replacement is cancelled
    /// @return false if it was cancelled, so that nothing was changed
    /// @throws IllegalStateException if a library cannot be loaded: nothing was changed
    public boolean run(List<byte[]> libraries, BooleanSupplier isCancelled) throws InterruptedException {
        var replacementOfLibraries = prepareLibraries(libraries);
        if (!acquireSnapshotPermit(isCancelled)) {
            return false;
        }
        finishRewriteOrRelease(swapData(replacementOfLibraries));
        return true;
    }

    /// Like [#run(List, BooleanSupplier)], if there is no memory for old and new data together: deletes the old data
    /// before it loads the new.
    ///
    /// @throws IllegalStateException if the new data cannot be loaded: see [DataReloader#restoreDeletedData()]
    public boolean runAfterDeletion(Loading loading, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        if (!acquireSnapshotPermit(isCancelled)) {
            return false;
        }
        LOG.info("Not enough memory for old and new data: deleting the old data first. Clients get LOADING meanwhile");
        @Nullable Rewrite[] begun = {null};
        @Nullable Exception[] failure = {null};
        data.recovery().reloader().loadAfterDeletion(() -> {
            Runnable replacementOfLibraries;
            try {
                replacementOfLibraries = prepareLibraries(loading.run());
            } catch (IOException | RuntimeException e) {
                failure[0] = e;
                newKeyspace.deleteAll();
                data.recovery().reloader().restoreDeletedData();
                data.observers().reportDataReplaced();
                return;
            }
            begun[0] = swapData(replacementOfLibraries);
        });
        finishRewriteOrRelease(begun[0]);
        if (failure[0] != null) {
            throw new IllegalStateException(failure[0]);
        }
        return true;
    }

    /// Waits until no snapshot is in progress, and keeps others from beginning.
    private boolean acquireSnapshotPermit(BooleanSupplier isCancelled) throws InterruptedException {
        data.rewriter().cancel();
        while (!data.snapshots().tryAcquirePermit(PERMIT_WAIT_MS)) {
            if (isCancelled.getAsBoolean()) {
                return false;
            }
            data.rewriter().cancel();
        }
        return true;
    }

    private @Nullable Rewrite swapData(Runnable replacementOfLibraries) {
        @Nullable Rewrite[] begun = {null};
        data.snapshots().beginApplying();
        try {
            data.keyspace().replaceContentFrom(newKeyspace, () -> {
                data.keyspace().countChange();
                replacementOfLibraries.run();
                resetJournal.run();
                data.recovery().missingWrites().clear();
                begun[0] = beginRewrite();
            });
            data.observers().reportDataReplaced();
        } finally {
            data.snapshots().endApplying();
        }
        return begun[0];
    }

    private void finishRewriteOrRelease(@Nullable Rewrite rewrite) {
        if (rewrite == null) {
            data.snapshots().releasePermit();
        } else {
            data.rewriter().completeAfterReplacement(rewrite);
        }
    }

    private Runnable prepareLibraries(List<byte[]> libraries) {
        try {
            return data.recovery().libraries().prepareReplacement(libraries);
        } catch (CommandException e) {
            throw new IllegalStateException("a library of functions cannot be loaded: " + e.getMessage(), e);
        }
    }

    private @Nullable Rewrite beginRewrite() {
        data.journal().activate();
        var writer = data.recovery().appendOnlyFile().writer();
        return writer == null ? null : data.rewriter().beginAtReplacement(writer);
    }
}
