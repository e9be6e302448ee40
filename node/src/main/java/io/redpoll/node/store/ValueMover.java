package io.redpoll.node.store;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.stream.StreamMover;
import io.redpoll.platform.bytes.Memory;
import java.util.function.LongConsumer;

/// For defragmentation, moves the parts of a value that are stored outside its key's record: members and their tables,
/// the trees of sorted sets, the chunks of lists, and streams. It works in steps, so that a large value does not block
/// its slot for long. The methods take and return positions as [ValueType#defrag] does.
final class ValueMover {

    /// Each step in a list must iterate from its head, so it checks at least one chunk for this many that it skips.
    private static final int SKIPPED_TO_CHECKED_CHUNK_RATIO = 8;

    private final BlockMover mover;
    private final SegmentedHashTable segments;
    private final MemberTree tree;
    private final ChunkChain chunks;
    private final StreamMover streams;
    private final LongConsumer memberMover = this::moveMember;
    private final LongConsumer scoredMemberMover = this::moveScoredMember;
    private long scoredTableAddress;

    ValueMover(SlabCache cache, BlockMover mover) {
        this.mover = mover;
        this.segments = MemberTable.newSegmentedTable(cache);
        this.tree = new MemberTree(cache);
        this.chunks = new ChunkChain(cache);
        this.streams = new StreamMover(cache, mover);
    }

    /// Moves single blocks, for a type whose layout this class does not know.
    BlockMover blockMover() {
        return mover;
    }

    long moveTable(long header, long position) {
        return moveSegments(header, position, memberMover);
    }

    private long moveSegments(long header, long position, LongConsumer cellMover) {
        long root = MemberTable.root(header);
        if (root == 0) {
            return 0;
        }
        long next = segments.defrag(mover, root, position, BlockMover.BLOCKS_PER_STEP, cellMover);
        Memory.putLong(header, segments.root());
        return next;
    }

    /// Moves a part of a sorted set: first the table, then the tree. Even positions refer to the table. Odd positions
    /// refer to the tree, and are 2 × rank + 1.
    long moveScoredTable(long header, long position) {
        if ((position & 1) == 0) {
            scoredTableAddress = header;
            long next = moveSegments(header, position, scoredMemberMover);
            return next == 0 ? 1 : next;
        }
        long root = ScoredTable.treeRoot(header);
        long count = MemberTable.count(header);
        long rank = position >>> 1;
        for (int leaves = 0; leaves < BlockMover.BLOCKS_PER_STEP && rank < count; leaves++) {
            root = tree.defragmentPathToRank(mover, root, rank);
            rank = tree.rankAfterDefragmentedLeaf();
        }
        ScoredTable.setTreeRoot(header, root);
        return rank < count ? (rank << 1) + 1 : 0;
    }

    long moveChunkChain(long header, int firstChunkIndex) {
        chunks.open(header, 0, 0);
        return chunks.defragChunks(
                mover,
                firstChunkIndex,
                Math.max(BlockMover.BLOCKS_PER_STEP, firstChunkIndex / SKIPPED_TO_CHECKED_CHUNK_RATIO));
    }

    long moveStream(long root, long position) {
        if (position == 0) {
            streams.beginStream();
        }
        return streams.moveNextBlocks(root) ? 1 : 0;
    }

    private void moveMember(long cell) {
        long record = Segment.record(Memory.getLong(cell));
        Segment.setEntryRecord(cell, mover.moveIfEvacuating(record, MemberRecord.bytes(record)));
    }

    private void moveScoredMember(long cell) {
        long record = Segment.record(Memory.getLong(cell));
        long bytes = MemberRecord.bytes(record);
        long copy = mover.copyIfEvacuating(record, bytes);
        if (copy != record) {
            tree.replaceItem(
                    ScoredTable.treeRoot(scoredTableAddress),
                    MemberTree.sortKeyOf(MemberTree.score(record)),
                    0,
                    record,
                    copy);
            Segment.setEntryRecord(cell, copy);
            mover.freeIfCopied(record, copy, bytes);
        }
    }
}
