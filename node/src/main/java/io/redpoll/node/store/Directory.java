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
    private static final long DIRECTORY_TAG_BIT = 1;
    private static final int DEPTH_SHIFT = 48;

    private Directory() {}

    static boolean isDirectory(long directory) {
        return (directory & DIRECTORY_TAG_BIT) != 0;
    }

    static int depth(long directory) {
        return (int) (directory >>> DEPTH_SHIFT) & 63;
    }

    /// Address of the entry for a hash.
    static long entryAddress(long directory, long hash) {
        return address(directory) + ((hash >>> -depth(directory)) << 3);
    }

    /// A directory of two segments.
    static long createWithTwoSegments(SlabCache cache, long low, long high) {
        long address = cache.allocate(bytesForDepth(1));
        Memory.putLong(address, low);
        Memory.putLong(address + 8, high);
        return encodeWord(address, 1);
    }

    /// Copies the directory to one with twice as many entries, and frees the old one.
    static long doubleSize(SlabCache cache, long directory) {
        int depth = depth(directory);
        long from = address(directory);
        long to = cache.allocate(bytesForDepth(depth + 1));
        for (long i = 0; i < 1L << depth; i++) {
            long segment = Memory.getLong(from + i * 8);
            Memory.putLong(to + i * 16, segment);
            Memory.putLong(to + i * 16 + 8, segment);
        }
        free(cache, directory);
        return encodeWord(to, depth + 1);
    }

    /// Writes a segment into all entries that match its prefix.
    static void putSegment(long directory, long segment) {
        long first = entryAddress(directory, Segment.hashPrefix(segment));
        long copies = 1L << (depth(directory) - Segment.depth(segment));
        for (long i = 0; i < copies; i++) {
            Memory.putLong(first + i * 8, segment);
        }
    }

    /// Like [Segment#defrag(BlockMover, long)].
    static long defrag(BlockMover mover, long directory) {
        return encodeWord(
                mover.moveIfEvacuating(address(directory), bytesForDepth(depth(directory))), depth(directory));
    }

    static void free(SlabCache cache, long directory) {
        cache.free(address(directory), bytesForDepth(depth(directory)));
    }

    private static long encodeWord(long address, int depth) {
        return ((long) depth << DEPTH_SHIFT) | address | DIRECTORY_TAG_BIT;
    }

    private static long address(long directory) {
        return directory & Segment.ADDRESS_MASK;
    }

    /// The size of a directory in bytes, computed from its word.
    static long blockBytes(long directory) {
        return SizeClass.roundUpToBlockBytes(bytesForDepth(depth(directory)));
    }

    private static long bytesForDepth(int depth) {
        return 8L << depth;
    }
}
