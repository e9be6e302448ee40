package io.redpoll.node.store;

import io.redpoll.node.module.ModuleType;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.listpack.ListpackText;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Iterates once over all elements of a value: the fields of a hash, the members of a set, a list from its head to its
/// tail, a sorted set in its order.
///
/// The value must not change meanwhile: the slot stays locked. The object is reused, by one thread at a time. Each
/// element is valid until the next one.
public final class ElementIterator {
    private final ListpackText names = new ListpackText();
    private final ListpackText values = new ListpackText();
    private final Slice view = new Slice();
    private final Slice fieldValue = new Slice();
    private final StreamContent stream = new StreamContent();

    private int type = Type.NONE;
    private long value;
    private int encoding;
    private long nowMs;
    private boolean hasExpiredFields;
    private int count;
    private boolean begun;

    // The current position: an entry of a listpack, a member's record, or an index in an intset.
    private long at;
    private int index;

    // The position in a long list.
    private final ListCursor list = new ListCursor();

    // The position in a tree.
    private final TreeCursor cursor = new TreeCursor();

    // The position in a table: the next cell, the end of its segment, and where the next segment begins.
    private long root;
    private long cell;
    private long cellsEnd;
    private long position;

    // The limits of a part: the records of a table's members, or the number of a list's elements that are left.
    private long @Nullable [] part;
    private long left;

    /// Starts an iteration before the first element of a value. Includes expired fields.
    ///
    /// @param kind the type and encoding, see [Encoding]
    /// @param value the address of the value in its key's record
    ElementIterator open(int kind, long value) {
        return open(kind, value, ExpiryTime.BEFORE_ALL);
    }

    /// Begins before the first element of a value.
    ///
    /// @param nowMs fields of a hash that have expired by then are skipped
    ElementIterator open(int kind, long value, long nowMs) {
        this.value = value;
        this.nowMs = nowMs;
        hasExpiredFields = false;
        type = Encoding.type(kind);
        encoding = Encoding.of(kind);
        begun = false;
        part = null;
        left = Long.MAX_VALUE;
        at = value;
        switch (encoding) {
            case Encoding.LISTPACK -> count = Listpack.count(value) / entriesPerElement();
            case Encoding.INTSET -> {
                count = Intset.count(value);
                index = -1;
            }
            case Encoding.SKIPLIST -> {
                count = MemberTable.count(value);
                root = ScoredTable.root(value);
            }
            case Encoding.TABLE -> openTable();
            case Encoding.TIMED_TABLE -> {
                openTable();
                hasExpiredFields = FieldTimes.earliest(value) <= nowMs;
                if (hasExpiredFields) {
                    count -= FieldTimes.countExpired(value, nowMs);
                }
            }
            case Encoding.QUICKLIST -> {
                count = (int) Math.min(ChunkChain.count(value), Integer.MAX_VALUE);
                list.open(kind, value);
            }
            case Encoding.STREAM -> count = (int) stream().length();
            case Encoding.MODULE -> count = 0;
            default -> throw new AssertionError("no elements are known of encoding " + encoding);
        }
        return this;
    }

    private void openTable() {
        count = MemberTable.count(value);
        root = MemberTable.root(value);
        cell = 0;
        cellsEnd = 0;
        position = 0;
    }

    /// Begins before the first element again. A [part][#limitToPart(long, int)] of a table stays in effect.
    public void restart() {
        if (part == null) {
            open(Encoding.kind(type, encoding), value, nowMs);
        } else {
            index = -1;
        }
    }

    /// Whether the value takes more memory than this outside its key's record. Exact, because a sample would miss a few
    /// large elements. The time is proportional to `bytes` at most.
    public boolean isLargerThan(long bytes) {
        return ExternalValues.isLargerThan(Encoding.kind(type, encoding), value, bytes);
    }

    /// Limits the iteration to some elements, before it begins. The value must not be packed or a stream.
    /// It may change between two parts. A list is divided by index. Other values are divided by the hashes
    /// of their members' names, so no member changes its part.
    ///
    /// @param from 0 for the first part, then the result of the previous call
    /// @param bytes the part ends soon after its elements have this size
    /// @return the start of the next part; 0 if this is the last one
    public long limitToPart(long from, int bytes) {
        return encoding == Encoding.QUICKLIST ? limitList(from, bytes) : limitTable(from, bytes);
    }

    private long limitList(long from, int bytes) {
        left = 0;
        boolean hasMore = list.seek(from);
        for (long size = 0; hasMore && size < bytes; hasMore = list.next()) {
            size += Long.BYTES + names.of(list.entry).length();
            left++;
        }
        begun = from > 0 && list.seek(from - 1);
        return hasMore ? from + left : 0;
    }

    private long limitTable(long from, int bytes) {
        var records = LongStream.builder();
        long[] size = {0};
        long next = new SegmentScan().step(MemberTable.root(value), from, 1, record -> {
            records.add(record);
            size[0] += MemberRecord.bytes(record);
            return size[0] >= bytes;
        });
        part = records.build().toArray();
        index = -1;
        return next;
    }

    /// The type of the value, one of the numbers in [Type].
    public int type() {
        return type;
    }

    /// The whole value if it is packed: a listpack or, for a set of [numbers][#isNumbers()], an intset; otherwise null.
    public @Nullable Slice packed() {
        return switch (encoding) {
            case Encoding.LISTPACK -> view.point(value, Listpack.bytes(value));
            case Encoding.INTSET -> view.point(value, (int) Intset.bytes(value));
            default -> null;
        };
    }

    /// The content of a stream, whose entries have an iterator of their own.
    public StreamContent stream() {
        return stream.open(value);
    }

    /// The type of a value that has no elements, but a [root][#moduleRoot()]; null for the other types.
    public @Nullable ModuleType moduleType() {
        return Type.of(type) instanceof ModuleValueType(var module) ? module : null;
    }

    public long moduleRoot() {
        return Memory.getLong(value);
    }

    /// Whether the value is a set that contains only integers, in ascending order (an intset).
    public boolean isNumbers() {
        return encoding == Encoding.INTSET;
    }

    /// Number of elements.
    public int count() {
        return count;
    }

    /// Like [#count()], but also right for a list that has more elements than an `int` can count.
    public long exactCount() {
        return encoding == Encoding.QUICKLIST ? ChunkChain.count(value) : count;
    }

    /// Continues to the next element; false at the end.
    public boolean next() {
        if (encoding == Encoding.LISTPACK) {
            if (begun) {
                for (int i = 0; i < entriesPerElement() && at != 0; i++) {
                    at = Listpack.next(at);
                }
            } else {
                at = Listpack.first(at);
            }
            begun = true;
            return at != 0;
        }
        if (encoding == Encoding.INTSET) {
            return ++index < count;
        }
        if (part != null) {
            at = ++index < part.length ? part[index] : 0;
            return at != 0;
        }
        if (encoding == Encoding.QUICKLIST) {
            boolean found = left-- > 0 && (begun ? list.next() : list.begin(true));
            begun = true;
            at = list.entry;
            return found;
        }
        return encoding == Encoding.SKIPLIST ? nextInTree() : nextMember();
    }

    private boolean nextInTree() {
        boolean hasMember = begun ? cursor.next() : CountedTree.toFirst(root, cursor);
        begun = true;
        at = hasMember ? cursor.item() : 0;
        return hasMember;
    }

    /// Goes to the element of a list at an index, which must exist, instead of calling [#next()].
    void seek(long index) {
        if (encoding == Encoding.QUICKLIST) {
            list.seek(index);
            at = list.entry;
        } else {
            at = Listpack.seek(at, index);
        }
        begun = true;
    }

    /// How many entries of a listpack belong to one element.
    private int entriesPerElement() {
        return type == Type.HASH || type == Type.SORTED_SET ? 2 : 1;
    }

    private boolean nextMember() {
        while (true) {
            while (cell < cellsEnd) {
                at = Segment.record(Memory.getLong(cell));
                cell += 8;
                if (at != 0 && !(hasExpiredFields && FieldTimes.isExpired(at, nowMs))) {
                    return true;
                }
            }
            if (root == 0 || (begun && position == 0)) {
                return false;
            }
            begun = true;
            long segment = SegmentedHashTable.at(root, position);
            cell = Segment.bucketAddress(segment, 0);
            cellsEnd = cell + Segment.bucketBytes(Segment.buckets(segment));
            position = Segment.end(segment);
        }
    }

    /// The element of a list, the member of a set or sorted set, the field of a hash.
    public Slice name() {
        return switch (encoding) {
            case Encoding.LISTPACK, Encoding.QUICKLIST -> names.of(at);
            case Encoding.INTSET -> names.number(Intset.at(at, index));
            default -> MemberRecord.name(at, view);
        };
    }

    /// The record of the current member, if the value is a table.
    long member() {
        return at;
    }

    /// The value of a hash's field.
    public Slice value() {
        return encoding == Encoding.LISTPACK ? values.of(Listpack.next(at)) : MemberRecord.value(at, fieldValue);
    }

    /// Whether the value is a hash of which some fields expire.
    public boolean isTimed() {
        return encoding == Encoding.TIMED_TABLE;
    }

    /// A lower bound for the expiry times of a [timed][#isTimed()] hash's fields, in milliseconds since 1970.
    public long earliest() {
        return FieldTimes.earliest(value);
    }

    /// When a hash's field expires, in milliseconds since 1970; [Strings#NO_EXPIRY] if it does not.
    public long expiresAt() {
        return encoding == Encoding.TIMED_TABLE && MemberRecord.hasWord(at) ? MemberRecord.word(at) : ExpiryTime.NONE;
    }

    /// The score of a sorted set's member.
    public double score() {
        if (encoding == Encoding.SKIPLIST) {
            return MemberTree.score(at);
        }
        long entry = Listpack.next(at);
        if (Listpack.isNumber(entry)) {
            return Listpack.number(entry);
        }
        Listpack.string(entry, view);
        return Doubles.parse(view.address(), view.length());
    }
}
