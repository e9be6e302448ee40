package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A piece of a long list: a [Listpack] with room before and after it, so that an end of the list can grow and shrink
/// without moving the other elements. This class defines the layout; [ChunkChain] maintains the links.
///
/// ```
/// chunk   0  long  the previous chunk, or 0
///         8  long  the next chunk, or 0
///        16  int   bytes of the whole block
///        20  int   room before the listpack
///        24  room · listpack · room
/// ```
final class ListChunk {
    static final int HEADER_BYTES = 24;

    private static final int NEXT_OFFSET = 8;
    private static final int BLOCK_BYTES_OFFSET = 16;
    private static final int ROOM_BEFORE_OFFSET = 20;

    private ListChunk() {}

    /// Creates a chunk with an empty listpack.
    ///
    /// @param inFront whether all room is before the listpack, instead of after it
    static long create(SlabCache cache, int bytes, boolean inFront) {
        long chunk = cache.allocate(bytes);
        Memory.putLong(chunk, 0);
        Memory.putLong(chunk + NEXT_OFFSET, 0);
        Memory.putInt(chunk + BLOCK_BYTES_OFFSET, bytes);
        Memory.putInt(chunk + ROOM_BEFORE_OFFSET, inFront ? bytes - HEADER_BYTES - Listpack.EMPTY_BYTES : 0);
        Listpack.create(listpack(chunk));
        return chunk;
    }

    static void free(SlabCache cache, long chunk) {
        cache.free(chunk, blockBytes(chunk));
    }

    /// Copies a chunk, without its links.
    static long duplicate(SlabCache cache, long chunk) {
        int bytes = blockBytes(chunk);
        long duplicate = cache.allocate(bytes);
        Memory.copy(chunk, duplicate, bytes);
        setPrevious(duplicate, 0);
        setNext(duplicate, 0);
        return duplicate;
    }

    static long previous(long chunk) {
        return Memory.getLong(chunk);
    }

    static void setPrevious(long chunk, long previous) {
        Memory.putLong(chunk, previous);
    }

    static long next(long chunk) {
        return Memory.getLong(chunk + NEXT_OFFSET);
    }

    static void setNext(long chunk, long next) {
        Memory.putLong(chunk + NEXT_OFFSET, next);
    }

    static int blockBytes(long chunk) {
        return Memory.getInt(chunk + BLOCK_BYTES_OFFSET);
    }

    /// Address of the listpack; valid until the chunk is changed.
    static long listpack(long chunk) {
        return chunk + HEADER_BYTES + Memory.getInt(chunk + ROOM_BEFORE_OFFSET);
    }

    static int elementCount(long chunk) {
        return Listpack.count(listpack(chunk));
    }

    /// The least number of bytes that the chunk needs for its content.
    static int usedBytes(long chunk) {
        return HEADER_BYTES + Listpack.bytes(listpack(chunk));
    }

    static int roomBefore(long chunk) {
        return Memory.getInt(chunk + ROOM_BEFORE_OFFSET);
    }

    static int roomAfter(long chunk) {
        return blockBytes(chunk) - usedBytes(chunk) - roomBefore(chunk);
    }

    /// Moves the listpack, so that all room is on one side of it.
    static void moveRoomToOneSide(long chunk, boolean inFront) {
        int room = inFront ? blockBytes(chunk) - usedBytes(chunk) : 0;
        long listpack = listpack(chunk);
        Memory.move(listpack, chunk + HEADER_BYTES + room, Listpack.bytes(listpack));
        Memory.putInt(chunk + ROOM_BEFORE_OFFSET, room);
    }

    /// Copies the content of a chunk, including its links, to another one that is large enough.
    static void copyContentTo(long chunk, long target, boolean inFront) {
        setPrevious(target, previous(chunk));
        setNext(target, next(chunk));
        int room = inFront ? blockBytes(target) - usedBytes(chunk) : 0;
        Memory.putInt(target + ROOM_BEFORE_OFFSET, room);
        Memory.copy(listpack(chunk), listpack(target), Listpack.bytes(listpack(chunk)));
    }

    /// Inserts an element at the front. There must be room before the listpack.
    static void insertFirst(long chunk, Slice value) {
        setListpackAddress(chunk, Listpack.insertFirst(listpack(chunk), value));
    }

    static void removeFirst(long chunk, int count) {
        setListpackAddress(chunk, Listpack.removeFirst(listpack(chunk), count));
    }

    private static void setListpackAddress(long chunk, long listpack) {
        Memory.putInt(chunk + ROOM_BEFORE_OFFSET, (int) (listpack - chunk - HEADER_BYTES));
    }
}
