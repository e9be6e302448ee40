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
    private static final int MOVABLE_PENDING_MAX = 32_768;

    private final BlockMover mover;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private final Slice name = new Slice();

    // Where the next step begins.
    private int groupIndex;
    private int consumerIndex;
    private int producerIndex;
    private long rank;

    public StreamMover(SlabCache cache, BlockMover mover) {
        this.mover = mover;
        this.tree = new CountedTree(cache, 16);
    }

    /// Starts with another stream.
    public void begin() {
        groupIndex = BEFORE_FIRST;
        consumerIndex = BEFORE_FIRST;
        producerIndex = 0;
        rank = 0;
    }

    /// Moves about [BlockMover#BLOCKS_PER_STEP] blocks, and returns whether there may be more.
    public boolean moveNextBlocks(long root) {
        long end = mover.checkedCount() + BlockMover.BLOCKS_PER_STEP;
        while (groupIndex < AddressList.count(StreamRoot.groupList(root))) {
            if (mover.checkedCount() >= end) {
                return true;
            }
            if (groupIndex == BEFORE_FIRST) {
                moveChunks(root);
            } else if (consumerIndex == BEFORE_FIRST) {
                moveGroup(NamedBlocks.move(mover, StreamRoot.groupList(root), groupIndex));
            } else {
                moveConsumer(AddressList.at(StreamRoot.groupList(root), groupIndex));
            }
        }
        return StreamRoot.producersBlock(root) != 0 && moveProducers(root, end);
    }

    private void moveChunks(long root) {
        long chunks = StreamRoot.hasTree(root) ? StreamRoot.chunks(root) : 0;
        if (rank >= CountedTree.count(chunks)) {
            StreamRoot.setGroupList(root, AddressList.move(mover, StreamRoot.groupList(root)));
            groupIndex++;
            rank = 0;
            return;
        }
        chunks = tree.move(mover, chunks, rank);
        StreamRoot.setChunks(root, chunks);
        for (tree.seekRank(chunks, rank, cursor); rank < tree.rankAfterMove(); rank++, cursor.next()) {
            replaceItem(
                    chunks, cursor.item(), mover.moveIfNeeded(cursor.item(), StreamChunk.blockBytes(cursor.item())));
        }
    }

    /// Moves one leaf of the group's tree. The records move with their consumers.
    private void moveGroup(long block) {
        long pending = Memory.getLong(block + StreamGroup.PENDING_ROOT_OFFSET);
        if (rank < CountedTree.count(pending)) {
            Memory.putLong(block + StreamGroup.PENDING_ROOT_OFFSET, tree.move(mover, pending, rank));
            rank = tree.rankAfterMove();
            return;
        }
        long list = block + StreamGroup.CONSUMERS_OFFSET;
        Memory.putLong(list, AddressList.move(mover, Memory.getLong(list)));
        consumerIndex++;
        rank = 0;
    }

    private void moveConsumer(long groupBlock) {
        long consumers = Memory.getLong(groupBlock + StreamGroup.CONSUMERS_OFFSET);
        if (consumerIndex >= AddressList.count(consumers)) {
            groupIndex++;
            consumerIndex = BEFORE_FIRST;
            rank = 0;
            return;
        }
        long block = AddressList.at(consumers, consumerIndex);
        long pending = Memory.getLong(block + StreamConsumer.PENDING_ROOT_OFFSET);
        if (rank < CountedTree.count(pending)) {
            pending = tree.move(mover, pending, rank);
            Memory.putLong(block + StreamConsumer.PENDING_ROOT_OFFSET, pending);
            movePendingRecords(pending, Memory.getLong(groupBlock + StreamGroup.PENDING_ROOT_OFFSET));
            return;
        }
        if (CountedTree.count(pending) <= MOVABLE_PENDING_MAX || MemoryCeiling.isNearLimitWith(0)) {
            long moved = NamedBlocks.move(mover, consumers, consumerIndex);
            for (boolean hasEntry = moved != block && cursor.seekFirst(pending); hasEntry; hasEntry = cursor.next()) {
                PendingEntries.setConsumer(cursor.item(), moved);
            }
        }
        consumerIndex++;
        rank = 0;
    }

    /// Moves the records of the leaf that was moved last.
    private void movePendingRecords(long consumerPendingRoot, long groupPendingRoot) {
        for (tree.seekRank(consumerPendingRoot, rank, cursor); rank < tree.rankAfterMove(); rank++, cursor.next()) {
            long record = cursor.item();
            long moved = mover.moveIfNeeded(record, PendingEntries.RECORD_BYTES);
            replaceItem(consumerPendingRoot, record, moved);
            replaceItem(groupPendingRoot, record, moved);
        }
    }

    /// Returns whether there may be more after the mover has seen `seenBlocksMax` blocks.
    private boolean moveProducers(long root, long seenBlocksMax) {
        long block = mover.moveIfNeeded(StreamRoot.producersBlock(root), StreamProducers.BYTES);
        StreamRoot.setProducersBlock(root, block);
        long list = AddressList.move(mover, Memory.getLong(block + StreamProducers.PRODUCER_LIST_OFFSET));
        Memory.putLong(block + StreamProducers.PRODUCER_LIST_OFFSET, list);
        while (producerIndex < AddressList.count(list)) {
            if (!moveIds(NamedBlocks.move(mover, list, producerIndex))) {
                producerIndex++;
                rank = 0;
            }
            if (mover.checkedCount() >= seenBlocksMax) {
                return true;
            }
        }
        return false;
    }

    /// Moves one leaf of a producer's tree with its ids; returns false if there was none left.
    private boolean moveIds(long block) {
        long byEntry = StreamProducers.idsByEntry(block);
        if (rank >= CountedTree.count(byEntry)) {
            return false;
        }
        long byName = AddressList.move(mover, StreamProducers.idsByName(block));
        Memory.putLong(block + StreamProducers.IDS_BY_NAME_OFFSET, byName);
        byEntry = tree.move(mover, byEntry, rank);
        Memory.putLong(block + StreamProducers.IDS_BY_ENTRY_OFFSET, byEntry);
        for (tree.seekRank(byEntry, rank, cursor); rank < tree.rankAfterMove(); rank++, cursor.next()) {
            long id = cursor.item();
            replaceItem(
                    byEntry,
                    id,
                    NamedBlocks.move(mover, byName, NamedBlocks.insertionIndex(byName, NamedBlocks.name(id, name))));
        }
        return true;
    }

    /// Changes the entry with the cursor's key.
    private void replaceItem(long root, long item, long moved) {
        if (moved != item) {
            tree.replaceItem(root, cursor.keyHigh(), cursor.keyLow(), item, moved);
        }
    }
}
