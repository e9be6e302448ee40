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
    private static final long FLUSHED_BYTES_MAX = 8 << 20;

    private static final long LOCK_WAIT_NS = 1_000_000;

    private final Databases databases;
    private final SnapshotSink sink;
    private final SnapshotSink scanThreadSink;
    private final long version;

    // Used only by the thread that runs the snapshot.
    private final RecordExporter scanThreadExporter = new RecordExporter();
    private int visitedRecords;
    private int exportedRecords;
    private int postponedRecords;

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

        void swap(int one, int other) {
            int firstNumberAtStart = numbersAtStart[one];
            numbersAtStart[one] = numbersAtStart[other];
            numbersAtStart[other] = firstNumberAtStart;
            currentNumbers[numbersAtStart[one]] = one;
            currentNumbers[numbersAtStart[other]] = other;
        }
    }

    Snapshot(Databases databases, SnapshotSink sink, long version) {
        this.databases = databases;
        this.sink = sink;
        this.scanThreadSink = sink.forScanThread();
        this.version = version;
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
        long word = database.tableRoots.get(slot);
        VarHandle.acquireFence();
        return word == 0 && databaseSwaps == null;
    }

    /// Saves a slot. The lock is held for one segment at a time, or for a part of one if its values are large.
    ///
    /// @param database its number when the snapshot began
    private void saveSlot(int database, int slot, Runnable betweenSteps) {
        long position = 0;
        boolean atEnd;
        do {
            while (!databases.locks().tryLock(slot, LOCK_WAIT_NS)) {
                betweenSteps.run(); // writers of other slots may be waiting for that
                if (isCancelled) {
                    return;
                }
            }
            try {
                var currentSwaps = databaseSwaps;
                var content =
                        databases.getOrCreate(currentSwaps == null ? database : currentSwaps.currentNumbers[database]);
                long word = SegmentedHashTable.segmentAt(content.tableRoots.get(slot), position);
                if (word == 0) {
                    return;
                }
                boolean isComplete = saveSegment(database, word);
                position = isComplete ? Segment.endPosition(word) : position;
                atEnd = isComplete && position == 0;
            } finally {
                databases.locks().unlock(slot);
            }
            betweenSteps.run();
            yieldCarrierThread();
        } while (!atEnd && !isCancelled);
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
    private boolean saveSegment(int database, long word) {
        if (isSegmentDone(word)) {
            return true;
        }
        boolean isMarked = Segment.partialSnapshotVersion(word) == version;
        visitedRecords = 0;
        exportedRecords = 0;
        postponedRecords = 0;
        Segment.forEachRecord(word, record -> {
            boolean isHandedOver = KeyRecord.isInSnapshot(record);
            boolean isSaved = isMarked && isHandedOver;
            if (postponedRecords > 0 || (exportedRecords > 0 && scanThreadSink.isFull())) {
                postponedRecords++;
                if (isHandedOver && !isSaved) {
                    KeyRecord.setInSnapshot(record, false);
                }
                return;
            }
            visitedRecords++;
            if (isHandedOver) {
                KeyRecord.setInSnapshot(record, false);
            }
            if (!isSaved) {
                exportedRecords++;
                exportToSinkBySize(database, record, scanThreadExporter, scanThreadSink, scanThreadSink);
            }
        });
        if (postponedRecords == 0) {
            Segment.setSnapshotVersion(word, version);
            Segment.setPartialSnapshotVersion(word, 0);
            return true;
        }
        Segment.forEachRecord(word, record -> {
            if (visitedRecords > 0) {
                visitedRecords--;
                KeyRecord.setInSnapshot(record, true);
            }
        });
        Segment.setPartialSnapshotVersion(word, version);
        return false;
    }

    private boolean isSegmentDone(long word) {
        return isCancelled || Segment.snapshotVersion(word) >= version;
    }

    /// Whether the sink already has this record of a segment, or does not need it. The slot is locked.
    boolean isRecordSaved(long word, long record) {
        return isSegmentDone(word)
                || (Segment.partialSnapshotVersion(word) == version && KeyRecord.isInSnapshot(record));
    }

    /// Passes a record of a segment to the sink, unless the sink already has it. The slot is locked.
    ///
    /// @param database its number now
    /// @param exporter that of the calling thread
    void saveRecord(int database, long word, long record, RecordExporter exporter) {
        if (isSegmentDone(word)) {
            return;
        }
        clearStaleMarks(word);
        if (!KeyRecord.isInSnapshot(record)) {
            KeyRecord.setInSnapshot(record, true);
            var currentSwaps = databaseSwaps;
            exportToSinkBySize(
                    currentSwaps == null ? database : currentSwaps.numbersAtStart[database],
                    record,
                    exporter,
                    sink,
                    sink.forLargeValues());
        }
    }

    private void exportToSinkBySize(
            int database,
            long record,
            RecordExporter exporter,
            SnapshotSink smallValueSink,
            SnapshotSink largeValueSink) {
        if (ValueWork.stepsToCopy(record) > ValueWork.BRIEF_LOCK_HOLD_STEPS_MAX) {
            databases.runAsLongLockHolder(
                    exporter.slotOf(record), () -> exporter.export(database, record, largeValueSink));
        } else {
            exporter.export(database, record, smallValueSink);
        }
    }

    /// Called before two databases are swapped. All slots are locked.
    void beforeDatabaseSwap(int one, int other) {
        var before = databaseSwaps;
        var currentSwaps = before == null ? new Swaps(databases.count()) : before;
        currentSwaps.swap(one, other);
        databaseSwaps = currentSwaps;
        VarHandle.releaseFence(); // pairs with the fence in isEmpty
    }

    /// Called before a database is emptied. All slots are locked.
    void beforeDatabaseFlush(Database database) {
        var exporter = new RecordExporter();
        long[] leftBytes = {FLUSHED_BYTES_MAX};
        for (int slot = 0; slot < HashSlot.COUNT && !isCancelled; slot++) {
            long root = database.tableRoots.get(slot);
            SegmentedHashTable.forEachSegment(root, word -> {
                if (!isSegmentDone(word)) {
                    Segment.forEachRecord(word, record -> {
                        if (!isRecordSaved(word, record) && tryDeductRecordBytes(record, leftBytes)) {
                            saveRecord(database.number, word, record, exporter);
                        }
                    });
                }
            });
        }
    }

    /// Deducts the size of a record, or cancels the snapshot if it is larger.
    private boolean tryDeductRecordBytes(long record, long[] leftBytes) {
        int kind = KeyRecord.kind(record);
        long value = KeyRecord.valueAddress(record);
        leftBytes[0] -= KeyRecord.allocatedBytes(record);
        if (ExternalValues.isLargerThan(kind, value, leftBytes[0])) {
            cancel();
            return false;
        }
        leftBytes[0] -= ExternalValues.externalBytes(kind, value, Long.MAX_VALUE);
        return true;
    }

    /// Marks a record, so that it is not passed to the sink. The slot is locked.
    void skipRecord(long word, long record) {
        if (!isSegmentDone(word)) {
            clearStaleMarks(word);
            KeyRecord.setInSnapshot(record, true);
        }
    }

    /// Clears marks that are left from a cancelled snapshot.
    private void clearStaleMarks(long word) {
        if (Segment.partialSnapshotVersion(word) == version) {
            return;
        }
        if (Segment.partialSnapshotVersion(word) != 0) {
            Segment.forEachRecord(word, record -> KeyRecord.setInSnapshot(record, false));
        }
        Segment.setPartialSnapshotVersion(word, version);
    }
}
