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

    private static final int NEXT_CHUNK_OFFSET = 8;
    private static final int BLOCK_BYTES_OFFSET = 16;
    private static final int ROOM_BEFORE_OFFSET = 20;

    private ListChunk() {}

    /// Creates a chunk with an empty listpack.
    ///
    /// @param hasRoomInFront whether all room is before the listpack, instead of after it
    static long create(SlabCache cache, int blockBytes, boolean hasRoomInFront) {
        long chunkAddress = cache.allocate(blockBytes);
        Memory.putLong(chunkAddress, 0);
        Memory.putLong(chunkAddress + NEXT_CHUNK_OFFSET, 0);
        Memory.putInt(chunkAddress + BLOCK_BYTES_OFFSET, blockBytes);
        Memory.putInt(
                chunkAddress + ROOM_BEFORE_OFFSET,
                hasRoomInFront ? blockBytes - HEADER_BYTES - Listpack.EMPTY_BYTES : 0);
        Listpack.create(listpack(chunkAddress));
        return chunkAddress;
    }

    static void free(SlabCache cache, long chunkAddress) {
        cache.free(chunkAddress, blockBytes(chunkAddress));
    }

    /// Copies a chunk, without its links.
    static long duplicate(SlabCache cache, long chunkAddress) {
        int bytes = blockBytes(chunkAddress);
        long copyAddress = cache.allocate(bytes);
        Memory.copy(chunkAddress, copyAddress, bytes);
        setPrevious(copyAddress, 0);
        setNext(copyAddress, 0);
        return copyAddress;
    }

    static long previous(long chunkAddress) {
        return Memory.getLong(chunkAddress);
    }

    static void setPrevious(long chunkAddress, long previousChunk) {
        Memory.putLong(chunkAddress, previousChunk);
    }

    static long next(long chunkAddress) {
        return Memory.getLong(chunkAddress + NEXT_CHUNK_OFFSET);
    }

    static void setNext(long chunkAddress, long nextChunk) {
        Memory.putLong(chunkAddress + NEXT_CHUNK_OFFSET, nextChunk);
    }

    static int blockBytes(long chunkAddress) {
        return Memory.getInt(chunkAddress + BLOCK_BYTES_OFFSET);
    }

    /// Address of the listpack; valid until the chunk is changed.
    static long listpack(long chunkAddress) {
        return chunkAddress + HEADER_BYTES + Memory.getInt(chunkAddress + ROOM_BEFORE_OFFSET);
    }

    static int elementCount(long chunkAddress) {
        return Listpack.count(listpack(chunkAddress));
    }

    /// The least number of bytes that the chunk needs for its content.
    static int usedBytes(long chunkAddress) {
        return HEADER_BYTES + Listpack.bytes(listpack(chunkAddress));
    }

    static int roomBeforeBytes(long chunkAddress) {
        return Memory.getInt(chunkAddress + ROOM_BEFORE_OFFSET);
    }

    static int roomAfterBytes(long chunkAddress) {
        return blockBytes(chunkAddress) - usedBytes(chunkAddress) - roomBeforeBytes(chunkAddress);
    }

    /// Moves the listpack, so that all room is on one side of it.
    static void moveRoomToOneSide(long chunkAddress, boolean inFront) {
        int bytesInFront = inFront ? blockBytes(chunkAddress) - usedBytes(chunkAddress) : 0;
        long listpackAddress = listpack(chunkAddress);
        Memory.move(listpackAddress, chunkAddress + HEADER_BYTES + bytesInFront, Listpack.bytes(listpackAddress));
        Memory.putInt(chunkAddress + ROOM_BEFORE_OFFSET, bytesInFront);
    }

    /// Copies the content of a chunk, including its links, to another one that is large enough.
    static void copyContentTo(long chunkAddress, long targetChunk, boolean inFront) {
        setPrevious(targetChunk, previous(chunkAddress));
        setNext(targetChunk, next(chunkAddress));
        int bytesInFront = inFront ? blockBytes(targetChunk) - usedBytes(chunkAddress) : 0;
        Memory.putInt(targetChunk + ROOM_BEFORE_OFFSET, bytesInFront);
        Memory.copy(listpack(chunkAddress), listpack(targetChunk), Listpack.bytes(listpack(chunkAddress)));
    }

    /// Inserts an element at the front. There must be room before the listpack.
    static void insertFirst(long chunkAddress, Slice value) {
        setListpackAddress(chunkAddress, Listpack.insertFirst(listpack(chunkAddress), value));
    }

    static void removeFirst(long chunkAddress, int count) {
        setListpackAddress(chunkAddress, Listpack.removeFirst(listpack(chunkAddress), count));
    }

    private static void setListpackAddress(long chunkAddress, long listpackAddress) {
        Memory.putInt(chunkAddress + ROOM_BEFORE_OFFSET, (int) (listpackAddress - chunkAddress - HEADER_BYTES));
    }
}
