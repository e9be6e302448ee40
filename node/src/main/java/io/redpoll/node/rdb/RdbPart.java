package io.redpoll.node.rdb;

import java.util.Arrays;

/// Consecutive entries of one database in an RDB file. Filled by the thread that finds them, then read by the one that
/// loads them.
final class RdbPart {
    private static final int BYTES_MAX = 256 << 10;

    /// The most entries in a part.
    static final int ENTRIES_MAX = 16_384;

    final int database;
    final long from;

    private long to;
    private int count;
    private int[] starts = new int[64];
    private int[] keys = new int[64];

    /// @param from position in the file where the part begins
    RdbPart(int database, long from) {
        this.database = database;
        this.from = from;
        this.to = from;
    }

    /// Whether the part is as large as one thread should load at a time.
    boolean isFull() {
        return to - from >= BYTES_MAX || count == ENTRIES_MAX;
    }

    /// Adds the entry that begins where the last one ended.
    ///
    /// @param key position of its key in the file
    /// @param end position after the entry
    void add(long key, long end) {
        if (count == starts.length) {
            starts = Arrays.copyOf(starts, 2 * count);
            keys = Arrays.copyOf(keys, 2 * count);
        }
        starts[count] = (int) (to - from);
        keys[count] = (int) (key - from);
        count++;
        to = end;
    }

    int count() {
        return count;
    }

    long bytes() {
        return to - from;
    }

    /// Where an entry begins, in bytes from the start of the part.
    int start(int entry) {
        return starts[entry];
    }

    /// Where an entry's key begins, in bytes from the start of the part.
    int key(int entry) {
        return keys[entry];
    }
}
