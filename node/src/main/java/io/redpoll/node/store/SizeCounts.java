package io.redpoll.node.store;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The counters of all [SizeHistogram]s of one database.
///
/// Each writer adds to its own row, so that a write needs no atomic instruction. A counter is the sum over all rows.
/// It may be read without a lock, as an estimate: it is exact while no write runs.
final class SizeCounts {
    private static final int CELL_COUNT = SizeHistogram.values().length * SizeHistogram.BUCKET_COUNT;

    /// Whether all writers share one row. Otherwise thousands of databases would fill the heap.
    private final boolean hasOneRow;

    /// Indexed by the writer's number; null for one that has not written yet. Copied on each change.
    private volatile int[] @Nullable [] rows = new int[0][];

    SizeCounts(boolean hasOneRow) {
        this.hasOneRow = hasOneRow;
    }

    /// Changes a counter. The caller holds a slot's lock.
    ///
    /// @param writer from [Databases#acquireWriterNumber()]
    /// @param histogramIndex see [SizeHistogram#index()]
    void add(int writer, int histogramIndex, int bucket, int delta) {
        int cell = histogramIndex * SizeHistogram.BUCKET_COUNT + bucket;
        if (hasOneRow) {
            addToSharedRow(cell, delta);
        } else {
            rowOf(writer)[cell] += delta;
        }
    }

    private synchronized void addToSharedRow(int cell, int delta) {
        rowOf(0)[cell] += delta;
    }

    private int[] rowOf(int writer) {
        var current = rows;
        var row = writer < current.length ? current[writer] : null;
        return row != null ? row : createRow(writer);
    }

    private synchronized int[] createRow(int writer) {
        var grown = Arrays.copyOf(rows, Math.max(rows.length, writer + 1));
        var row = new int[CELL_COUNT];
        grown[writer] = row;
        rows = grown;
        return row;
    }

    /// The number of keys in each bucket.
    int[] countsOf(SizeHistogram histogram) {
        return sumOfRows(histogram.index() * SizeHistogram.BUCKET_COUNT, SizeHistogram.BUCKET_COUNT);
    }

    private int[] sumOfRows(int firstCell, int cellCount) {
        var sums = new int[cellCount];
        for (var row : rows) {
            for (int i = 0; row != null && i < cellCount; i++) {
                sums[i] += row[firstCell + i];
            }
        }
        return sums;
    }

    /// All slots are locked.
    void clear() {
        rows = new int[0][];
    }

    /// All slots of both databases are locked.
    void swapWith(SizeCounts other) {
        var own = mergedRows();
        rows = other.mergedRows();
        other.rows = own;
    }

    private int[][] mergedRows() {
        return rows.length == 0 ? new int[0][] : new int[][] {sumOfRows(0, CELL_COUNT)};
    }
}
