package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.proto.bytes.Memory;

/// For defragmentation, moves the parts of one stream at a time: first its chunks, and then each group with its
/// consumers and their pending entries.
///
/// The stream may change between two steps. Some parts are then skipped or visited twice, which does no harm.
final class StreamMover {
    /// The index of a group or a consumer before the first one.
    private static final int NONE = -1;

    private final BlockMover mover;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();

    // Where the next step begins.
    private int group;
    private int consumer;
    private long rank;

    StreamMover(SlabCache cache, BlockMover mover) {
        this.mover = mover;
        this.tree = new CountedTree(cache, 16);
    }

    /// Starts with another stream.
    void begin() {
        group = NONE;
        consumer = NONE;
        rank = 0;
    }

    /// Moves about [ValueMover#STEP] blocks, and returns whether there may be more.
    boolean step(long root) {
        long end = mover.seen() + ValueMover.STEP;
        while (group < NamedBlocks.count(StreamRoot.groups(root))) {
            if (mover.seen() >= end) {
                return true;
            }
            if (group == NONE) {
                moveChunks(root);
            } else if (consumer == NONE) {
                moveGroup(NamedBlocks.move(mover, StreamRoot.groups(root), group));
            } else {
                moveConsumer(NamedBlocks.at(StreamRoot.groups(root), group));
            }
        }
        return false;
    }

    private void moveChunks(long root) {
        long chunks = StreamRoot.hasTree(root) ? StreamRoot.chunks(root) : 0;
        if (rank >= CountedTree.count(chunks)) {
            StreamRoot.setGroups(root, NamedBlocks.moveList(mover, StreamRoot.groups(root)));
            group++;
            rank = 0;
            return;
        }
        chunks = tree.move(mover, chunks, rank);
        StreamRoot.setChunks(root, chunks);
        for (tree.atRank(chunks, rank, cursor); rank < tree.rankBehind(); rank++, cursor.next()) {
            replaceItem(chunks, cursor.item(), mover.move(cursor.item(), Listpack.bytes(cursor.item())));
        }
    }

    /// Moves one leaf of the group's tree. The records move with their consumers.
    private void moveGroup(long block) {
        long pending = Memory.getLong(block + StreamGroup.PENDING);
        if (rank < CountedTree.count(pending)) {
            Memory.putLong(block + StreamGroup.PENDING, tree.move(mover, pending, rank));
            rank = tree.rankBehind();
            return;
        }
        long list = block + StreamGroup.CONSUMERS;
        Memory.putLong(list, NamedBlocks.moveList(mover, Memory.getLong(list)));
        consumer++;
        rank = 0;
    }

    private void moveConsumer(long groupBlock) {
        long consumers = Memory.getLong(groupBlock + StreamGroup.CONSUMERS);
        if (consumer >= NamedBlocks.count(consumers)) {
            group++;
            consumer = NONE;
            rank = 0;
            return;
        }
        long block = NamedBlocks.at(consumers, consumer);
        long pending = Memory.getLong(block + StreamConsumer.PENDING);
        if (rank < CountedTree.count(pending)) {
            pending = tree.move(mover, pending, rank);
            Memory.putLong(block + StreamConsumer.PENDING, pending);
            moveRecords(pending, Memory.getLong(groupBlock + StreamGroup.PENDING));
            return;
        }
        // All its records refer to the consumer, so they must change in the same step.
        if (CountedTree.count(pending) <= ValueMover.STEP) {
            long moved = NamedBlocks.move(mover, consumers, consumer);
            for (boolean is = moved != block && cursor.first(pending); is; is = cursor.next()) {
                PendingEntries.setConsumer(cursor.item(), moved);
            }
        }
        consumer++;
        rank = 0;
    }

    /// Moves the records of the leaf that was moved last.
    private void moveRecords(long ofConsumer, long ofGroup) {
        for (tree.atRank(ofConsumer, rank, cursor); rank < tree.rankBehind(); rank++, cursor.next()) {
            long record = cursor.item();
            long moved = mover.move(record, PendingEntries.BYTES);
            replaceItem(ofConsumer, record, moved);
            replaceItem(ofGroup, record, moved);
        }
    }

    /// Changes the entry with the cursor's key.
    private void replaceItem(long root, long item, long moved) {
        if (moved != item) {
            tree.replaceItem(root, cursor.first(), cursor.second(), item, moved);
        }
    }
}
