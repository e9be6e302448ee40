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
    static final int LISTPACK_KIND = Encoding.kind(Type.SORTED_SET, Encoding.LISTPACK);
    static final int SKIPLIST_KIND = Encoding.kind(Type.SORTED_SET, Encoding.SKIPLIST);

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final ScoredPack scoredListpack = new ScoredPack();
    private final ListpackSearch listpackSearch = new ListpackSearch(2);
    private final ScoredTable scoredTable;
    private final ScoredSources sources;
    private final ScoredResult resultBuilder;
    private final Slice memberView = new Slice();

    // The key of the opened sorted set.
    private Slice currentKey = new Slice();
    private long currentRecordAddress;
    private boolean isListpack;
    private int changeCount;

    // The current position of an iteration: in the packed block or in the tree.
    private final TreeCursor cursor = new TreeCursor();
    private long currentEntryAddress;
    private long startRank;
    private boolean isBackwards;
    private boolean isIterationStarted;

    /// @param segments the result of [MemberTable#newSegmentedTable(SlabCache)]
    SortedSets(RecordAccess access, SegmentedHashTable segments, Sets sets) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.scoredTable = new ScoredTable(cache, segments);
        this.sources = new ScoredSources(access, segments, sets);
        this.resultBuilder = new ScoredResult(access, segments);
    }

    /// An empty list of sources. It is independent of the opened sorted set.
    public ScoredSources beginSources() {
        return sources.startEmpty();
    }

    /// An empty result, which the caller must close. It is independent of the opened sorted set until it is stored.
    public ScoredResult beginResult() {
        return resultBuilder.startEmpty();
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

    private boolean open(Slice newKey, long recordAddress) {
        currentKey = newKey;
        currentRecordAddress = recordAddress;
        listpackSearch.reset();
        if (recordAddress == 0) {
            return false;
        }
        isListpack = KeyRecord.kind(recordAddress) == LISTPACK_KIND;
        if (!isListpack) {
            scoredTable.open(KeyRecord.valueAddress(recordAddress));
        }
        return true;
    }

    private long valueAddress() {
        return KeyRecord.valueAddress(currentRecordAddress);
    }

    public int count() {
        if (currentRecordAddress == 0) {
            return 0;
        }
        return isListpack ? ScoredPack.count(valueAddress()) : scoredTable.count();
    }

    /// The member's score, NaN if there is no such member.
    public double score(Slice memberName) {
        if (currentRecordAddress == 0) {
            return Double.NaN;
        }
        if (isListpack) {
            long entryAddress = listpackSearch.find(valueAddress(), memberName);
            return entryAddress == 0 ? Double.NaN : scoredListpack.score(entryAddress);
        }
        return scoredTable.score(memberName);
    }

    /// The member's rank, −1 if there is no such member.
    public long rank(Slice memberName) {
        if (currentRecordAddress == 0) {
            return -1;
        }
        if (isListpack) {
            long entryAddress = listpackSearch.find(valueAddress(), memberName);
            return entryAddress == 0 ? -1 : ScoredPack.rank(valueAddress(), entryAddress);
        }
        return scoredTable.rank(memberName);
    }

    /// Number of members with a smaller score or, if `orEqual`, with this one.
    public long countScoresBelow(double score, boolean orEqual) {
        if (currentRecordAddress == 0) {
            return 0;
        }
        return isListpack
                ? scoredListpack.countScoresBelow(valueAddress(), score, orEqual)
                : scoredTable.countScoresBelow(score, orEqual);
    }

    /// Number of members whose names precede a name or, if `orEqual`, are equal to it. All must have the same score.
    public long countNamesBefore(Slice memberName, boolean orEqual) {
        if (currentRecordAddress == 0) {
            return 0;
        }
        return isListpack
                ? scoredListpack.countNamesBelow(valueAddress(), memberName, orEqual)
                : scoredTable.countNamesBelow(memberName, orEqual);
    }

    /// Begins an iteration. The first [#next()] goes to the member with this rank, if it exists.
    public void beginIteration(long rank, boolean newBackwards) {
        startRank = rank;
        isBackwards = newBackwards;
        isIterationStarted = false;
    }

    /// Continues to the next member of the iteration; false at the end.
    public boolean next() {
        if (currentRecordAddress == 0) {
            return false;
        }
        if (!isListpack) {
            return nextInTree();
        }
        if (!isIterationStarted) {
            currentEntryAddress = startRank < 0 ? 0 : ScoredPack.seek(valueAddress(), startRank);
            isIterationStarted = true;
        } else if (currentEntryAddress != 0) {
            currentEntryAddress = isBackwards
                    ? ScoredPack.previous(valueAddress(), currentEntryAddress)
                    : ScoredPack.next(currentEntryAddress);
        }
        return currentEntryAddress != 0;
    }

    private boolean nextInTree() {
        if (!isIterationStarted) {
            isIterationStarted = true;
            return scoredTable.seekToRank(startRank, cursor);
        }
        return isBackwards ? cursor.previous() : cursor.next();
    }

    /// The current member, valid until the next step.
    public Slice member() {
        return isListpack ? scoredListpack.name(currentEntryAddress) : MemberRecord.name(cursor.item(), memberView);
    }

    public double score() {
        return isListpack ? scoredListpack.score(currentEntryAddress) : MemberTree.score(cursor.item());
    }

    /// The [#score()] as replies have it, if it is stored as text; otherwise null. Valid until the next step.
    public @Nullable Slice scoreText() {
        return isListpack ? scoredListpack.scoreText(currentEntryAddress) : null;
    }

    /// Passes about `count` members to the visitor, possibly a few more, starting at a cursor. Returns the next cursor;
    /// 0 means both the start and the end. A packed set is visited completely.
    public long scan(long scanCursor, int count, ScoredMemberVisitor visitor) {
        if (currentRecordAddress == 0) {
            return 0;
        }
        if (isListpack) {
            beginIteration(0, false);
            while (next()) {
                visitor.visit(member(), score());
            }
            return 0;
        }
        return scoredTable.scan(scanCursor, count, visitor);
    }

    /// Sets the score of a member of the current set; adds the member if it is new.
    public void put(Slice memberName, double score) {
        changeCount++;
        if (currentRecordAddress == 0) {
            createEmptySortedSet();
        }
        if (isListpack) {
            putInListpack(memberName, score);
        } else {
            scoredTable.put(memberName, score);
        }
    }

    /// Like [#put(Slice, double)], for a member from a file or payload. A repeated one unpacks the set, because any
    /// number of them may follow, and each would parse all scores.
    public void loadMember(Slice memberName, double score) {
        long countBefore = count();
        put(memberName, score);
        if (isListpack && count() == countBefore) {
            convertListpackToTable();
        }
    }

    private void createEmptySortedSet() {
        currentRecordAddress = table.createRecord(currentKey, LISTPACK_KIND, Listpack.EMPTY_BYTES, Strings.NO_EXPIRY);
        table.find(currentKey);
        Listpack.create(valueAddress());
        isListpack = true;
    }

    private void putInListpack(Slice memberName, double score) {
        long entryAddress = listpackSearch.find(valueAddress(), memberName);
        boolean staysPacked = entryAddress != 0
                || fitsListpack(access.encodingLimits(), ScoredPack.count(valueAddress()) + 1L, memberName.length());
        if (!staysPacked
                || !Listpack.canGrow(
                        Listpack.bytes(valueAddress()), memberName.length() + (long) Doubles.WRITTEN_BYTES_MAX, 2)) {
            convertListpackToTable();
            scoredTable.put(memberName, score);
            return;
        }
        if (entryAddress != 0) {
            Listpack.remove(valueAddress(), entryAddress, 2);
        }
        long insertionOffset = scoredListpack.insertionOffset(valueAddress(), memberName, score);
        int bytes = Listpack.bytes(valueAddress());
        resizeValue(bytes + scoredListpack.memberBytes(memberName, score));
        scoredListpack.insert(valueAddress(), insertionOffset, memberName, score);
        listpackSearch.onNameAdded(memberName);
    }

    /// Whether a sorted set with this many members, of at most this many bytes each, is packed.
    static boolean fitsListpack(EncodingConfig limits, long count, long nameBytes) {
        return count <= limits.sortedSetListpackEntriesMax() && nameBytes <= limits.sortedSetListpackValueBytesMax();
    }

    private void resizeValue(int bytes) {
        currentRecordAddress = table.resizeValue(currentRecordAddress, bytes, false);
    }

    /// Converts a packed set to a table and a tree.
    private void convertListpackToTable() {
        int bytes = Listpack.bytes(valueAddress());
        long listpackCopyAddress = cache.allocate(bytes);
        Memory.copy(valueAddress(), listpackCopyAddress, bytes);
        currentRecordAddress = table.replaceRecord(
                currentRecordAddress,
                currentKey,
                SKIPLIST_KIND,
                ScoredTable.HEADER_BYTES,
                KeyRecord.expiresAt(currentRecordAddress));
        isListpack = false;
        scoredTable.create(valueAddress());
        for (long entryAddress = Listpack.first(listpackCopyAddress);
                entryAddress != 0;
                entryAddress = ScoredPack.next(entryAddress)) {
            scoredTable.put(scoredListpack.name(entryAddress), scoredListpack.score(entryAddress));
        }
        cache.free(listpackCopyAddress, bytes);
    }

    /// Removes a member of the current set; returns whether it existed.
    public boolean remove(Slice memberName) {
        if (currentRecordAddress == 0) {
            return false;
        }
        if (isListpack) {
            long entryAddress = listpackSearch.find(valueAddress(), memberName);
            if (entryAddress == 0) {
                return false;
            }
            Listpack.remove(valueAddress(), entryAddress, 2);
            resizeValue(Listpack.bytes(valueAddress()));
        } else if (!scoredTable.remove(memberName)) {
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
        } else if (isListpack) {
            Listpack.remove(valueAddress(), ScoredPack.seek(valueAddress(), rank), (int) (2 * removedCount));
            resizeValue(Listpack.bytes(valueAddress()));
        } else {
            scoredTable.removeRange(rank, removedCount);
        }
    }

    private void removeKey() {
        table.find(currentKey);
        table.removeFoundRecord();
        currentRecordAddress = 0;
    }

    /// Completes the changes of the current set: reports them as one event, and removes the key if no member is left.
    /// Does nothing if nothing was changed.
    public void finishChanges(Event event) {
        if (changeCount == 0) {
            return;
        }
        access.reportChange(currentKey, event);
        if (count() == 0) {
            if (currentRecordAddress != 0) {
                removeKey();
            }
            access.reportEvent(currentKey, Event.DEL);
        }
        table.recountSize(currentRecordAddress);
    }
}
