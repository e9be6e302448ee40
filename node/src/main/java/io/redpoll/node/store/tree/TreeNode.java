package io.redpoll.node.store.tree;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;

/// One block of a [CountedTree]: a leaf with entries, or an inner node with references to its children. This class
/// defines the layout; the tree decides when nodes are split, merged or removed.
///
/// ```
/// node      0  long   the next leaf, or 0; inner nodes have no neighbours
///           8  long   the leaf before, or 0
///          16  short  entries
///          18  short  entries that the block has room for
///          20  byte   level: 0 a leaf
///          21  byte   bytes of a key: 8 or 16
///          24         entries
/// entry    key (8 or 16) · item (8)
///          in inner nodes those of the first entry below, and then: address of the child (8) · entries below it (8)
/// ```
///
/// A block takes 1 KiB. Only a root that is a leaf has less room if it has few entries.
final class TreeNode {
    private static final int NODE_BYTES = 1024;
    private static final int ITEM_BYTES = 8;
    private static final int CHILD_REFERENCE_BYTES = 16;

    private static final int NEXT_LEAF_OFFSET = 0;
    private static final int PREVIOUS_LEAF_OFFSET = 8;
    private static final int COUNT_OFFSET = 16;
    private static final int CAPACITY_OFFSET = 18;
    private static final int LEVEL_OFFSET = 20;
    private static final int KEY_BYTES_OFFSET = 21;
    private static final int HEADER_BYTES = 24;

    private TreeNode() {}

    /// The most entries in a node.
    static int capacityMax(int level, int keyBytes) {
        return (NODE_BYTES - HEADER_BYTES) / entryBytes(level, keyBytes);
    }

    /// The capacity of a root leaf with `count` entries, rounded up to fill a block of memory.
    static int rootLeafCapacityFor(int count, int keyBytes) {
        int entryBytes = entryBytes(0, keyBytes);
        long bytes = SizeClass.roundUpToBlockBytes(HEADER_BYTES + (long) count * entryBytes);
        return (int) Math.min((bytes - HEADER_BYTES) / entryBytes, capacityMax(0, keyBytes));
    }

    /// Creates a node without entries and neighbours.
    static long create(SlabCache cache, int level, int keyBytes, int capacity) {
        long node = cache.allocate(bytesForCapacity(level, keyBytes, capacity));
        Memory.putLong(node + NEXT_LEAF_OFFSET, 0);
        Memory.putLong(node + PREVIOUS_LEAF_OFFSET, 0);
        Memory.putShort(node + COUNT_OFFSET, (short) 0);
        Memory.putShort(node + CAPACITY_OFFSET, (short) capacity);
        Memory.putByte(node + LEVEL_OFFSET, (byte) level);
        Memory.putByte(node + KEY_BYTES_OFFSET, (byte) keyBytes);
        return node;
    }

    static void free(SlabCache cache, long node) {
        cache.free(node, allocatedBytes(node));
    }

    /// The allocated size of the node in bytes.
    static long allocatedBytes(long node) {
        return bytesForCapacity(level(node), keyBytes(node), capacity(node));
    }

    static int count(long node) {
        return Memory.getShort(node + COUNT_OFFSET);
    }

    static void setCount(long node, int count) {
        Memory.putShort(node + COUNT_OFFSET, (short) count);
    }

    static int capacity(long node) {
        return Memory.getShort(node + CAPACITY_OFFSET);
    }

    static int level(long node) {
        return Memory.getByte(node + LEVEL_OFFSET);
    }

    static int keyBytes(long node) {
        return Memory.getByte(node + KEY_BYTES_OFFSET);
    }

    static int entryBytes(long node) {
        return entryBytes(level(node), keyBytes(node));
    }

    static long entryAddress(long node, int index) {
        return node + HEADER_BYTES + (long) index * entryBytes(node);
    }

    /// The address of an inner node's child.
    static long childAddress(long node, int index) {
        return Memory.getLong(entryAddress(node, index) + keyBytes(node) + ITEM_BYTES);
    }

    /// Moves an inner node's child to another block, and returns its new address.
    static long relocateChild(BlockMover mover, long node, int index) {
        long child = childAddress(node, index);
        long newChildAddress = mover.moveIfEvacuating(child, allocatedBytes(child));
        if (newChildAddress != child) {
            Memory.putLong(entryAddress(node, index) + keyBytes(node) + ITEM_BYTES, newChildAddress);
            if (next(newChildAddress) != 0) {
                Memory.putLong(next(newChildAddress) + PREVIOUS_LEAF_OFFSET, newChildAddress);
            }
            if (previous(newChildAddress) != 0) {
                Memory.putLong(previous(newChildAddress) + NEXT_LEAF_OFFSET, newChildAddress);
            }
        }
        return newChildAddress;
    }

    /// Number of entries below a child of an inner node.
    static long subtreeEntryCount(long node, int index) {
        return Memory.getLong(entryAddress(node, index) + keyBytes(node) + ITEM_BYTES + 8);
    }

    /// Number of entries in and below a node.
    static long totalEntries(long node) {
        int count = count(node);
        if (level(node) == 0) {
            return count;
        }
        long total = 0;
        for (int i = 0; i < count; i++) {
            total += subtreeEntryCount(node, i);
        }
        return total;
    }

    static void addToSubtreeEntryCount(long node, int index, long countDelta) {
        long address = entryAddress(node, index) + keyBytes(node) + ITEM_BYTES + 8;
        Memory.putLong(address, Memory.getLong(address) + countDelta);
    }

    /// Updates an inner node's entry after a change of its child.
    static void updateChildEntry(long node, int index, long child) {
        copyFirstEntryOfChild(node, index, child);
        long address = entryAddress(node, index) + keyBytes(node) + ITEM_BYTES;
        Memory.putLong(address, child);
        Memory.putLong(address + 8, totalEntries(child));
    }

    /// Updates an inner node's entry with the first entry of its child.
    static void copyFirstEntryOfChild(long node, int index, long child) {
        Memory.copy(entryAddress(child, 0), entryAddress(node, index), keyBytes(node) + ITEM_BYTES);
    }

    /// Makes room for one entry, which the caller must write.
    static void insertGap(long node, int index) {
        int count = count(node);
        long address = entryAddress(node, index);
        long bytes = (long) (count - index) * entryBytes(node);
        if (bytes > 0) {
            Memory.move(address, address + entryBytes(node), bytes);
        }
        setCount(node, count + 1);
    }

    /// Removes `removedCount` entries.
    static void removeEntries(long node, int index, int removedCount) {
        int count = count(node);
        long bytes = (long) (count - index - removedCount) * entryBytes(node);
        if (bytes > 0) {
            Memory.move(entryAddress(node, index + removedCount), entryAddress(node, index), bytes);
        }
        setCount(node, count - removedCount);
    }

    /// Moves the last `movedCount` entries of a node to the front of its right neighbour.
    static void moveEntriesRight(long left, long right, int movedCount) {
        int rightCount = count(right);
        int leftCount = count(left) - movedCount;
        if (rightCount > 0) {
            Memory.move(entryAddress(right, 0), entryAddress(right, movedCount), (long) rightCount * entryBytes(right));
        }
        Memory.copy(entryAddress(left, leftCount), entryAddress(right, 0), (long) movedCount * entryBytes(right));
        setCount(left, leftCount);
        setCount(right, rightCount + movedCount);
    }

    /// Moves the first `movedCount` entries of a node to the end of its left neighbour.
    static void moveEntriesLeft(long left, long right, int movedCount) {
        int leftCount = count(left);
        Memory.copy(entryAddress(right, 0), entryAddress(left, leftCount), (long) movedCount * entryBytes(left));
        setCount(left, leftCount + movedCount);
        removeEntries(right, 0, movedCount);
    }

    static long next(long leaf) {
        return Memory.getLong(leaf + NEXT_LEAF_OFFSET);
    }

    static long previous(long leaf) {
        return Memory.getLong(leaf + PREVIOUS_LEAF_OFFSET);
    }

    /// Links a new leaf after another one.
    static void linkAfter(long leaf, long newLeafAddress) {
        long nextLeafAddress = next(leaf);
        Memory.putLong(newLeafAddress + NEXT_LEAF_OFFSET, nextLeafAddress);
        Memory.putLong(newLeafAddress + PREVIOUS_LEAF_OFFSET, leaf);
        Memory.putLong(leaf + NEXT_LEAF_OFFSET, newLeafAddress);
        if (nextLeafAddress != 0) {
            Memory.putLong(nextLeafAddress + PREVIOUS_LEAF_OFFSET, newLeafAddress);
        }
    }

    static void unlink(long leaf) {
        long nextLeafAddress = next(leaf);
        long previousLeafAddress = previous(leaf);
        if (previousLeafAddress != 0) {
            Memory.putLong(previousLeafAddress + NEXT_LEAF_OFFSET, nextLeafAddress);
        }
        if (nextLeafAddress != 0) {
            Memory.putLong(nextLeafAddress + PREVIOUS_LEAF_OFFSET, previousLeafAddress);
        }
    }

    private static int entryBytes(int level, int keyBytes) {
        return keyBytes + ITEM_BYTES + (level == 0 ? 0 : CHILD_REFERENCE_BYTES);
    }

    private static long bytesForCapacity(int level, int keyBytes, int capacity) {
        return HEADER_BYTES + (long) capacity * entryBytes(level, keyBytes);
    }
}
