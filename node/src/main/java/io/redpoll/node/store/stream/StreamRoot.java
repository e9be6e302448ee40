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

    static final int LAST_ID_OFFSET = 8;
    static final int FIRST_ID_OFFSET = 24;
    static final int MAX_DELETED_ID_OFFSET = 40;

    private static final int LENGTH_OFFSET = 0;
    private static final int ENTRIES_ADDED_OFFSET = 56;
    private static final int CHUNKS_OFFSET = 64;
    private static final int GROUPS_OFFSET = 72;
    private static final int PRODUCERS_OFFSET = 80;
    private static final int INLINE_CHUNK_ID_OFFSET = 88;
    private static final int WIDEST_ENTRY_FIELDS_OFFSET = 104;
    private static final int LARGEST_ENTRY_BYTES_OFFSET = 108;

    private StreamRoot() {}

    /// Writes the root of an empty stream.
    static void initEmpty(long root) {
        for (int i = 0; i < BYTES; i += 8) {
            Memory.putLong(root + i, 0);
        }
    }

    static long length(long root) {
        return Memory.getLong(root + LENGTH_OFFSET);
    }

    static void setLength(long root, long length) {
        Memory.putLong(root + LENGTH_OFFSET, length);
    }

    /// @param idOffset [#LAST_ID_OFFSET], [#FIRST_ID_OFFSET] or [#MAX_DELETED_ID_OFFSET]
    static long idMs(long root, int idOffset) {
        return Memory.getLong(root + idOffset);
    }

    static long idSeq(long root, int idOffset) {
        return Memory.getLong(root + idOffset + 8);
    }

    static StreamId id(long root, int idOffset) {
        return new StreamId(idMs(root, idOffset), idSeq(root, idOffset));
    }

    static void setId(long root, int idOffset, long ms, long seq) {
        Memory.putLong(root + idOffset, ms);
        Memory.putLong(root + idOffset + 8, seq);
    }

    static long entriesAdded(long root) {
        return Memory.getLong(root + ENTRIES_ADDED_OFFSET);
    }

    static void setEntriesAdded(long root, long entriesAdded) {
        Memory.putLong(root + ENTRIES_ADDED_OFFSET, entriesAdded);
    }

    static int widestEntryFieldCount(long root) {
        return Memory.getInt(root + WIDEST_ENTRY_FIELDS_OFFSET);
    }

    static int largestEntryBytes(long root) {
        return Memory.getInt(root + LARGEST_ENTRY_BYTES_OFFSET);
    }

    static void updateLargestEntrySize(long root, int fieldCount, long bytes) {
        Memory.putInt(root + WIDEST_ENTRY_FIELDS_OFFSET, Math.max(widestEntryFieldCount(root), fieldCount));
        Memory.putInt(root + LARGEST_ENTRY_BYTES_OFFSET, Math.clamp(bytes, largestEntryBytes(root), Integer.MAX_VALUE));
    }

    static long chunkTreeOrMarker(long root) {
        return Memory.getLong(root + CHUNKS_OFFSET);
    }

    static void setChunkTreeOrMarker(long root, long chunkTreeOrMarker) {
        Memory.putLong(root + CHUNKS_OFFSET, chunkTreeOrMarker);
    }

    /// Whether the chunks are in a tree.
    static boolean hasChunkTree(long root) {
        return chunkTreeOrMarker(root) > INLINE_CHUNK;
    }

    static long groupList(long root) {
        return Memory.getLong(root + GROUPS_OFFSET);
    }

    static void setGroupList(long root, long groupListAddress) {
        Memory.putLong(root + GROUPS_OFFSET, groupListAddress);
    }

    static long producersBlock(long root) {
        return Memory.getLong(root + PRODUCERS_OFFSET);
    }

    static void setProducersBlock(long root, long producersBlockAddress) {
        Memory.putLong(root + PRODUCERS_OFFSET, producersBlockAddress);
    }

    static long inlineChunkIdMs(long root) {
        return Memory.getLong(root + INLINE_CHUNK_ID_OFFSET);
    }

    static long inlineChunkIdSeq(long root) {
        return Memory.getLong(root + INLINE_CHUNK_ID_OFFSET + 8);
    }

    static void setInlineChunkId(long root, long ms, long seq) {
        Memory.putLong(root + INLINE_CHUNK_ID_OFFSET, ms);
        Memory.putLong(root + INLINE_CHUNK_ID_OFFSET + 8, seq);
    }

    static long inlineChunkAddress(long root) {
        return root + BYTES;
    }
}
