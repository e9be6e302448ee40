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

    private final MemberTable table;
    private final MemberTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private final Slice name = new Slice();
    private long headerAddress;

    ScoredTable(SlabCache cache, SegmentedHashTable segments) {
        table = new MemberTable(cache, segments);
        tree = new MemberTree(cache);
    }

    /// Creates an empty sorted set at an address with [#HEADER_BYTES] bytes.
    void create(long newHeader) {
        headerAddress = newHeader;
        table.create(newHeader);
        setTreeRoot(0);
    }

    void open(long newHeader) {
        headerAddress = newHeader;
        table.open(newHeader);
    }

    /// The tree's root.
    static long treeRoot(long header) {
        return Memory.getLong(header + MemberTable.HEADER_BYTES);
    }

    private long treeRoot() {
        return treeRoot(headerAddress);
    }

    private void setTreeRoot(long root) {
        setTreeRoot(headerAddress, root);
    }

    static void setTreeRoot(long header, long root) {
        Memory.putLong(header + MemberTable.HEADER_BYTES, root);
    }

    int count() {
        return table.count();
    }

    /// NaN if there is no such member.
    double score(Slice member) {
        long record = table.find(member);
        return record == 0 ? Double.NaN : MemberTree.score(record);
    }

    /// −1 if there is no such member.
    long rank(Slice member) {
        long record = table.find(member);
        return record == 0 ? -1 : tree.rank(treeRoot(), record);
    }

    long countScoresBelow(double score, boolean orEqual) {
        long key = MemberTree.sortKeyOf(score);
        return orEqual ? tree.countAtMost(treeRoot(), key, 0) : tree.countBelow(treeRoot(), key, 0);
    }

    long countNamesBelow(Slice member, boolean orEqual) {
        return tree.countNamesBelow(treeRoot(), member, orEqual, cursor);
    }

    boolean seekToRank(long rank, TreeCursor to) {
        return tree.seekRank(treeRoot(), rank, to);
    }

    void put(Slice member, double score) {
        long record = table.find(member);
        if (record == 0) {
            record = table.add(member, MemberRecord.HAS_SCORE_OR_EXPIRY, 0);
        } else if (MemberTree.score(record) == score) {
            MemberTree.setScore(record, score);
            return;
        } else {
            setTreeRoot(tree.remove(treeRoot(), record));
        }
        MemberTree.setScore(record, score);
        setTreeRoot(tree.insert(treeRoot(), record));
    }

    /// Sets a member's score without adding the member to the tree. [#buildTree()] does that for all at once.
    void putUnsorted(Slice member, double score) {
        long record = table.find(member);
        if (record == 0) {
            record = table.add(member, MemberRecord.HAS_SCORE_OR_EXPIRY, 0);
        }
        MemberTree.setScore(record, score);
    }

    /// Removes a member that [#putUnsorted(Slice, double)] has added, if it exists.
    void removeUnsorted(Slice member) {
        if (table.find(member) != 0) {
            table.removeFoundMember();
        }
    }

    /// Moves the sorted set to another header. After that, this one must be [created again][#create(long)].
    void moveTo(long newHeader) {
        Memory.copy(headerAddress, newHeader, HEADER_BYTES);
    }

    /// Adds all members to the tree, after they were added by [#putUnsorted(Slice, double)].
    void buildTree() {
        SegmentedHashTable.forEachRecord(
                MemberTable.root(headerAddress), record -> setTreeRoot(tree.insert(treeRoot(), record)));
    }

    boolean remove(Slice member) {
        long record = table.find(member);
        if (record == 0) {
            return false;
        }
        setTreeRoot(tree.remove(treeRoot(), record));
        table.removeFoundMember();
        return true;
    }

    void removeRange(long rank, long count) {
        tree.seekRank(treeRoot(), rank, cursor);
        for (long i = 0; i < count; i++) {
            table.find(MemberRecord.name(cursor.item(), name));
            table.removeFoundMember();
            cursor.next();
        }
        // Remove by rank, which compares no members: their records have already been freed.
        setTreeRoot(tree.removeRange(treeRoot(), rank, count));
    }

    long scan(long from, int count, ScoredMemberVisitor visitor) {
        return table.scan(from, count, record -> {
            visitor.visit(MemberRecord.name(record, name), MemberTree.score(record));
            return true;
        });
    }

    /// Completes a deep copy: after the bytes of a header were copied, duplicates the table, the tree and the
    /// members that it points to.
    static void copy(SlabCache cache, long header) {
        MemberTable.copy(cache, header);
        var tree = new MemberTree(cache);
        long[] root = {0};
        SegmentedHashTable.forEachRecord(MemberTable.root(header), record -> root[0] = tree.insert(root[0], record));
        Memory.putLong(header + MemberTable.HEADER_BYTES, root[0]);
    }

    static void free(SlabCache cache, long header) {
        CountedTree.free(cache, treeRoot(header));
        MemberTable.free(cache, header);
    }
}
