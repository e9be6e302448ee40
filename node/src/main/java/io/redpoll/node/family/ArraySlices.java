package io.redpoll.node.family;

import com.google.common.math.LongMath;
import io.redpoll.node.command.Call;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.store.array.SparseArray;

/// The statistics of ARINFO. Redis divides an array into *slices* of equally many indexes, and lists them in a
/// directory. A node does not, so it computes the figures that Redis would have if it had only ever had these elements.
final class ArraySlices {
    /// A directory with more slices has a second level, with an entry for this many.
    private static final int SLICES_PER_DIRECTORY = 2048;

    private static final int SUPER_DIRECTORY_SIZE_MIN = 4;
    private static final int SPARSE_CAPACITY_MIN = 4;
    private static final int DENSE_CAPACITY_MIN = 8;
    private static final int LOOKUPS_PER_SLICE = 4;

    private final int sliceSize;
    private long lastSlice;
    private long directoryCount;
    private long denseCount;
    private long denseCapacity;
    private long denseElements;
    private long sparseCount;
    private long sparseCapacity;

    ArraySlices(Call call, SparseArray array, ArrayConfig config) {
        sliceSize = array.sliceSize() != 0 ? array.sliceSize() : config.sliceSize();
        long slicesMax = Math.min(array.count(), Long.divideUnsigned(array.length(), sliceSize) + 1);
        call.expectWork(slicesMax * LOOKUPS_PER_SLICE * ArrayCalls.STEPS_PER_LOOKUP);
        long from = 0;
        for (long left = array.count(); left > 0; ) {
            long first = firstIndex(array, from, SparseArray.INDEX_MAX);
            long sliceEnd = first | (sliceSize - 1);
            long count = array.countBetween(first, sliceEnd);
            addSlice(first, firstIndex(array, sliceEnd, first), count, config.sparseElementsMax());
            left -= count;
            from = sliceEnd + 1;
        }
    }

    private static long firstIndex(SparseArray array, long from, long to) {
        var elements = array.elements(from, to);
        elements.next();
        return elements.index();
    }

    private void addSlice(long firstIndex, long lastIndex, long count, int sparseElementsMax) {
        long slice = Long.divideUnsigned(firstIndex, sliceSize);
        if (directoryCount == 0 || slice / SLICES_PER_DIRECTORY != lastSlice / SLICES_PER_DIRECTORY) {
            directoryCount++;
        }
        lastSlice = slice;
        if (count > sparseElementsMax) {
            denseCount++;
            denseElements += count;
            denseCapacity += capacityFor(lastIndex - firstIndex + 1, DENSE_CAPACITY_MIN);
        } else {
            sparseCount++;
            sparseCapacity += Math.min(sparseElementsMax, capacityFor(count, SPARSE_CAPACITY_MIN));
        }
    }

    private static long capacityFor(long count, int capacityMin) {
        return LongMath.ceilingPowerOfTwo(Math.max(count, capacityMin));
    }

    int sliceSize() {
        return sliceSize;
    }

    long directorySize() {
        return lastSlice < SLICES_PER_DIRECTORY
                ? capacityFor(lastSlice + 1, 1)
                : capacityFor(directoryCount, SUPER_DIRECTORY_SIZE_MIN);
    }

    long superDirectoryEntries() {
        return lastSlice < SLICES_PER_DIRECTORY ? 0 : directoryCount;
    }

    long denseCount() {
        return denseCount;
    }

    long denseCapacity() {
        return denseCapacity;
    }

    long denseElements() {
        return denseElements;
    }

    long sparseCount() {
        return sparseCount;
    }

    long sparseCapacity() {
        return sparseCapacity;
    }
}
