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

    private static final int TAIL_CHUNK_OFFSET = 8;
    private static final int ELEMENT_COUNT_OFFSET = 16;
    private static final int CHUNK_COUNT_OFFSET = 24;

    /// A chunk shrinks if it is this many times as large as its content. It must exceed 2, because chunks double.
    private static final int SHRINK_RATIO = 3;

    /// Replaces [#SHRINK_RATIO] in LREM if memory is short. Shrinking allocates a new block at once, but freeing
    /// the old block may return no page to the system.
    private static final int LOW_MEMORY_SHRINK_RATIO = 16;

    private final SlabCache slabCache;
    private long headerAddress;
    private int chunkBytesMax;
    private int chunkEntriesMax;

    ChunkChain(SlabCache slabCache) {
        this.slabCache = slabCache;
    }

    /// Creates an empty chain at an address with [#HEADER_BYTES] bytes. Open it next.
    static void create(long headerAddress) {
        Memory.putLong(headerAddress, 0);
        Memory.putLong(headerAddress + TAIL_CHUNK_OFFSET, 0);
        Memory.putLong(headerAddress + ELEMENT_COUNT_OFFSET, 0);
        Memory.putLong(headerAddress + CHUNK_COUNT_OFFSET, 0);
    }

    /// @param chunkBytesMax the maximum size of a chunk, unless it has only one element
    /// @param chunkEntriesMax the maximum number of elements in a chunk
    void open(long header, int chunkBytesMax, int chunkEntriesMax) {
        this.headerAddress = header;
        this.chunkBytesMax = chunkBytesMax;
        this.chunkEntriesMax = chunkEntriesMax;
    }

    static long headChunk(long headerAddress) {
        return Memory.getLong(headerAddress);
    }

    static long tailChunk(long headerAddress) {
        return Memory.getLong(headerAddress + TAIL_CHUNK_OFFSET);
    }

    static long elementCount(long headerAddress) {
        return Memory.getLong(headerAddress + ELEMENT_COUNT_OFFSET);
    }

    static int chunkCount(long headerAddress) {
        return Memory.getInt(headerAddress + CHUNK_COUNT_OFFSET);
    }

    private void addToElementCount(int delta) {
        Memory.putLong(headerAddress + ELEMENT_COUNT_OFFSET, elementCount(headerAddress) + delta);
    }

    void push(boolean atHead, Slice value) {
        int entryBytes = Listpack.entryBytesFor(value);
        long endChunkAddress = atHead ? headChunk(headerAddress) : tailChunk(headerAddress);
        if (endChunkAddress == 0) {
            endChunkAddress = linkChunkBetween(allocateChunk(entryBytes, atHead), 0, 0);
        } else if (!hasRoomForEntry(endChunkAddress, entryBytes)) {
            endChunkAddress = shrinkToFit(endChunkAddress);
            endChunkAddress = atHead
                    ? linkChunkBetween(allocateChunk(entryBytes, true), 0, endChunkAddress)
                    : linkChunkBetween(allocateChunk(entryBytes, false), endChunkAddress, 0);
        } else {
            endChunkAddress = ensureRoom(endChunkAddress, entryBytes, atHead);
        }
        pushIntoChunk(endChunkAddress, atHead, value);
        addToElementCount(1);
    }

    private static void pushIntoChunk(long chunkAddress, boolean atHead, Slice value) {
        if (atHead) {
            ListChunk.insertFirst(chunkAddress, value);
        } else {
            long listpackAddress = ListChunk.listpack(chunkAddress);
            Listpack.insert(listpackAddress, Listpack.entriesEndAddress(listpackAddress), value);
        }
    }

    private boolean hasRoomForEntry(long chunkAddress, int entryBytes) {
        return ListChunk.elementCount(chunkAddress) < chunkEntriesMax
                && ListChunk.usedBytes(chunkAddress) + (long) entryBytes <= chunkBytesMax;
    }

    private long allocateChunk(int entryBytes, boolean hasRoomInFront) {
        long chunkAddress = ListChunk.create(
                slabCache,
                blockBytesFor(ListChunk.HEADER_BYTES + (long) Listpack.EMPTY_BYTES + entryBytes),
                hasRoomInFront);
        Memory.putInt(headerAddress + CHUNK_COUNT_OFFSET, chunkCount(headerAddress) + 1);
        return chunkAddress;
    }

    /// The size of the block for this many bytes. Large ones get no extra room, because they do not grow.
    private int blockBytesFor(long contentBytes) {
        return Math.toIntExact(
                contentBytes <= chunkBytesMax ? SizeClass.roundUpToBlockBytes(contentBytes) : contentBytes);
    }

    /// Links a chunk between two neighbours, or at an end if one of them is 0.
    private long linkChunkBetween(long chunkAddress, long previousChunk, long nextChunk) {
        ListChunk.setPrevious(chunkAddress, previousChunk);
        ListChunk.setNext(chunkAddress, nextChunk);
        relinkNeighbours(previousChunk, nextChunk, chunkAddress, chunkAddress);
        return chunkAddress;
    }

    /// Makes the previous chunk point to `firstNewChunk`, and the next one to `lastNewChunk`.
    private void relinkNeighbours(long previousChunk, long nextChunk, long firstNewChunk, long lastNewChunk) {
        if (previousChunk == 0) {
            Memory.putLong(headerAddress, firstNewChunk);
        } else {
            ListChunk.setNext(previousChunk, firstNewChunk);
        }
        if (nextChunk == 0) {
            Memory.putLong(headerAddress + TAIL_CHUNK_OFFSET, lastNewChunk);
        } else {
            ListChunk.setPrevious(nextChunk, lastNewChunk);
        }
    }

    private void removeChunk(long chunkAddress) {
        long previousChunk = ListChunk.previous(chunkAddress);
        long nextChunk = ListChunk.next(chunkAddress);
        relinkNeighbours(previousChunk, nextChunk, nextChunk, previousChunk);
        Memory.putInt(headerAddress + CHUNK_COUNT_OFFSET, chunkCount(headerAddress) - 1);
        ListChunk.free(slabCache, chunkAddress);
    }

    /// Makes room for this many bytes on one side of a chunk. Returns the chunk, or a larger one that replaces it.
    private long ensureRoom(long chunkAddress, int wantedBytes, boolean inFront) {
        int roomBeforeBytes = ListChunk.roomBeforeBytes(chunkAddress);
        int roomAfterBytes = ListChunk.roomAfterBytes(chunkAddress);
        if ((inFront ? roomBeforeBytes : roomAfterBytes) >= wantedBytes) {
            return chunkAddress;
        }
        if (roomBeforeBytes + roomAfterBytes >= wantedBytes) {
            ListChunk.moveRoomToOneSide(chunkAddress, inFront);
            return chunkAddress;
        }
        long neededBytes = ListChunk.usedBytes(chunkAddress) + (long) wantedBytes;
        return resizeChunk(
                chunkAddress,
                blockBytesFor(Math.max(neededBytes, Math.min(2L * ListChunk.blockBytes(chunkAddress), chunkBytesMax))),
                inFront);
    }

    /// Removes unneeded room from a chunk. Returns the chunk, or a smaller one that replaces it.
    private long shrinkToFit(long chunkAddress) {
        int usedBytes = ListChunk.usedBytes(chunkAddress);
        return SizeClass.forBytes(usedBytes) < SizeClass.forBytes(ListChunk.blockBytes(chunkAddress))
                ? resizeChunk(chunkAddress, blockBytesFor(usedBytes), false)
                : chunkAddress;
    }

    /// A replay divides a list into other chunks than its master. So the room must not depend much on former contents.
    private void shrinkIfSparse(long chunkAddress, int shrinkRatio) {
        if (ListChunk.usedBytes(chunkAddress) < ListChunk.blockBytes(chunkAddress) / shrinkRatio) {
            shrinkToFit(chunkAddress);
        }
    }

    private long resizeChunk(long chunkAddress, int newBlockBytes, boolean inFront) {
        long newChunkAddress = ListChunk.create(slabCache, newBlockBytes, inFront);
        ListChunk.copyContentTo(chunkAddress, newChunkAddress, inFront);
        relinkNeighbours(
                ListChunk.previous(chunkAddress), ListChunk.next(chunkAddress), newChunkAddress, newChunkAddress);
        ListChunk.free(slabCache, chunkAddress);
        return newChunkAddress;
    }

    /// Removes the first or the last element, which must exist.
    void pop(boolean atHead) {
        long endChunkAddress = atHead ? headChunk(headerAddress) : tailChunk(headerAddress);
        if (ListChunk.elementCount(endChunkAddress) == 1) {
            removeChunk(endChunkAddress);
        } else if (atHead) {
            ListChunk.removeFirst(endChunkAddress, 1);
            shrinkIfSparse(endChunkAddress, SHRINK_RATIO);
        } else {
            long listpackAddress = ListChunk.listpack(endChunkAddress);
            Listpack.remove(listpackAddress, Listpack.last(listpackAddress), 1);
            shrinkIfSparse(endChunkAddress, SHRINK_RATIO);
        }
        addToElementCount(-1);
    }

    /// Removes this many elements at one end, whole chunks at once. The list must have at least that many.
    void trim(boolean atHead, long removalCount) {
        long remainingToRemove = removalCount;
        while (remainingToRemove > 0) {
            long endChunkAddress = atHead ? headChunk(headerAddress) : tailChunk(headerAddress);
            int elementsInChunk = ListChunk.elementCount(endChunkAddress);
            if (elementsInChunk <= remainingToRemove) {
                removeChunk(endChunkAddress);
                remainingToRemove -= elementsInChunk;
                Memory.putLong(headerAddress + ELEMENT_COUNT_OFFSET, elementCount(headerAddress) - elementsInChunk);
                continue;
            }
            int partialRemovalCount = (int) remainingToRemove;
            if (atHead) {
                ListChunk.removeFirst(endChunkAddress, partialRemovalCount);
            } else {
                long listpackAddress = ListChunk.listpack(endChunkAddress);
                Listpack.remove(
                        listpackAddress,
                        Listpack.seek(listpackAddress, elementsInChunk - partialRemovalCount),
                        partialRemovalCount);
            }
            shrinkToFit(endChunkAddress);
            addToElementCount(-partialRemovalCount);
            remainingToRemove = 0;
        }
    }

    /// Fills an empty chain with the elements of a listpack.
    void fillFrom(long listpackAddress) {
        int listpackBytes = Listpack.bytes(listpackAddress);
        long chunkAddress = linkChunkBetween(allocateChunk(listpackBytes - Listpack.EMPTY_BYTES, false), 0, 0);
        Memory.copy(listpackAddress, ListChunk.listpack(chunkAddress), listpackBytes);
        addToElementCount(Listpack.count(listpackAddress));
    }

    /// Inserts a value before or after an element.
    void insert(ListCursor cursor, boolean insertsAfterCursor, Slice value) {
        long chunkAddress = cursor.chunkAddress;
        long insertAddress = insertsAfterCursor
                ? cursor.entryAddress + Listpack.storedEntryBytes(cursor.entryAddress)
                : cursor.entryAddress;
        insert(chunkAddress, insertAddress, value);
        addToElementCount(1);
    }

    private void insert(long chunkAddress, long entryAddress, Slice value) {
        int entryBytes = Listpack.entryBytesFor(value);
        long listpackAddress = ListChunk.listpack(chunkAddress);
        if (hasRoomForEntry(chunkAddress, entryBytes)) {
            boolean isFirst = entryAddress == Listpack.entriesStartAddress(listpackAddress);
            long offset = entryAddress - listpackAddress;
            long chunkWithRoom = ensureRoom(chunkAddress, entryBytes, isFirst);
            if (isFirst) {
                ListChunk.insertFirst(chunkWithRoom, value);
            } else {
                Listpack.insert(ListChunk.listpack(chunkWithRoom), ListChunk.listpack(chunkWithRoom) + offset, value);
            }
            return;
        }
        long chunkBefore = chunkAddress;
        long chunkAfter = ListChunk.next(chunkAddress);
        if (entryAddress == Listpack.entriesStartAddress(listpackAddress)) {
            chunkBefore = ListChunk.previous(chunkAddress);
            chunkAfter = chunkAddress;
        } else if (entryAddress != Listpack.entriesEndAddress(listpackAddress)) {
            chunkAfter = splitChunk(chunkAddress, entryAddress);
            chunkBefore = ListChunk.previous(chunkAfter);
        }
        insertBetween(chunkBefore, chunkAfter, value, entryBytes);
    }

    /// Inserts a value at the end of one chunk, at the start of the next one, or in a new chunk between them.
    private void insertBetween(long chunkBefore, long chunkAfter, Slice value, int entryBytes) {
        if (chunkBefore != 0 && hasRoomForEntry(chunkBefore, entryBytes)) {
            pushIntoChunk(ensureRoom(chunkBefore, entryBytes, false), false, value);
        } else if (chunkAfter != 0 && hasRoomForEntry(chunkAfter, entryBytes)) {
            pushIntoChunk(ensureRoom(chunkAfter, entryBytes, true), true, value);
        } else {
            pushIntoChunk(linkChunkBetween(allocateChunk(entryBytes, false), chunkBefore, chunkAfter), false, value);
        }
    }

    /// Moves the elements from an index to the end of the chunk into a new chunk, and returns the new chunk.
    private long splitChunk(long chunkAddress, long splitEntryAddress) {
        long listpackAddress = ListChunk.listpack(chunkAddress);
        int movedBytes = Listpack.tailListpackBytes(listpackAddress, splitEntryAddress);
        long secondChunk = allocateChunk(movedBytes - Listpack.EMPTY_BYTES, false);
        Listpack.split(listpackAddress, splitEntryAddress, ListChunk.listpack(secondChunk));
        linkChunkBetween(secondChunk, chunkAddress, ListChunk.next(chunkAddress));
        shrinkToFit(chunkAddress);
        return secondChunk;
    }

    /// Replaces the value of an element.
    void set(ListCursor cursor, Slice value) {
        long chunkAddress = cursor.chunkAddress;
        int growthBytes = Listpack.entryBytesFor(value) - Listpack.storedEntryBytes(cursor.entryAddress);
        if (growthBytes > 0
                && ListChunk.elementCount(chunkAddress) > 1
                && ListChunk.usedBytes(chunkAddress) + (long) growthBytes > chunkBytesMax) {
            Listpack.remove(ListChunk.listpack(chunkAddress), cursor.entryAddress, 1);
            insert(chunkAddress, cursor.entryAddress, value);
            return;
        }
        long offset = cursor.entryAddress - ListChunk.listpack(chunkAddress);
        long chunkWithRoom = growthBytes > 0 ? ensureRoom(chunkAddress, growthBytes, false) : chunkAddress;
        long listpackAddress = ListChunk.listpack(chunkWithRoom);
        Listpack.replace(listpackAddress, listpackAddress + offset, value);
        long mergedChunk = growthBytes < 0 ? mergeWithNeighbours(chunkWithRoom) : chunkWithRoom;
        if (ListChunk.blockBytes(mergedChunk) > chunkBytesMax) {
            shrinkToFit(mergedChunk);
        } else {
            shrinkIfSparse(mergedChunk, SHRINK_RATIO);
        }
    }

    /// Returns the chunk that then has the elements of this one.
    private long mergeWithNeighbours(long chunkAddress) {
        long nextChunk = ListChunk.next(chunkAddress);
        long mergedChunk = canMergeChunks(chunkAddress, nextChunk, chunkBytesMax / 2)
                ? mergeChunks(chunkAddress, nextChunk)
                : chunkAddress;
        long previousChunk = ListChunk.previous(mergedChunk);
        return canMergeChunks(mergedChunk, previousChunk, chunkBytesMax / 2)
                ? mergeChunks(previousChunk, mergedChunk)
                : mergedChunk;
    }

    /// Removes at most `countMax` elements of a chunk that are equal to a value. An empty chunk is removed; a small one
    /// stays until [#mergeOrShrinkChunk(long, boolean)].
    ///
    /// @return how many were removed
    int removeEqual(long chunkAddress, boolean fromHead, long countMax, Slice valueToRemove) {
        long listpackAddress = ListChunk.listpack(chunkAddress);
        int elementsInChunk = Listpack.count(listpackAddress);
        int removedCount = 0;
        long entryAddress = fromHead ? Listpack.first(listpackAddress) : Listpack.last(listpackAddress);
        while (entryAddress != 0 && removedCount < countMax) {
            if (!Listpack.entryEquals(entryAddress, valueToRemove)) {
                entryAddress =
                        fromHead ? Listpack.next(entryAddress) : Listpack.previous(listpackAddress, entryAddress);
                continue;
            }
            removedCount++;
            if (removedCount == elementsInChunk) {
                removeChunk(chunkAddress);
                break;
            }
            if (entryAddress == Listpack.entriesStartAddress(listpackAddress)) {
                ListChunk.removeFirst(chunkAddress, 1);
                listpackAddress = ListChunk.listpack(chunkAddress);
                entryAddress = fromHead ? Listpack.first(listpackAddress) : 0;
            } else {
                long previousEntry = fromHead ? 0 : Listpack.previous(listpackAddress, entryAddress);
                Listpack.remove(listpackAddress, entryAddress, 1);
                entryAddress = fromHead ? Listpack.entryOrZero(entryAddress) : previousEntry;
            }
        }
        addToElementCount(-removedCount);
        return removedCount;
    }

    /// Merges a small chunk with a small neighbour, or frees unneeded room in it.
    ///
    /// @param mergesWithPrevious whether to look at the previous neighbour instead of the next one
    void mergeOrShrinkChunk(long chunkAddress, boolean mergesWithPrevious) {
        boolean isShortOfMemory = MemoryCeiling.PROCESS.isNearCeiling() || MemoryCeiling.PROCESS.isOvercommitted();
        long neighbourChunk = mergesWithPrevious ? ListChunk.previous(chunkAddress) : ListChunk.next(chunkAddress);
        if (canMergeChunks(
                chunkAddress, neighbourChunk, chunkBytesMax / (isShortOfMemory ? LOW_MEMORY_SHRINK_RATIO : 2))) {
            long mergedChunk = mergesWithPrevious
                    ? mergeChunks(neighbourChunk, chunkAddress)
                    : mergeChunks(chunkAddress, neighbourChunk);
            shrinkIfSparse(mergedChunk, LOW_MEMORY_SHRINK_RATIO);
        } else {
            shrinkIfSparse(chunkAddress, isShortOfMemory ? LOW_MEMORY_SHRINK_RATIO : 1);
        }
    }

    /// @param secondChunk 0 if there is none
    private boolean canMergeChunks(long firstChunk, long secondChunk, int mergedBytesMax) {
        return secondChunk != 0
                && (long) ListChunk.usedBytes(firstChunk) + ListChunk.usedBytes(secondChunk) <= mergedBytesMax
                && ListChunk.elementCount(firstChunk) + (long) ListChunk.elementCount(secondChunk) <= chunkEntriesMax;
    }

    private long mergeChunks(long chunkAddress, long nextChunk) {
        long nextListpack = ListChunk.listpack(nextChunk);
        long mergedChunk = ensureRoom(chunkAddress, Listpack.bytes(nextListpack) - Listpack.EMPTY_BYTES, false);
        Listpack.appendAll(ListChunk.listpack(mergedChunk), nextListpack);
        removeChunk(nextChunk);
        return mergedChunk;
    }

    /// Moves chunks out of regions that are being emptied, about `chunksMax` of them.
    ///
    /// @param firstChunkIndex how many chunks to skip at the head
    /// @return how many to skip next time; 0 at the end
    int defragChunks(BlockMover mover, int firstChunkIndex, int chunksMax) {
        long chunkAddress = headChunk(headerAddress);
        for (int i = 0; i < firstChunkIndex && chunkAddress != 0; i++) {
            chunkAddress = ListChunk.next(chunkAddress);
        }
        for (int i = 0; i < chunksMax && chunkAddress != 0; i++) {
            long movedChunk = mover.moveIfEvacuating(chunkAddress, ListChunk.blockBytes(chunkAddress));
            relinkNeighbours(ListChunk.previous(movedChunk), ListChunk.next(movedChunk), movedChunk, movedChunk);
            chunkAddress = ListChunk.next(movedChunk);
        }
        return chunkAddress == 0 ? 0 : firstChunkIndex + chunksMax;
    }

    /// The memory of all chunks. Only the first `sampleCountMax` chunks are measured.
    static long estimateChunkBytes(long headerAddress, long sampleCountMax) {
        long sampledBytes = 0;
        long sampledCount = 0;
        for (long chunkAddress = headChunk(headerAddress);
                chunkAddress != 0 && sampledCount < sampleCountMax;
                chunkAddress = ListChunk.next(chunkAddress)) {
            sampledBytes += SizeClass.roundUpToBlockBytes(ListChunk.blockBytes(chunkAddress));
            sampledCount++;
        }
        return SizeEstimate.extrapolateBytes(sampledBytes, sampledCount, chunkCount(headerAddress));
    }

    /// Frees a chain with all its elements.
    static void free(SlabCache cache, long headerAddress) {
        long chunkAddress = headChunk(headerAddress);
        while (chunkAddress != 0) {
            long nextChunk = ListChunk.next(chunkAddress);
            ListChunk.free(cache, chunkAddress);
            chunkAddress = nextChunk;
        }
    }

    /// Completes a deep copy: after the bytes of a header were copied, duplicates the chunks that it points to.
    static void copyChunks(SlabCache cache, long headerAddress) {
        long lastCopiedChunk = 0;
        for (long chunkAddress = headChunk(headerAddress);
                chunkAddress != 0;
                chunkAddress = ListChunk.next(chunkAddress)) {
            long copiedChunk = ListChunk.duplicate(cache, chunkAddress);
            if (lastCopiedChunk == 0) {
                Memory.putLong(headerAddress, copiedChunk);
            } else {
                ListChunk.setNext(lastCopiedChunk, copiedChunk);
                ListChunk.setPrevious(copiedChunk, lastCopiedChunk);
            }
            lastCopiedChunk = copiedChunk;
        }
        Memory.putLong(headerAddress + TAIL_CHUNK_OFFSET, lastCopiedChunk);
    }
}
