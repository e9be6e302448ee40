package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Slice;

/// A temporary sorted set that a command builds, in order to store it at a key or to reply with it.
///
/// Call [#startEmpty()], add members in any order, call [#sort()], then either [#storeAt(Slice, Event)] or iterate.
/// Always call [#close()]. Used by one thread.
public final class ScoredResult implements AutoCloseable {
    /// About what [#sort()] allocates.
    private static final long SORT_BYTES_PER_MEMBER = 32;

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final ScoredTable members;
    private final ScoredPack scoredListpack = new ScoredPack();
    private final TreeCursor treeCursor = new TreeCursor();
    private final Slice memberView = new Slice();
    private long headerAddress;
    private boolean hasIterationBegun;

    ScoredResult(RecordAccess access, SegmentedHashTable segments) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.members = new ScoredTable(cache, segments);
    }

    public ScoredResult startEmpty() {
        headerAddress = cache.allocate(ScoredTable.HEADER_BYTES);
        members.create(headerAddress);
        return this;
    }

    @Override
    public void close() {
        if (headerAddress != 0) {
            ScoredTable.free(cache, headerAddress);
            cache.free(headerAddress, ScoredTable.HEADER_BYTES);
            headerAddress = 0;
        }
    }

    public int count() {
        return members.count();
    }

    /// The member's present score, NaN if it is not in the set.
    public double score(Slice name) {
        return members.score(name);
    }

    /// Sets the score of a member, which is added if it is new.
    public void put(Slice name, double score) {
        access.beforeResultGrows(name.length(), SORT_BYTES_PER_MEMBER * count());
        members.putUnsorted(name, score);
    }

    /// Removes a member, if it exists.
    public void remove(Slice name) {
        members.removeUnsorted(name);
    }

    /// Sorts the members; no more can be added afterwards.
    public void sort() {
        access.beforeAllocation(SORT_BYTES_PER_MEMBER * count());
        members.buildTree();
        hasIterationBegun = false;
    }

    /// Goes to the first member, then to the next; false at the end.
    public boolean next() {
        boolean hasMember = hasIterationBegun ? treeCursor.next() : members.seekToRank(0, treeCursor);
        hasIterationBegun = true;
        return hasMember;
    }

    /// The current member, valid until the next step.
    public Slice member() {
        return MemberRecord.name(treeCursor.item(), memberView);
    }

    public double score() {
        return MemberTree.score(treeCursor.item());
    }

    /// Stores the result at a key replacing any value there, without an expiry time; an empty one deletes the key.
    ///
    /// @return how many members were stored
    public int storeAt(Slice key, Event event) {
        int count = count();
        long recordAddress = access.findForWrite(key);
        if (count == 0) {
            if (recordAddress != 0) {
                table.removeFoundRecord();
                access.reportChange(key, Event.DEL);
            }
            return 0;
        }
        if (recordAddress != 0) {
            access.reportOverwrite(key, recordAddress, Type.SORTED_SET);
        }
        long listpackBytes = Listpack.EMPTY_BYTES;
        long longestMemberLength = 0;
        if (SortedSets.fitsListpack(access.encodingLimits(), count, 0)) {
            for (boolean hasMember = members.seekToRank(0, treeCursor); hasMember; hasMember = treeCursor.next()) {
                listpackBytes += scoredListpack.memberBytes(member(), score());
                longestMemberLength = Math.max(longestMemberLength, memberView.length());
            }
        }
        if (SortedSets.fitsListpack(access.encodingLimits(), count, longestMemberLength)
                && listpackBytes <= Listpack.BYTES_MAX) {
            storePacked(writeRecord(recordAddress, key, SortedSets.LISTPACK_KIND, (int) listpackBytes));
        } else {
            members.moveTo(writeRecord(recordAddress, key, SortedSets.SKIPLIST_KIND, ScoredTable.HEADER_BYTES));
            members.create(headerAddress);
        }
        table.recountSize(table.find(key));
        access.reportChange(key, event);
        return count;
    }

    /// Stores a value in the key's record, which is created or replaced; returns the address of the value.
    private long writeRecord(long recordAddress, Slice key, int kind, int valueBytes) {
        long newRecord = recordAddress == 0
                ? table.createRecord(key, kind, valueBytes, Strings.NO_EXPIRY)
                : table.replaceRecord(recordAddress, key, kind, valueBytes, Strings.NO_EXPIRY);
        return KeyRecord.valueAddress(newRecord);
    }

    private void storePacked(long valueAddress) {
        Listpack.create(valueAddress);
        for (boolean hasMember = members.seekToRank(0, treeCursor); hasMember; hasMember = treeCursor.next()) {
            scoredListpack.insert(
                    valueAddress, Listpack.entriesEndAddress(valueAddress) - valueAddress, member(), score());
        }
    }
}
