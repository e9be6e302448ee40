package io.redpoll.node.store;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.ModuleType;
import io.redpoll.node.store.stream.StreamMover;
import io.redpoll.platform.bytes.Memory;
import java.util.function.LongConsumer;

/// For defragmentation, moves the parts of a value that are stored outside its key's record: members and their tables,
/// the trees of sorted sets, the chunks of lists, and streams. It works in steps, so that a large value does not block
/// its slot for long. The methods take and return positions as [ValueType#defrag] does.
final class ValueMover {

    /// Each step in a list must iterate from its head, so it checks at least one chunk for this many that it skips.
    private static final int SKIPPED_TO_CHECKED_CHUNK_RATIO = 8;

    private final SlabCache cache;
    private final BlockMover mover;
    private final SegmentedHashTable segments;
    private final MemberTree tree;
    private final ChunkChain chunks;
    private final StreamMover streamMover;
    private final LongConsumer memberMover = this::moveMember;
    private final LongConsumer scoredMemberMover = this::moveScoredMember;
    private long scoredTableAddress;

    ValueMover(SlabCache cache, BlockMover mover) {
        this.cache = cache;
        this.mover = mover;
        this.segments = MemberTable.newSegmentedTable(cache);
        this.tree = new MemberTree(cache);
        this.chunks = new ChunkChain(cache);
        this.streamMover = new StreamMover(cache, mover);
    }

    ModuleType.DefragStep moveModuleValue(ModuleType type, long rootAddress, long position) {
        return type.defrag(cache, mover, rootAddress, position);
    }

    long moveTable(long headerAddress, long position) {
        return moveSegments(headerAddress, position, memberMover);
    }

    private long moveSegments(long headerAddress, long position, LongConsumer slotMover) {
        long rootAddress = MemberTable.root(headerAddress);
        if (rootAddress == 0) {
            return 0;
        }
        long nextPosition = segments.defrag(mover, rootAddress, position, BlockMover.BLOCKS_PER_STEP, slotMover);
        Memory.putLong(headerAddress, segments.updatedRoot());
        return nextPosition;
    }

    /// Moves a part of a sorted set: first the table, then the tree. Even positions refer to the table. Odd positions
    /// refer to the tree, and are 2 × rank + 1.
    long moveScoredTable(long headerAddress, long position) {
        if ((position & 1) == 0) {
            scoredTableAddress = headerAddress;
            long nextPosition = moveSegments(headerAddress, position, scoredMemberMover);
            return nextPosition == 0 ? 1 : nextPosition;
        }
        long rootAddress = ScoredTable.treeRoot(headerAddress);
        long count = MemberTable.count(headerAddress);
        long rank = position >>> 1;
        for (int leaves = 0; leaves < BlockMover.BLOCKS_PER_STEP && rank < count; leaves++) {
            rootAddress = tree.defragmentPathToRank(mover, rootAddress, rank);
            rank = tree.rankAfterDefragmentedLeaf();
        }
        ScoredTable.setTreeRoot(headerAddress, rootAddress);
        return rank < count ? (rank << 1) + 1 : 0;
    }

    long moveChunkChain(long headerAddress, int firstChunkIndex) {
        chunks.open(headerAddress, 0, 0);
        return chunks.defragChunks(
                mover,
                firstChunkIndex,
                Math.max(BlockMover.BLOCKS_PER_STEP, firstChunkIndex / SKIPPED_TO_CHECKED_CHUNK_RATIO));
    }

    long moveStream(long rootAddress, long position) {
        if (position == 0) {
            streamMover.beginStream();
        }
        return streamMover.moveNextBlocks(rootAddress) ? 1 : 0;
    }

    private void moveMember(long slotAddress) {
        long recordAddress = Segment.record(Memory.getLong(slotAddress));
        Segment.setEntryRecord(slotAddress, mover.moveIfEvacuating(recordAddress, MemberRecord.bytes(recordAddress)));
    }

    private void moveScoredMember(long slotAddress) {
        long recordAddress = Segment.record(Memory.getLong(slotAddress));
        long bytes = MemberRecord.bytes(recordAddress);
        long copyAddress = mover.copyIfEvacuating(recordAddress, bytes);
        if (copyAddress != recordAddress) {
            tree.replaceItem(
                    ScoredTable.treeRoot(scoredTableAddress),
                    MemberTree.sortKeyOf(MemberTree.score(recordAddress)),
                    0,
                    recordAddress,
                    copyAddress);
            Segment.setEntryRecord(slotAddress, copyAddress);
            mover.freeIfCopied(recordAddress, copyAddress, bytes);
        }
    }
}
