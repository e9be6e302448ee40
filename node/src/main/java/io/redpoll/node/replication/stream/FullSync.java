package io.redpoll.node.replication.stream;

import com.google.protobuf.ByteString;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.persistence.ReceivedCommands;
import io.redpoll.node.replay.Applier;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.ReplicaFullException;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A full resynchronization: the new data is collected beside the old. Keys, functions and the journal's position are
/// replaced at one moment, when everything has arrived.
///
/// Used by the replica's thread. If the master fails before the end, everything stays as it was.
public final class FullSync implements FeedReceiver.Resynchronization {
    private final LocalData localDataset;
    private final DataReplacement dataReplacement;
    private final BooleanSupplier isCancelled;
    private final long startPosition;
    private final EpochTable epochHistory;
    private final ReassemblyBuffer partialCommandBuffer;
    private final MemoryThrottle memoryThrottle;
    private final Keyspace newKeyspace;
    private final Applier applier;

    /// Buffers the received commands on disk if there is no memory for old and new data together; otherwise null.
    private final @Nullable ReceivedCommands spillFile;

    private boolean hasPartialCommand;
    private boolean isApplierClosed;

    /// @param startPosition journal position of the snapshot
    /// @param epochHistory the epochs before that position
    /// @param partialCommandBuffer an empty buffer for the received parts
    /// @param masterMemoryBytes how much memory the new data needs
    /// @param isCancelled checked while [#tryReplaceData()] waits for other snapshots
    FullSync(
            LocalData localDataset,
            Appliers appliers,
            DataReplacement dataReplacement,
            long startPosition,
            EpochTable epochHistory,
            ReassemblyBuffer partialCommandBuffer,
            long masterMemoryBytes,
            BooleanSupplier isCancelled)
            throws IOException {
        if (MemoryCeiling.MEMORY_LIMIT_BYTES > 0 && masterMemoryBytes > MemoryCeiling.MEMORY_LIMIT_BYTES) {
            throw new ReplicaFullException();
        }
        this.localDataset = localDataset;
        this.dataReplacement = dataReplacement;
        this.isCancelled = isCancelled;
        this.startPosition = startPosition;
        this.epochHistory = epochHistory;
        this.partialCommandBuffer = partialCommandBuffer;
        this.memoryThrottle = new MemoryThrottle(MemoryCeiling.PROCESS, localDataset.monotonicClock());
        this.spillFile = localDataset.recovery().reloader().hasMemoryFor(masterMemoryBytes)
                ? null
                : localDataset.recovery().newFullSyncCommandFile();
        this.newKeyspace = localDataset.recovery().newKeyspace();
        newKeyspace.loadLimit().beginReplication();
        this.applier = appliers.forJournal(newKeyspace);
    }

    /// Applies the complete commands, and keeps an incomplete one at the end.
    @Override
    public void addChunk(ByteString commands, boolean endsWithinCommand) throws IOException {
        boolean startsNewCommand = !hasPartialCommand;
        hasPartialCommand = endsWithinCommand;
        if (spillFile != null) {
            if (startsNewCommand) {
                spillFile.appendSelectOfDatabaseZero();
            }
            spillFile.append(commands.asReadOnlyByteBuffer());
            return;
        }
        if (startsNewCommand) {
            applier.begin();
        }
        memoryThrottle.awaitRoom(commands.size());
        partialCommandBuffer.add(commands);
        partialCommandBuffer.discardLeadingBytes(
                applier.applyCompleteCommands(partialCommandBuffer.address(), partialCommandBuffer.size()));
        if (!endsWithinCommand && partialCommandBuffer.size() > 0) {
            throw new IllegalStateException("the snapshot ends within a command");
        }
    }

    /// Replaces the old data by the new. The old append-only file stays until the new one is complete.
    @Override
    public boolean tryReplaceData() throws IOException, InterruptedException {
        Runnable resetJournal = () -> localDataset.journal().resetTo(startPosition, epochHistory);
        if (spillFile == null) {
            closeApplier();
            return dataReplacement.replaceWithLoadedKeyspace(
                    newKeyspace, resetJournal, applier.librarySources(), isCancelled);
        }
        return dataReplacement.deleteOldDataThenLoad(
                newKeyspace,
                resetJournal,
                () -> {
                    spillFile.applyTo(applier);
                    closeApplier();
                    return applier.librarySources();
                },
                isCancelled);
    }

    private void closeApplier() {
        if (!isApplierClosed) {
            isApplierClosed = true;
            applier.close();
        }
    }

    @Override
    public void close() {
        closeApplier();
        newKeyspace.close();
        if (spillFile != null) {
            spillFile.close();
        }
    }
}
