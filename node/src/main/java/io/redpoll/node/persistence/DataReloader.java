package io.redpoll.node.persistence;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.AofRollback;
import io.redpoll.node.journal.AofWriter;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.JournalException;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Replaces the data of a running node: for a rollback, for DEBUG LOADAOF, or to make room for a master's
/// snapshot.
///
/// Methods that change something are called by one thread at a time.
public final class DataReloader {
    private static final Logger LOG = Logger.getLogger(DataReloader.class.getName());

    private final Disk disk;
    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Journal journal;
    private final StoredLibraries functionLibraries;
    private final AppendOnlyFile appendOnlyFile;
    private final DataLoader loader;
    private final MissingWrites missingWrites;
    private final Supplier<Keyspace> keyspaceFactory;
    private final Consumer<IOException> onFatalError;

    private final LongAdder rolledBackBytes = new LongAdder();
    private volatile String rolledBackWritesPath = "";

    /// @param keyspaceFactory creates further, empty keyspaces in the same memory
    /// @param onFatalError must stop the process; the message of the error is for the operator
    DataReloader(
            Disk disk,
            ServingState servingState,
            Keyspace keyspace,
            Journal journal,
            StoredLibraries functionLibraries,
            AppendOnlyFile appendOnlyFile,
            DataLoader loader,
            MissingWrites missingWrites,
            Supplier<Keyspace> keyspaceFactory,
            Consumer<IOException> onFatalError) {
        this.disk = disk;
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.journal = journal;
        this.functionLibraries = functionLibraries;
        this.appendOnlyFile = appendOnlyFile;
        this.loader = loader;
        this.missingWrites = missingWrites;
        this.keyspaceFactory = keyspaceFactory;
        this.onFatalError = onFatalError;
    }

    /// Undoes all writes after a journal position: saves the end of the append-only file in a separate file, and
    /// reloads the data as it was at that position. Used by a replica whose new master never received these
    /// writes.
    ///
    /// @return false if there is no complete file, if it cannot be truncated there, or if a write failed in the
    ///     replay. Only a full resynchronization helps then
    /// @throws IllegalStateException if the file could not be replayed, so that the data is lost
    public boolean rollBackTo(long journalPosition) throws IOException {
        return appendOnlyFile.runWithConfigChangesDeferred(currentWriter -> currentWriter != null
                && currentWriter.filesContainWholeDataset()
                && rollBackTo(journalPosition, currentWriter));
    }

    private boolean rollBackTo(long journalPosition, AofWriter currentWriter) throws IOException {
        requireDiskRoom(currentWriter);
        long discardedBytes = journal.end() - journalPosition;
        boolean hadUncompiledLibrary = functionLibraries.hasUncompiledLibrary();
        currentWriter.close();
        @Nullable Path removedRecordsPath;
        try {
            removedRecordsPath = new AofRollback(appendOnlyFile.activeFileConfig(), disk)
                    .truncateAndSaveRemovedRecords(journalPosition);
        } catch (IOException failure) {
            reloadForRollback();
            if (failure instanceof JournalException) {
                LOG.log(Level.INFO, "Cannot roll back the writes that the new master lacks: {0}", failure.getMessage());
                return false;
            }
            throw failure;
        }
        LOG.log(
                Level.WARNING,
                "{0} bytes of the journal, from position {1} on, never reached the new master: these writes are rolled back, and saved in {2}",
                new Object[] {
                    Long.toString(discardedBytes), Long.toString(journalPosition), String.valueOf(removedRecordsPath)
                });
        rolledBackBytes.add(discardedBytes);
        rolledBackWritesPath = removedRecordsPath == null ? "" : removedRecordsPath.toString();
        reloadForRollback();
        if (functionLibraries.hasUncompiledLibrary() && !hadUncompiledLibrary) {
            missingWrites.onWriteSkippedInLoad(); // clients may have held the heap that a library needs
        }
        missingWrites.countSkippedWritesAsLoss();
        return journal.end() == journalPosition && !missingWrites.hasSkippedWritesInLoad();
    }

    private void reloadForRollback() throws IOException {
        if (hasMemoryForReplay()) {
            runAndTreatFailureAsFatal(this::reloadFromAof);
        } else {
            deleteAllAndLoad(this::reloadFromAof);
        }
        if (missingWrites.isAllDataLost()) {
            throw new IllegalStateException("the append-only file could not be replayed for a rollback");
        }
    }

    /// Replaces all data of a replica with that of the append-only file, and continues to append to the file.
    ///
    /// The replay competes with clients for memory, so it can fail although the file is valid.
    /// The data is lost then. The files stay until a full resynchronization replaces them.
    private void reloadFromAof() throws IOException {
        var newKeyspace = keyspaceFactory.get();
        AofLoadResult loadResult;
        try {
            loadResult = loader.loadAofWhileServing(newKeyspace);
        } catch (IOException | RuntimeException e) {
            LOG.log(
                    Level.SEVERE,
                    "Cannot replay the append-only file: {0}. This replica is empty until a full resynchronization",
                    ErrorText.of(e));
            missingWrites.onReplayFailed();
            newKeyspace.close();
            keyspace.deleteAll();
            appendOnlyFile.startWriterWithNewFiles();
            return;
        }
        keyspace.replaceContentFrom(
                newKeyspace, () -> journal.resetTo(loadResult.endPosition(), loadResult.epochHistory()));
        newKeyspace.close();
        appendOnlyFile.startWriterOnLoadedFiles(appendOnlyFile.activeFileConfig(), loadResult);
    }

    /// Replaces the data by that of the append-only file. All slots must be locked, and no rewrite may be in
    /// progress.
    ///
    /// A failure stops the process. So this method does nothing on a replica or under a memory limit. The replay
    /// could then need memory that clients hold, or that only the defragmenter can free.
    ///
    /// @return false in these cases, or if there is no complete file
    boolean reloadWithSlotsLocked() throws IOException {
        if (MemoryCeiling.MEMORY_LIMIT_BYTES > 0 || servingState.hasRestriction(ServingState.REPLICA)) {
            return false;
        }
        return appendOnlyFile.runWithConfigChangesDeferred(currentWriter -> {
            if (currentWriter == null || !currentWriter.filesContainWholeDataset()) {
                return false;
            }
            reloadWithSlotsLocked(currentWriter);
            return true;
        });
    }

    private void reloadWithSlotsLocked(AofWriter currentWriter) throws IOException {
        requireDiskRoom(currentWriter);
        runAndTreatFailureAsFatal(() -> {
            currentWriter.close();
            if (!hasMemoryForReplay()) {
                keyspace.deleteAllLocked();
            }
            var newKeyspace = keyspaceFactory.get();
            var loadResult =
                    loader.loadAppendOnlyFile(newKeyspace, (_, _) -> {}); // the defragmenter may be waiting for a slot
            if (loadResult.endPosition() != journal.end()) {
                throw new IOException("the append-only file ends at " + loadResult.endPosition() + ", the journal at "
                        + journal.end());
            }
            keyspace.replaceContentFromLocked(newKeyspace);
            newKeyspace.close();
            appendOnlyFile.startWriterOnLoadedFiles(appendOnlyFile.activeFileConfig(), loadResult);
        });
    }

    /// Loads new data.
    @FunctionalInterface
    public interface Loading {
        void run() throws IOException;
    }

    /// Deletes all data, and then loads the new data. Used if there is no memory for both. As in Redis, clients
    /// get a LOADING error meanwhile. If the new data cannot be loaded, the process stops, because the old data
    /// is then only on disk. No snapshot may be in progress.
    public void deleteAllAndLoad(Loading loading) throws IOException {
        servingState.addRestrictions(ServingState.LOADING);
        runAndTreatFailureAsFatal(() -> {
            keyspace.deleteAll();
            loading.run();
        });
        servingState.liftRestrictions(ServingState.LOADING);
    }

    /// Loads the append-only file again, after the data was deleted for an invalid snapshot.
    /// Without such a file, the node stays empty, as in Redis, and [lacks writes][MissingWrites].
    public void restoreDataFromAofIfPossible() throws IOException {
        appendOnlyFile.runWithConfigChangesDeferred(currentWriter -> {
            if (currentWriter == null
                    || appendOnlyFile.isWriterTemporary()
                    || !currentWriter.filesContainWholeDataset()
                    || !hasDiskRoomToClose(currentWriter)) {
                missingWrites.onDataDeleted();
                return false;
            }
            currentWriter.close();
            reloadFromAof();
            return true;
        });
    }

    /// Runs a step that loads data or resumes writing the append-only file, and stops the process if the step
    /// fails. After such a failure, the data would be only on disk, or the file would no longer be written. Redis
    /// does the same.
    private void runAndTreatFailureAsFatal(Loading loading) throws IOException {
        try {
            loading.run();
        } catch (IOException | RuntimeException e) {
            var error =
                    new IOException("Loading the data from the disk failed: the process stops. " + e.getMessage(), e);
            onFatalError.accept(error);
            throw error;
        }
    }

    /// Called before the writer is closed and started again: on a full disk, either step may stop the process.
    private void requireDiskRoom(AofWriter currentWriter) throws IOException {
        if (!hasDiskRoomToClose(currentWriter)) {
            throw new IOException("No space left on device");
        }
    }

    private boolean hasDiskRoomToClose(AofWriter currentWriter) {
        return currentWriter.awaitAllRecordsWritten() && !servingState.hasRestriction(ServingState.DISK_FULL);
    }

    /// Whether the append-only file can be replayed beside the current data. Its history may have been much larger
    /// than this data, so a process that the kernel would kill for that never tries.
    private boolean hasMemoryForReplay() {
        return MemoryCeiling.MEMORY_LIMIT_BYTES == 0 && hasMemoryFor(keyspace.usedMemory());
    }

    /// Whether this much new data can be loaded beside the current data, within `maxmemory` and the memory
    /// ceiling.
    public boolean hasMemoryFor(long bytes) {
        var ceiling = MemoryCeiling.PROCESS;
        long bufferBytes = ceiling.bytes() / 16;
        return keyspace.hasRoomFor(bytes) && ceiling.hasRoom(bytes + bufferBytes);
    }

    /// Adds to the bytes of writes that are lost when the data is replaced, because the current master never
    /// received them.
    public void addRolledBackBytes(long bytes) {
        rolledBackBytes.add(bytes);
        rolledBackWritesPath = "";
    }

    /// Bytes of all writes that were undone since the start.
    public long rolledBackBytes() {
        return rolledBackBytes.sum();
    }

    /// The file with the last writes that were undone; empty if none were, or if they were not kept.
    public String rolledBackWritesPath() {
        return rolledBackWritesPath;
    }
}
