package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A large sorted set: a table by name and a tree by score, whose items are the table's records.
///
/// ```
/// header 0  16   the table's header
///       16  long the tree's root
/// ```
///
/// As for [MemberTable], call [#open(long)] again after moving the header.
final class ScoredTable {
    static final int HEADER_BYTES = MemberTable.HEADER_BYTES + 8;

    private final MemberTable memberTable;
    private final MemberTree scoreTree;
    private final TreeCursor treeCursor = new TreeCursor();
    private final Slice memberView = new Slice();
    private long headerAddress;

    ScoredTable(SlabCache cache, SegmentedHashTable segments) {
        memberTable = new MemberTable(cache, segments);
        scoreTree = new MemberTree(cache);
    }

    /// Creates an empty sorted set at an address with [#HEADER_BYTES] bytes.
    void create(long newHeader) {
        headerAddress = newHeader;
        memberTable.create(newHeader);
        setTreeRoot(0);
    }

    void open(long newHeader) {
        headerAddress = newHeader;
        memberTable.open(newHeader);
    }

    /// The tree's root.
    static long treeRoot(long headerAddress) {
        return Memory.getLong(headerAddress + MemberTable.HEADER_BYTES);
    }

    private long treeRoot() {
        return treeRoot(headerAddress);
    }

    private void setTreeRoot(long root) {
        setTreeRoot(headerAddress, root);
    }

    static void setTreeRoot(long headerAddress, long root) {
        Memory.putLong(headerAddress + MemberTable.HEADER_BYTES, root);
    }

    int count() {
        return memberTable.count();
    }

    /// NaN if there is no such member.
    double score(Slice member) {
        long recordAddress = memberTable.find(member);
        return recordAddress == 0 ? Double.NaN : MemberTree.score(recordAddress);
    }

    /// −1 if there is no such member.
    long rank(Slice member) {
        long recordAddress = memberTable.find(member);
        return recordAddress == 0 ? -1 : scoreTree.rank(treeRoot(), recordAddress);
    }

    long countScoresBelow(double score, boolean orEqual) {
        long sortKey = MemberTree.sortKeyOf(score);
        return orEqual ? scoreTree.countAtMost(treeRoot(), sortKey, 0) : scoreTree.countBelow(treeRoot(), sortKey, 0);
    }

    long countNamesBelow(Slice member, boolean orEqual) {
        return scoreTree.countNamesBelow(treeRoot(), member, orEqual, treeCursor);
    }

    boolean seekToRank(long rank, TreeCursor targetCursor) {
        return scoreTree.seekRank(treeRoot(), rank, targetCursor);
    }

    void put(Slice member, double score) {
        long recordAddress = memberTable.find(member);
        if (recordAddress == 0) {
            recordAddress = memberTable.add(member, MemberRecord.HAS_SCORE_OR_EXPIRY, 0);
        } else if (MemberTree.score(recordAddress) == score) {
            MemberTree.setScore(recordAddress, score);
            return;
        } else {
            setTreeRoot(scoreTree.remove(treeRoot(), recordAddress));
        }
        MemberTree.setScore(recordAddress, score);
        setTreeRoot(scoreTree.insert(treeRoot(), recordAddress));
    }

    /// Sets a member's score without adding the member to the tree. [#buildTree()] does that for all at once.
    void putUnsorted(Slice member, double score) {
        long recordAddress = memberTable.find(member);
        if (recordAddress == 0) {
            recordAddress = memberTable.add(member, MemberRecord.HAS_SCORE_OR_EXPIRY, 0);
        }
        MemberTree.setScore(recordAddress, score);
    }

    /// Removes a member that [#putUnsorted(Slice, double)] has added, if it exists.
    void removeUnsorted(Slice member) {
        if (memberTable.find(member) != 0) {
            memberTable.removeFoundMember();
        }
    }

    /// Moves the sorted set to another header. After that, this one must be [created again][#create(long)].
    void moveTo(long newHeader) {
        Memory.copy(headerAddress, newHeader, HEADER_BYTES);
    }

    /// Adds all members to the tree, after they were added by [#putUnsorted(Slice, double)].
    void buildTree() {
        SegmentedHashTable.forEachRecord(
                MemberTable.root(headerAddress), record -> setTreeRoot(scoreTree.insert(treeRoot(), record)));
    }

    boolean remove(Slice member) {
        long recordAddress = memberTable.find(member);
        if (recordAddress == 0) {
            return false;
        }
        setTreeRoot(scoreTree.remove(treeRoot(), recordAddress));
        memberTable.removeFoundMember();
        return true;
    }

    void removeRange(long firstRank, long count) {
        scoreTree.seekRank(treeRoot(), firstRank, treeCursor);
        for (long i = 0; i < count; i++) {
            memberTable.find(MemberRecord.name(treeCursor.item(), memberView));
            memberTable.removeFoundMember();
            treeCursor.next();
        }
        // Remove by rank, which compares no members: their records have already been freed.
        setTreeRoot(scoreTree.removeRange(treeRoot(), firstRank, count));
    }

    long scan(long startCursor, int count, ScoredMemberVisitor visitor) {
        return memberTable.scan(startCursor, count, record -> {
            visitor.visit(MemberRecord.name(record, memberView), MemberTree.score(record));
            return true;
        });
    }

    /// Completes a deep copy: after the bytes of a header were copied, duplicates the table, the tree and the
    /// members that it points to.
    static void copy(SlabCache cache, long headerAddress) {
        MemberTable.copy(cache, headerAddress);
        var tree = new MemberTree(cache);
        long[] root = {0};
        SegmentedHashTable.forEachRecord(
                MemberTable.root(headerAddress), record -> root[0] = tree.insert(root[0], record));
        Memory.putLong(headerAddress + MemberTable.HEADER_BYTES, root[0]);
    }

    static void free(SlabCache cache, long headerAddress) {
        CountedTree.free(cache, treeRoot(headerAddress));
        MemberTable.free(cache, headerAddress);
    }
}
