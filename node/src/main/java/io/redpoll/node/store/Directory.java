package io.redpoll.node.store;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;

/// The table of a slot with more than a thousand keys: references to its segments, indexed by the leading bits of the
/// hash (extendible hashing). A segment with a smaller depth than the directory has several adjacent entries.
///
/// ```
/// word   bits 48–53 depth · 3–47 address · 0 set, which distinguishes it from a segment
/// ```
final class Directory {
    private static final long MARK = 1;
    private static final int DEPTH_SHIFT = 48;

    private Directory() {}

    static boolean is(long word) {
        return (word & MARK) != 0;
    }

    static int depth(long word) {
        return (int) (word >>> DEPTH_SHIFT) & 63;
    }

    /// Address of the entry for a hash.
    static long cell(long word, long hash) {
        return address(word) + ((hash >>> -depth(word)) << 3);
    }

    /// A directory of two segments.
    static long create(SlabCache cache, long low, long high) {
        long address = cache.allocate(bytes(1));
        Memory.putLong(address, low);
        Memory.putLong(address + 8, high);
        return word(address, 1);
    }

    /// Copies the directory to one with twice as many entries, and frees the old one.
    static long doubled(SlabCache cache, long word) {
        int depth = depth(word);
        long from = address(word);
        long to = cache.allocate(bytes(depth + 1));
        for (long i = 0; i < 1L << depth; i++) {
            long segment = Memory.getLong(from + i * 8);
            Memory.putLong(to + i * 16, segment);
            Memory.putLong(to + i * 16 + 8, segment);
        }
        free(cache, word);
        return word(to, depth + 1);
    }

    /// Writes a segment into all entries that match its prefix.
    static void put(long word, long segment) {
        long first = cell(word, Segment.prefix(segment));
        long copies = 1L << (depth(word) - Segment.depth(segment));
        for (long i = 0; i < copies; i++) {
            Memory.putLong(first + i * 8, segment);
        }
    }

    /// Like [Segment#move(Mover, long)].
    static long move(BlockMover mover, long word) {
        return word(mover.move(address(word), bytes(depth(word))), depth(word));
    }

    static void free(SlabCache cache, long word) {
        cache.free(address(word), bytes(depth(word)));
    }

    private static long word(long address, int depth) {
        return ((long) depth << DEPTH_SHIFT) | address | MARK;
    }

    private static long address(long word) {
        return word & Segment.ADDRESS;
    }

    /// The size of a directory in bytes, computed from its word.
    static long blockBytes(long word) {
        return SizeClass.roundUp(bytes(depth(word)));
    }

    private static long bytes(int depth) {
        return 8L << depth;
    }
}
