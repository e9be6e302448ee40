package io.redpoll.node.store.tree;

import io.redpoll.platform.bytes.Memory;

/// A position in a [CountedTree]: one entry, or none.
///
/// Valid until the tree changes. Moves from leaf to leaf without using the inner nodes. Reused instead of allocated.
public final class TreeCursor {
    private long leafAddress;
    private int indexInLeaf;
    private long entryAddress;
    private int keyBytes;

    /// Whether the cursor is at an entry. The methods that read the entry or step from it require this.
    public boolean isAtEntry() {
        return entryAddress != 0;
    }

    /// The key, or its first half.
    public long keyHigh() {
        return Memory.getLong(entryAddress);
    }

    /// The second half of a key of 16 bytes.
    public long keyLow() {
        return Memory.getLong(entryAddress + 8);
    }

    public long item() {
        return Memory.getLong(itemAddress());
    }

    /// The address of the item. It may be overwritten only in a tree that never compares items.
    public long itemAddress() {
        return entryAddress + keyBytes;
    }

    /// Goes to the first entry of a tree.
    ///
    /// @return whether there is one
    public boolean seekFirst(long root) {
        if (root == 0) {
            clear();
            return false;
        }
        long node = root;
        while (TreeNode.level(node) > 0) {
            node = TreeNode.childAddress(node, 0);
        }
        return moveToEntryOrNextLeaf(node, 0);
    }

    /// Goes to the next entry. After the last one, the cursor is at no entry and cannot go back.
    ///
    /// @return whether there is one
    public boolean next() {
        return isAtEntry() && moveToEntryOrNextLeaf(leafAddress, indexInLeaf + 1);
    }

    /// Goes to the previous entry. Before the first one, the cursor is at no entry and cannot go back.
    ///
    /// @return whether there is one
    public boolean previous() {
        return isAtEntry() && moveToEntryOrPreviousLeaf(leafAddress, indexInLeaf - 1);
    }

    /// Resets the cursor, so that it is not at any entry.
    void clear() {
        leafAddress = 0;
        entryAddress = 0;
    }

    /// Moves to an entry of a leaf, or to the first entry of the next leaf if the index is past the end of this one.
    boolean moveToEntryOrNextLeaf(long leafAddress, int indexInLeaf) {
        if (indexInLeaf < TreeNode.count(leafAddress)) {
            return moveTo(leafAddress, indexInLeaf);
        }
        long nextLeafAddress = TreeNode.next(leafAddress);
        if (nextLeafAddress != 0) {
            return moveTo(nextLeafAddress, 0);
        }
        clear();
        return false;
    }

    /// Moves to an entry of a leaf, or to the last one of the previous leaf if the index is −1.
    boolean moveToEntryOrPreviousLeaf(long leafAddress, int indexInLeaf) {
        if (indexInLeaf >= 0) {
            return moveTo(leafAddress, indexInLeaf);
        }
        long previousLeafAddress = TreeNode.previous(leafAddress);
        if (previousLeafAddress != 0) {
            return moveTo(previousLeafAddress, TreeNode.count(previousLeafAddress) - 1);
        }
        clear();
        return false;
    }

    private boolean moveTo(long leafAddress, int indexInLeaf) {
        this.leafAddress = leafAddress;
        this.indexInLeaf = indexInLeaf;
        entryAddress = TreeNode.entryAddress(leafAddress, indexInLeaf);
        keyBytes = TreeNode.keyBytes(leafAddress);
        return true;
    }
}
