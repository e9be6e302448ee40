package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;

/// A packed set of whole numbers in ascending order, all with as many bytes as the widest one needs.
///
/// The bytes are those of Redis's intset, so that small sets can be copied to and from its files unchanged:
///
/// ```
/// 4  bytes of each number: 2, 4 or 8
/// 4  how many there are
///    the numbers, the least first
/// ```
///
/// The caller owns the block. It must enlarge the block before a number is added, and can shrink it after one was
/// removed.
final class Intset {
    private static final int HEADER_BYTES = 8;

    private Intset() {}

    /// Writes an empty set.
    static void create(long intsetAddress) {
        Memory.putInt(intsetAddress, 2);
        Memory.putInt(intsetAddress + 4, 0);
    }

    static int count(long intsetAddress) {
        return Memory.getInt(intsetAddress + 4);
    }

    /// Size of the whole block in bytes.
    static long bytes(long intsetAddress) {
        return bytes(elementBytes(intsetAddress), count(intsetAddress));
    }

    /// Size of an empty block in bytes.
    static int emptyBytes() {
        return HEADER_BYTES;
    }

    /// Size of the block after adding a number that it does not contain.
    static long bytesAfterAdding(long intsetAddress, long number) {
        return bytes(Math.max(elementBytes(intsetAddress), elementBytesFor(number)), count(intsetAddress) + 1);
    }

    private static long bytes(int width, int count) {
        return HEADER_BYTES + (long) width * count;
    }

    private static int elementBytes(long intsetAddress) {
        return Memory.getInt(intsetAddress);
    }

    private static int elementBytesFor(long number) {
        if (number == (short) number) {
            return 2;
        }
        return number == (int) number ? 4 : 8;
    }

    /// The number at an index from 0, in ascending order.
    static long at(long intsetAddress, int index) {
        return get(intsetAddress, elementBytes(intsetAddress), index);
    }

    private static long get(long intsetAddress, int width, int index) {
        long address = intsetAddress + HEADER_BYTES + (long) width * index;
        return switch (width) {
            case 2 -> Memory.getShort(address);
            case 4 -> Memory.getInt(address);
            default -> Memory.getLong(address);
        };
    }

    private static void put(long intsetAddress, int width, int index, long number) {
        long address = intsetAddress + HEADER_BYTES + (long) width * index;
        switch (width) {
            case 2 -> Memory.putShort(address, (short) number);
            case 4 -> Memory.putInt(address, (int) number);
            default -> Memory.putLong(address, number);
        }
    }

    static boolean has(long intsetAddress, long number) {
        return binarySearch(intsetAddress, number) >= 0;
    }

    /// The index of the number; if it is missing, −1 minus the index at which to insert it.
    static int binarySearch(long intsetAddress, long number) {
        int low = 0;
        int high = count(intsetAddress) - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int comparison = Long.compare(at(intsetAddress, middle), number);
            if (comparison == 0) {
                return middle;
            }
            if (comparison < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1 - low;
    }

    /// Adds a number that is not in the set. The block must be at least [#bytesAfterAdding(long, long)] bytes
    /// long.
    static void add(long intsetAddress, long number) {
        int oldWidth = elementBytes(intsetAddress);
        int width = Math.max(oldWidth, elementBytesFor(number));
        int count = count(intsetAddress);
        int insertionIndex = -1 - binarySearch(intsetAddress, number);
        if (width == oldWidth) {
            long address = intsetAddress + HEADER_BYTES + (long) width * insertionIndex;
            Memory.move(address, address + width, (long) width * (count - insertionIndex));
        } else {
            // From the end, so that no number is overwritten before it was read.
            for (int i = count - 1; i >= 0; i--) {
                put(intsetAddress, width, i >= insertionIndex ? i + 1 : i, get(intsetAddress, oldWidth, i));
            }
            Memory.putInt(intsetAddress, width);
        }
        put(intsetAddress, width, insertionIndex, number);
        Memory.putInt(intsetAddress + 4, count + 1);
    }

    /// Removes the number at an index.
    static void removeAt(long intsetAddress, int index) {
        int width = elementBytes(intsetAddress);
        int count = count(intsetAddress);
        long address = intsetAddress + HEADER_BYTES + (long) width * index;
        Memory.move(address + width, address, (long) width * (count - 1 - index));
        Memory.putInt(intsetAddress + 4, count - 1);
    }
}
