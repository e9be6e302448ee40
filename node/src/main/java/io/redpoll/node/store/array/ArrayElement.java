package io.redpoll.node.store.array;

import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// The value of an array's element, as an item of 8 bytes in the tree.
///
/// ```
/// up to 7 bytes   2 × length + 1 (1) · the bytes (7)
/// longer          the address of a block, which is even: length (4) · the bytes
/// ```
final class ArrayElement {
    /// The empty string, which owns no block.
    static final long EMPTY = 1;

    private static final int INLINE_BYTES_MAX = 7;

    private ArrayElement() {}

    /// Returns an item with a copy of the value.
    static long create(SlabCache cache, Slice value) {
        if (value.length() > INLINE_BYTES_MAX) {
            long block = cache.allocate(Integer.BYTES + value.length());
            Memory.putInt(block, value.length());
            Memory.copy(value.address(), block + Integer.BYTES, value.length());
            return block;
        }
        long item = 2L * value.length() + 1;
        for (int i = 0; i < value.length(); i++) {
            item |= (value.at(i) & 0xffL) << (Byte.SIZE * (i + 1));
        }
        return item;
    }

    /// Points the slice to the value of the item that is stored at an address.
    static Slice read(long itemAddress, Slice into) {
        long item = Memory.getLong(itemAddress);
        return hasBlock(item)
                ? into.point(item + Integer.BYTES, Memory.getInt(item))
                : into.point(itemAddress + 1, (int) (item & 0xff) >>> 1);
    }

    static boolean hasBlock(long item) {
        return (item & 1) == 0;
    }

    /// The memory of an item's block; 0 if it has none.
    static long blockBytes(long item) {
        return hasBlock(item) ? blockBytesFor(Memory.getInt(item)) : 0;
    }

    /// Like [#blockBytes(long)], for a value of this length.
    static long blockBytesFor(int length) {
        return length > INLINE_BYTES_MAX ? SizeClass.roundUpToBlockBytes(Integer.BYTES + length) : 0;
    }

    static void free(SlabCache cache, long item) {
        if (hasBlock(item)) {
            cache.free(item, blockBytes(item));
        }
    }
}
