package io.redpoll.node.store.stream;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;

/// An off-heap list of the addresses of blocks. A short list is one array. A long one is divided into pages, so that an
/// insertion or a removal moves few addresses.
///
/// ```
/// array  0  int   values
///        4  int   values that there is room for
///        8        the values, 8 bytes each
/// paged  0  int   blocks
///        4  int   0
///        8  long  an array of the pages, which are arrays and never empty
///       16  long  an array with the index of each page's first block
/// ```
///
/// An empty list is 0 and needs no memory. Methods that change a list return its new address. The caller owns the
/// blocks.
final class AddressList {
    private static final int BLOCKS_PER_PAGE_MAX = 1024;
    private static final int HEADER_BYTES = 8;
    private static final int CAPACITY_OFFSET = 4;
    private static final int PAGES_OFFSET = 8;
    private static final int PAGE_STARTS_OFFSET = 16;
    private static final int PAGED_HEADER_BYTES = 24;

    private AddressList() {}

    static int count(long list) {
        return list == 0 ? 0 : Memory.getInt(list);
    }

    static long at(long list, int index) {
        return Memory.getLong(cellAddress(list, index));
    }

    /// Inserts a block at an index from 0 to [#count(long)].
    static long insert(SlabCache cache, long list, int index, long block) {
        if (!isPaged(list) && count(list) < BLOCKS_PER_PAGE_MAX) {
            return insertValue(cache, list, index, block);
        }
        long paged = isPaged(list) ? list : createPaged(cache, list);
        int page = pageOf(paged, index);
        if (count(page(paged, page)) == BLOCKS_PER_PAGE_MAX) {
            splitPage(cache, paged, page);
            page = pageOf(paged, index);
        }
        setPage(paged, page, insertValue(cache, page(paged, page), index - pageStartIndex(paged, page), block));
        addToCounts(paged, page, 1);
        return paged;
    }

    /// Removes the block at an index, without freeing it.
    static long remove(SlabCache cache, long list, int index) {
        if (count(list) == 1) {
            free(cache, list);
            return 0;
        }
        if (!isPaged(list)) {
            removeValue(list, index);
            return list;
        }
        int page = pageOf(list, index);
        long array = page(list, page);
        removeValue(array, index - pageStartIndex(list, page));
        addToCounts(list, page, -1);
        if (count(array) == 0) {
            free(cache, array);
            removeValue(pages(list), page);
            removeValue(pageStartIndexes(list), page);
        }
        return list;
    }

    /// Moves a list without its pages and blocks, if it is in a region that is being emptied.
    static long defrag(BlockMover mover, long list) {
        if (!isPaged(list)) {
            return list == 0 ? 0 : mover.moveIfEvacuating(list, bytes(list));
        }
        Memory.putLong(list + PAGES_OFFSET, defrag(mover, pages(list)));
        Memory.putLong(list + PAGE_STARTS_OFFSET, defrag(mover, pageStartIndexes(list)));
        return mover.moveIfEvacuating(list, PAGED_HEADER_BYTES);
    }

    /// Like [#defrag(BlockMover, long)], for the block at an index and its page. Returns the address of the block.
    static long defragBlock(BlockMover mover, long list, int index, long blockBytes) {
        if (isPaged(list)) {
            int page = pageOf(list, index);
            setPage(list, page, defrag(mover, page(list, page)));
        }
        long moved = mover.moveIfEvacuating(at(list, index), blockBytes);
        Memory.putLong(cellAddress(list, index), moved);
        return moved;
    }

    /// The size of a list, without its blocks.
    static long bytes(long list) {
        if (!isPaged(list)) {
            return list == 0 ? 0 : SizeClass.roundUpToBlockBytes(arrayBytes(capacity(list)));
        }
        long bytes =
                SizeClass.roundUpToBlockBytes(PAGED_HEADER_BYTES) + bytes(pages(list)) + bytes(pageStartIndexes(list));
        for (int page = 0; page < count(pages(list)); page++) {
            bytes += bytes(page(list, page));
        }
        return bytes;
    }

    /// Frees a list, but not its blocks.
    static void free(SlabCache cache, long list) {
        if (isPaged(list)) {
            for (int page = 0; page < count(pages(list)); page++) {
                free(cache, page(list, page));
            }
            free(cache, pages(list));
            free(cache, pageStartIndexes(list));
            cache.free(list, PAGED_HEADER_BYTES);
        } else if (list != 0) {
            cache.free(list, arrayBytes(capacity(list)));
        }
    }

    private static long cellAddress(long list, int index) {
        if (!isPaged(list)) {
            return valueAddress(list, index);
        }
        int page = pageOf(list, index);
        return valueAddress(page(list, page), index - pageStartIndex(list, page));
    }

    private static boolean isPaged(long list) {
        return list != 0 && capacity(list) == 0;
    }

    private static long createPaged(SlabCache cache, long firstPage) {
        long paged = cache.allocate(PAGED_HEADER_BYTES);
        Memory.putInt(paged, count(firstPage));
        Memory.putInt(paged + CAPACITY_OFFSET, 0);
        Memory.putLong(paged + PAGES_OFFSET, insertValue(cache, 0, 0, firstPage));
        Memory.putLong(paged + PAGE_STARTS_OFFSET, insertValue(cache, 0, 0, 0));
        return paged;
    }

    private static long pages(long paged) {
        return Memory.getLong(paged + PAGES_OFFSET);
    }

    private static long pageStartIndexes(long paged) {
        return Memory.getLong(paged + PAGE_STARTS_OFFSET);
    }

    private static long page(long paged, int page) {
        return Memory.getLong(valueAddress(pages(paged), page));
    }

    private static void setPage(long paged, int page, long array) {
        Memory.putLong(valueAddress(pages(paged), page), array);
    }

    private static int pageStartIndex(long paged, int page) {
        return (int) Memory.getLong(valueAddress(pageStartIndexes(paged), page));
    }

    /// The number of the last page that starts at or before an index.
    private static int pageOf(long paged, int index) {
        int low = 0;
        int high = count(pages(paged)) - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (pageStartIndex(paged, middle) <= index) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    private static void addToCounts(long paged, int changedPage, int change) {
        Memory.putInt(paged, count(paged) + change);
        long starts = pageStartIndexes(paged);
        long end = valueAddress(starts, count(starts));
        for (long start = valueAddress(starts, changedPage + 1); start < end; start += Long.BYTES) {
            Memory.putLong(start, Memory.getLong(start) + change);
        }
    }

    private static void splitPage(SlabCache cache, long paged, int page) {
        long full = page(paged, page);
        int half = BLOCKS_PER_PAGE_MAX / 2;
        setPage(paged, page, copyArrayRange(cache, full, 0, half, half));
        Memory.putLong(
                paged + PAGES_OFFSET,
                insertValue(cache, pages(paged), page + 1, copyArrayRange(cache, full, half, half, half)));
        Memory.putLong(
                paged + PAGE_STARTS_OFFSET,
                insertValue(cache, pageStartIndexes(paged), page + 1, pageStartIndex(paged, page) + (long) half));
        free(cache, full);
    }

    /// The address of a value in an array.
    private static long valueAddress(long array, int index) {
        return array + arrayBytes(index);
    }

    private static long arrayBytes(int capacity) {
        return HEADER_BYTES + (long) Long.BYTES * capacity;
    }

    private static int capacity(long array) {
        return array == 0 ? 0 : Memory.getInt(array + CAPACITY_OFFSET);
    }

    private static long insertValue(SlabCache cache, long array, int index, long value) {
        int count = count(array);
        long grown = array;
        if (count == capacity(array)) {
            grown = copyArrayRange(cache, array, 0, count, Math.max(1, count + Math.ceilDiv(count, 2)));
            free(cache, array);
        }
        Memory.move(valueAddress(grown, index), valueAddress(grown, index + 1), (long) Long.BYTES * (count - index));
        Memory.putLong(valueAddress(grown, index), value);
        Memory.putInt(grown, count + 1);
        return grown;
    }

    private static void removeValue(long array, int index) {
        int count = count(array) - 1;
        Memory.move(valueAddress(array, index + 1), valueAddress(array, index), (long) Long.BYTES * (count - index));
        Memory.putInt(array, count);
    }

    private static long copyArrayRange(SlabCache cache, long array, int from, int count, int capacity) {
        long copy = cache.allocate(arrayBytes(capacity));
        Memory.putInt(copy, count);
        Memory.putInt(copy + CAPACITY_OFFSET, capacity);
        if (count > 0) {
            Memory.copy(valueAddress(array, from), valueAddress(copy, 0), (long) Long.BYTES * count);
        }
        return copy;
    }
}
