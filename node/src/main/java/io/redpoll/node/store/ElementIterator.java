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
    private final ListpackText nameDecoder = new ListpackText();
    private final ListpackText valueDecoder = new ListpackText();
    private final Slice reusedSlice = new Slice();
    private final Slice fieldValue = new Slice();
    private final StreamContent stream = new StreamContent();

    private int type = Type.NONE;
    private long valueAddress;
    private int encoding;
    private long nowMs;
    private boolean hasExpiredFields;
    private int count;
    private boolean hasBegun;

    // The current position: an entry of a listpack, a member's record, or an index in an intset.
    private long currentAddress;
    private int index;

    // The position in a long list.
    private final ListCursor listCursor = new ListCursor();

    // The position in a tree.
    private final TreeCursor treeCursor = new TreeCursor();

    // The position in a table: the next cell, the end of its segment, and where the next segment begins.
    private long root;
    private long nextCellAddress;
    private long cellsEndAddress;
    private long nextSegmentPosition;

    // The limits of a part: the records of a table's members, or the number of a list's elements that are left.
    private long @Nullable [] batchRecords;
    private long batchElementsLeft;

    /// Starts an iteration before the first element of a value. Includes expired fields.
    ///
    /// @param kind the type and encoding, see [Encoding]
    /// @param valueAddress the address of the value in its key's record
    ElementIterator open(int kind, long valueAddress) {
        return open(kind, valueAddress, ExpiryTime.BEFORE_ANY_EXPIRY);
    }

    /// Begins before the first element of a value.
    ///
    /// @param nowMs fields of a hash that have expired by then are skipped
    ElementIterator open(int kind, long valueAddress, long nowMs) {
        this.valueAddress = valueAddress;
        this.nowMs = nowMs;
        hasExpiredFields = false;
        type = Encoding.typeOfKind(kind);
        encoding = Encoding.encodingOfKind(kind);
        hasBegun = false;
        batchRecords = null;
        batchElementsLeft = Long.MAX_VALUE;
        currentAddress = valueAddress;
        switch (encoding) {
            case Encoding.LISTPACK -> count = Listpack.count(valueAddress) / entriesPerElement();
            case Encoding.INTSET -> {
                count = Intset.count(valueAddress);
                index = -1;
            }
            case Encoding.SKIPLIST -> {
                count = MemberTable.count(valueAddress);
                root = ScoredTable.treeRoot(valueAddress);
            }
            case Encoding.TABLE -> openTable();
            case Encoding.TABLE_WITH_EXPIRY -> {
                openTable();
                hasExpiredFields = FieldTimes.earliest(valueAddress) <= nowMs;
                if (hasExpiredFields) {
                    count -= FieldTimes.countExpired(valueAddress, nowMs);
                }
            }
            case Encoding.QUICKLIST -> {
                count = (int) Math.min(ChunkChain.elementCount(valueAddress), Integer.MAX_VALUE);
                listCursor.open(kind, valueAddress);
            }
            case Encoding.STREAM -> count = (int) stream().length();
            case Encoding.MODULE -> count = 0;
            default -> throw new AssertionError("no elements are known of encoding " + encoding);
        }
        return this;
    }

    private void openTable() {
        count = MemberTable.count(valueAddress);
        root = MemberTable.root(valueAddress);
        nextCellAddress = 0;
        cellsEndAddress = 0;
        nextSegmentPosition = 0;
    }

    /// Begins before the first element again. A [part][#limitToBatch(long, int)] of a table stays in effect.
    public void restart() {
        if (batchRecords == null) {
            open(Encoding.kind(type, encoding), valueAddress, nowMs);
        } else {
            index = -1;
        }
    }

    /// Whether the value takes more memory than this outside its key's record. Exact, because a sample would miss a few
    /// large elements. The time is proportional to `bytes` at most.
    public boolean isLargerThan(long bytes) {
        return ExternalValues.isLargerThan(Encoding.kind(type, encoding), valueAddress, bytes);
    }

    /// Limits the iteration to some elements, before it begins. The value must not be packed or a stream.
    /// It may change between two parts. A list is divided by index. Other values are divided by the hashes
    /// of their members' names, so no member changes its part.
    ///
    /// @param from 0 for the first part, then the result of the previous call
    /// @param bytes the part ends soon after its elements have this size
    /// @return the start of the next part; 0 if this is the last one
    public long limitToBatch(long from, int bytes) {
        return encoding == Encoding.QUICKLIST ? limitToListBatch(from, bytes) : limitToTableBatch(from, bytes);
    }

    private long limitToListBatch(long from, int bytes) {
        batchElementsLeft = 0;
        boolean hasMore = listCursor.seek(from);
        for (long size = 0; hasMore && size < bytes; hasMore = listCursor.next()) {
            size += Long.BYTES + nameDecoder.ofEntry(listCursor.entryAddress).length();
            batchElementsLeft++;
        }
        hasBegun = from > 0 && listCursor.seek(from - 1);
        return hasMore ? from + batchElementsLeft : 0;
    }

    private long limitToTableBatch(long from, int bytes) {
        var records = LongStream.builder();
        long[] size = {0};
        long next = new SegmentScan().scanBatch(MemberTable.root(valueAddress), from, 1, record -> {
            records.add(record);
            size[0] += MemberRecord.bytes(record);
            return size[0] >= bytes;
        });
        batchRecords = records.build().toArray();
        index = -1;
        return next;
    }

    /// The type of the value, one of the numbers in [Type].
    public int type() {
        return type;
    }

    /// The whole value if it is packed: a listpack or, for a set of [numbers][#isIntset()], an intset; otherwise
    /// null.
    public @Nullable Slice packedValue() {
        return switch (encoding) {
            case Encoding.LISTPACK -> reusedSlice.point(valueAddress, Listpack.bytes(valueAddress));
            case Encoding.INTSET -> reusedSlice.point(valueAddress, (int) Intset.bytes(valueAddress));
            default -> null;
        };
    }

    /// The content of a stream, whose entries have an iterator of their own.
    public StreamContent stream() {
        return stream.open(valueAddress);
    }

    /// The type of a value that has no elements, but a [root][#moduleRoot()]; null for the other types.
    public @Nullable ModuleType moduleType() {
        return Type.ofCode(type) instanceof ModuleValueType(var module) ? module : null;
    }

    public long moduleRoot() {
        return Memory.getLong(valueAddress);
    }

    /// Whether the value is a set that contains only integers, in ascending order (an intset).
    public boolean isIntset() {
        return encoding == Encoding.INTSET;
    }

    /// Number of elements.
    public int count() {
        return count;
    }

    /// Like [#count()], but also right for a list that has more elements than an `int` can count.
    public long exactCount() {
        return encoding == Encoding.QUICKLIST ? ChunkChain.elementCount(valueAddress) : count;
    }

    /// Continues to the next element; false at the end.
    public boolean next() {
        if (encoding == Encoding.LISTPACK) {
            if (hasBegun) {
                for (int i = 0; i < entriesPerElement() && currentAddress != 0; i++) {
                    currentAddress = Listpack.next(currentAddress);
                }
            } else {
                currentAddress = Listpack.first(currentAddress);
            }
            hasBegun = true;
            return currentAddress != 0;
        }
        if (encoding == Encoding.INTSET) {
            return ++index < count;
        }
        if (batchRecords != null) {
            currentAddress = ++index < batchRecords.length ? batchRecords[index] : 0;
            return currentAddress != 0;
        }
        if (encoding == Encoding.QUICKLIST) {
            boolean found = batchElementsLeft-- > 0 && (hasBegun ? listCursor.next() : listCursor.beginIteration(true));
            hasBegun = true;
            currentAddress = listCursor.entryAddress;
            return found;
        }
        return encoding == Encoding.SKIPLIST ? nextInTree() : nextInTable();
    }

    private boolean nextInTree() {
        boolean hasMember = hasBegun ? treeCursor.next() : CountedTree.seekFirstEntry(root, treeCursor);
        hasBegun = true;
        currentAddress = hasMember ? treeCursor.item() : 0;
        return hasMember;
    }

    /// Goes to the element of a list at an index, which must exist, instead of calling [#next()].
    void seek(long index) {
        if (encoding == Encoding.QUICKLIST) {
            listCursor.seek(index);
            currentAddress = listCursor.entryAddress;
        } else {
            currentAddress = Listpack.seek(currentAddress, index);
        }
        hasBegun = true;
    }

    /// How many entries of a listpack belong to one element.
    private int entriesPerElement() {
        return type == Type.HASH || type == Type.SORTED_SET ? 2 : 1;
    }

    private boolean nextInTable() {
        while (true) {
            while (nextCellAddress < cellsEndAddress) {
                currentAddress = Segment.record(Memory.getLong(nextCellAddress));
                nextCellAddress += 8;
                if (currentAddress != 0 && !(hasExpiredFields && FieldTimes.isExpired(currentAddress, nowMs))) {
                    return true;
                }
            }
            if (root == 0 || (hasBegun && nextSegmentPosition == 0)) {
                return false;
            }
            hasBegun = true;
            long segment = SegmentedHashTable.segmentAt(root, nextSegmentPosition);
            nextCellAddress = Segment.bucketAddress(segment, 0);
            cellsEndAddress = nextCellAddress + Segment.totalBucketBytes(Segment.bucketCount(segment));
            nextSegmentPosition = Segment.endPosition(segment);
        }
    }

    /// The element of a list, the member of a set or sorted set, the field of a hash.
    public Slice elementName() {
        return switch (encoding) {
            case Encoding.LISTPACK, Encoding.QUICKLIST -> nameDecoder.ofEntry(currentAddress);
            case Encoding.INTSET -> nameDecoder.ofNumber(Intset.at(currentAddress, index));
            default -> MemberRecord.name(currentAddress, reusedSlice);
        };
    }

    /// The record of the current member, if the value is a table.
    long memberRecord() {
        return currentAddress;
    }

    /// The value of a hash's field.
    public Slice fieldValue() {
        return encoding == Encoding.LISTPACK
                ? valueDecoder.ofEntry(Listpack.next(currentAddress))
                : MemberRecord.value(currentAddress, fieldValue);
    }

    /// Whether the value is a hash of which some fields expire.
    public boolean hasFieldExpiry() {
        return encoding == Encoding.TABLE_WITH_EXPIRY;
    }

    /// A lower bound for the expiry times of a [timed][#hasFieldExpiry()] hash's fields, in milliseconds since
    /// 1970.
    public long earliestFieldExpiryMs() {
        return FieldTimes.earliest(valueAddress);
    }

    /// When a hash's field expires, in milliseconds since 1970; [Strings#NO_EXPIRY] if it does not.
    public long fieldExpiresAtMs() {
        return encoding == Encoding.TABLE_WITH_EXPIRY && MemberRecord.hasScoreOrExpiry(currentAddress)
                ? MemberRecord.scoreOrExpiry(currentAddress)
                : ExpiryTime.NONE;
    }

    /// The score of a sorted set's member.
    public double score() {
        if (encoding == Encoding.SKIPLIST) {
            return MemberTree.score(currentAddress);
        }
        long entry = Listpack.next(currentAddress);
        if (Listpack.isNumber(entry)) {
            return Listpack.number(entry);
        }
        Listpack.string(entry, reusedSlice);
        return Doubles.parse(reusedSlice.address(), reusedSlice.length());
    }
}
