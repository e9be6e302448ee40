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

    static int count(long listAddress) {
        return listAddress == 0 ? 0 : Memory.getInt(listAddress);
    }

    static long at(long listAddress, int index) {
        return Memory.getLong(cellAddress(listAddress, index));
    }

    /// Inserts a block at an index from 0 to [#count(long)].
    static long insert(SlabCache cache, long listAddress, int index, long blockAddress) {
        if (!isPaged(listAddress) && count(listAddress) < BLOCKS_PER_PAGE_MAX) {
            return insertValue(cache, listAddress, index, blockAddress);
        }
        long pagedListAddress = isPaged(listAddress) ? listAddress : createPaged(cache, listAddress);
        int pageIndex = pageIndexOf(pagedListAddress, index);
        if (count(pageIndex(pagedListAddress, pageIndex)) == BLOCKS_PER_PAGE_MAX) {
            splitPage(cache, pagedListAddress, pageIndex);
            pageIndex = pageIndexOf(pagedListAddress, index);
        }
        setPage(
                pagedListAddress,
                pageIndex,
                insertValue(
                        cache,
                        pageIndex(pagedListAddress, pageIndex),
                        index - pageStartIndex(pagedListAddress, pageIndex),
                        blockAddress));
        addToCounts(pagedListAddress, pageIndex, 1);
        return pagedListAddress;
    }

    /// Removes the block at an index, without freeing it.
    static long remove(SlabCache cache, long listAddress, int index) {
        if (count(listAddress) == 1) {
            free(cache, listAddress);
            return 0;
        }
        if (!isPaged(listAddress)) {
            removeValue(listAddress, index);
            return listAddress;
        }
        int pageIndex = pageIndexOf(listAddress, index);
        long arrayAddress = pageIndex(listAddress, pageIndex);
        removeValue(arrayAddress, index - pageStartIndex(listAddress, pageIndex));
        addToCounts(listAddress, pageIndex, -1);
        if (count(arrayAddress) == 0) {
            free(cache, arrayAddress);
            removeValue(pageTableAddress(listAddress), pageIndex);
            removeValue(pageStartIndexes(listAddress), pageIndex);
        }
        return listAddress;
    }

    /// Moves a list without its pages and blocks, if it is in a region that is being emptied.
    static long defrag(BlockMover mover, long listAddress) {
        if (!isPaged(listAddress)) {
            return listAddress == 0 ? 0 : mover.moveIfEvacuating(listAddress, bytes(listAddress));
        }
        Memory.putLong(listAddress + PAGES_OFFSET, defrag(mover, pageTableAddress(listAddress)));
        Memory.putLong(listAddress + PAGE_STARTS_OFFSET, defrag(mover, pageStartIndexes(listAddress)));
        return mover.moveIfEvacuating(listAddress, PAGED_HEADER_BYTES);
    }

    /// Like [#defrag(BlockMover, long)], for the block at an index and its page. Returns the address of the block.
    static long defragBlock(BlockMover mover, long listAddress, int index, long blockBytes) {
        if (isPaged(listAddress)) {
            int pageIndex = pageIndexOf(listAddress, index);
            setPage(listAddress, pageIndex, defrag(mover, pageIndex(listAddress, pageIndex)));
        }
        long newBlockAddress = mover.moveIfEvacuating(at(listAddress, index), blockBytes);
        Memory.putLong(cellAddress(listAddress, index), newBlockAddress);
        return newBlockAddress;
    }

    /// The size of a list, without its blocks.
    static long bytes(long listAddress) {
        if (!isPaged(listAddress)) {
            return listAddress == 0 ? 0 : SizeClass.roundUpToBlockBytes(arrayBytes(capacity(listAddress)));
        }
        long bytes = SizeClass.roundUpToBlockBytes(PAGED_HEADER_BYTES)
                + bytes(pageTableAddress(listAddress))
                + bytes(pageStartIndexes(listAddress));
        for (int page = 0; page < count(pageTableAddress(listAddress)); page++) {
            bytes += bytes(pageIndex(listAddress, page));
        }
        return bytes;
    }

    /// Frees a list, but not its blocks.
    static void free(SlabCache cache, long listAddress) {
        if (isPaged(listAddress)) {
            for (int page = 0; page < count(pageTableAddress(listAddress)); page++) {
                free(cache, pageIndex(listAddress, page));
            }
            free(cache, pageTableAddress(listAddress));
            free(cache, pageStartIndexes(listAddress));
            cache.free(listAddress, PAGED_HEADER_BYTES);
        } else if (listAddress != 0) {
            cache.free(listAddress, arrayBytes(capacity(listAddress)));
        }
    }

    private static long cellAddress(long listAddress, int index) {
        if (!isPaged(listAddress)) {
            return valueAddress(listAddress, index);
        }
        int pageIndex = pageIndexOf(listAddress, index);
        return valueAddress(pageIndex(listAddress, pageIndex), index - pageStartIndex(listAddress, pageIndex));
    }

    private static boolean isPaged(long listAddress) {
        return listAddress != 0 && capacity(listAddress) == 0;
    }

    private static long createPaged(SlabCache cache, long firstPage) {
        long pagedListAddress = cache.allocate(PAGED_HEADER_BYTES);
        Memory.putInt(pagedListAddress, count(firstPage));
        Memory.putInt(pagedListAddress + CAPACITY_OFFSET, 0);
        Memory.putLong(pagedListAddress + PAGES_OFFSET, insertValue(cache, 0, 0, firstPage));
        Memory.putLong(pagedListAddress + PAGE_STARTS_OFFSET, insertValue(cache, 0, 0, 0));
        return pagedListAddress;
    }

    private static long pageTableAddress(long pagedListAddress) {
        return Memory.getLong(pagedListAddress + PAGES_OFFSET);
    }

    private static long pageStartIndexes(long pagedListAddress) {
        return Memory.getLong(pagedListAddress + PAGE_STARTS_OFFSET);
    }

    private static long pageIndex(long pagedListAddress, int page) {
        return Memory.getLong(valueAddress(pageTableAddress(pagedListAddress), page));
    }

    private static void setPage(long pagedListAddress, int pageIndex, long arrayAddress) {
        Memory.putLong(valueAddress(pageTableAddress(pagedListAddress), pageIndex), arrayAddress);
    }

    private static int pageStartIndex(long pagedListAddress, int pageIndex) {
        return (int) Memory.getLong(valueAddress(pageStartIndexes(pagedListAddress), pageIndex));
    }

    /// The number of the last page that starts at or before an index.
    private static int pageIndexOf(long pagedListAddress, int index) {
        int low = 0;
        int high = count(pageTableAddress(pagedListAddress)) - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (pageStartIndex(pagedListAddress, middle) <= index) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    private static void addToCounts(long pagedListAddress, int changedPage, int countDelta) {
        Memory.putInt(pagedListAddress, count(pagedListAddress) + countDelta);
        long startIndexesAddress = pageStartIndexes(pagedListAddress);
        long end = valueAddress(startIndexesAddress, count(startIndexesAddress));
        for (long start = valueAddress(startIndexesAddress, changedPage + 1); start < end; start += Long.BYTES) {
            Memory.putLong(start, Memory.getLong(start) + countDelta);
        }
    }

    private static void splitPage(SlabCache cache, long pagedListAddress, int pageIndex) {
        long fullPageAddress = pageIndex(pagedListAddress, pageIndex);
        int half = BLOCKS_PER_PAGE_MAX / 2;
        setPage(pagedListAddress, pageIndex, copyArrayRange(cache, fullPageAddress, 0, half, half));
        Memory.putLong(
                pagedListAddress + PAGES_OFFSET,
                insertValue(
                        cache,
                        pageTableAddress(pagedListAddress),
                        pageIndex + 1,
                        copyArrayRange(cache, fullPageAddress, half, half, half)));
        Memory.putLong(
                pagedListAddress + PAGE_STARTS_OFFSET,
                insertValue(
                        cache,
                        pageStartIndexes(pagedListAddress),
                        pageIndex + 1,
                        pageStartIndex(pagedListAddress, pageIndex) + (long) half));
        free(cache, fullPageAddress);
    }

    /// The address of a value in an array.
    private static long valueAddress(long arrayAddress, int index) {
        return arrayAddress + arrayBytes(index);
    }

    private static long arrayBytes(int capacity) {
        return HEADER_BYTES + (long) Long.BYTES * capacity;
    }

    private static int capacity(long arrayAddress) {
        return arrayAddress == 0 ? 0 : Memory.getInt(arrayAddress + CAPACITY_OFFSET);
    }

    private static long insertValue(SlabCache cache, long arrayAddress, int index, long value) {
        int count = count(arrayAddress);
        long targetArrayAddress = arrayAddress;
        if (count == capacity(arrayAddress)) {
            targetArrayAddress =
                    copyArrayRange(cache, arrayAddress, 0, count, Math.max(1, count + Math.ceilDiv(count, 2)));
            free(cache, arrayAddress);
        }
        Memory.move(
                valueAddress(targetArrayAddress, index),
                valueAddress(targetArrayAddress, index + 1),
                (long) Long.BYTES * (count - index));
        Memory.putLong(valueAddress(targetArrayAddress, index), value);
        Memory.putInt(targetArrayAddress, count + 1);
        return targetArrayAddress;
    }

    private static void removeValue(long arrayAddress, int index) {
        int count = count(arrayAddress) - 1;
        Memory.move(
                valueAddress(arrayAddress, index + 1),
                valueAddress(arrayAddress, index),
                (long) Long.BYTES * (count - index));
        Memory.putInt(arrayAddress, count);
    }

    private static long copyArrayRange(SlabCache cache, long arrayAddress, int firstIndex, int count, int capacity) {
        long copy = cache.allocate(arrayBytes(capacity));
        Memory.putInt(copy, count);
        Memory.putInt(copy + CAPACITY_OFFSET, capacity);
        if (count > 0) {
            Memory.copy(valueAddress(arrayAddress, firstIndex), valueAddress(copy, 0), (long) Long.BYTES * count);
        }
        return copy;
    }
}
