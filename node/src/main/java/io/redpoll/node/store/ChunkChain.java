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
/// Chunks at the ends have free room, those in between have none. The chain's *home* is its header, which is stored in
/// the key's record:
///
/// ```
/// home   0  long  first chunk
///        8  long  last chunk
///       16  long  elements
///       24  int   chunks
///       28  4 bytes, free
/// ```
///
/// One object for each thread; the slot is locked.
final class ChunkChain {
    static final int HOME_BYTES = 32;

    private static final int TAIL = 8;
    private static final int COUNT = 16;
    private static final int CHUNKS = 24;

    /// A chunk shrinks if it is this many times as large as its content. It must exceed 2, because chunks double.
    private static final int SPARSE_FACTOR = 3;

    /// Replaces [#SPARSE_FACTOR] in LREM if memory is short. Shrinking allocates a new block at once, but freeing the
    /// old block may return no page to the system.
    private static final int NEARLY_EMPTY_FACTOR = 16;

    private final SlabCache cache;
    private long home;
    private int bytesMax;
    private int entriesMax;

    ChunkChain(SlabCache cache) {
        this.cache = cache;
    }

    /// Creates an empty chain at an address with [#HOME_BYTES] bytes. Open it next.
    static void create(long home) {
        Memory.putLong(home, 0);
        Memory.putLong(home + TAIL, 0);
        Memory.putLong(home + COUNT, 0);
        Memory.putLong(home + CHUNKS, 0);
    }

    /// @param bytesMax the maximum size of a chunk, unless it has only one element
    /// @param entriesMax the maximum number of elements in a chunk
    void open(long home, int bytesMax, int entriesMax) {
        this.home = home;
        this.bytesMax = bytesMax;
        this.entriesMax = entriesMax;
    }

    static long head(long home) {
        return Memory.getLong(home);
    }

    static long tail(long home) {
        return Memory.getLong(home + TAIL);
    }

    static long count(long home) {
        return Memory.getLong(home + COUNT);
    }

    static int chunks(long home) {
        return Memory.getInt(home + CHUNKS);
    }

    private void add(int elements) {
        Memory.putLong(home + COUNT, count(home) + elements);
    }

    void push(boolean atHead, Slice value) {
        int bytes = Listpack.entryBytes(value);
        long end = atHead ? head(home) : tail(home);
        if (end == 0) {
            end = link(create(bytes, atHead), 0, 0);
        } else if (!fits(end, bytes)) {
            end = shrinkToFit(end);
            end = atHead ? link(create(bytes, true), 0, end) : link(create(bytes, false), end, 0);
        } else {
            end = ensureRoom(end, bytes, atHead);
        }
        put(end, atHead, value);
        add(1);
    }

    private static void put(long chunk, boolean atHead, Slice value) {
        if (atHead) {
            ListChunk.insertFirst(chunk, value);
        } else {
            long listpack = ListChunk.listpack(chunk);
            Listpack.insert(listpack, Listpack.end(listpack), value);
        }
    }

    private boolean fits(long chunk, int entryBytes) {
        return ListChunk.count(chunk) < entriesMax && ListChunk.usedBytes(chunk) + (long) entryBytes <= bytesMax;
    }

    private long create(int entryBytes, boolean inFront) {
        long chunk = ListChunk.create(
                cache, blockBytes(ListChunk.HEADER_BYTES + (long) Listpack.EMPTY_BYTES + entryBytes), inFront);
        Memory.putInt(home + CHUNKS, chunks(home) + 1);
        return chunk;
    }

    /// The size of the block for this many bytes. Large ones get no extra room, because they do not grow.
    private int blockBytes(long bytes) {
        return Math.toIntExact(bytes <= bytesMax ? SizeClass.roundUp(bytes) : bytes);
    }

    /// Links a chunk between two neighbours, or at an end if one of them is 0.
    private long link(long chunk, long previous, long next) {
        ListChunk.setPrevious(chunk, previous);
        ListChunk.setNext(chunk, next);
        connect(previous, next, chunk, chunk);
        return chunk;
    }

    /// Makes the previous chunk point to `first`, and the next one to `last`.
    private void connect(long previous, long next, long first, long last) {
        if (previous == 0) {
            Memory.putLong(home, first);
        } else {
            ListChunk.setNext(previous, first);
        }
        if (next == 0) {
            Memory.putLong(home + TAIL, last);
        } else {
            ListChunk.setPrevious(next, last);
        }
    }

    private void removeChunk(long chunk) {
        long previous = ListChunk.previous(chunk);
        long next = ListChunk.next(chunk);
        connect(previous, next, next, previous);
        Memory.putInt(home + CHUNKS, chunks(home) - 1);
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
        return resize(chunk, blockBytes(Math.max(needed, Math.min(2L * ListChunk.bytes(chunk), bytesMax))), inFront);
    }

    /// Removes unneeded room from a chunk. Returns the chunk, or a smaller one that replaces it.
    private long shrinkToFit(long chunk) {
        int used = ListChunk.usedBytes(chunk);
        return SizeClass.of(used) < SizeClass.of(ListChunk.bytes(chunk))
                ? resize(chunk, blockBytes(used), false)
                : chunk;
    }

    /// A replay divides a list into other chunks than its master. So the room must not depend much on former contents.
    private void shrinkIfSparse(long chunk, int factor) {
        if (ListChunk.usedBytes(chunk) < ListChunk.bytes(chunk) / factor) {
            shrinkToFit(chunk);
        }
    }

    private long resize(long chunk, int bytes, boolean inFront) {
        long resized = ListChunk.create(cache, bytes, inFront);
        ListChunk.copy(chunk, resized, inFront);
        connect(ListChunk.previous(chunk), ListChunk.next(chunk), resized, resized);
        ListChunk.free(cache, chunk);
        return resized;
    }

    /// Removes the first or the last element, which must exist.
    void pop(boolean atHead) {
        long end = atHead ? head(home) : tail(home);
        if (ListChunk.count(end) == 1) {
            removeChunk(end);
        } else if (atHead) {
            ListChunk.removeFirst(end, 1);
            shrinkIfSparse(end, SPARSE_FACTOR);
        } else {
            long listpack = ListChunk.listpack(end);
            Listpack.remove(listpack, Listpack.last(listpack), 1);
            shrinkIfSparse(end, SPARSE_FACTOR);
        }
        add(-1);
    }

    /// Removes this many elements at one end, whole chunks at once. The list must have at least that many.
    void trim(boolean atHead, long elements) {
        long left = elements;
        while (left > 0) {
            long end = atHead ? head(home) : tail(home);
            int count = ListChunk.count(end);
            if (count <= left) {
                removeChunk(end);
                left -= count;
                Memory.putLong(home + COUNT, count(home) - count);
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
            add(-rest);
            left = 0;
        }
    }

    /// Fills an empty chain with the elements of a listpack.
    void fillFrom(long listpack) {
        int bytes = Listpack.bytes(listpack);
        long chunk = link(create(bytes - Listpack.EMPTY_BYTES, false), 0, 0);
        Memory.copy(listpack, ListChunk.listpack(chunk), bytes);
        add(Listpack.count(listpack));
    }

    /// Inserts a value before or after an element.
    void insert(ListCursor place, boolean after, Slice value) {
        long chunk = place.chunk;
        long at = after ? place.entry + Listpack.bytesOf(place.entry) : place.entry;
        insert(chunk, at, value);
        add(1);
    }

    private void insert(long chunk, long at, Slice value) {
        int bytes = Listpack.entryBytes(value);
        long listpack = ListChunk.listpack(chunk);
        if (fits(chunk, bytes)) {
            boolean isFirst = at == Listpack.start(listpack);
            long offset = at - listpack;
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
        if (at == Listpack.start(listpack)) {
            before = ListChunk.previous(chunk);
            after = chunk;
        } else if (at != Listpack.end(listpack)) {
            after = split(chunk, at);
            before = ListChunk.previous(after);
        }
        insertBetween(before, after, value, bytes);
    }

    /// Inserts a value at the end of one chunk, at the start of the next one, or in a new chunk between them.
    private void insertBetween(long before, long after, Slice value, int bytes) {
        if (before != 0 && fits(before, bytes)) {
            put(ensureRoom(before, bytes, false), false, value);
        } else if (after != 0 && fits(after, bytes)) {
            put(ensureRoom(after, bytes, true), true, value);
        } else {
            put(link(create(bytes, false), before, after), false, value);
        }
    }

    /// Moves the elements from an index to the end of the chunk into a new chunk, and returns the new chunk.
    private long split(long chunk, long from) {
        long listpack = ListChunk.listpack(chunk);
        int bytes = Listpack.bytesFrom(listpack, from);
        long second = create(bytes - Listpack.EMPTY_BYTES, false);
        Listpack.split(listpack, from, ListChunk.listpack(second));
        link(second, chunk, ListChunk.next(chunk));
        shrinkToFit(chunk);
        return second;
    }

    /// Replaces the value of an element.
    void set(ListCursor place, Slice value) {
        long chunk = place.chunk;
        int growth = Listpack.entryBytes(value) - Listpack.bytesOf(place.entry);
        if (growth > 0 && ListChunk.count(chunk) > 1 && ListChunk.usedBytes(chunk) + (long) growth > bytesMax) {
            Listpack.remove(ListChunk.listpack(chunk), place.entry, 1);
            insert(chunk, place.entry, value);
            return;
        }
        long offset = place.entry - ListChunk.listpack(chunk);
        long withRoom = growth > 0 ? ensureRoom(chunk, growth, false) : chunk;
        long listpack = ListChunk.listpack(withRoom);
        Listpack.replace(listpack, listpack + offset, value);
        long merged = growth < 0 ? mergeWithNeighbours(withRoom) : withRoom;
        if (ListChunk.bytes(merged) > bytesMax) {
            shrinkToFit(merged);
        } else {
            shrinkIfSparse(merged, SPARSE_FACTOR);
        }
    }

    /// Returns the chunk that then has the elements of this one.
    private long mergeWithNeighbours(long chunk) {
        long next = ListChunk.next(chunk);
        long merged = fitTogether(chunk, next, bytesMax / 2) ? join(chunk, next) : chunk;
        long previous = ListChunk.previous(merged);
        return fitTogether(merged, previous, bytesMax / 2) ? join(previous, merged) : merged;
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
            if (!Listpack.equals(entry, wanted)) {
                entry = fromHead ? Listpack.next(entry) : Listpack.previous(listpack, entry);
                continue;
            }
            removed++;
            if (removed == all) {
                removeChunk(chunk);
                break;
            }
            if (entry == Listpack.start(listpack)) {
                ListChunk.removeFirst(chunk, 1);
                listpack = ListChunk.listpack(chunk);
                entry = fromHead ? Listpack.first(listpack) : 0;
            } else {
                long before = fromHead ? 0 : Listpack.previous(listpack, entry);
                Listpack.remove(listpack, entry, 1);
                entry = fromHead ? Listpack.orNone(entry) : before;
            }
        }
        add(-removed);
        return removed;
    }

    /// Merges a small chunk with a small neighbour, or frees unneeded room in it.
    ///
    /// @param withPrevious whether to look at the previous neighbour instead of the next one
    void compact(long chunk, boolean withPrevious) {
        boolean isShortOfMemory = MemoryCeiling.PROCESS.isNearCeiling() || MemoryCeiling.PROCESS.isOverbooked();
        long other = withPrevious ? ListChunk.previous(chunk) : ListChunk.next(chunk);
        if (fitTogether(chunk, other, bytesMax / (isShortOfMemory ? NEARLY_EMPTY_FACTOR : 2))) {
            long joined = withPrevious ? join(other, chunk) : join(chunk, other);
            shrinkIfSparse(joined, NEARLY_EMPTY_FACTOR);
        } else {
            shrinkIfSparse(chunk, isShortOfMemory ? NEARLY_EMPTY_FACTOR : 1);
        }
    }

    /// @param other 0 if there is none
    private boolean fitTogether(long one, long other, int bytes) {
        return other != 0
                && (long) ListChunk.usedBytes(one) + ListChunk.usedBytes(other) <= bytes
                && ListChunk.count(one) + (long) ListChunk.count(other) <= entriesMax;
    }

    private long join(long chunk, long next) {
        long other = ListChunk.listpack(next);
        long joined = ensureRoom(chunk, Listpack.bytes(other) - Listpack.EMPTY_BYTES, false);
        Listpack.append(ListChunk.listpack(joined), other);
        removeChunk(next);
        return joined;
    }

    /// Moves chunks out of regions that are being emptied, about `count` of them.
    ///
    /// @param from how many chunks to skip at the head
    /// @return how many to skip next time; 0 at the end
    int move(BlockMover mover, int from, int count) {
        long chunk = head(home);
        for (int i = 0; i < from && chunk != 0; i++) {
            chunk = ListChunk.next(chunk);
        }
        for (int i = 0; i < count && chunk != 0; i++) {
            long moved = mover.move(chunk, ListChunk.bytes(chunk));
            connect(ListChunk.previous(moved), ListChunk.next(moved), moved, moved);
            chunk = ListChunk.next(moved);
        }
        return chunk == 0 ? 0 : from + count;
    }

    /// The memory of all chunks. Only the first `samples` chunks are measured.
    static long bytes(long home, long samples) {
        long bytes = 0;
        long sampled = 0;
        for (long chunk = head(home); chunk != 0 && sampled < samples; chunk = ListChunk.next(chunk)) {
            bytes += SizeClass.roundUp(ListChunk.bytes(chunk));
            sampled++;
        }
        return SizeEstimate.of(bytes, sampled, chunks(home));
    }

    /// Frees a chain with all its elements.
    static void free(SlabCache cache, long home) {
        long chunk = head(home);
        while (chunk != 0) {
            long next = ListChunk.next(chunk);
            ListChunk.free(cache, chunk);
            chunk = next;
        }
    }

    /// Completes a deep copy: after the bytes of a home were copied, duplicates the chunks that it points to.
    static void copy(SlabCache cache, long home) {
        long last = 0;
        for (long chunk = head(home); chunk != 0; chunk = ListChunk.next(chunk)) {
            long copy = ListChunk.duplicate(cache, chunk);
            if (last == 0) {
                Memory.putLong(home, copy);
            } else {
                ListChunk.setNext(last, copy);
                ListChunk.setPrevious(copy, last);
            }
            last = copy;
        }
        Memory.putLong(home + TAIL, last);
    }
}
