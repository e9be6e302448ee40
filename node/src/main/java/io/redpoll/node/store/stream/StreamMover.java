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
    private static final int NONE = -1;

    /// A consumer with more pending entries stays, because all of them must change in one step. They take more memory
    /// than the region that the consumer keeps from being freed. At the memory limit, it moves nevertheless.
    private static final int PENDING_MAX = 32_768;

    private final BlockMover mover;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private final Slice name = new Slice();

    // Where the next step begins.
    private int group;
    private int consumer;
    private int producer;
    private long rank;

    public StreamMover(SlabCache cache, BlockMover mover) {
        this.mover = mover;
        this.tree = new CountedTree(cache, 16);
    }

    /// Starts with another stream.
    public void begin() {
        group = NONE;
        consumer = NONE;
        producer = 0;
        rank = 0;
    }

    /// Moves about [BlockMover#BLOCKS_PER_STEP] blocks, and returns whether there may be more.
    public boolean step(long root) {
        long end = mover.checkedCount() + BlockMover.BLOCKS_PER_STEP;
        while (group < AddressList.count(StreamRoot.groups(root))) {
            if (mover.checkedCount() >= end) {
                return true;
            }
            if (group == NONE) {
                moveChunks(root);
            } else if (consumer == NONE) {
                moveGroup(NamedBlocks.move(mover, StreamRoot.groups(root), group));
            } else {
                moveConsumer(AddressList.at(StreamRoot.groups(root), group));
            }
        }
        return StreamRoot.producers(root) != 0 && moveProducers(root, end);
    }

    private void moveChunks(long root) {
        long chunks = StreamRoot.hasTree(root) ? StreamRoot.chunks(root) : 0;
        if (rank >= CountedTree.count(chunks)) {
            StreamRoot.setGroups(root, AddressList.move(mover, StreamRoot.groups(root)));
            group++;
            rank = 0;
            return;
        }
        chunks = tree.move(mover, chunks, rank);
        StreamRoot.setChunks(root, chunks);
        for (tree.atRank(chunks, rank, cursor); rank < tree.rankAfterMove(); rank++, cursor.next()) {
            replaceItem(chunks, cursor.item(), mover.move(cursor.item(), StreamChunk.blockBytes(cursor.item())));
        }
    }

    /// Moves one leaf of the group's tree. The records move with their consumers.
    private void moveGroup(long block) {
        long pending = Memory.getLong(block + StreamGroup.PENDING);
        if (rank < CountedTree.count(pending)) {
            Memory.putLong(block + StreamGroup.PENDING, tree.move(mover, pending, rank));
            rank = tree.rankAfterMove();
            return;
        }
        long list = block + StreamGroup.CONSUMERS;
        Memory.putLong(list, AddressList.move(mover, Memory.getLong(list)));
        consumer++;
        rank = 0;
    }

    private void moveConsumer(long groupBlock) {
        long consumers = Memory.getLong(groupBlock + StreamGroup.CONSUMERS);
        if (consumer >= AddressList.count(consumers)) {
            group++;
            consumer = NONE;
            rank = 0;
            return;
        }
        long block = AddressList.at(consumers, consumer);
        long pending = Memory.getLong(block + StreamConsumer.PENDING);
        if (rank < CountedTree.count(pending)) {
            pending = tree.move(mover, pending, rank);
            Memory.putLong(block + StreamConsumer.PENDING, pending);
            moveRecords(pending, Memory.getLong(groupBlock + StreamGroup.PENDING));
            return;
        }
        if (CountedTree.count(pending) <= PENDING_MAX || MemoryCeiling.isAtLimitWith(0)) {
            long moved = NamedBlocks.move(mover, consumers, consumer);
            for (boolean hasEntry = moved != block && cursor.first(pending); hasEntry; hasEntry = cursor.next()) {
                PendingEntries.setConsumer(cursor.item(), moved);
            }
        }
        consumer++;
        rank = 0;
    }

    /// Moves the records of the leaf that was moved last.
    private void moveRecords(long ofConsumer, long ofGroup) {
        for (tree.atRank(ofConsumer, rank, cursor); rank < tree.rankAfterMove(); rank++, cursor.next()) {
            long record = cursor.item();
            long moved = mover.move(record, PendingEntries.BYTES);
            replaceItem(ofConsumer, record, moved);
            replaceItem(ofGroup, record, moved);
        }
    }

    /// Returns whether there may be more after the mover has seen `end` blocks.
    private boolean moveProducers(long root, long end) {
        long block = mover.move(StreamRoot.producers(root), StreamProducers.BYTES);
        StreamRoot.setProducers(root, block);
        long list = AddressList.move(mover, Memory.getLong(block + StreamProducers.LIST));
        Memory.putLong(block + StreamProducers.LIST, list);
        while (producer < AddressList.count(list)) {
            if (!moveIds(NamedBlocks.move(mover, list, producer))) {
                producer++;
                rank = 0;
            }
            if (mover.checkedCount() >= end) {
                return true;
            }
        }
        return false;
    }

    /// Moves one leaf of a producer's tree with its ids; returns false if there was none left.
    private boolean moveIds(long block) {
        long byEntry = StreamProducers.byEntry(block);
        if (rank >= CountedTree.count(byEntry)) {
            return false;
        }
        long byName = AddressList.move(mover, StreamProducers.byName(block));
        Memory.putLong(block + StreamProducers.BY_NAME, byName);
        byEntry = tree.move(mover, byEntry, rank);
        Memory.putLong(block + StreamProducers.BY_ENTRY, byEntry);
        for (tree.atRank(byEntry, rank, cursor); rank < tree.rankAfterMove(); rank++, cursor.next()) {
            long id = cursor.item();
            replaceItem(
                    byEntry,
                    id,
                    NamedBlocks.move(mover, byName, NamedBlocks.search(byName, NamedBlocks.name(id, name))));
        }
        return true;
    }

    /// Changes the entry with the cursor's key.
    private void replaceItem(long root, long item, long moved) {
        if (moved != item) {
            tree.replaceItem(root, cursor.first(), cursor.second(), item, moved);
        }
    }
}
