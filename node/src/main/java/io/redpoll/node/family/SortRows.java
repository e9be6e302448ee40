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
    private int count;
    private int chunkBytes = CHUNK_BYTES_MIN;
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

    int count() {
        return count;
    }

    /// The total length of the elements.
    long elementBytes() {
        return elementBytes;
    }

    /// The element of a row, valid until the next call.
    Slice element(int index) {
        long row = rowAddress(index);
        return elementView.point(
                Memory.getLong(row + ELEMENT_ADDRESS_OFFSET), Memory.getInt(row + ELEMENT_LENGTH_OFFSET));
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
        if (count == rowCapacity) {
            growRowCapacity();
        }
        long row = rowAddress(count++);
        elementBytes += element.length();
        Memory.putLong(row + ELEMENT_ADDRESS_OFFSET, copyIntoChunk(element));
        Memory.putInt(row + ELEMENT_LENGTH_OFFSET, element.length());
        if (sortsByText) {
            writeTextSortKey(row, Memory.getLong(row + ELEMENT_ADDRESS_OFFSET), element.length());
        } else {
            Memory.putLong(row + SORT_KEY_OFFSET, Double.doubleToRawLongBits(0));
        }
    }

    private void growRowCapacity() {
        int larger = Math.max(ROW_CAPACITY_MIN, Math.multiplyExact(rowCapacity, 2));
        long grown = allocate((long) larger * ROW_BYTES);
        Memory.copy(rowsAddress, grown, (long) count * ROW_BYTES);
        rowsAddress = grown;
        rowCapacity = larger;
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
            chunkFreeBytes = Math.max(chunkBytes, length);
            chunkFreeAddress = allocate(chunkFreeBytes);
            chunkBytes = Math.min(CHUNK_BYTES_MAX, chunkBytes * 2);
        }
        long copy = chunkFreeAddress;
        Memory.copy(bytes.address(), copy, length);
        chunkFreeAddress += length;
        chunkFreeBytes -= length;
        return copy;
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

    private static void writeTextSortKey(long row, long textAddress, int length) {
        long prefix = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            prefix = prefix << 8 | (i < length ? Memory.getByte(textAddress + i) & 0xff : 0);
        }
        Memory.putLong(row + SORT_KEY_OFFSET, prefix);
        Memory.putLong(row + TEXT_ADDRESS_OFFSET, textAddress);
        Memory.putInt(row + TEXT_LENGTH_OFFSET, length);
    }

    /// Sorts the rows. The sort is stable.
    void sort() {
        for (int from = 0; from < count; from += INSERTION_SORT_ROWS_MAX) {
            insertionSort(from, Math.min(count, from + INSERTION_SORT_ROWS_MAX));
        }
        if (count <= INSERTION_SORT_ROWS_MAX) {
            return;
        }
        long other = allocate((long) count * ROW_BYTES);
        for (long width = INSERTION_SORT_ROWS_MAX; width < count; width *= 2) {
            for (long from = 0; from < count; from += 2 * width) {
                mergeRuns(from, Math.min(count, from + width), Math.min(count, from + 2 * width), other);
            }
            long merged = other;
            other = rowsAddress;
            rowsAddress = merged;
        }
    }

    private void insertionSort(int from, int to) {
        long spare = spareRowAddress();
        for (int i = from + 1; i < to; i++) {
            Memory.copy(rowAddress(i), spare, ROW_BYTES);
            int at = i;
            while (at > from && compareRows(rowAddress(at - 1), spare) > 0) {
                Memory.copy(rowAddress(at - 1), rowAddress(at), ROW_BYTES);
                at--;
            }
            Memory.copy(spare, rowAddress(at), ROW_BYTES);
        }
    }

    /// The address of free space for one row, after the last row.
    private long spareRowAddress() {
        if (count == rowCapacity) {
            growRowCapacity();
        }
        return rowAddress(count);
    }

    private void mergeRuns(long from, long middle, long to, long targetAddress) {
        long left = rowsAddress + from * ROW_BYTES;
        long right = rowsAddress + middle * ROW_BYTES;
        long leftEnd = right;
        long rightEnd = rowsAddress + to * ROW_BYTES;
        long at = targetAddress + from * ROW_BYTES;
        while (left < leftEnd && right < rightEnd) {
            if (compareRows(left, right) <= 0) {
                Memory.copy(left, at, ROW_BYTES);
                left += ROW_BYTES;
            } else {
                Memory.copy(right, at, ROW_BYTES);
                right += ROW_BYTES;
            }
            at += ROW_BYTES;
        }
        Memory.copy(left, at, leftEnd - left);
        Memory.copy(right, at + leftEnd - left, rightEnd - right);
    }

    private int compareRows(long one, long other) {
        int order = sortsByText ? compareTexts(one, other) : compareScores(one, other);
        return isDescending ? -order : order;
    }

    private static int compareTexts(long one, long other) {
        int order =
                Long.compareUnsigned(Memory.getLong(one + SORT_KEY_OFFSET), Memory.getLong(other + SORT_KEY_OFFSET));
        if (order != 0) {
            return order;
        }
        long text = Memory.getLong(one + TEXT_ADDRESS_OFFSET);
        long otherText = Memory.getLong(other + TEXT_ADDRESS_OFFSET);
        if (text == 0 || otherText == 0) {
            return Boolean.compare(text != 0, otherText != 0);
        }
        return Memory.compare(
                text, Memory.getInt(one + TEXT_LENGTH_OFFSET), otherText, Memory.getInt(other + TEXT_LENGTH_OFFSET));
    }

    /// Compares two rows by score, and by element if their scores are equal.
    private static int compareScores(long one, long other) {
        int order = Double.compare(
                Double.longBitsToDouble(Memory.getLong(one + SORT_KEY_OFFSET)),
                Double.longBitsToDouble(Memory.getLong(other + SORT_KEY_OFFSET)));
        return order != 0
                ? order
                : Memory.compare(
                        Memory.getLong(one + ELEMENT_ADDRESS_OFFSET),
                        Memory.getInt(one + ELEMENT_LENGTH_OFFSET),
                        Memory.getLong(other + ELEMENT_ADDRESS_OFFSET),
                        Memory.getInt(other + ELEMENT_LENGTH_OFFSET));
    }

    @Override
    public void close() {
        arena.close();
    }
}
