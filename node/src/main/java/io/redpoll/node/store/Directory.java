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

    static boolean isDirectory(long directoryWord) {
        return (directoryWord & DIRECTORY_TAG_BIT) != 0;
    }

    static int depth(long directoryWord) {
        return (int) (directoryWord >>> DEPTH_SHIFT) & 63;
    }

    /// Address of the entry for a hash.
    static long entryAddress(long directoryWord, long hash) {
        return address(directoryWord) + ((hash >>> -depth(directoryWord)) << 3);
    }

    /// A directory of two segments.
    static long createWithTwoSegments(SlabCache cache, long lowSegmentWord, long highSegmentWord) {
        long address = cache.allocate(bytesForDepth(1));
        Memory.putLong(address, lowSegmentWord);
        Memory.putLong(address + 8, highSegmentWord);
        return encodeDirectoryWord(address, 1);
    }

    /// Copies the directory to one with twice as many entries, and frees the old one.
    static long doubleSize(SlabCache cache, long directoryWord) {
        int depth = depth(directoryWord);
        long oldAddress = address(directoryWord);
        long newAddress = cache.allocate(bytesForDepth(depth + 1));
        for (long i = 0; i < 1L << depth; i++) {
            long segmentWord = Memory.getLong(oldAddress + i * 8);
            Memory.putLong(newAddress + i * 16, segmentWord);
            Memory.putLong(newAddress + i * 16 + 8, segmentWord);
        }
        free(cache, directoryWord);
        return encodeDirectoryWord(newAddress, depth + 1);
    }

    /// Writes a segment into all entries that match its prefix.
    static void putSegment(long directoryWord, long segmentWord) {
        long firstEntryAddress = entryAddress(directoryWord, Segment.hashPrefix(segmentWord));
        long entryCount = 1L << (depth(directoryWord) - Segment.depth(segmentWord));
        for (long i = 0; i < entryCount; i++) {
            Memory.putLong(firstEntryAddress + i * 8, segmentWord);
        }
    }

    /// Like [Segment#defrag(BlockMover, long)].
    static long defrag(BlockMover mover, long directoryWord) {
        return encodeDirectoryWord(
                mover.moveIfEvacuating(address(directoryWord), bytesForDepth(depth(directoryWord))),
                depth(directoryWord));
    }

    static void free(SlabCache cache, long directoryWord) {
        cache.free(address(directoryWord), bytesForDepth(depth(directoryWord)));
    }

    private static long encodeDirectoryWord(long address, int depth) {
        return ((long) depth << DEPTH_SHIFT) | address | DIRECTORY_TAG_BIT;
    }

    private static long address(long directoryWord) {
        return directoryWord & Segment.ADDRESS_MASK;
    }

    /// The size of a directory in bytes, computed from its word.
    static long blockBytes(long directoryWord) {
        return SizeClass.roundUpToBlockBytes(bytesForDepth(depth(directoryWord)));
    }

    private static long bytesForDepth(int depth) {
        return 8L << depth;
    }
}
