package io.redpoll.node.store;

import io.redpoll.platform.bytes.HashSlot;
import java.lang.invoke.VarHandle;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A point-in-time snapshot of the keyspace, which is streamed to a [SnapshotSink].
///
/// Nothing is copied, and the process does not fork. The start of a snapshot (the *cut*) gives it a number. A segment
/// with a lower number is not saved yet. Before a thread changes a record in such a segment for the first time, it
/// passes the old record to the sink and marks the record as done. Records that are created meanwhile are
/// marked as well. One thread iterates over the segments, passes all unmarked records to the sink, and clears the
/// marks. Segments that are created meanwhile have its number from the start. So a writer has extra work
/// only once for each record that it changes, and the only extra memory is that of the sink.
///
/// The snapshot follows the content of a database through SWAPDB. FLUSHDB passes a small database to the sink first.
/// A larger one cancels the snapshot, because the sink would need as much memory as the flush should free.
public final class Snapshot {
    private static final long BYTES_SAVED_ON_FLUSH_MAX = 8 << 20;

    private static final long LOCK_WAIT_NS = 1_000_000;

    private final Databases databases;
    private final SnapshotSink writerThreadSink;
    private final SnapshotSink scanThreadSink;
    private final long snapshotVersion;

    // Used only by the thread that runs the snapshot.
    private final RecordExporter scanThreadExporter = new RecordExporter();
    private int visitedRecordCount;
    private int exportedRecordCount;
    private int postponedRecordCount;

    /// Set by any thread; read under a slot lock, so that nothing reaches the sink after [#saveRemainingRecords()]
    /// has seen it.
    private volatile boolean isCancelled;

    /// Null until the first swap. Changed under all slot locks.
    private volatile @Nullable Swaps databaseSwaps;

    /// The permutation of the databases since the snapshot began, in both directions.
    private static final class Swaps {
        final int[] numbersAtStart;
        final int[] currentNumbers;

        Swaps(int databaseCount) {
            numbersAtStart = IntStream.range(0, databaseCount).toArray();
            currentNumbers = numbersAtStart.clone();
        }

        void swap(int firstDatabase, int secondDatabase) {
            int firstNumberAtStart = numbersAtStart[firstDatabase];
            numbersAtStart[firstDatabase] = numbersAtStart[secondDatabase];
            numbersAtStart[secondDatabase] = firstNumberAtStart;
            currentNumbers[numbersAtStart[firstDatabase]] = firstDatabase;
            currentNumbers[numbersAtStart[secondDatabase]] = secondDatabase;
        }
    }

    Snapshot(Databases databases, SnapshotSink writerThreadSink, long snapshotVersion) {
        this.databases = databases;
        this.writerThreadSink = writerThreadSink;
        this.scanThreadSink = writerThreadSink.forScanThread();
        this.snapshotVersion = snapshotVersion;
    }

    /// Passes all remaining records to the sink, slot by slot; takes and releases the slot locks itself. Call it once,
    /// from a thread that holds no slot lock.
    ///
    /// @return whether the sink received everything; false if the snapshot was cancelled, by [#cancel()] or
    ///     because all data or a large database was deleted meanwhile
    public boolean saveRemainingRecords() {
        return saveRemainingRecords(() -> {});
    }

    /// Like [#saveRemainingRecords()].
    ///
    /// @param betweenSteps called periodically while no lock is held, so that the caller can process what the sink
    ///     has received; may block
    public boolean saveRemainingRecords(Runnable betweenSteps) {
        try {
            for (int number = 0; number < databases.count(); number++) {
                // A database that was created later was empty when the snapshot began.
                var database = databases.getIfPresent(number);
                for (int slot = 0; database != null && slot < HashSlot.COUNT && !isCancelled; slot++) {
                    if (!isSlotEmpty(database, slot)) {
                        saveSlot(number, slot, betweenSteps);
                    }
                }
            }
            return !isCancelled;
        } finally {
            databases.endSnapshot(this);
        }
    }

    /// Makes [#saveRemainingRecords()] return false soon. From any thread, also from the sink. Even if a snapshot
    /// is cancelled before it was run, [#saveRemainingRecords()] must be called, so that another one can begin.
    public void cancel() {
        isCancelled = true;
    }

    public boolean isCancelled() {
        return isCancelled;
    }

    /// Needs no lock. After a swap, the content may be elsewhere, so the result is always false.
    private boolean isSlotEmpty(Database database, int slot) {
        long tableRoot = database.tableRootsBySlot.get(slot);
        VarHandle.acquireFence();
        return tableRoot == 0 && databaseSwaps == null;
    }

    /// Saves a slot. The lock is held for one segment at a time, or for a part of one if its values are large.
    ///
    /// @param database its number when the snapshot began
    private void saveSlot(int database, int slot, Runnable betweenSteps) {
        long position = 0;
        boolean isSlotComplete;
        do {
            while (!databases.locks().tryLock(slot, LOCK_WAIT_NS)) {
                betweenSteps.run(); // writers of other slots may be waiting for that
                if (isCancelled) {
                    return;
                }
            }
            try {
                var currentSwaps = databaseSwaps;
                var currentDatabase =
                        databases.getOrCreate(currentSwaps == null ? database : currentSwaps.currentNumbers[database]);
                long segmentWord = SegmentedHashTable.segmentAt(currentDatabase.tableRootsBySlot.get(slot), position);
                if (segmentWord == 0) {
                    return;
                }
                boolean isComplete = saveSegment(database, segmentWord);
                position = isComplete ? Segment.endPosition(segmentWord) : position;
                isSlotComplete = isComplete && position == 0;
            } finally {
                databases.locks().unlock(slot);
            }
            betweenSteps.run();
            yieldCarrierThread();
        } while (!isSlotComplete && !isCancelled);
    }

    @SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted, and there may be only one carrier
    private static void yieldCarrierThread() {
        if (Thread.currentThread().isVirtual()) {
            Thread.yield();
        }
    }

    /// Passes the records of a segment that the sink does not have yet, until the sink is full. The slot is locked.
    ///
    /// @return whether the sink has the whole segment
    private boolean saveSegment(int database, long segmentWord) {
        if (isSegmentDone(segmentWord)) {
            return true;
        }
        boolean hasMarksOfThisSnapshot = Segment.partialSnapshotVersion(segmentWord) == snapshotVersion;
        visitedRecordCount = 0;
        exportedRecordCount = 0;
        postponedRecordCount = 0;
        Segment.forEachRecord(segmentWord, record -> {
            boolean hasSnapshotMark = KeyRecord.isInSnapshot(record);
            boolean isSaved = hasMarksOfThisSnapshot && hasSnapshotMark;
            if (postponedRecordCount > 0 || (exportedRecordCount > 0 && scanThreadSink.shouldEndBatch())) {
                postponedRecordCount++;
                if (hasSnapshotMark && !isSaved) {
                    KeyRecord.setInSnapshot(record, false);
                }
                return;
            }
            visitedRecordCount++;
            if (hasSnapshotMark) {
                KeyRecord.setInSnapshot(record, false);
            }
            if (!isSaved) {
                exportedRecordCount++;
                exportToSinkBySize(database, record, scanThreadExporter, scanThreadSink, scanThreadSink);
            }
        });
        if (postponedRecordCount == 0) {
            Segment.setSnapshotVersion(segmentWord, snapshotVersion);
            Segment.setPartialSnapshotVersion(segmentWord, 0);
            return true;
        }
        Segment.forEachRecord(segmentWord, record -> {
            if (visitedRecordCount > 0) {
                visitedRecordCount--;
                KeyRecord.setInSnapshot(record, true);
            }
        });
        Segment.setPartialSnapshotVersion(segmentWord, snapshotVersion);
        return false;
    }

    private boolean isSegmentDone(long segmentWord) {
        return isCancelled || Segment.snapshotVersion(segmentWord) >= snapshotVersion;
    }

    /// Whether the sink already has this record of a segment, or does not need it. The slot is locked.
    boolean isRecordSaved(long segmentWord, long recordAddress) {
        return isSegmentDone(segmentWord)
                || (Segment.partialSnapshotVersion(segmentWord) == snapshotVersion
                        && KeyRecord.isInSnapshot(recordAddress));
    }

    /// Passes a record of a segment to the sink, unless the sink already has it. The slot is locked.
    ///
    /// @param database its number now
    /// @param exporter that of the calling thread
    void saveRecord(int database, long segmentWord, long recordAddress, RecordExporter exporter) {
        if (isSegmentDone(segmentWord)) {
            return;
        }
        clearStaleMarks(segmentWord);
        if (!KeyRecord.isInSnapshot(recordAddress)) {
            KeyRecord.setInSnapshot(recordAddress, true);
            var currentSwaps = databaseSwaps;
            exportToSinkBySize(
                    currentSwaps == null ? database : currentSwaps.numbersAtStart[database],
                    recordAddress,
                    exporter,
                    writerThreadSink,
                    writerThreadSink.forLargeValues());
        }
    }

    private void exportToSinkBySize(
            int database,
            long recordAddress,
            RecordExporter exporter,
            SnapshotSink smallValueSink,
            SnapshotSink largeValueSink) {
        if (ValueWork.stepsToCopy(recordAddress) > ValueWork.BRIEF_LOCK_HOLD_STEPS_MAX) {
            databases.runAsLongLockHolder(
                    exporter.slotOf(recordAddress), () -> exporter.export(database, recordAddress, largeValueSink));
        } else {
            exporter.export(database, recordAddress, smallValueSink);
        }
    }

    /// Called before two databases are swapped. All slots are locked.
    void beforeDatabaseSwap(int firstDatabase, int secondDatabase) {
        var existingSwaps = databaseSwaps;
        var currentSwaps = existingSwaps == null ? new Swaps(databases.count()) : existingSwaps;
        currentSwaps.swap(firstDatabase, secondDatabase);
        databaseSwaps = currentSwaps;
        VarHandle.releaseFence(); // pairs with the fence in isEmpty
    }

    /// Called before a database is emptied. All slots are locked.
    void beforeDatabaseFlush(Database database) {
        var exporter = new RecordExporter();
        long[] remainingBudgetBytes = {BYTES_SAVED_ON_FLUSH_MAX};
        for (int slot = 0; slot < HashSlot.COUNT && !isCancelled; slot++) {
            long root = database.tableRootsBySlot.get(slot);
            SegmentedHashTable.forEachSegment(root, word -> {
                if (!isSegmentDone(word)) {
                    Segment.forEachRecord(word, record -> {
                        if (!isRecordSaved(word, record) && tryDeductRecordBytes(record, remainingBudgetBytes)) {
                            saveRecord(database.number, word, record, exporter);
                        }
                    });
                }
            });
        }
    }

    /// Deducts the size of a record, or cancels the snapshot if it is larger.
    private boolean tryDeductRecordBytes(long recordAddress, long[] remainingBudgetBytes) {
        int kind = KeyRecord.kind(recordAddress);
        long valueAddress = KeyRecord.valueAddress(recordAddress);
        remainingBudgetBytes[0] -= KeyRecord.allocatedBytes(recordAddress);
        if (ExternalValues.isLargerThan(kind, valueAddress, remainingBudgetBytes[0])) {
            cancel();
            return false;
        }
        remainingBudgetBytes[0] -= ExternalValues.externalBytes(kind, valueAddress, Long.MAX_VALUE);
        return true;
    }

    /// Marks a record, so that it is not passed to the sink. The slot is locked.
    void skipRecord(long segmentWord, long recordAddress) {
        if (!isSegmentDone(segmentWord)) {
            clearStaleMarks(segmentWord);
            KeyRecord.setInSnapshot(recordAddress, true);
        }
    }

    /// Clears marks that are left from a cancelled snapshot.
    private void clearStaleMarks(long segmentWord) {
        if (Segment.partialSnapshotVersion(segmentWord) == snapshotVersion) {
            return;
        }
        if (Segment.partialSnapshotVersion(segmentWord) != 0) {
            Segment.forEachRecord(segmentWord, record -> KeyRecord.setInSnapshot(record, false));
        }
        Segment.setPartialSnapshotVersion(segmentWord, snapshotVersion);
    }
}
