package io.redpoll.node.store.stream;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;

/// For defragmentation, moves the parts of one stream at a time: first its chunks, then each group with its
/// consumers and their pending entries, and then each producer with its ids.
///
/// The stream may change between two steps. Some parts are then skipped or visited twice, which does no harm.
public final class StreamMover {
    /// The index of a group or a consumer before the first one.
    private static final int BEFORE_FIRST = -1;

    /// A consumer with more pending entries stays, because all of them must change in one step. They take more memory
    /// than the region that the consumer keeps from being freed. At the memory limit, it moves nevertheless.
    private static final int MOVABLE_PENDING_ENTRIES_MAX = 32_768;

    private final BlockMover mover;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private final Slice name = new Slice();

    // Where the next step begins.
    private int groupIndex;
    private int consumerIndex;
    private int producerIndex;
    private long resumeRank;

    public StreamMover(SlabCache cache, BlockMover mover) {
        this.mover = mover;
        this.tree = new CountedTree(cache, 16);
    }

    /// Starts with another stream.
    public void beginStream() {
        groupIndex = BEFORE_FIRST;
        consumerIndex = BEFORE_FIRST;
        producerIndex = 0;
        resumeRank = 0;
    }

    /// Moves about [BlockMover#BLOCKS_PER_STEP] blocks, and returns whether there may be more.
    public boolean moveNextBlocks(long root) {
        long end = mover.checkedBlockCount() + BlockMover.BLOCKS_PER_STEP;
        while (groupIndex < AddressList.count(StreamRoot.groupList(root))) {
            if (mover.checkedBlockCount() >= end) {
                return true;
            }
            if (groupIndex == BEFORE_FIRST) {
                moveChunks(root);
            } else if (consumerIndex == BEFORE_FIRST) {
                moveGroup(NamedBlocks.defragBlock(mover, StreamRoot.groupList(root), groupIndex));
            } else {
                moveConsumer(AddressList.at(StreamRoot.groupList(root), groupIndex));
            }
        }
        return StreamRoot.producersBlock(root) != 0 && moveProducers(root, end);
    }

    private void moveChunks(long root) {
        long chunks = StreamRoot.hasChunkTree(root) ? StreamRoot.chunkTreeOrMarker(root) : 0;
        if (resumeRank >= CountedTree.count(chunks)) {
            StreamRoot.setGroupList(root, AddressList.defrag(mover, StreamRoot.groupList(root)));
            groupIndex++;
            resumeRank = 0;
            return;
        }
        chunks = tree.defragmentPathToRank(mover, chunks, resumeRank);
        StreamRoot.setChunkTreeOrMarker(root, chunks);
        for (tree.seekRank(chunks, resumeRank, cursor);
                resumeRank < tree.rankAfterDefragmentedLeaf();
                resumeRank++, cursor.next()) {
            replaceItemAtCursor(
                    chunks,
                    cursor.item(),
                    mover.moveIfEvacuating(cursor.item(), StreamChunk.blockBytes(cursor.item())));
        }
    }

    /// Moves one leaf of the group's tree. The records move with their consumers.
    private void moveGroup(long block) {
        long pending = Memory.getLong(block + StreamGroup.PENDING_ROOT_OFFSET);
        if (resumeRank < CountedTree.count(pending)) {
            Memory.putLong(
                    block + StreamGroup.PENDING_ROOT_OFFSET, tree.defragmentPathToRank(mover, pending, resumeRank));
            resumeRank = tree.rankAfterDefragmentedLeaf();
            return;
        }
        long list = block + StreamGroup.CONSUMERS_OFFSET;
        Memory.putLong(list, AddressList.defrag(mover, Memory.getLong(list)));
        consumerIndex++;
        resumeRank = 0;
    }

    private void moveConsumer(long groupBlock) {
        long consumers = Memory.getLong(groupBlock + StreamGroup.CONSUMERS_OFFSET);
        if (consumerIndex >= AddressList.count(consumers)) {
            groupIndex++;
            consumerIndex = BEFORE_FIRST;
            resumeRank = 0;
            return;
        }
        long block = AddressList.at(consumers, consumerIndex);
        long pending = Memory.getLong(block + StreamConsumer.PENDING_ROOT_OFFSET);
        if (resumeRank < CountedTree.count(pending)) {
            pending = tree.defragmentPathToRank(mover, pending, resumeRank);
            Memory.putLong(block + StreamConsumer.PENDING_ROOT_OFFSET, pending);
            movePendingRecords(pending, Memory.getLong(groupBlock + StreamGroup.PENDING_ROOT_OFFSET));
            return;
        }
        if (CountedTree.count(pending) <= MOVABLE_PENDING_ENTRIES_MAX || MemoryCeiling.isNearLimitWith(0)) {
            long moved = NamedBlocks.defragBlock(mover, consumers, consumerIndex);
            for (boolean hasEntry = moved != block && cursor.seekFirst(pending); hasEntry; hasEntry = cursor.next()) {
                PendingEntries.setConsumer(cursor.item(), moved);
            }
        }
        consumerIndex++;
        resumeRank = 0;
    }

    /// Moves the records of the leaf that was moved last.
    private void movePendingRecords(long consumerPendingRoot, long groupPendingRoot) {
        for (tree.seekRank(consumerPendingRoot, resumeRank, cursor);
                resumeRank < tree.rankAfterDefragmentedLeaf();
                resumeRank++, cursor.next()) {
            long record = cursor.item();
            long moved = mover.moveIfEvacuating(record, PendingEntries.RECORD_BYTES);
            replaceItemAtCursor(consumerPendingRoot, record, moved);
            replaceItemAtCursor(groupPendingRoot, record, moved);
        }
    }

    /// Returns whether there may be more after the mover has seen `seenBlocksMax` blocks.
    private boolean moveProducers(long root, long seenBlocksMax) {
        long block = mover.moveIfEvacuating(StreamRoot.producersBlock(root), StreamProducers.BLOCK_BYTES);
        StreamRoot.setProducersBlock(root, block);
        long list = AddressList.defrag(mover, Memory.getLong(block + StreamProducers.PRODUCER_LIST_OFFSET));
        Memory.putLong(block + StreamProducers.PRODUCER_LIST_OFFSET, list);
        while (producerIndex < AddressList.count(list)) {
            if (!moveProducerIds(NamedBlocks.defragBlock(mover, list, producerIndex))) {
                producerIndex++;
                resumeRank = 0;
            }
            if (mover.checkedBlockCount() >= seenBlocksMax) {
                return true;
            }
        }
        return false;
    }

    /// Moves one leaf of a producer's tree with its ids; returns false if there was none left.
    private boolean moveProducerIds(long block) {
        long byEntry = StreamProducers.idsByEntry(block);
        if (resumeRank >= CountedTree.count(byEntry)) {
            return false;
        }
        long byName = AddressList.defrag(mover, StreamProducers.idsByName(block));
        Memory.putLong(block + StreamProducers.IDS_BY_NAME_OFFSET, byName);
        byEntry = tree.defragmentPathToRank(mover, byEntry, resumeRank);
        Memory.putLong(block + StreamProducers.IDS_BY_ENTRY_OFFSET, byEntry);
        for (tree.seekRank(byEntry, resumeRank, cursor);
                resumeRank < tree.rankAfterDefragmentedLeaf();
                resumeRank++, cursor.next()) {
            long id = cursor.item();
            replaceItemAtCursor(
                    byEntry,
                    id,
                    NamedBlocks.defragBlock(
                            mover, byName, NamedBlocks.insertionIndex(byName, NamedBlocks.name(id, name))));
        }
        return true;
    }

    /// Changes the entry with the cursor's key.
    private void replaceItemAtCursor(long root, long item, long moved) {
        if (moved != item) {
            tree.replaceItem(root, cursor.keyHigh(), cursor.keyLow(), item, moved);
        }
    }
}
