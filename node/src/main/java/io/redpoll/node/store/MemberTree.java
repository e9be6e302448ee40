package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// The tree that orders the members of a large sorted set by score, and by their bytes if scores are equal. Its items
/// are the addresses of [MemberRecord]s, which store the score in their word.
final class MemberTree extends CountedTree {
    private final Slice soughtName = new Slice();

    MemberTree(SlabCache cache) {
        super(cache, 8);
    }

    /// Converts a score to a key: as unsigned numbers, keys have the same order as scores, and 0.0 and −0.0 have the
    /// same key.
    static long sortKeyOf(double score) {
        long scoreBits = Double.doubleToRawLongBits(score == 0 ? 0.0 : score);
        return scoreBits ^ ((scoreBits >> 63) | Long.MIN_VALUE);
    }

    static double score(long recordAddress) {
        return Double.longBitsToDouble(MemberRecord.scoreOrExpiry(recordAddress));
    }

    static void setScore(long recordAddress, double score) {
        MemberRecord.setScoreOrExpiry(recordAddress, Double.doubleToRawLongBits(score));
    }

    long insert(long root, long recordAddress) {
        return insert(root, sortKeyOf(score(recordAddress)), 0, recordAddress);
    }

    long remove(long root, long recordAddress) {
        return remove(root, sortKeyOf(score(recordAddress)), 0, recordAddress);
    }

    long rank(long root, long recordAddress) {
        return rank(root, sortKeyOf(score(recordAddress)), 0, recordAddress);
    }

    /// Number of members whose names precede a name or, if `orEqual`, are equal to it. All must have the same score.
    long countNamesBelow(long root, Slice name, boolean orEqual, TreeCursor cursor) {
        seekFirst(root, cursor);
        long sortKey = cursor.keyHigh();
        soughtName.point(name);
        long rank = rank(root, sortKey, 0, NO_ITEM);
        return orEqual && find(root, sortKey, 0, NO_ITEM, cursor) ? rank + 1 : rank;
    }

    @Override
    protected int compareItems(long recordAddress, long soughtRecord) {
        long address = MemberRecord.nameAddress(recordAddress);
        int length = MemberRecord.nameLength(recordAddress);
        return soughtRecord == NO_ITEM
                ? Memory.compare(address, length, soughtName.address(), soughtName.length())
                : Memory.compare(
                        address, length, MemberRecord.nameAddress(soughtRecord), MemberRecord.nameLength(soughtRecord));
    }
}
