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
/// [#open(Slice)] opens it for reading, [#claim(Slice)] for changes. The other methods apply to the opened one.
///
/// Members are found by name or by *rank*, which is the number of members before them. A range of scores or names is
/// first converted to ranks. An iteration begins at a rank and can go in both directions.
///
/// A set with few, short members is packed in the key's record; a larger one has a table by name and a tree by score.
/// Used by one thread, with the slot of the opened key locked. Arguments must not point into the store.
public final class SortedSets {
    static final int PACKED = Encoding.kind(Type.SORTED_SET, Encoding.LISTPACK);
    static final int SKIPLIST = Encoding.kind(Type.SORTED_SET, Encoding.SKIPLIST);

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final ScoredPack pack = new ScoredPack();
    private final ListpackSearch search = new ListpackSearch(2);
    private final ScoredTable members;
    private final ScoredSources sources;
    private final ScoredResult result;
    private final Slice view = new Slice();

    // The key of the opened sorted set.
    private Slice key = new Slice();
    private long record;
    private boolean packed;
    private int changes;

    // The current position of an iteration: in the packed block or in the tree.
    private final TreeCursor cursor = new TreeCursor();
    private long at;
    private long startRank;
    private boolean backwards;
    private boolean begun;

    /// @param segments the result of [MemberTable#segments(SlabCache)]
    SortedSets(RecordAccess access, SegmentedHashTable segments, Sets sets) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.members = new ScoredTable(cache, segments);
        this.sources = new ScoredSources(access, segments, sets);
        this.result = new ScoredResult(access, segments);
    }

    /// An empty list of sources. It is independent of the opened sorted set.
    public ScoredSources sources() {
        return sources.begin();
    }

    /// An empty result, which the caller must close. It is independent of the opened sorted set until it is stored.
    public ScoredResult result() {
        return result.begin();
    }

    /// Opens the sorted set at a key for reading.
    ///
    /// @return false if there is no key: it is empty
    /// @throws WrongTypeException if the key holds another type
    public boolean open(Slice newKey) {
        return open(newKey, access.read(newKey, Type.SORTED_SET));
    }

    /// Opens the sorted set at a key for changes; the key need not exist. Afterwards, [#changed(Event)] reports the
    /// changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean claim(Slice newKey) {
        changes = 0;
        return open(newKey, access.claim(newKey, Type.SORTED_SET));
    }

    private boolean open(Slice newKey, long found) {
        key = newKey;
        record = found;
        search.reset();
        if (found == 0) {
            return false;
        }
        packed = KeyRecord.kind(found) == PACKED;
        if (!packed) {
            members.open(KeyRecord.valueAddress(found));
        }
        return true;
    }

    private long value() {
        return KeyRecord.valueAddress(record);
    }

    public int count() {
        if (record == 0) {
            return 0;
        }
        return packed ? ScoredPack.count(value()) : members.count();
    }

    /// The member's score, NaN if there is no such member.
    public double score(Slice name) {
        if (record == 0) {
            return Double.NaN;
        }
        if (packed) {
            long entry = search.find(value(), name);
            return entry == 0 ? Double.NaN : pack.score(entry);
        }
        return members.score(name);
    }

    /// The member's rank, −1 if there is no such member.
    public long rank(Slice name) {
        if (record == 0) {
            return -1;
        }
        if (packed) {
            long entry = search.find(value(), name);
            return entry == 0 ? -1 : ScoredPack.rank(value(), entry);
        }
        return members.rank(name);
    }

    /// Number of members with a smaller score or, if `orEqual`, with this one.
    public long countScores(double score, boolean orEqual) {
        if (record == 0) {
            return 0;
        }
        return packed ? pack.countScores(value(), score, orEqual) : members.countScores(score, orEqual);
    }

    /// Number of members whose names precede a name or, if `orEqual`, are equal to it. All must have the same score.
    public long countNames(Slice name, boolean orEqual) {
        if (record == 0) {
            return 0;
        }
        return packed ? pack.countNames(value(), name, orEqual) : members.countNames(name, orEqual);
    }

    /// Begins an iteration. The first [#next()] goes to the member with this rank, if it exists.
    public void walk(long rank, boolean newBackwards) {
        startRank = rank;
        backwards = newBackwards;
        begun = false;
    }

    /// Continues to the next member of the iteration; false at the end.
    public boolean next() {
        if (record == 0) {
            return false;
        }
        if (!packed) {
            return nextInTree();
        }
        if (!begun) {
            at = startRank < 0 ? 0 : ScoredPack.seek(value(), startRank);
            begun = true;
        } else if (at != 0) {
            at = backwards ? ScoredPack.previous(value(), at) : ScoredPack.next(at);
        }
        return at != 0;
    }

    private boolean nextInTree() {
        if (!begun) {
            begun = true;
            return members.atRank(startRank, cursor);
        }
        return backwards ? cursor.previous() : cursor.next();
    }

    /// The current member, valid until the next step.
    public Slice member() {
        return packed ? pack.name(at) : MemberRecord.name(cursor.item(), view);
    }

    public double score() {
        return packed ? pack.score(at) : MemberTree.score(cursor.item());
    }

    /// The [#score()] as replies have it, if it is stored as text; otherwise null. Valid until the next step.
    public @Nullable Slice scoreText() {
        return packed ? pack.scoreText(at) : null;
    }

    /// Passes about `count` members to the visitor, possibly a few more, starting at a cursor. Returns the next cursor;
    /// 0 means both the start and the end. A packed set is visited completely.
    public long scan(long from, int count, ScoredMemberVisitor visitor) {
        if (record == 0) {
            return 0;
        }
        if (packed) {
            walk(0, false);
            while (next()) {
                visitor.visit(member(), score());
            }
            return 0;
        }
        return members.scan(from, count, visitor);
    }

    /// Sets the score of a member of the current set; adds the member if it is new.
    public void put(Slice name, double score) {
        changes++;
        if (record == 0) {
            create();
        }
        if (packed) {
            putPacked(name, score);
        } else {
            members.put(name, score);
        }
    }

    /// Like [#put(Slice, double)], for a member from a file or payload. A repeated one unpacks the set, because any
    /// number of them may follow, and each would parse all scores.
    public void load(Slice name, double score) {
        long before = count();
        put(name, score);
        if (packed && count() == before) {
            unpack();
        }
    }

    private void create() {
        record = table.create(key, PACKED, Listpack.EMPTY_BYTES, Strings.NO_EXPIRY);
        table.find(key);
        Listpack.create(value());
        packed = true;
    }

    private void putPacked(Slice name, double score) {
        long entry = search.find(value(), name);
        boolean staysPacked = entry != 0 || fits(access.encodings(), ScoredPack.count(value()) + 1L, name.length());
        if (!staysPacked || !Listpack.mayGrow(Listpack.bytes(value()), name.length() + (long) Doubles.LENGTH_MAX, 2)) {
            unpack();
            members.put(name, score);
            return;
        }
        if (entry != 0) {
            Listpack.remove(value(), entry, 2);
        }
        long place = pack.insertionOffset(value(), name, score);
        int bytes = Listpack.bytes(value());
        resize(bytes + pack.bytes(name, score));
        pack.insert(value(), place, name, score);
        search.added(name);
    }

    /// Whether a sorted set with this many members, of at most this many bytes each, is packed.
    static boolean fits(EncodingConfig limits, long count, long nameBytes) {
        return count <= limits.sortedSetEntriesMax() && nameBytes <= limits.sortedSetValueBytesMax();
    }

    private void resize(int bytes) {
        record = table.resize(record, bytes, false);
    }

    /// Converts a packed set to a table and a tree.
    private void unpack() {
        int bytes = Listpack.bytes(value());
        long copy = cache.allocate(bytes);
        Memory.copy(value(), copy, bytes);
        record = table.replace(record, key, SKIPLIST, ScoredTable.HOME_BYTES, KeyRecord.expiresAt(record));
        packed = false;
        members.create(value());
        for (long entry = Listpack.first(copy); entry != 0; entry = ScoredPack.next(entry)) {
            members.put(pack.name(entry), pack.score(entry));
        }
        cache.free(copy, bytes);
    }

    /// Removes a member of the current set; returns whether it existed.
    public boolean remove(Slice name) {
        if (record == 0) {
            return false;
        }
        if (packed) {
            long entry = search.find(value(), name);
            if (entry == 0) {
                return false;
            }
            Listpack.remove(value(), entry, 2);
            resize(Listpack.bytes(value()));
        } else if (!members.remove(name)) {
            return false;
        }
        changes++;
        return true;
    }

    /// Removes `removed` members of the current set, starting at a rank. All of them must exist.
    public void removeRange(long rank, long removed) {
        if (removed == 0) {
            return;
        }
        changes += (int) removed;
        if (removed == count()) {
            removeKey();
        } else if (packed) {
            Listpack.remove(value(), ScoredPack.seek(value(), rank), (int) (2 * removed));
            resize(Listpack.bytes(value()));
        } else {
            members.removeRange(rank, removed);
        }
    }

    private void removeKey() {
        table.find(key);
        table.remove();
        record = 0;
    }

    /// Completes the changes of the current set: reports them as one event, and removes the key if no member is left.
    /// Does nothing if nothing was changed.
    public void changed(Event event) {
        if (changes == 0) {
            return;
        }
        access.changed(key, event);
        if (count() == 0) {
            if (record != 0) {
                removeKey();
            }
            access.reportEvent(key, Event.DEL);
        }
    }
}
