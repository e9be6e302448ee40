package io.redpoll.node.rdb;

import java.util.Arrays;

/// Consecutive entries of one database in an RDB file. Filled by the thread that finds them, then read by the one that
/// loads them.
final class RdbPart {
    private static final int BYTES_MAX = 256 << 10;

    /// The most entries in a part.
    static final int ENTRIES_MAX = 16_384;

    final int database;
    final long startPosition;

    private long endPosition;
    private int entryCount;
    private int[] entryOffsets = new int[64];
    private int[] keyOffsets = new int[64];

    /// @param startPosition position in the file where the part begins
    RdbPart(int database, long startPosition) {
        this.database = database;
        this.startPosition = startPosition;
        this.endPosition = startPosition;
    }

    /// Whether the part is as large as one thread should load at a time.
    boolean isFull() {
        return endPosition - startPosition >= BYTES_MAX || entryCount == ENTRIES_MAX;
    }

    /// Adds the entry that begins where the last one ended.
    ///
    /// @param keyPosition position of its key in the file
    /// @param entryEndPosition position after the entry
    void addEntry(long keyPosition, long entryEndPosition) {
        if (entryCount == entryOffsets.length) {
            entryOffsets = Arrays.copyOf(entryOffsets, 2 * entryCount);
            keyOffsets = Arrays.copyOf(keyOffsets, 2 * entryCount);
        }
        entryOffsets[entryCount] = (int) (endPosition - startPosition);
        keyOffsets[entryCount] = (int) (keyPosition - startPosition);
        entryCount++;
        endPosition = entryEndPosition;
    }

    int entryCount() {
        return entryCount;
    }

    long sizeBytes() {
        return endPosition - startPosition;
    }

    /// Where an entry begins, in bytes from the start of the part.
    int entryOffset(int entryIndex) {
        return entryOffsets[entryIndex];
    }

    /// Where an entry's key begins, in bytes from the start of the part.
    int keyOffset(int entryIndex) {
        return keyOffsets[entryIndex];
    }
}
