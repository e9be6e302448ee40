package io.redpoll.node.store;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;

/// A long list: a chain of [ListChunk]s, none of them empty.
///
/// A chunk is filled up to the limits passed to [#open(long, int, int)]; a larger element has a chunk of its own.
/// Chunks at the ends have free room, those in between have none. The chain's header is stored in
/// the key's record:
///
/// ```
/// header 0  long  first chunk
///        8  long  last chunk
///       16  long  elements
///       24  int   chunks
///       28  4 bytes, free
/// ```
///
/// One object for each thread; the slot is locked.
final class ChunkChain {
    static final int HEADER_BYTES = 32;

    private static final int TAIL_OFFSET = 8;
    private static final int ELEMENT_COUNT_OFFSET = 16;
    private static final int CHUNK_COUNT_OFFSET = 24;

    /// A chunk shrinks if it is this many times as large as its content. It must exceed 2, because chunks double.
    private static final int SHRINK_RATIO = 3;

    /// Replaces [#SHRINK_RATIO] in LREM if memory is short. Shrinking allocates a new block at once, but freeing
    /// the old block may return no page to the system.
    private static final int LOW_MEMORY_SHRINK_RATIO = 16;

    private final SlabCache cache;
    private long headerAddress;
    private int chunkBytesMax;
    private int chunkEntriesMax;

    ChunkChain(SlabCache cache) {
        this.cache = cache;
    }

    /// Creates an empty chain at an address with [#HEADER_BYTES] bytes. Open it next.
    static void create(long header) {
        Memory.putLong(header, 0);
        Memory.putLong(header + TAIL_OFFSET, 0);
        Memory.putLong(header + ELEMENT_COUNT_OFFSET, 0);
        Memory.putLong(header + CHUNK_COUNT_OFFSET, 0);
    }

    /// @param chunkBytesMax the maximum size of a chunk, unless it has only one element
    /// @param chunkEntriesMax the maximum number of elements in a chunk
    void open(long header, int chunkBytesMax, int chunkEntriesMax) {
        this.headerAddress = header;
        this.chunkBytesMax = chunkBytesMax;
        this.chunkEntriesMax = chunkEntriesMax;
    }

    static long headChunk(long header) {
        return Memory.getLong(header);
    }

    static long tailChunk(long header) {
        return Memory.getLong(header + TAIL_OFFSET);
    }

    static long elementCount(long header) {
        return Memory.getLong(header + ELEMENT_COUNT_OFFSET);
    }

    static int chunkCount(long header) {
        return Memory.getInt(header + CHUNK_COUNT_OFFSET);
    }

    private void addToElementCount(int elements) {
        Memory.putLong(headerAddress + ELEMENT_COUNT_OFFSET, elementCount(headerAddress) + elements);
    }

    void push(boolean atHead, Slice value) {
        int bytes = Listpack.entryBytesFor(value);
        long end = atHead ? headChunk(headerAddress) : tailChunk(headerAddress);
        if (end == 0) {
            end = link(allocateChunk(bytes, atHead), 0, 0);
        } else if (!hasRoomForEntry(end, bytes)) {
            end = shrinkToFit(end);
            end = atHead ? link(allocateChunk(bytes, true), 0, end) : link(allocateChunk(bytes, false), end, 0);
        } else {
            end = ensureRoom(end, bytes, atHead);
        }
        pushIntoChunk(end, atHead, value);
        addToElementCount(1);
    }

    private static void pushIntoChunk(long chunk, boolean atHead, Slice value) {
        if (atHead) {
            ListChunk.insertFirst(chunk, value);
        } else {
            long listpack = ListChunk.listpack(chunk);
            Listpack.insert(listpack, Listpack.entriesEndAddress(listpack), value);
        }
    }

    private boolean hasRoomForEntry(long chunk, int entryBytes) {
        return ListChunk.elementCount(chunk) < chunkEntriesMax
                && ListChunk.usedBytes(chunk) + (long) entryBytes <= chunkBytesMax;
    }

    private long allocateChunk(int entryBytes, boolean inFront) {
        long chunk = ListChunk.create(
                cache, blockBytes(ListChunk.HEADER_BYTES + (long) Listpack.EMPTY_BYTES + entryBytes), inFront);
        Memory.putInt(headerAddress + CHUNK_COUNT_OFFSET, chunkCount(headerAddress) + 1);
        return chunk;
    }

    /// The size of the block for this many bytes. Large ones get no extra room, because they do not grow.
    private int blockBytes(long bytes) {
        return Math.toIntExact(bytes <= chunkBytesMax ? SizeClass.roundUpToBlockBytes(bytes) : bytes);
    }

    /// Links a chunk between two neighbours, or at an end if one of them is 0.
    private long link(long chunk, long previous, long next) {
        ListChunk.setPrevious(chunk, previous);
        ListChunk.setNext(chunk, next);
        relinkNeighbours(previous, next, chunk, chunk);
        return chunk;
    }

    /// Makes the previous chunk point to `first`, and the next one to `last`.
    private void relinkNeighbours(long previous, long next, long first, long last) {
        if (previous == 0) {
            Memory.putLong(headerAddress, first);
        } else {
            ListChunk.setNext(previous, first);
        }
        if (next == 0) {
            Memory.putLong(headerAddress + TAIL_OFFSET, last);
        } else {
            ListChunk.setPrevious(next, last);
        }
    }

    private void removeChunk(long chunk) {
        long previous = ListChunk.previous(chunk);
        long next = ListChunk.next(chunk);
        relinkNeighbours(previous, next, next, previous);
        Memory.putInt(headerAddress + CHUNK_COUNT_OFFSET, chunkCount(headerAddress) - 1);
        ListChunk.free(cache, chunk);
    }

    /// Makes room for this many bytes on one side of a chunk. Returns the chunk, or a larger one that replaces it.
    private long ensureRoom(long chunk, int bytes, boolean inFront) {
        int before = ListChunk.roomBefore(chunk);
        int after = ListChunk.roomAfter(chunk);
        if ((inFront ? before : after) >= bytes) {
            return chunk;
        }
        if (before + after >= bytes) {
            ListChunk.moveRoomToOneSide(chunk, inFront);
            return chunk;
        }
        long needed = ListChunk.usedBytes(chunk) + (long) bytes;
        return resize(
                chunk,
                blockBytes(Math.max(needed, Math.min(2L * ListChunk.blockBytes(chunk), chunkBytesMax))),
                inFront);
    }

    /// Removes unneeded room from a chunk. Returns the chunk, or a smaller one that replaces it.
    private long shrinkToFit(long chunk) {
        int used = ListChunk.usedBytes(chunk);
        return SizeClass.forBytes(used) < SizeClass.forBytes(ListChunk.blockBytes(chunk))
                ? resize(chunk, blockBytes(used), false)
                : chunk;
    }

    /// A replay divides a list into other chunks than its master. So the room must not depend much on former contents.
    private void shrinkIfSparse(long chunk, int factor) {
        if (ListChunk.usedBytes(chunk) < ListChunk.blockBytes(chunk) / factor) {
            shrinkToFit(chunk);
        }
    }

    private long resize(long chunk, int bytes, boolean inFront) {
        long resized = ListChunk.create(cache, bytes, inFront);
        ListChunk.copyContentTo(chunk, resized, inFront);
        relinkNeighbours(ListChunk.previous(chunk), ListChunk.next(chunk), resized, resized);
        ListChunk.free(cache, chunk);
        return resized;
    }

    /// Removes the first or the last element, which must exist.
    void pop(boolean atHead) {
        long end = atHead ? headChunk(headerAddress) : tailChunk(headerAddress);
        if (ListChunk.elementCount(end) == 1) {
            removeChunk(end);
        } else if (atHead) {
            ListChunk.removeFirst(end, 1);
            shrinkIfSparse(end, SHRINK_RATIO);
        } else {
            long listpack = ListChunk.listpack(end);
            Listpack.remove(listpack, Listpack.last(listpack), 1);
            shrinkIfSparse(end, SHRINK_RATIO);
        }
        addToElementCount(-1);
    }

    /// Removes this many elements at one end, whole chunks at once. The list must have at least that many.
    void trim(boolean atHead, long elements) {
        long left = elements;
        while (left > 0) {
            long end = atHead ? headChunk(headerAddress) : tailChunk(headerAddress);
            int count = ListChunk.elementCount(end);
            if (count <= left) {
                removeChunk(end);
                left -= count;
                Memory.putLong(headerAddress + ELEMENT_COUNT_OFFSET, elementCount(headerAddress) - count);
                continue;
            }
            int rest = (int) left;
            if (atHead) {
                ListChunk.removeFirst(end, rest);
            } else {
                long listpack = ListChunk.listpack(end);
                Listpack.remove(listpack, Listpack.seek(listpack, count - rest), rest);
            }
            shrinkToFit(end);
            addToElementCount(-rest);
            left = 0;
        }
    }

    /// Fills an empty chain with the elements of a listpack.
    void fillFrom(long listpack) {
        int bytes = Listpack.bytes(listpack);
        long chunk = link(allocateChunk(bytes - Listpack.EMPTY_BYTES, false), 0, 0);
        Memory.copy(listpack, ListChunk.listpack(chunk), bytes);
        addToElementCount(Listpack.count(listpack));
    }

    /// Inserts a value before or after an element.
    void insert(ListCursor cursor, boolean after, Slice value) {
        long chunk = cursor.chunkAddress;
        long at = after ? cursor.entryAddress + Listpack.storedEntryBytes(cursor.entryAddress) : cursor.entryAddress;
        insert(chunk, at, value);
        addToElementCount(1);
    }

    private void insert(long chunk, long entryAddress, Slice value) {
        int bytes = Listpack.entryBytesFor(value);
        long listpack = ListChunk.listpack(chunk);
        if (hasRoomForEntry(chunk, bytes)) {
            boolean isFirst = entryAddress == Listpack.entriesStartAddress(listpack);
            long offset = entryAddress - listpack;
            long withRoom = ensureRoom(chunk, bytes, isFirst);
            if (isFirst) {
                ListChunk.insertFirst(withRoom, value);
            } else {
                Listpack.insert(ListChunk.listpack(withRoom), ListChunk.listpack(withRoom) + offset, value);
            }
            return;
        }
        long before = chunk;
        long after = ListChunk.next(chunk);
        if (entryAddress == Listpack.entriesStartAddress(listpack)) {
            before = ListChunk.previous(chunk);
            after = chunk;
        } else if (entryAddress != Listpack.entriesEndAddress(listpack)) {
            after = split(chunk, entryAddress);
            before = ListChunk.previous(after);
        }
        insertBetween(before, after, value, bytes);
    }

    /// Inserts a value at the end of one chunk, at the start of the next one, or in a new chunk between them.
    private void insertBetween(long before, long after, Slice value, int bytes) {
        if (before != 0 && hasRoomForEntry(before, bytes)) {
            pushIntoChunk(ensureRoom(before, bytes, false), false, value);
        } else if (after != 0 && hasRoomForEntry(after, bytes)) {
            pushIntoChunk(ensureRoom(after, bytes, true), true, value);
        } else {
            pushIntoChunk(link(allocateChunk(bytes, false), before, after), false, value);
        }
    }

    /// Moves the elements from an index to the end of the chunk into a new chunk, and returns the new chunk.
    private long split(long chunk, long from) {
        long listpack = ListChunk.listpack(chunk);
        int bytes = Listpack.bytesFrom(listpack, from);
        long second = allocateChunk(bytes - Listpack.EMPTY_BYTES, false);
        Listpack.split(listpack, from, ListChunk.listpack(second));
        link(second, chunk, ListChunk.next(chunk));
        shrinkToFit(chunk);
        return second;
    }

    /// Replaces the value of an element.
    void set(ListCursor cursor, Slice value) {
        long chunk = cursor.chunkAddress;
        int growth = Listpack.entryBytesFor(value) - Listpack.storedEntryBytes(cursor.entryAddress);
        if (growth > 0
                && ListChunk.elementCount(chunk) > 1
                && ListChunk.usedBytes(chunk) + (long) growth > chunkBytesMax) {
            Listpack.remove(ListChunk.listpack(chunk), cursor.entryAddress, 1);
            insert(chunk, cursor.entryAddress, value);
            return;
        }
        long offset = cursor.entryAddress - ListChunk.listpack(chunk);
        long withRoom = growth > 0 ? ensureRoom(chunk, growth, false) : chunk;
        long listpack = ListChunk.listpack(withRoom);
        Listpack.replace(listpack, listpack + offset, value);
        long merged = growth < 0 ? mergeWithNeighbours(withRoom) : withRoom;
        if (ListChunk.blockBytes(merged) > chunkBytesMax) {
            shrinkToFit(merged);
        } else {
            shrinkIfSparse(merged, SHRINK_RATIO);
        }
    }

    /// Returns the chunk that then has the elements of this one.
    private long mergeWithNeighbours(long chunk) {
        long next = ListChunk.next(chunk);
        long merged = canMergeChunks(chunk, next, chunkBytesMax / 2) ? mergeChunks(chunk, next) : chunk;
        long previous = ListChunk.previous(merged);
        return canMergeChunks(merged, previous, chunkBytesMax / 2) ? mergeChunks(previous, merged) : merged;
    }

    /// Removes at most `countMax` elements of a chunk that are equal to a value. An empty chunk is removed; a small one
    /// stays until [#compact(long, boolean)].
    ///
    /// @return how many were removed
    int removeEqual(long chunk, boolean fromHead, long countMax, Slice wanted) {
        long listpack = ListChunk.listpack(chunk);
        int all = Listpack.count(listpack);
        int removed = 0;
        long entry = fromHead ? Listpack.first(listpack) : Listpack.last(listpack);
        while (entry != 0 && removed < countMax) {
            if (!Listpack.entryEquals(entry, wanted)) {
                entry = fromHead ? Listpack.next(entry) : Listpack.previous(listpack, entry);
                continue;
            }
            removed++;
            if (removed == all) {
                removeChunk(chunk);
                break;
            }
            if (entry == Listpack.entriesStartAddress(listpack)) {
                ListChunk.removeFirst(chunk, 1);
                listpack = ListChunk.listpack(chunk);
                entry = fromHead ? Listpack.first(listpack) : 0;
            } else {
                long before = fromHead ? 0 : Listpack.previous(listpack, entry);
                Listpack.remove(listpack, entry, 1);
                entry = fromHead ? Listpack.entryOrZero(entry) : before;
            }
        }
        addToElementCount(-removed);
        return removed;
    }

    /// Merges a small chunk with a small neighbour, or frees unneeded room in it.
    ///
    /// @param withPrevious whether to look at the previous neighbour instead of the next one
    void compact(long chunk, boolean withPrevious) {
        boolean isShortOfMemory = MemoryCeiling.PROCESS.isNearCeiling() || MemoryCeiling.PROCESS.isOvercommitted();
        long other = withPrevious ? ListChunk.previous(chunk) : ListChunk.next(chunk);
        if (canMergeChunks(chunk, other, chunkBytesMax / (isShortOfMemory ? LOW_MEMORY_SHRINK_RATIO : 2))) {
            long joined = withPrevious ? mergeChunks(other, chunk) : mergeChunks(chunk, other);
            shrinkIfSparse(joined, LOW_MEMORY_SHRINK_RATIO);
        } else {
            shrinkIfSparse(chunk, isShortOfMemory ? LOW_MEMORY_SHRINK_RATIO : 1);
        }
    }

    /// @param other 0 if there is none
    private boolean canMergeChunks(long one, long other, int bytes) {
        return other != 0
                && (long) ListChunk.usedBytes(one) + ListChunk.usedBytes(other) <= bytes
                && ListChunk.elementCount(one) + (long) ListChunk.elementCount(other) <= chunkEntriesMax;
    }

    private long mergeChunks(long chunk, long next) {
        long other = ListChunk.listpack(next);
        long joined = ensureRoom(chunk, Listpack.bytes(other) - Listpack.EMPTY_BYTES, false);
        Listpack.appendAll(ListChunk.listpack(joined), other);
        removeChunk(next);
        return joined;
    }

    /// Moves chunks out of regions that are being emptied, about `count` of them.
    ///
    /// @param from how many chunks to skip at the head
    /// @return how many to skip next time; 0 at the end
    int defragChunks(BlockMover mover, int from, int count) {
        long chunk = headChunk(headerAddress);
        for (int i = 0; i < from && chunk != 0; i++) {
            chunk = ListChunk.next(chunk);
        }
        for (int i = 0; i < count && chunk != 0; i++) {
            long moved = mover.moveIfEvacuating(chunk, ListChunk.blockBytes(chunk));
            relinkNeighbours(ListChunk.previous(moved), ListChunk.next(moved), moved, moved);
            chunk = ListChunk.next(moved);
        }
        return chunk == 0 ? 0 : from + count;
    }

    /// The memory of all chunks. Only the first `samples` chunks are measured.
    static long estimateChunkBytes(long header, long samples) {
        long bytes = 0;
        long sampled = 0;
        for (long chunk = headChunk(header); chunk != 0 && sampled < samples; chunk = ListChunk.next(chunk)) {
            bytes += SizeClass.roundUpToBlockBytes(ListChunk.blockBytes(chunk));
            sampled++;
        }
        return SizeEstimate.extrapolateBytes(bytes, sampled, chunkCount(header));
    }

    /// Frees a chain with all its elements.
    static void free(SlabCache cache, long header) {
        long chunk = headChunk(header);
        while (chunk != 0) {
            long next = ListChunk.next(chunk);
            ListChunk.free(cache, chunk);
            chunk = next;
        }
    }

    /// Completes a deep copy: after the bytes of a header were copied, duplicates the chunks that it points to.
    static void copyChunks(SlabCache cache, long header) {
        long last = 0;
        for (long chunk = headChunk(header); chunk != 0; chunk = ListChunk.next(chunk)) {
            long copy = ListChunk.duplicate(cache, chunk);
            if (last == 0) {
                Memory.putLong(header, copy);
            } else {
                ListChunk.setNext(last, copy);
                ListChunk.setPrevious(copy, last);
            }
            last = copy;
        }
        Memory.putLong(header + TAIL_OFFSET, last);
    }
}
