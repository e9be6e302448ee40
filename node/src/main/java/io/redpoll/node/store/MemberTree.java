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
        long bits = Double.doubleToRawLongBits(score == 0 ? 0.0 : score);
        return bits ^ ((bits >> 63) | Long.MIN_VALUE);
    }

    static double score(long record) {
        return Double.longBitsToDouble(MemberRecord.scoreOrExpiry(record));
    }

    static void setScore(long record, double score) {
        MemberRecord.setScoreOrExpiry(record, Double.doubleToRawLongBits(score));
    }

    long insert(long root, long record) {
        return insert(root, sortKeyOf(score(record)), 0, record);
    }

    long remove(long root, long record) {
        return remove(root, sortKeyOf(score(record)), 0, record);
    }

    long rank(long root, long record) {
        return rank(root, sortKeyOf(score(record)), 0, record);
    }

    /// Number of members whose names precede a name or, if `orEqual`, are equal to it. All must have the same score.
    long countNamesBelow(long root, Slice name, boolean orEqual, TreeCursor cursor) {
        seekFirst(root, cursor);
        long key = cursor.keyHigh();
        soughtName.point(name);
        long rank = rank(root, key, 0, NO_ITEM);
        return orEqual && find(root, key, 0, NO_ITEM, cursor) ? rank + 1 : rank;
    }

    @Override
    protected int compareItems(long record, long sought) {
        long address = MemberRecord.nameAddress(record);
        int length = MemberRecord.nameLength(record);
        return sought == NO_ITEM
                ? Memory.compare(address, length, soughtName.address(), soughtName.length())
                : Memory.compare(address, length, MemberRecord.nameAddress(sought), MemberRecord.nameLength(sought));
    }
}
