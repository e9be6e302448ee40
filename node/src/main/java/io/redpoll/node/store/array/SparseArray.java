package io.redpoll.node.store.array;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.ModuleType.DefragStep;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// A view of an array outside the heap: strings at indexes from 0 to [#INDEX_MAX], and the position of the next
/// insertion. **All indexes and lengths are unsigned.**
///
/// The elements are the entries of a [CountedTree], so memory and time depend on their number, and not on their
/// indexes. Used by one thread, which has locked the slot or owns the array.
///
/// ```
/// root   0  long  the root of the tree: index → ArrayElement
///        8  long  the next index for an insertion
///       16  long  the memory of the elements' blocks
///       24  int   the slice size
/// ```
public final class SparseArray {
    /// 2⁶⁴ − 2, so that the length fits into 64 bits.
    public static final long INDEX_MAX = -2;

    /// The memory of an element in the tree, if elements are added in ascending order.
    public static final int BYTES_PER_ELEMENT = 17;

    static final int ROOT_BYTES = 32;

    private static final int TREE_OFFSET = 0;
    private static final int NEXT_INDEX_OFFSET = 8;
    private static final int BLOCK_BYTES_OFFSET = 16;
    private static final int SLICE_SIZE_OFFSET = 24;

    /// The tree of a larger array is estimated, because measuring it would take too long for an event loop.
    private static final int MEASURED_ELEMENTS_MAX = 100_000;

    private final SlabCache cache;
    private final long rootAddress;
    private final CountedTree tree;
    private final TreeCursor position = new TreeCursor();
    private final Slice foundValue = new Slice();

    public SparseArray(SlabCache cache, long rootAddress) {
        this.cache = cache;
        this.rootAddress = rootAddress;
        this.tree = new IndexTree(cache);
    }

    /// Allocates an array without elements.
    ///
    /// @param sliceSize see [#sliceSize()]
    public static SparseArray create(SlabCache cache, int sliceSize) {
        long rootAddress = cache.allocate(ROOT_BYTES);
        Memory.fill(rootAddress, ROOT_BYTES, (byte) 0);
        Memory.putInt(rootAddress + SLICE_SIZE_OFFSET, sliceSize);
        return new SparseArray(cache, rootAddress);
    }

    public long rootAddress() {
        return rootAddress;
    }

    /// The number of elements.
    public long count() {
        return count(rootAddress);
    }

    static long count(long rootAddress) {
        return CountedTree.count(treeRoot(rootAddress));
    }

    /// The number of elements between two indexes, inclusive and in any order.
    public long countBetween(long one, long other) {
        return Long.compareUnsigned(one, other) > 0
                ? countBetween(other, one)
                : tree.countAtMost(treeRoot(rootAddress), other, 0) - tree.countBelow(treeRoot(rootAddress), one, 0);
    }

    /// The highest index plus 1.
    public long length() {
        return tree.seekLast(treeRoot(rootAddress), position) ? position.keyHigh() + 1 : 0;
    }

    /// The index of the next insertion; above [#INDEX_MAX] if no index is left.
    public long nextIndex() {
        return nextIndex(rootAddress);
    }

    static long nextIndex(long rootAddress) {
        return Memory.getLong(rootAddress + NEXT_INDEX_OFFSET);
    }

    public void setNextIndex(long index) {
        Memory.putLong(rootAddress + NEXT_INDEX_OFFSET, index);
    }

    /// The value of `array-slice-size` when a command created the array; 0 if it was loaded. Only for statistics.
    public int sliceSize() {
        return Memory.getInt(rootAddress + SLICE_SIZE_OFFSET);
    }

    /// The value at an index, valid until the next call or change; null if there is none.
    public @Nullable Slice get(long index) {
        return find(index) ? ArrayElement.read(position.itemAddress(), foundValue) : null;
    }

    /// The elements from one index to another, inclusive; in descending order if the first is higher.
    public ArrayCursor elements(long from, long to) {
        var first = new TreeCursor();
        boolean isDescending = Long.compareUnsigned(from, to) > 0;
        if (isDescending) {
            tree.seekAtMost(treeRoot(rootAddress), from, 0, first);
        } else {
            tree.seekAtLeast(treeRoot(rootAddress), from, 0, first);
        }
        return new ArrayCursor(first, to, isDescending);
    }

    static ArrayCursor allElements(long rootAddress) {
        var first = new TreeCursor();
        first.seekFirst(treeRoot(rootAddress));
        return new ArrayCursor(first, INDEX_MAX, false);
    }

    /// Stores a copy of the value.
    public void set(long index, Slice value) {
        long item = ArrayElement.create(cache, value);
        addBlockBytes(ArrayElement.blockBytes(item));
        if (find(index)) {
            freeElement(position.item());
            Memory.putLong(position.itemAddress(), item);
        } else {
            setTreeRoot(tree.insert(treeRoot(rootAddress), index, 0, item));
        }
    }

    /// Removes the elements between two indexes, inclusive and in any order.
    public void removeBetween(long one, long other) {
        long count = countBetween(one, other);
        long rank = tree.countBelow(treeRoot(rootAddress), Long.compareUnsigned(one, other) < 0 ? one : other, 0);
        tree.seekRank(treeRoot(rootAddress), rank, position);
        for (long i = 0; i < count; i++, position.next()) {
            freeElement(position.item());
        }
        setTreeRoot(tree.removeRange(treeRoot(rootAddress), rank, count));
    }

    /// Treats the array as a ring of its [#length()], and keeps only the elements that lead up to an index without a
    /// gap. They move to the indexes from 0 on, and the next insertion goes behind them.
    ///
    /// @param newestIndex below the length
    /// @param countMax how many to keep at most; not more than the length
    public void unwindRing(long newestIndex, long countMax) {
        long length = length();
        long count = 0;
        long index = newestIndex;
        while (count != countMax && find(index)) {
            count++;
            index = (index == 0 ? length : index) - 1;
        }
        long unwound = 0;
        for (long i = 0; i < count; i++) {
            index = index + 1 == length ? 0 : index + 1;
            find(index);
            unwound = tree.insert(unwound, i, 0, position.item());
            Memory.putLong(position.itemAddress(), ArrayElement.EMPTY); // the new tree owns the block
        }
        freeTree();
        setTreeRoot(unwound);
        setNextIndex(count);
    }

    static long memoryBytes(long rootAddress) {
        long count = count(rootAddress);
        long treeBytes = count <= MEASURED_ELEMENTS_MAX
                ? CountedTree.allocatedBytes(treeRoot(rootAddress))
                : count * BYTES_PER_ELEMENT;
        return ROOT_BYTES + treeBytes + Memory.getLong(rootAddress + BLOCK_BYTES_OFFSET);
    }

    SparseArray copy() {
        var copy = create(cache, sliceSize());
        copy.setNextIndex(nextIndex());
        for (var elements = allElements(rootAddress); elements.next(); ) {
            copy.set(elements.index(), elements.value());
        }
        return copy;
    }

    /// Moves the blocks of a few leaves, for defragmentation. This view is invalid afterwards.
    ///
    /// @param firstRank how many elements the earlier steps have covered
    DefragStep defrag(BlockMover mover, long firstRank) {
        long count = count();
        long checkedMax = mover.checkedBlockCount() + BlockMover.BLOCKS_PER_STEP;
        long rank = firstRank;
        while (rank < count && mover.checkedBlockCount() < checkedMax) {
            setTreeRoot(tree.defragmentPathToRank(mover, treeRoot(rootAddress), rank));
            tree.seekRank(treeRoot(rootAddress), rank, position);
            for (; rank < tree.rankAfterDefragmentedLeaf(); rank++, position.next()) {
                long item = position.item();
                if (ArrayElement.hasBlock(item)) {
                    Memory.putLong(position.itemAddress(), mover.moveIfEvacuating(item, ArrayElement.blockBytes(item)));
                }
            }
        }
        return rank < count
                ? new DefragStep(rootAddress, rank)
                : new DefragStep(mover.moveIfEvacuating(rootAddress, ROOT_BYTES), 0);
    }

    void free() {
        freeTree();
        cache.free(rootAddress, ROOT_BYTES);
    }

    private void freeTree() {
        for (position.seekFirst(treeRoot(rootAddress)); position.isAtEntry(); position.next()) {
            freeElement(position.item());
        }
        CountedTree.free(cache, treeRoot(rootAddress));
    }

    private void freeElement(long item) {
        addBlockBytes(-ArrayElement.blockBytes(item));
        ArrayElement.free(cache, item);
    }

    private boolean find(long index) {
        return tree.find(treeRoot(rootAddress), index, 0, CountedTree.NO_ITEM, position);
    }

    private void addBlockBytes(long bytes) {
        Memory.putLong(rootAddress + BLOCK_BYTES_OFFSET, Memory.getLong(rootAddress + BLOCK_BYTES_OFFSET) + bytes);
    }

    private static long treeRoot(long rootAddress) {
        return Memory.getLong(rootAddress + TREE_OFFSET);
    }

    private void setTreeRoot(long treeRoot) {
        Memory.putLong(rootAddress + TREE_OFFSET, treeRoot);
    }

    /// Indexes are unique, so the tree ignores the items, and they can be replaced in the leaves alone.
    private static final class IndexTree extends CountedTree {
        IndexTree(SlabCache cache) {
            super(cache, Long.BYTES);
        }

        @Override
        protected int compareItems(long item, long sought) {
            return 0;
        }
    }
}
