package io.redpoll.node.store;

import io.redpoll.node.store.listpack.Listpack;

/// A position in a list: one of its elements, as an entry of a listpack.
///
/// Valid until the list changes. Used by one thread at a time.
final class ListCursor {
    /// The chunk that contains the element; 0 if the list is packed.
    long chunk;

    /// The element; 0 before the first and after the last one.
    long entry;

    private long chainHeader;
    private long listpack;
    private boolean isPacked;

    /// @param kind the type and encoding, see [Encoding]
    /// @param value the address of the value in its key's record
    ListCursor open(int kind, long value) {
        isPacked = Encoding.of(kind) == Encoding.LISTPACK;
        chainHeader = value;
        listpack = value;
        chunk = 0;
        entry = 0;
        return this;
    }

    /// Goes to the element at an index, from 0 or, if negative, from the end; returns false if there is none. Skips
    /// chunks without reading their elements.
    boolean seek(long index) {
        if (isPacked) {
            entry = Listpack.seek(listpack, index);
            return entry != 0;
        }
        long count = ChunkChain.elementCount(chainHeader);
        long at = index < 0 ? index + count : index;
        if (at < 0 || at >= count) {
            entry = 0;
            return false;
        }
        if (at < count / 2) {
            chunk = ChunkChain.head(chainHeader);
            for (long size = ListChunk.count(chunk); at >= size; size = ListChunk.count(chunk)) {
                at -= size;
                chunk = ListChunk.next(chunk);
            }
        } else {
            chunk = ChunkChain.tail(chainHeader);
            at -= count - ListChunk.count(chunk);
            while (at < 0) {
                chunk = ListChunk.previous(chunk);
                at += ListChunk.count(chunk);
            }
        }
        listpack = ListChunk.listpack(chunk);
        entry = Listpack.seek(listpack, at);
        return true;
    }

    /// Goes to the next element.
    boolean next() {
        entry = Listpack.next(entry);
        if (entry == 0 && chunk != 0) {
            enterChunk(ListChunk.next(chunk), true);
        }
        return entry != 0;
    }

    /// Goes to the previous element.
    boolean previous() {
        entry = Listpack.previous(listpack, entry);
        if (entry == 0 && chunk != 0) {
            enterChunk(ListChunk.previous(chunk), false);
        }
        return entry != 0;
    }

    /// Goes to the first or the last element of a chunk; if the chunk is 0, to the position after the end of the list.
    void enterChunk(long newChunk, boolean atFirstEntry) {
        chunk = newChunk;
        if (newChunk != 0) {
            listpack = ListChunk.listpack(newChunk);
            entry = atFirstEntry ? Listpack.first(listpack) : Listpack.last(listpack);
        } else {
            entry = 0;
        }
    }

    /// Begins an iteration at the head or at the tail.
    boolean begin(boolean atHead) {
        if (isPacked) {
            entry = atHead ? Listpack.first(listpack) : Listpack.last(listpack);
        } else {
            enterChunk(atHead ? ChunkChain.head(chainHeader) : ChunkChain.tail(chainHeader), atHead);
        }
        return entry != 0;
    }
}
