package io.redpoll.node.store.stream;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;

/// For defragmentation, moves the parts of one stream at a time: first its chunks, then each group with its
/// consumers, their pending entries and its released entries, and then each producer with its ids.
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
    private final Slice nameView = new Slice();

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
        long checkedBlocksMax = mover.checkedBlockCount() + BlockMover.BLOCKS_PER_STEP;
        while (groupIndex < AddressList.count(StreamRoot.groupList(root))) {
            if (mover.checkedBlockCount() >= checkedBlocksMax) {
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
        return StreamRoot.producersBlock(root) != 0 && moveProducers(root, checkedBlocksMax);
    }

    private void moveChunks(long root) {
        long chunkTreeRoot = StreamRoot.hasChunkTree(root) ? StreamRoot.chunkTreeOrMarker(root) : 0;
        if (resumeRank >= CountedTree.count(chunkTreeRoot)) {
            StreamRoot.setGroupList(root, AddressList.defrag(mover, StreamRoot.groupList(root)));
            groupIndex++;
            resumeRank = 0;
            return;
        }
        chunkTreeRoot = tree.defragmentPathToRank(mover, chunkTreeRoot, resumeRank);
        StreamRoot.setChunkTreeOrMarker(root, chunkTreeRoot);
        for (tree.seekRank(chunkTreeRoot, resumeRank, cursor);
                resumeRank < tree.rankAfterDefragmentedLeaf();
                resumeRank++, cursor.next()) {
            replaceItemAtCursor(
                    chunkTreeRoot,
                    cursor.item(),
                    mover.moveIfEvacuating(cursor.item(), StreamChunk.blockBytes(cursor.item())));
        }
    }

    /// Moves one leaf of the group's tree. The records move with their consumers.
    private void moveGroup(long groupAddress) {
        long pendingTreeRoot = Memory.getLong(groupAddress + StreamGroup.PENDING_ROOT_OFFSET);
        if (resumeRank < CountedTree.count(pendingTreeRoot)) {
            Memory.putLong(
                    groupAddress + StreamGroup.PENDING_ROOT_OFFSET,
                    tree.defragmentPathToRank(mover, pendingTreeRoot, resumeRank));
            resumeRank = tree.rankAfterDefragmentedLeaf();
            return;
        }
        long consumerListFieldAddress = groupAddress + StreamGroup.CONSUMERS_OFFSET;
        Memory.putLong(consumerListFieldAddress, AddressList.defrag(mover, Memory.getLong(consumerListFieldAddress)));
        consumerIndex++;
        resumeRank = 0;
    }

    private void moveConsumer(long groupBlock) {
        long consumerListAddress = Memory.getLong(groupBlock + StreamGroup.CONSUMERS_OFFSET);
        if (consumerIndex >= AddressList.count(consumerListAddress)) {
            moveReleasedEntries(groupBlock);
            return;
        }
        long consumerAddress = AddressList.at(consumerListAddress, consumerIndex);
        long pendingTreeRoot = Memory.getLong(consumerAddress + StreamConsumer.PENDING_ROOT_OFFSET);
        if (resumeRank < CountedTree.count(pendingTreeRoot)) {
            pendingTreeRoot = tree.defragmentPathToRank(mover, pendingTreeRoot, resumeRank);
            Memory.putLong(consumerAddress + StreamConsumer.PENDING_ROOT_OFFSET, pendingTreeRoot);
            movePendingRecords(pendingTreeRoot, Memory.getLong(groupBlock + StreamGroup.PENDING_ROOT_OFFSET));
            return;
        }
        if (CountedTree.count(pendingTreeRoot) <= MOVABLE_PENDING_ENTRIES_MAX || MemoryCeiling.isNearLimitWith(0)) {
            long newAddress = NamedBlocks.defragBlock(mover, consumerListAddress, consumerIndex);
            for (boolean hasEntry = newAddress != consumerAddress && cursor.seekFirst(pendingTreeRoot);
                    hasEntry;
                    hasEntry = cursor.next()) {
                PendingEntries.setConsumer(cursor.item(), newAddress);
            }
        }
        consumerIndex++;
        resumeRank = 0;
    }

    /// Moves one leaf of the group's released entries, or goes to the next group.
    private void moveReleasedEntries(long groupAddress) {
        long releasedRoot = StreamGroup.releasedTreeRoot(groupAddress);
        if (resumeRank >= CountedTree.count(releasedRoot)) {
            groupIndex++;
            consumerIndex = BEFORE_FIRST;
            resumeRank = 0;
            return;
        }
        releasedRoot = tree.defragmentPathToRank(mover, releasedRoot, resumeRank);
        Memory.putLong(groupAddress + StreamGroup.RELEASED_ROOT_OFFSET, releasedRoot);
        long groupPendingRoot = Memory.getLong(groupAddress + StreamGroup.PENDING_ROOT_OFFSET);
        for (tree.seekRank(releasedRoot, resumeRank, cursor);
                resumeRank < tree.rankAfterDefragmentedLeaf();
                resumeRank++, cursor.next()) {
            long record = cursor.item();
            long newAddress = mover.moveIfEvacuating(record, PendingEntries.RELEASED_RECORD_BYTES);
            if (newAddress != record) {
                var id = PendingEntries.releasedId(newAddress);
                replaceItemAtCursor(releasedRoot, record, newAddress);
                tree.replaceItem(groupPendingRoot, id.ms(), id.seq(), record, newAddress);
            }
        }
    }

    /// Moves the records of the leaf that was moved last.
    private void movePendingRecords(long consumerPendingRoot, long groupPendingRoot) {
        for (tree.seekRank(consumerPendingRoot, resumeRank, cursor);
                resumeRank < tree.rankAfterDefragmentedLeaf();
                resumeRank++, cursor.next()) {
            long record = cursor.item();
            long newAddress = mover.moveIfEvacuating(record, PendingEntries.RECORD_BYTES);
            replaceItemAtCursor(consumerPendingRoot, record, newAddress);
            replaceItemAtCursor(groupPendingRoot, record, newAddress);
        }
    }

    /// Returns whether there may be more after the mover has seen `checkedBlocksMax` blocks.
    private boolean moveProducers(long root, long checkedBlocksMax) {
        long producersBlockAddress =
                mover.moveIfEvacuating(StreamRoot.producersBlock(root), StreamProducers.BLOCK_BYTES);
        StreamRoot.setProducersBlock(root, producersBlockAddress);
        long producerListAddress =
                AddressList.defrag(mover, Memory.getLong(producersBlockAddress + StreamProducers.PRODUCER_LIST_OFFSET));
        Memory.putLong(producersBlockAddress + StreamProducers.PRODUCER_LIST_OFFSET, producerListAddress);
        while (producerIndex < AddressList.count(producerListAddress)) {
            if (!moveProducerIds(NamedBlocks.defragBlock(mover, producerListAddress, producerIndex))) {
                producerIndex++;
                resumeRank = 0;
            }
            if (mover.checkedBlockCount() >= checkedBlocksMax) {
                return true;
            }
        }
        return false;
    }

    /// Moves one leaf of a producer's tree with its ids; returns false if there was none left.
    private boolean moveProducerIds(long producerAddress) {
        long idsByEntryRoot = StreamProducers.idsByEntryTreeRoot(producerAddress);
        if (resumeRank >= CountedTree.count(idsByEntryRoot)) {
            return false;
        }
        long idsByNameAddress = AddressList.defrag(mover, StreamProducers.idsByNameListAddress(producerAddress));
        Memory.putLong(producerAddress + StreamProducers.IDS_BY_NAME_OFFSET, idsByNameAddress);
        idsByEntryRoot = tree.defragmentPathToRank(mover, idsByEntryRoot, resumeRank);
        Memory.putLong(producerAddress + StreamProducers.IDS_BY_ENTRY_OFFSET, idsByEntryRoot);
        for (tree.seekRank(idsByEntryRoot, resumeRank, cursor);
                resumeRank < tree.rankAfterDefragmentedLeaf();
                resumeRank++, cursor.next()) {
            long idBlockAddress = cursor.item();
            replaceItemAtCursor(
                    idsByEntryRoot,
                    idBlockAddress,
                    NamedBlocks.defragBlock(
                            mover,
                            idsByNameAddress,
                            NamedBlocks.insertionIndex(idsByNameAddress, NamedBlocks.name(idBlockAddress, nameView))));
        }
        return true;
    }

    /// Changes the entry with the cursor's key.
    private void replaceItemAtCursor(long root, long item, long newAddress) {
        if (newAddress != item) {
            tree.replaceItem(root, cursor.keyHigh(), cursor.keyLow(), item, newAddress);
        }
    }
}
