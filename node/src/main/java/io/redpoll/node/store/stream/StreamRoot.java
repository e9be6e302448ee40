package io.redpoll.node.store.stream;

import io.redpoll.platform.bytes.Memory;

/// The layout of a stream's data in the record of its key.
///
/// ```
/// root    0  long  entries
///         8  id    the last one that was assigned
///        24  id    of the first entry; 0-0 if there is none
///        40  id    the greatest one that was deleted
///        56  long  entries that were ever added
///        64  long  chunks: 0 if there is none, 1 if there is one, which follows below, or else the root of a
///                  [CountedTree] from chunks' ids to their addresses
///        72  long  consumer groups: [NamedBlocks], or 0
///        80  long  producers that add entries only once: [StreamProducers], or 0
///        88  id    of the only chunk
///       104  int   fields of the widest entry that was ever added
///       108  int   bytes of the fields and values of the largest one
///       112        the only chunk: a [StreamChunk]
/// id      long milliseconds · long number within them
/// ```
///
/// So a small stream needs only one block of memory.
final class StreamRoot {
    static final int BYTES = 112;

    static final long NO_CHUNK = 0;
    static final long INLINE_CHUNK = 1;

    static final int LAST = 8;
    static final int FIRST = 24;
    static final int DELETED = 40;

    private static final int LENGTH = 0;
    private static final int ADDED = 56;
    private static final int CHUNKS = 64;
    private static final int GROUPS = 72;
    private static final int PRODUCERS = 80;
    private static final int CHUNK_ID = 88;
    private static final int WIDEST = 104;
    private static final int LARGEST = 108;

    private StreamRoot() {}

    /// Writes the root of an empty stream.
    static void create(long root) {
        for (int i = 0; i < BYTES; i += 8) {
            Memory.putLong(root + i, 0);
        }
    }

    static long length(long root) {
        return Memory.getLong(root + LENGTH);
    }

    static void setLength(long root, long length) {
        Memory.putLong(root + LENGTH, length);
    }

    /// @param which [#LAST], [#FIRST] or [#DELETED]
    static long ms(long root, int which) {
        return Memory.getLong(root + which);
    }

    static long seq(long root, int which) {
        return Memory.getLong(root + which + 8);
    }

    static StreamId id(long root, int which) {
        return new StreamId(ms(root, which), seq(root, which));
    }

    static void setId(long root, int which, long ms, long seq) {
        Memory.putLong(root + which, ms);
        Memory.putLong(root + which + 8, seq);
    }

    static long added(long root) {
        return Memory.getLong(root + ADDED);
    }

    static void setAdded(long root, long added) {
        Memory.putLong(root + ADDED, added);
    }

    static int widest(long root) {
        return Memory.getInt(root + WIDEST);
    }

    static int largest(long root) {
        return Memory.getInt(root + LARGEST);
    }

    static void trackEntrySize(long root, int fields, long bytes) {
        Memory.putInt(root + WIDEST, Math.max(widest(root), fields));
        Memory.putInt(root + LARGEST, Math.clamp(bytes, largest(root), Integer.MAX_VALUE));
    }

    static long chunks(long root) {
        return Memory.getLong(root + CHUNKS);
    }

    static void setChunks(long root, long chunks) {
        Memory.putLong(root + CHUNKS, chunks);
    }

    /// Whether the chunks are in a tree.
    static boolean hasTree(long root) {
        return chunks(root) > INLINE_CHUNK;
    }

    static long groups(long root) {
        return Memory.getLong(root + GROUPS);
    }

    static void setGroups(long root, long groups) {
        Memory.putLong(root + GROUPS, groups);
    }

    static long producers(long root) {
        return Memory.getLong(root + PRODUCERS);
    }

    static void setProducers(long root, long producers) {
        Memory.putLong(root + PRODUCERS, producers);
    }

    static long chunkMs(long root) {
        return Memory.getLong(root + CHUNK_ID);
    }

    static long chunkSeq(long root) {
        return Memory.getLong(root + CHUNK_ID + 8);
    }

    static void setChunkId(long root, long ms, long seq) {
        Memory.putLong(root + CHUNK_ID, ms);
        Memory.putLong(root + CHUNK_ID + 8, seq);
    }

    static long inlineChunk(long root) {
        return root + BYTES;
    }
}
