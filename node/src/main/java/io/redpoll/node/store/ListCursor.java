package io.redpoll.node.store;

import io.redpoll.node.store.listpack.Listpack;

/// A position in a list: one of its elements, as an entry of a listpack.
///
/// Valid until the list changes. Used by one thread at a time.
final class ListCursor {
    /// The chunk that contains the element; 0 if the list is packed.
    long chunkAddress;

    /// The element; 0 before the first and after the last one.
    long entryAddress;

    private long chainHeaderAddress;
    private long listpackAddress;
    private boolean isPacked;

    /// @param kind the type and encoding, see [Encoding]
    /// @param valueAddress the address of the value in its key's record
    ListCursor open(int kind, long valueAddress) {
        isPacked = Encoding.encodingOfKind(kind) == Encoding.LISTPACK;
        chainHeaderAddress = valueAddress;
        listpackAddress = valueAddress;
        chunkAddress = 0;
        entryAddress = 0;
        return this;
    }

    /// Goes to the element at an index, from 0 or, if negative, from the end; returns false if there is none. Skips
    /// chunks without reading their elements.
    boolean seek(long index) {
        if (isPacked) {
            entryAddress = Listpack.seek(listpackAddress, index);
            return entryAddress != 0;
        }
        long count = ChunkChain.elementCount(chainHeaderAddress);
        long offsetInList = index < 0 ? index + count : index;
        if (offsetInList < 0 || offsetInList >= count) {
            entryAddress = 0;
            return false;
        }
        if (offsetInList < count / 2) {
            chunkAddress = ChunkChain.headChunk(chainHeaderAddress);
            for (long elementsInChunk = ListChunk.elementCount(chunkAddress);
                    offsetInList >= elementsInChunk;
                    elementsInChunk = ListChunk.elementCount(chunkAddress)) {
                offsetInList -= elementsInChunk;
                chunkAddress = ListChunk.next(chunkAddress);
            }
        } else {
            chunkAddress = ChunkChain.tailChunk(chainHeaderAddress);
            offsetInList -= count - ListChunk.elementCount(chunkAddress);
            while (offsetInList < 0) {
                chunkAddress = ListChunk.previous(chunkAddress);
                offsetInList += ListChunk.elementCount(chunkAddress);
            }
        }
        listpackAddress = ListChunk.listpack(chunkAddress);
        entryAddress = Listpack.seek(listpackAddress, offsetInList);
        return true;
    }

    /// Goes to the next element.
    boolean next() {
        entryAddress = Listpack.next(entryAddress);
        if (entryAddress == 0 && chunkAddress != 0) {
            enterChunk(ListChunk.next(chunkAddress), true);
        }
        return entryAddress != 0;
    }

    /// Goes to the previous element.
    boolean previous() {
        entryAddress = Listpack.previous(listpackAddress, entryAddress);
        if (entryAddress == 0 && chunkAddress != 0) {
            enterChunk(ListChunk.previous(chunkAddress), false);
        }
        return entryAddress != 0;
    }

    /// Goes to the first or the last element of a chunk; if the chunk is 0, to the position after the end of the list.
    void enterChunk(long newChunk, boolean atFirstEntry) {
        chunkAddress = newChunk;
        if (newChunk != 0) {
            listpackAddress = ListChunk.listpack(newChunk);
            entryAddress = atFirstEntry ? Listpack.first(listpackAddress) : Listpack.last(listpackAddress);
        } else {
            entryAddress = 0;
        }
    }

    /// Begins an iteration at the head or at the tail.
    boolean beginIteration(boolean atHead) {
        if (isPacked) {
            entryAddress = atHead ? Listpack.first(listpackAddress) : Listpack.last(listpackAddress);
        } else {
            enterChunk(
                    atHead ? ChunkChain.headChunk(chainHeaderAddress) : ChunkChain.tailChunk(chainHeaderAddress),
                    atHead);
        }
        return entryAddress != 0;
    }
}
