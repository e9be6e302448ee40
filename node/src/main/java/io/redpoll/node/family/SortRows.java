package io.redpoll.node.family;

import io.redpoll.node.memory.SwappablePages;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import org.jspecify.annotations.Nullable;

/// Elements, each with the number or text by which it is sorted. They are stored off-heap, because there may be
/// millions.
///
/// Add the elements, set the score or text of each, and then sort them. Used by one thread.
final class SortRows implements AutoCloseable {
    private static final int CHUNK_BYTES_MIN = 1 << 12;
    private static final int CHUNK_BYTES_MAX = 1 << 20;
    private static final int ROW_CAPACITY_MIN = 64;

    /// Shorter runs are sorted by insertion, and then merged.
    private static final int INSERTION_SORT_ROWS_MAX = 8;

    // The layout of a row: the score, or the first bytes of the text; the addresses of element and text; their lengths.
    private static final int SORT_KEY_OFFSET = 0;
    private static final int ELEMENT_ADDRESS_OFFSET = 8;
    private static final int TEXT_ADDRESS_OFFSET = 16;
    private static final int ELEMENT_LENGTH_OFFSET = 24;
    private static final int TEXT_LENGTH_OFFSET = 28;
    private static final int ROW_BYTES = 32;

    /// Called before each allocation once their sum is large; throws an exception to refuse it.
    @FunctionalInterface
    interface MemoryCheck {
        void requireRoom(long bytes, long totalBytes);
    }

    private final Arena arena = Arena.ofConfined();
    private final boolean sortsByText;
    private final boolean isDescending;
    private final MemoryCheck memoryCheck;
    private final Slice elementView = new Slice();
    private long allocatedBytes;
    private long elementBytes;
    private long rowsAddress;
    private int rowCapacity;
    private int rowCount;
    private int nextChunkBytes = CHUNK_BYTES_MIN;
    private long chunkFreeAddress;
    private long chunkFreeBytes;
    private long scratchAddress;
    private long scratchBytes;

    /// @param sortsByText whether elements are sorted by a text instead of a score
    SortRows(boolean sortsByText, boolean isDescending, MemoryCheck memoryCheck) {
        this.memoryCheck = memoryCheck;
        this.sortsByText = sortsByText;
        this.isDescending = isDescending;
    }

    int rowCount() {
        return rowCount;
    }

    /// The total length of the elements.
    long elementBytes() {
        return elementBytes;
    }

    /// The element of a row, valid until the next call.
    Slice element(int index) {
        long rowAddress = rowAddress(index);
        return elementView.point(
                Memory.getLong(rowAddress + ELEMENT_ADDRESS_OFFSET), Memory.getInt(rowAddress + ELEMENT_LENGTH_OFFSET));
    }

    /// The address of temporary memory, valid until the next call.
    long ensureScratchMemory(long bytes) {
        if (bytes > scratchBytes) {
            scratchBytes = Math.max(bytes, 2 * scratchBytes);
            scratchAddress = allocate(scratchBytes);
        }
        return scratchAddress;
    }

    private long rowAddress(int index) {
        return rowsAddress + (long) index * ROW_BYTES;
    }

    /// Adds a copy of an element. Its initial sort key is the element itself when sorting by text, and otherwise the
    /// score 0.
    void add(Slice element) {
        if (rowCount == rowCapacity) {
            growRowCapacity();
        }
        long rowAddress = rowAddress(rowCount++);
        elementBytes += element.length();
        Memory.putLong(rowAddress + ELEMENT_ADDRESS_OFFSET, copyIntoChunk(element));
        Memory.putInt(rowAddress + ELEMENT_LENGTH_OFFSET, element.length());
        if (sortsByText) {
            writeTextSortKey(rowAddress, Memory.getLong(rowAddress + ELEMENT_ADDRESS_OFFSET), element.length());
        } else {
            Memory.putLong(rowAddress + SORT_KEY_OFFSET, Double.doubleToRawLongBits(0));
        }
    }

    private void growRowCapacity() {
        int newCapacity = Math.max(ROW_CAPACITY_MIN, Math.multiplyExact(rowCapacity, 2));
        long newRowsAddress = allocate((long) newCapacity * ROW_BYTES);
        Memory.copy(rowsAddress, newRowsAddress, (long) rowCount * ROW_BYTES);
        rowsAddress = newRowsAddress;
        rowCapacity = newCapacity;
    }

    private long allocate(long bytes) {
        allocatedBytes += bytes;
        if (allocatedBytes >= CHUNK_BYTES_MAX) {
            memoryCheck.requireRoom(bytes, allocatedBytes);
        }
        return SwappablePages.allocate(bytes, arena);
    }

    private long copyIntoChunk(Slice bytes) {
        int length = bytes.length();
        if (length > chunkFreeBytes || chunkFreeAddress == 0) {
            chunkFreeBytes = Math.max(nextChunkBytes, length);
            chunkFreeAddress = allocate(chunkFreeBytes);
            nextChunkBytes = Math.min(CHUNK_BYTES_MAX, nextChunkBytes * 2);
        }
        long copyAddress = chunkFreeAddress;
        Memory.copy(bytes.address(), copyAddress, length);
        chunkFreeAddress += length;
        chunkFreeBytes -= length;
        return copyAddress;
    }

    /// Sets the score by which a row is sorted.
    void setSortScore(int index, double score) {
        Memory.putLong(rowAddress(index) + SORT_KEY_OFFSET, Double.doubleToRawLongBits(score));
    }

    /// Sets the text by which a row is sorted, which is copied; null comes first.
    void setSortText(int index, @Nullable Slice text) {
        if (text == null) {
            writeTextSortKey(rowAddress(index), 0, 0);
        } else {
            writeTextSortKey(rowAddress(index), copyIntoChunk(text), text.length());
        }
    }

    private static void writeTextSortKey(long rowAddress, long textAddress, int length) {
        long prefix = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            prefix = prefix << 8 | (i < length ? Memory.getByte(textAddress + i) & 0xff : 0);
        }
        Memory.putLong(rowAddress + SORT_KEY_OFFSET, prefix);
        Memory.putLong(rowAddress + TEXT_ADDRESS_OFFSET, textAddress);
        Memory.putInt(rowAddress + TEXT_LENGTH_OFFSET, length);
    }

    /// Sorts the rows. The sort is stable.
    void sort() {
        for (int fromRow = 0; fromRow < rowCount; fromRow += INSERTION_SORT_ROWS_MAX) {
            insertionSort(fromRow, Math.min(rowCount, fromRow + INSERTION_SORT_ROWS_MAX));
        }
        if (rowCount <= INSERTION_SORT_ROWS_MAX) {
            return;
        }
        long spareRowsAddress = allocate((long) rowCount * ROW_BYTES);
        for (long runLength = INSERTION_SORT_ROWS_MAX; runLength < rowCount; runLength *= 2) {
            for (long fromRow = 0; fromRow < rowCount; fromRow += 2 * runLength) {
                mergeRuns(
                        fromRow,
                        Math.min(rowCount, fromRow + runLength),
                        Math.min(rowCount, fromRow + 2 * runLength),
                        spareRowsAddress);
            }
            long mergedRowsAddress = spareRowsAddress;
            spareRowsAddress = rowsAddress;
            rowsAddress = mergedRowsAddress;
        }
    }

    private void insertionSort(int fromRow, int toRow) {
        long spareAddress = spareRowAddress();
        for (int i = fromRow + 1; i < toRow; i++) {
            Memory.copy(rowAddress(i), spareAddress, ROW_BYTES);
            int insertIndex = i;
            while (insertIndex > fromRow && compareRows(rowAddress(insertIndex - 1), spareAddress) > 0) {
                Memory.copy(rowAddress(insertIndex - 1), rowAddress(insertIndex), ROW_BYTES);
                insertIndex--;
            }
            Memory.copy(spareAddress, rowAddress(insertIndex), ROW_BYTES);
        }
    }

    /// The address of free space for one row, after the last row.
    private long spareRowAddress() {
        if (rowCount == rowCapacity) {
            growRowCapacity();
        }
        return rowAddress(rowCount);
    }

    private void mergeRuns(long fromRow, long middle, long toRow, long targetAddress) {
        long leftAddress = rowsAddress + fromRow * ROW_BYTES;
        long rightAddress = rowsAddress + middle * ROW_BYTES;
        long leftEndAddress = rightAddress;
        long rightEndAddress = rowsAddress + toRow * ROW_BYTES;
        long writeAddress = targetAddress + fromRow * ROW_BYTES;
        while (leftAddress < leftEndAddress && rightAddress < rightEndAddress) {
            if (compareRows(leftAddress, rightAddress) <= 0) {
                Memory.copy(leftAddress, writeAddress, ROW_BYTES);
                leftAddress += ROW_BYTES;
            } else {
                Memory.copy(rightAddress, writeAddress, ROW_BYTES);
                rightAddress += ROW_BYTES;
            }
            writeAddress += ROW_BYTES;
        }
        Memory.copy(leftAddress, writeAddress, leftEndAddress - leftAddress);
        Memory.copy(rightAddress, writeAddress + leftEndAddress - leftAddress, rightEndAddress - rightAddress);
    }

    private int compareRows(long rowAddress, long otherRowAddress) {
        int order =
                sortsByText ? compareTexts(rowAddress, otherRowAddress) : compareScores(rowAddress, otherRowAddress);
        return isDescending ? -order : order;
    }

    private static int compareTexts(long rowAddress, long otherRowAddress) {
        int order = Long.compareUnsigned(
                Memory.getLong(rowAddress + SORT_KEY_OFFSET), Memory.getLong(otherRowAddress + SORT_KEY_OFFSET));
        if (order != 0) {
            return order;
        }
        long textAddress = Memory.getLong(rowAddress + TEXT_ADDRESS_OFFSET);
        long otherTextAddress = Memory.getLong(otherRowAddress + TEXT_ADDRESS_OFFSET);
        if (textAddress == 0 || otherTextAddress == 0) {
            return Boolean.compare(textAddress != 0, otherTextAddress != 0);
        }
        return Memory.compare(
                textAddress,
                Memory.getInt(rowAddress + TEXT_LENGTH_OFFSET),
                otherTextAddress,
                Memory.getInt(otherRowAddress + TEXT_LENGTH_OFFSET));
    }

    /// Compares two rows by score, and by element if their scores are equal.
    private static int compareScores(long rowAddress, long otherRowAddress) {
        int order = Double.compare(
                Double.longBitsToDouble(Memory.getLong(rowAddress + SORT_KEY_OFFSET)),
                Double.longBitsToDouble(Memory.getLong(otherRowAddress + SORT_KEY_OFFSET)));
        return order != 0
                ? order
                : Memory.compare(
                        Memory.getLong(rowAddress + ELEMENT_ADDRESS_OFFSET),
                        Memory.getInt(rowAddress + ELEMENT_LENGTH_OFFSET),
                        Memory.getLong(otherRowAddress + ELEMENT_ADDRESS_OFFSET),
                        Memory.getInt(otherRowAddress + ELEMENT_LENGTH_OFFSET));
    }

    @Override
    public void close() {
        arena.close();
    }
}
