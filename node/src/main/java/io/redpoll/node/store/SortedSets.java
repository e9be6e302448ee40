package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.listpack.ListpackSearch;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// Sorted sets: members in the order of their scores, and of their bytes if scores are equal. One is opened at a time:
/// [#open(Slice)] opens it for reading, [#openForWrite(Slice)] for changes. The other methods apply to the opened one.
///
/// Members are found by name or by *rank*, which is the number of members before them. A range of scores or names is
/// first converted to ranks. An iteration begins at a rank and can go in both directions.
///
/// A set with few, short members is packed in the key's record; a larger one has a table by name and a tree by score.
/// Used by one thread, with the slot of the opened key locked. Arguments must not point into the store.
public final class SortedSets {
    static final int PACKED_KIND = Encoding.kind(Type.SORTED_SET, Encoding.LISTPACK);
    static final int SKIPLIST_KIND = Encoding.kind(Type.SORTED_SET, Encoding.SKIPLIST);

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final ScoredPack pack = new ScoredPack();
    private final ListpackSearch listpackSearch = new ListpackSearch(2);
    private final ScoredTable members;
    private final ScoredSources sources;
    private final ScoredResult result;
    private final Slice memberView = new Slice();

    // The key of the opened sorted set.
    private Slice currentKey = new Slice();
    private long currentRecord;
    private boolean isPacked;
    private int changeCount;

    // The current position of an iteration: in the packed block or in the tree.
    private final TreeCursor cursor = new TreeCursor();
    private long currentEntry;
    private long startRank;
    private boolean isBackwards;
    private boolean isIterationStarted;

    /// @param segments the result of [MemberTable#newSegmentedTable(SlabCache)]
    SortedSets(RecordAccess access, SegmentedHashTable segments, Sets sets) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.members = new ScoredTable(cache, segments);
        this.sources = new ScoredSources(access, segments, sets);
        this.result = new ScoredResult(access, segments);
    }

    /// An empty list of sources. It is independent of the opened sorted set.
    public ScoredSources beginSources() {
        return sources.startEmpty();
    }

    /// An empty result, which the caller must close. It is independent of the opened sorted set until it is stored.
    public ScoredResult beginResult() {
        return result.startEmpty();
    }

    /// Opens the sorted set at a key for reading.
    ///
    /// @return false if there is no key: it is empty
    /// @throws WrongTypeException if the key holds another type
    public boolean open(Slice newKey) {
        return open(newKey, access.read(newKey, Type.SORTED_SET));
    }

    /// Opens the sorted set at a key for changes; the key need not exist. Afterwards, [#finishChanges(Event)]
    /// reports the changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean openForWrite(Slice newKey) {
        changeCount = 0;
        return open(newKey, access.findForWrite(newKey, Type.SORTED_SET));
    }

    private boolean open(Slice newKey, long foundRecord) {
        currentKey = newKey;
        currentRecord = foundRecord;
        listpackSearch.reset();
        if (foundRecord == 0) {
            return false;
        }
        isPacked = KeyRecord.kind(foundRecord) == PACKED_KIND;
        if (!isPacked) {
            members.open(KeyRecord.valueAddress(foundRecord));
        }
        return true;
    }

    private long valueAddress() {
        return KeyRecord.valueAddress(currentRecord);
    }

    public int count() {
        if (currentRecord == 0) {
            return 0;
        }
        return isPacked ? ScoredPack.count(valueAddress()) : members.count();
    }

    /// The member's score, NaN if there is no such member.
    public double score(Slice name) {
        if (currentRecord == 0) {
            return Double.NaN;
        }
        if (isPacked) {
            long entry = listpackSearch.find(valueAddress(), name);
            return entry == 0 ? Double.NaN : pack.score(entry);
        }
        return members.score(name);
    }

    /// The member's rank, −1 if there is no such member.
    public long rank(Slice name) {
        if (currentRecord == 0) {
            return -1;
        }
        if (isPacked) {
            long entry = listpackSearch.find(valueAddress(), name);
            return entry == 0 ? -1 : ScoredPack.rank(valueAddress(), entry);
        }
        return members.rank(name);
    }

    /// Number of members with a smaller score or, if `orEqual`, with this one.
    public long countScoresBelow(double score, boolean orEqual) {
        if (currentRecord == 0) {
            return 0;
        }
        return isPacked
                ? pack.countScoresBelow(valueAddress(), score, orEqual)
                : members.countScoresBelow(score, orEqual);
    }

    /// Number of members whose names precede a name or, if `orEqual`, are equal to it. All must have the same score.
    public long countNamesBefore(Slice name, boolean orEqual) {
        if (currentRecord == 0) {
            return 0;
        }
        return isPacked ? pack.countNamesBelow(valueAddress(), name, orEqual) : members.countNamesBelow(name, orEqual);
    }

    /// Begins an iteration. The first [#next()] goes to the member with this rank, if it exists.
    public void beginIteration(long rank, boolean newBackwards) {
        startRank = rank;
        isBackwards = newBackwards;
        isIterationStarted = false;
    }

    /// Continues to the next member of the iteration; false at the end.
    public boolean next() {
        if (currentRecord == 0) {
            return false;
        }
        if (!isPacked) {
            return nextInTree();
        }
        if (!isIterationStarted) {
            currentEntry = startRank < 0 ? 0 : ScoredPack.seek(valueAddress(), startRank);
            isIterationStarted = true;
        } else if (currentEntry != 0) {
            currentEntry =
                    isBackwards ? ScoredPack.previous(valueAddress(), currentEntry) : ScoredPack.next(currentEntry);
        }
        return currentEntry != 0;
    }

    private boolean nextInTree() {
        if (!isIterationStarted) {
            isIterationStarted = true;
            return members.seekToRank(startRank, cursor);
        }
        return isBackwards ? cursor.previous() : cursor.next();
    }

    /// The current member, valid until the next step.
    public Slice member() {
        return isPacked ? pack.name(currentEntry) : MemberRecord.name(cursor.item(), memberView);
    }

    public double score() {
        return isPacked ? pack.score(currentEntry) : MemberTree.score(cursor.item());
    }

    /// The [#score()] as replies have it, if it is stored as text; otherwise null. Valid until the next step.
    public @Nullable Slice scoreText() {
        return isPacked ? pack.scoreText(currentEntry) : null;
    }

    /// Passes about `count` members to the visitor, possibly a few more, starting at a cursor. Returns the next cursor;
    /// 0 means both the start and the end. A packed set is visited completely.
    public long scan(long scanCursor, int count, ScoredMemberVisitor visitor) {
        if (currentRecord == 0) {
            return 0;
        }
        if (isPacked) {
            beginIteration(0, false);
            while (next()) {
                visitor.visit(member(), score());
            }
            return 0;
        }
        return members.scan(scanCursor, count, visitor);
    }

    /// Sets the score of a member of the current set; adds the member if it is new.
    public void put(Slice name, double score) {
        changeCount++;
        if (currentRecord == 0) {
            createEmptySortedSet();
        }
        if (isPacked) {
            putPacked(name, score);
        } else {
            members.put(name, score);
        }
    }

    /// Like [#put(Slice, double)], for a member from a file or payload. A repeated one unpacks the set, because any
    /// number of them may follow, and each would parse all scores.
    public void loadMember(Slice name, double score) {
        long before = count();
        put(name, score);
        if (isPacked && count() == before) {
            convertListpackToTable();
        }
    }

    private void createEmptySortedSet() {
        currentRecord = table.createRecord(currentKey, PACKED_KIND, Listpack.EMPTY_BYTES, Strings.NO_EXPIRY);
        table.find(currentKey);
        Listpack.create(valueAddress());
        isPacked = true;
    }

    private void putPacked(Slice name, double score) {
        long entry = listpackSearch.find(valueAddress(), name);
        boolean staysPacked = entry != 0
                || fitsListpack(access.encodingLimits(), ScoredPack.count(valueAddress()) + 1L, name.length());
        if (!staysPacked
                || !Listpack.canGrow(
                        Listpack.bytes(valueAddress()), name.length() + (long) Doubles.WRITTEN_BYTES_MAX, 2)) {
            convertListpackToTable();
            members.put(name, score);
            return;
        }
        if (entry != 0) {
            Listpack.remove(valueAddress(), entry, 2);
        }
        long place = pack.insertionOffset(valueAddress(), name, score);
        int bytes = Listpack.bytes(valueAddress());
        resizeValue(bytes + pack.memberBytes(name, score));
        pack.insert(valueAddress(), place, name, score);
        listpackSearch.onNameAdded(name);
    }

    /// Whether a sorted set with this many members, of at most this many bytes each, is packed.
    static boolean fitsListpack(EncodingConfig limits, long count, long nameBytes) {
        return count <= limits.sortedSetListpackEntriesMax() && nameBytes <= limits.sortedSetListpackValueBytesMax();
    }

    private void resizeValue(int bytes) {
        currentRecord = table.resizeValue(currentRecord, bytes, false);
    }

    /// Converts a packed set to a table and a tree.
    private void convertListpackToTable() {
        int bytes = Listpack.bytes(valueAddress());
        long copy = cache.allocate(bytes);
        Memory.copy(valueAddress(), copy, bytes);
        currentRecord = table.replaceRecord(
                currentRecord, currentKey, SKIPLIST_KIND, ScoredTable.HEADER_BYTES, KeyRecord.expiresAt(currentRecord));
        isPacked = false;
        members.create(valueAddress());
        for (long entry = Listpack.first(copy); entry != 0; entry = ScoredPack.next(entry)) {
            members.put(pack.name(entry), pack.score(entry));
        }
        cache.free(copy, bytes);
    }

    /// Removes a member of the current set; returns whether it existed.
    public boolean remove(Slice name) {
        if (currentRecord == 0) {
            return false;
        }
        if (isPacked) {
            long entry = listpackSearch.find(valueAddress(), name);
            if (entry == 0) {
                return false;
            }
            Listpack.remove(valueAddress(), entry, 2);
            resizeValue(Listpack.bytes(valueAddress()));
        } else if (!members.remove(name)) {
            return false;
        }
        changeCount++;
        return true;
    }

    /// Removes `removedCount` members of the current set, starting at a rank. All of them must exist.
    public void removeRange(long rank, long removedCount) {
        if (removedCount == 0) {
            return;
        }
        changeCount += (int) removedCount;
        if (removedCount == count()) {
            removeKey();
        } else if (isPacked) {
            Listpack.remove(valueAddress(), ScoredPack.seek(valueAddress(), rank), (int) (2 * removedCount));
            resizeValue(Listpack.bytes(valueAddress()));
        } else {
            members.removeRange(rank, removedCount);
        }
    }

    private void removeKey() {
        table.find(currentKey);
        table.removeFoundRecord();
        currentRecord = 0;
    }

    /// Completes the changes of the current set: reports them as one event, and removes the key if no member is left.
    /// Does nothing if nothing was changed.
    public void finishChanges(Event event) {
        if (changeCount == 0) {
            return;
        }
        access.reportChange(currentKey, event);
        if (count() == 0) {
            if (currentRecord != 0) {
                removeKey();
            }
            access.reportEvent(currentKey, Event.DEL);
        }
    }
}
