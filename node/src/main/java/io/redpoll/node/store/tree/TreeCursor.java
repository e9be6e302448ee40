package io.redpoll.node.store.tree;

import io.redpoll.platform.bytes.Memory;

/// A position in a [CountedTree]: one entry, or none.
///
/// Valid until the tree changes. Moves from leaf to leaf without using the inner nodes. Reused instead of allocated.
public final class TreeCursor {
    private long leaf;
    private int index;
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
        return Memory.getLong(entryAddress + keyBytes);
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
            node = TreeNode.child(node, 0);
        }
        return moveToEntryOrNextLeaf(node, 0);
    }

    /// Goes to the next entry. After the last one, the cursor is at no entry and cannot go back.
    ///
    /// @return whether there is one
    public boolean next() {
        return isAtEntry() && moveToEntryOrNextLeaf(leaf, index + 1);
    }

    /// Goes to the previous entry. Before the first one, the cursor is at no entry and cannot go back.
    ///
    /// @return whether there is one
    public boolean previous() {
        return isAtEntry() && moveToEntryOrPreviousLeaf(leaf, index - 1);
    }

    /// Resets the cursor, so that it is not at any entry.
    void clear() {
        leaf = 0;
        entryAddress = 0;
    }

    /// Moves to an entry of a leaf, or to the first entry of the next leaf if the index is past the end of this one.
    boolean moveToEntryOrNextLeaf(long leaf, int index) {
        if (index < TreeNode.count(leaf)) {
            return moveTo(leaf, index);
        }
        long next = TreeNode.next(leaf);
        if (next != 0) {
            return moveTo(next, 0);
        }
        clear();
        return false;
    }

    /// Moves to an entry of a leaf, or to the last one of the previous leaf if the index is −1.
    boolean moveToEntryOrPreviousLeaf(long leaf, int index) {
        if (index >= 0) {
            return moveTo(leaf, index);
        }
        long previous = TreeNode.previous(leaf);
        if (previous != 0) {
            return moveTo(previous, TreeNode.count(previous) - 1);
        }
        clear();
        return false;
    }

    private boolean moveTo(long leaf, int index) {
        this.leaf = leaf;
        this.index = index;
        entryAddress = TreeNode.entryAddress(leaf, index);
        keyBytes = TreeNode.keyBytes(leaf);
        return true;
    }
}
