package io.redpoll.node.store.tree;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;

/// An off-heap B+tree whose entries can be found by key and by rank, because inner nodes store the number of entries
/// below them. An entry is a key of 8 or 16 bytes and an item of 8.
///
/// A tree is identified by its root, a `long` that the caller stores; it is 0 for an empty tree. Methods that change a
/// tree return its new root. One thread uses this object for any number of trees with keys of the same size. It must
/// hold the slot lock of the tree.
///
/// Keys are compared as unsigned numbers. Keys of 16 bytes are unique. Keys of 8 bytes may be equal; such entries are
/// ordered by their items with [#compareItems(long, long)], which a subclass may override. Key and item together must
/// be unique.
///
/// Entries added in ascending or descending order fill the leaves completely; entries added at random fill about two
/// thirds. A node that is less than a third full is merged with a neighbour or takes entries from it. No method except
/// [#free(SlabCache, long)] and [#allocatedBytes(long)] takes longer than logarithmic time, or allocates on the heap.
public class CountedTree {
    /// The result of a search that finds no item.
    public static final long NO_ITEM = 0;

    private static final int DEPTH_MAX = 32;

    /// How entries whose key equals the search key are ordered relative to the search target.
    private enum Tie {
        BEHIND,
        BEFORE,
        BY_ITEM
    }

    private final SlabCache cache;
    private final int keyBytes;
    private final int leafCapacity;
    private final int innerCapacity;

    // The key and item that are being searched for.
    private long soughtKeyHigh;
    private long soughtKeyLow;
    private long soughtItem;
    private Tie tieOrder = Tie.BY_ITEM;

    // The path of the last descent: its nodes, and the index in each of them.
    private final long[] pathNodes = new long[DEPTH_MAX];
    private final int[] pathChildIndexes = new int[DEPTH_MAX];
    private int pathDepth;
    private long foundLeafAddress;
    private int indexInLeaf;

    private long removedItem;
    private long rankAfterDefragmentedLeaf;

    /// @param keyBytes 8 or 16
    public CountedTree(SlabCache cache, int keyBytes) {
        this.cache = cache;
        this.keyBytes = keyBytes;
        this.leafCapacity = TreeNode.capacityMax(0, keyBytes);
        this.innerCapacity = TreeNode.capacityMax(1, keyBytes);
    }

    /// How an entry's item compares with the sought item, if their keys of 8 bytes are equal: negative, 0 or
    /// positive. By default items are unsigned numbers.
    protected int compareItems(long item, long otherItem) {
        return Long.compareUnsigned(item, otherItem);
    }

    /// Number of entries.
    public static long count(long root) {
        return root == 0 ? 0 : TreeNode.totalEntries(root);
    }

    /// Adds an entry that does not exist yet.
    ///
    /// @param keyLow 0 if keys have 8 bytes
    /// @return the new root
    public long insert(long root, long keyHigh, long keyLow, long item) {
        if (root == 0) {
            long newNodeAddress = TreeNode.create(cache, 0, keyBytes, TreeNode.rootLeafCapacityFor(1, keyBytes));
            TreeNode.setCount(newNodeAddress, 1);
            writeEntry(newNodeAddress, 0, keyHigh, keyLow, item);
            return newNodeAddress;
        }
        setSearchTarget(keyHigh, keyLow, Tie.BY_ITEM, item);
        descendToTarget(root);
        assert !isTargetFound() : "an entry was added twice";
        if (TreeNode.count(foundLeafAddress) == TreeNode.capacity(foundLeafAddress)) {
            if (TreeNode.capacity(foundLeafAddress) == leafCapacity) {
                return insertWithSplit(root, item);
            }
            int count = TreeNode.count(foundLeafAddress);
            foundLeafAddress = resizeRootLeaf(foundLeafAddress, count + 1 + (count >>> 1));
        }
        TreeNode.insertGap(foundLeafAddress, indexInLeaf);
        writeEntry(foundLeafAddress, indexInLeaf, keyHigh, keyLow, item);
        if (pathDepth == 0) {
            return foundLeafAddress;
        }
        boolean isFirstInNode = indexInLeaf == 0;
        for (int d = pathDepth - 1; d >= 0; d--) {
            TreeNode.addToSubtreeEntryCount(pathNodes[d], pathChildIndexes[d], 1);
            if (isFirstInNode) {
                TreeNode.copyFirstEntryOfChild(
                        pathNodes[d], pathChildIndexes[d], d == pathDepth - 1 ? foundLeafAddress : pathNodes[d + 1]);
                isFirstInNode = pathChildIndexes[d] == 0;
            }
        }
        return root;
    }

    /// Removes an entry if it exists; [#removedItem()] then returns its item.
    ///
    /// @param item the item, or another value that [#compareItems(long, long)] accepts; ignored for keys of 16
    ///     bytes
    /// @return the new root
    public long remove(long root, long keyHigh, long keyLow, long item) {
        removedItem = NO_ITEM;
        if (root == 0) {
            return 0;
        }
        setSearchTarget(keyHigh, keyLow, Tie.BY_ITEM, item);
        descendToTarget(root);
        if (!isTargetFound()) {
            return root;
        }
        removedItem = item(foundLeafAddress, indexInLeaf);
        return removeEntries(root, 1);
    }

    /// Moves the nodes on the path to the entry at a rank, if they are in regions that are being emptied.
    ///
    /// @return the new root; [#rankAfterDefragmentedLeaf()] then returns the first rank of the next leaf
    public long defragmentPathToRank(BlockMover mover, long root, long rank) {
        long newRootAddress = mover.moveIfEvacuating(root, TreeNode.allocatedBytes(root));
        long node = newRootAddress;
        long remainingRank = rank;
        while (TreeNode.level(node) > 0) {
            int childIndex = 0;
            long childEntryCount = TreeNode.subtreeEntryCount(node, 0);
            while (remainingRank >= childEntryCount) {
                remainingRank -= childEntryCount;
                childEntryCount = TreeNode.subtreeEntryCount(node, ++childIndex);
            }
            node = TreeNode.relocateChild(mover, node, childIndex);
        }
        rankAfterDefragmentedLeaf = rank - remainingRank + TreeNode.count(node);
        return newRootAddress;
    }

    /// The rank after the leaf that [#defragmentPathToRank(BlockMover, long, long)] has reached.
    public long rankAfterDefragmentedLeaf() {
        return rankAfterDefragmentedLeaf;
    }

    /// The item of the entry that [#remove(long, long, long, long)] removed, or [#NO_ITEM].
    public long removedItem() {
        return removedItem;
    }

    /// Removes `count` entries from a rank on, all of which must exist. The time depends on the number of leaves, not
    /// of entries.
    ///
    /// @return the new root
    public long removeRange(long root, long rank, long count) {
        long remainingCount = count;
        long newRootAddress = root;
        while (remainingCount > 0) {
            descendToRank(newRootAddress, rank);
            int removedFromLeaf = (int) Math.min(remainingCount, TreeNode.count(foundLeafAddress) - indexInLeaf);
            newRootAddress = removeEntries(newRootAddress, removedFromLeaf);
            remainingCount -= removedFromLeaf;
        }
        return newRootAddress;
    }

    /// Replaces the item of an existing entry by one with the same order. The old item must still be valid for
    /// comparisons.
    public void replaceItem(long root, long keyHigh, long keyLow, long item, long replacement) {
        setSearchTarget(keyHigh, keyLow, Tie.BY_ITEM, item);
        descendToTarget(root);
        assert isTargetFound() : "no entry to replace";
        Memory.putLong(TreeNode.entryAddress(foundLeafAddress, indexInLeaf) + keyBytes, replacement);
        boolean isFirstInNode = indexInLeaf == 0;
        for (int d = pathDepth - 1; d >= 0 && isFirstInNode; d--) {
            TreeNode.copyFirstEntryOfChild(
                    pathNodes[d], pathChildIndexes[d], d == pathDepth - 1 ? foundLeafAddress : pathNodes[d + 1]);
            isFirstInNode = pathChildIndexes[d] == 0;
        }
    }

    /// Moves the cursor to an entry or, if it does not exist, to the one that would follow it.
    ///
    /// @return whether it exists
    public boolean find(long root, long keyHigh, long keyLow, long item, TreeCursor cursor) {
        if (root == 0) {
            cursor.clear();
            return false;
        }
        setSearchTarget(keyHigh, keyLow, Tie.BY_ITEM, item);
        descendToTarget(root);
        cursor.moveToEntryOrNextLeaf(foundLeafAddress, indexInLeaf);
        return isTargetFound();
    }

    /// Goes to the first entry with the key or a greater one.
    public boolean seekAtLeast(long root, long keyHigh, long keyLow, TreeCursor cursor) {
        if (root == 0) {
            cursor.clear();
            return false;
        }
        setSearchTarget(keyHigh, keyLow, Tie.BEHIND, NO_ITEM);
        descendToTarget(root);
        return cursor.moveToEntryOrNextLeaf(foundLeafAddress, indexInLeaf);
    }

    /// Goes to the last entry with the key or a smaller one.
    public boolean seekAtMost(long root, long keyHigh, long keyLow, TreeCursor cursor) {
        if (root == 0) {
            cursor.clear();
            return false;
        }
        setSearchTarget(keyHigh, keyLow, Tie.BEFORE, NO_ITEM);
        descendToTarget(root);
        return cursor.moveToEntryOrPreviousLeaf(foundLeafAddress, indexInLeaf - 1);
    }

    /// Number of entries before an entry, which need not exist.
    public long rank(long root, long keyHigh, long keyLow, long item) {
        return rank(root, keyHigh, keyLow, Tie.BY_ITEM, item);
    }

    /// Number of entries with a smaller key.
    public long countBelow(long root, long keyHigh, long keyLow) {
        return rank(root, keyHigh, keyLow, Tie.BEHIND, NO_ITEM);
    }

    /// Number of entries with this key or a smaller one.
    public long countAtMost(long root, long keyHigh, long keyLow) {
        return rank(root, keyHigh, keyLow, Tie.BEFORE, NO_ITEM);
    }

    /// Moves the cursor to the entry with this rank, from 0.
    ///
    /// @return whether it exists
    public boolean seekRank(long root, long rank, TreeCursor cursor) {
        if (rank < 0 || rank >= count(root)) {
            cursor.clear();
            return false;
        }
        descendToRank(root, rank);
        return cursor.moveToEntryOrNextLeaf(foundLeafAddress, indexInLeaf);
    }

    public boolean seekFirst(long root, TreeCursor cursor) {
        return seekFirstEntry(root, cursor);
    }

    /// Like [#seekFirst(long, TreeCursor)], for callers without a tree object.
    public static boolean seekFirstEntry(long root, TreeCursor cursor) {
        if (root == 0) {
            cursor.clear();
            return false;
        }
        long node = root;
        while (TreeNode.level(node) > 0) {
            node = TreeNode.childAddress(node, 0);
        }
        return cursor.moveToEntryOrNextLeaf(node, 0);
    }

    public boolean seekLast(long root, TreeCursor cursor) {
        return seekRank(root, count(root) - 1, cursor);
    }

    /// Frees a tree's nodes. The caller must free the items first.
    public static void free(SlabCache cache, long root) {
        if (root == 0) {
            return;
        }
        if (TreeNode.level(root) > 0) {
            int count = TreeNode.count(root);
            for (int i = 0; i < count; i++) {
                free(cache, TreeNode.childAddress(root, i));
            }
        }
        TreeNode.free(cache, root);
    }

    /// The allocated size of a tree's nodes in bytes.
    public static long allocatedBytes(long root) {
        if (root == 0) {
            return 0;
        }
        long bytes = TreeNode.allocatedBytes(root);
        if (TreeNode.level(root) > 0) {
            int count = TreeNode.count(root);
            for (int i = 0; i < count; i++) {
                bytes += allocatedBytes(TreeNode.childAddress(root, i));
            }
        }
        return bytes;
    }

    private long rank(long root, long keyHigh, long keyLow, Tie tie, long item) {
        if (root == 0) {
            return 0;
        }
        setSearchTarget(keyHigh, keyLow, tie, item);
        descendToTarget(root);
        long rank = indexInLeaf;
        for (int d = 0; d < pathDepth; d++) {
            for (int i = 0; i < pathChildIndexes[d]; i++) {
                rank += TreeNode.subtreeEntryCount(pathNodes[d], i);
            }
        }
        return rank;
    }

    private void setSearchTarget(long keyHigh, long keyLow, Tie tie, long item) {
        this.soughtKeyHigh = keyHigh;
        this.soughtKeyLow = keyLow;
        this.tieOrder = tie;
        this.soughtItem = item;
    }

    /// Descends to the leaf that contains or would contain the search target, and finds the first entry in it that is
    /// not less than the target.
    private void descendToTarget(long root) {
        long node = root;
        pathDepth = 0;
        while (TreeNode.level(node) > 0) {
            int childIndex = Math.max(0, countBeforeTarget(node, true) - 1);
            pathNodes[pathDepth] = node;
            pathChildIndexes[pathDepth++] = childIndex;
            node = TreeNode.childAddress(node, childIndex);
        }
        foundLeafAddress = node;
        indexInLeaf = countBeforeTarget(node, false);
    }

    private void descendToRank(long root, long rank) {
        long node = root;
        long remainingRank = rank;
        pathDepth = 0;
        while (TreeNode.level(node) > 0) {
            int childIndex = 0;
            long childEntryCount = TreeNode.subtreeEntryCount(node, 0);
            while (remainingRank >= childEntryCount) {
                remainingRank -= childEntryCount;
                childEntryCount = TreeNode.subtreeEntryCount(node, ++childIndex);
            }
            pathNodes[pathDepth] = node;
            pathChildIndexes[pathDepth++] = childIndex;
            node = TreeNode.childAddress(node, childIndex);
        }
        foundLeafAddress = node;
        indexInLeaf = (int) remainingRank;
    }

    /// How many of a node's entries are less than the search target or, if `orEqual`, less than or equal to it.
    private int countBeforeTarget(long node, boolean orEqual) {
        int entryBytes = TreeNode.entryBytes(node);
        long firstEntryAddress = TreeNode.entryAddress(node, 0);
        int low = 0;
        int high = TreeNode.count(node);
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = compareToTarget(firstEntryAddress + (long) middle * entryBytes);
            if (order < 0 || (order == 0 && orEqual)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private int compareToTarget(long entryAddress) {
        long key = Memory.getLong(entryAddress);
        if (key != soughtKeyHigh) {
            return Long.compareUnsigned(key, soughtKeyHigh);
        }
        if (keyBytes == 16) {
            long keyLow = Memory.getLong(entryAddress + 8);
            if (keyLow != soughtKeyLow) {
                return Long.compareUnsigned(keyLow, soughtKeyLow);
            }
        }
        return switch (tieOrder) {
            case BEHIND -> 1;
            case BEFORE -> -1;
            case BY_ITEM -> keyBytes == 16 ? 0 : compareItems(Memory.getLong(entryAddress + 8), soughtItem);
        };
    }

    private boolean isTargetFound() {
        return indexInLeaf < TreeNode.count(foundLeafAddress)
                && compareToTarget(TreeNode.entryAddress(foundLeafAddress, indexInLeaf)) == 0;
    }

    private long item(long leaf, int index) {
        return Memory.getLong(TreeNode.entryAddress(leaf, index) + keyBytes);
    }

    private void writeEntry(long leaf, int index, long keyHigh, long keyLow, long item) {
        long entryAddress = TreeNode.entryAddress(leaf, index);
        Memory.putLong(entryAddress, keyHigh);
        if (keyBytes == 16) {
            Memory.putLong(entryAddress + 8, keyLow);
        }
        Memory.putLong(entryAddress + keyBytes, item);
    }

    /// Replaces a leaf that is the whole tree by one with room for `capacityMin` entries, and frees the old one.
    private long resizeRootLeaf(long leaf, int capacityMin) {
        long newLeafAddress = TreeNode.create(cache, 0, keyBytes, TreeNode.rootLeafCapacityFor(capacityMin, keyBytes));
        TreeNode.moveEntriesLeft(newLeafAddress, leaf, TreeNode.count(leaf));
        TreeNode.free(cache, leaf);
        return newLeafAddress;
    }

    /// Inserts the entry that was searched for into a full leaf. Splits the leaf, and its parents if they are full as
    /// well. At the edges of the tree the old node stays full, because further entries are likely at the same edge.
    private long insertWithSplit(long root, long item) {
        boolean atEnd = indexInLeaf == leafCapacity && TreeNode.next(foundLeafAddress) == 0;
        boolean atStart = indexInLeaf == 0 && TreeNode.previous(foundLeafAddress) == 0;
        int keptInLeafCount = atEnd ? leafCapacity : atStart ? 0 : leafCapacity / 2;
        long right = splitNode(foundLeafAddress, keptInLeafCount);
        TreeNode.linkAfter(foundLeafAddress, right);
        boolean goesRight = indexInLeaf >= keptInLeafCount && !atStart;
        long targetLeafAddress = goesRight ? right : foundLeafAddress;
        int insertionIndex = goesRight ? indexInLeaf - keptInLeafCount : indexInLeaf;
        TreeNode.insertGap(targetLeafAddress, insertionIndex);
        writeEntry(targetLeafAddress, insertionIndex, soughtKeyHigh, soughtKeyLow, item);

        long left = foundLeafAddress;
        for (int d = pathDepth - 1; d >= 0; d--) {
            long node = pathNodes[d];
            TreeNode.updateChildEntry(node, pathChildIndexes[d], left);
            long newNodeAddress = right;
            right = 0;
            if (newNodeAddress != 0) {
                int childIndex = pathChildIndexes[d] + 1;
                if (TreeNode.count(node) < innerCapacity) {
                    insertChild(node, childIndex, newNodeAddress);
                } else {
                    int keptCount = atEnd ? innerCapacity : atStart ? 1 : innerCapacity / 2;
                    right = splitNode(node, keptCount);
                    insertChild(
                            childIndex < keptCount ? node : right,
                            childIndex < keptCount ? childIndex : childIndex - keptCount,
                            newNodeAddress);
                }
            }
            left = node;
        }
        if (right == 0) {
            return root;
        }
        long newRootAddress = TreeNode.create(cache, TreeNode.level(root) + 1, keyBytes, innerCapacity);
        insertChild(newRootAddress, 0, root);
        insertChild(newRootAddress, 1, right);
        return newRootAddress;
    }

    private static void insertChild(long node, int index, long child) {
        TreeNode.insertGap(node, index);
        TreeNode.updateChildEntry(node, index, child);
    }

    private long splitNode(long node, int keptCount) {
        long right = TreeNode.create(cache, TreeNode.level(node), keyBytes, TreeNode.capacity(node));
        TreeNode.moveEntriesRight(node, right, TreeNode.count(node) - keptCount);
        return right;
    }

    /// Removes entries of the found leaf from the found index on, and rebalances the nodes above it.
    private long removeEntries(long root, int removedCount) {
        TreeNode.removeEntries(foundLeafAddress, indexInLeaf, removedCount);
        long child = foundLeafAddress;
        for (int d = pathDepth - 1; d >= 0; d--) {
            long node = pathNodes[d];
            int childIndex = pathChildIndexes[d];
            if (TreeNode.count(child) == 0) {
                unlinkAndFreeNode(child);
                TreeNode.removeEntries(node, childIndex, 1);
            } else {
                TreeNode.addToSubtreeEntryCount(node, childIndex, -removedCount);
                TreeNode.copyFirstEntryOfChild(node, childIndex, child);
                if (TreeNode.count(child) <= TreeNode.capacity(child) / 3 && TreeNode.count(node) > 1) {
                    rebalanceChildren(node, childIndex == 0 ? 0 : childIndex - 1);
                }
            }
            child = node;
        }
        return collapseRoot(root);
    }

    /// Merges two neighbouring children, or divides their entries evenly.
    private void rebalanceChildren(long node, int leftChildIndex) {
        long left = TreeNode.childAddress(node, leftChildIndex);
        long right = TreeNode.childAddress(node, leftChildIndex + 1);
        int leftCount = TreeNode.count(left);
        int rightCount = TreeNode.count(right);
        int capacity = TreeNode.capacity(left);
        if (leftCount + rightCount <= capacity - capacity / 8) {
            TreeNode.moveEntriesLeft(left, right, rightCount);
            unlinkAndFreeNode(right);
            TreeNode.addToSubtreeEntryCount(node, leftChildIndex, TreeNode.subtreeEntryCount(node, leftChildIndex + 1));
            TreeNode.removeEntries(node, leftChildIndex + 1, 1);
            return;
        }
        int halfCount = (leftCount + rightCount) / 2;
        if (leftCount > halfCount) {
            TreeNode.moveEntriesRight(left, right, leftCount - halfCount);
        } else {
            TreeNode.moveEntriesLeft(left, right, halfCount - leftCount);
        }
        TreeNode.updateChildEntry(node, leftChildIndex, left);
        TreeNode.updateChildEntry(node, leftChildIndex + 1, right);
    }

    private void unlinkAndFreeNode(long node) {
        if (TreeNode.level(node) == 0) {
            TreeNode.unlink(node);
        }
        TreeNode.free(cache, node);
    }

    /// Simplifies the root after a removal: an empty tree has no root, an inner node with a single child is replaced by
    /// that child, and a small single leaf gets a smaller block.
    private long collapseRoot(long root) {
        long newRootAddress = root;
        while (TreeNode.level(newRootAddress) > 0 && TreeNode.count(newRootAddress) == 1) {
            long child = TreeNode.childAddress(newRootAddress, 0);
            TreeNode.free(cache, newRootAddress);
            newRootAddress = child;
        }
        int count = TreeNode.count(newRootAddress);
        if (count == 0) {
            TreeNode.free(cache, newRootAddress);
            return 0;
        }
        boolean isMostlyEmptyLeaf =
                TreeNode.level(newRootAddress) == 0 && count < TreeNode.capacity(newRootAddress) / 4;
        return isMostlyEmptyLeaf ? resizeRootLeaf(newRootAddress, count + 1 + (count >>> 1)) : newRootAddress;
    }
}
