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
    private final Slice fieldValueView = new Slice();
    private final StreamContent streamContent = new StreamContent();

    private int type = Type.NONE;
    private long valueAddress;
    private int encoding;
    private long nowMs;
    private boolean hasExpiredFields;
    private int elementCount;
    private boolean hasIterationBegun;

    // The current position: an entry of a listpack, a member's record, or an index in an intset.
    private long currentAddress;
    private int currentIndex;

    // The position in a long list.
    private final ListCursor listCursor = new ListCursor();

    // The position in a tree.
    private final TreeCursor treeCursor = new TreeCursor();

    // The position in a table: the next cell, the end of its segment, and where the next segment begins.
    private long tableOrTreeRoot;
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
        hasIterationBegun = false;
        batchRecords = null;
        batchElementsLeft = Long.MAX_VALUE;
        currentAddress = valueAddress;
        switch (encoding) {
            case Encoding.LISTPACK -> elementCount = Listpack.count(valueAddress) / entriesPerElement();
            case Encoding.INTSET -> {
                elementCount = Intset.count(valueAddress);
                currentIndex = -1;
            }
            case Encoding.SKIPLIST -> {
                elementCount = MemberTable.count(valueAddress);
                tableOrTreeRoot = ScoredTable.treeRoot(valueAddress);
            }
            case Encoding.TABLE -> openTable();
            case Encoding.TABLE_WITH_EXPIRY -> {
                openTable();
                hasExpiredFields = FieldTimes.earliest(valueAddress) <= nowMs;
                if (hasExpiredFields) {
                    elementCount -= FieldTimes.countExpired(valueAddress, nowMs);
                }
            }
            case Encoding.QUICKLIST -> {
                elementCount = (int) Math.min(ChunkChain.elementCount(valueAddress), Integer.MAX_VALUE);
                listCursor.open(kind, valueAddress);
            }
            case Encoding.STREAM -> elementCount = (int) stream().length();
            case Encoding.MODULE -> elementCount = 0;
            default -> throw new AssertionError("no elements are known of encoding " + encoding);
        }
        return this;
    }

    private void openTable() {
        elementCount = MemberTable.count(valueAddress);
        tableOrTreeRoot = MemberTable.root(valueAddress);
        nextCellAddress = 0;
        cellsEndAddress = 0;
        nextSegmentPosition = 0;
    }

    /// Begins before the first element again. A [part][#limitToBatch(long, int)] of a table stays in effect.
    public void restart() {
        if (batchRecords == null) {
            open(Encoding.kind(type, encoding), valueAddress, nowMs);
        } else {
            currentIndex = -1;
        }
    }

    /// Whether the value takes more memory than this outside its key's record. Exact, because a sample would miss a few
    /// large elements. The time is proportional to `limitBytes` at most.
    public boolean isLargerThan(long limitBytes) {
        return ExternalValues.isLargerThan(Encoding.kind(type, encoding), valueAddress, limitBytes);
    }

    /// Limits the iteration to some elements, before it begins. The value must not be packed or a stream.
    /// It may change between two parts. A list is divided by index. Other values are divided by the hashes
    /// of their members' names, so no member changes its part.
    ///
    /// @param startPosition 0 for the first part, then the result of the previous call
    /// @param batchBytesMax the part ends soon after its elements have this size
    /// @return the start of the next part; 0 if this is the last one
    public long limitToBatch(long startPosition, int batchBytesMax) {
        return encoding == Encoding.QUICKLIST
                ? limitToListBatch(startPosition, batchBytesMax)
                : limitToTableBatch(startPosition, batchBytesMax);
    }

    private long limitToListBatch(long startIndex, int batchBytesMax) {
        batchElementsLeft = 0;
        boolean hasMore = listCursor.seek(startIndex);
        for (long batchBytes = 0; hasMore && batchBytes < batchBytesMax; hasMore = listCursor.next()) {
            batchBytes +=
                    Long.BYTES + nameDecoder.ofEntry(listCursor.entryAddress).length();
            batchElementsLeft++;
        }
        hasIterationBegun = startIndex > 0 && listCursor.seek(startIndex - 1);
        return hasMore ? startIndex + batchElementsLeft : 0;
    }

    private long limitToTableBatch(long startPosition, int batchBytesMax) {
        var records = LongStream.builder();
        long[] batchBytes = {0};
        long nextPosition = new SegmentScan().scanBatch(MemberTable.root(valueAddress), startPosition, 1, record -> {
            records.add(record);
            batchBytes[0] += MemberRecord.bytes(record);
            return batchBytes[0] >= batchBytesMax;
        });
        batchRecords = records.build().toArray();
        currentIndex = -1;
        return nextPosition;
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
        return streamContent.open(valueAddress);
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
        return elementCount;
    }

    /// Like [#count()], but also right for a list that has more elements than an `int` can count.
    public long exactCount() {
        return encoding == Encoding.QUICKLIST ? ChunkChain.elementCount(valueAddress) : elementCount;
    }

    /// Continues to the next element; false at the end.
    public boolean next() {
        if (encoding == Encoding.LISTPACK) {
            if (hasIterationBegun) {
                for (int i = 0; i < entriesPerElement() && currentAddress != 0; i++) {
                    currentAddress = Listpack.next(currentAddress);
                }
            } else {
                currentAddress = Listpack.first(currentAddress);
            }
            hasIterationBegun = true;
            return currentAddress != 0;
        }
        if (encoding == Encoding.INTSET) {
            return ++currentIndex < elementCount;
        }
        if (batchRecords != null) {
            currentAddress = ++currentIndex < batchRecords.length ? batchRecords[currentIndex] : 0;
            return currentAddress != 0;
        }
        if (encoding == Encoding.QUICKLIST) {
            boolean hasElement = batchElementsLeft-- > 0
                    && (hasIterationBegun ? listCursor.next() : listCursor.beginIteration(true));
            hasIterationBegun = true;
            currentAddress = listCursor.entryAddress;
            return hasElement;
        }
        return encoding == Encoding.SKIPLIST ? nextInTree() : nextInTable();
    }

    private boolean nextInTree() {
        boolean hasMember =
                hasIterationBegun ? treeCursor.next() : CountedTree.seekFirstEntry(tableOrTreeRoot, treeCursor);
        hasIterationBegun = true;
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
        hasIterationBegun = true;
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
            if (tableOrTreeRoot == 0 || (hasIterationBegun && nextSegmentPosition == 0)) {
                return false;
            }
            hasIterationBegun = true;
            long segmentWord = SegmentedHashTable.segmentAt(tableOrTreeRoot, nextSegmentPosition);
            nextCellAddress = Segment.bucketAddress(segmentWord, 0);
            cellsEndAddress = nextCellAddress + Segment.totalBucketBytes(Segment.bucketCount(segmentWord));
            nextSegmentPosition = Segment.endPosition(segmentWord);
        }
    }

    /// The element of a list, the member of a set or sorted set, the field of a hash.
    public Slice elementName() {
        return switch (encoding) {
            case Encoding.LISTPACK, Encoding.QUICKLIST -> nameDecoder.ofEntry(currentAddress);
            case Encoding.INTSET -> nameDecoder.ofNumber(Intset.at(currentAddress, currentIndex));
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
                : MemberRecord.value(currentAddress, fieldValueView);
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
        long scoreEntryAddress = Listpack.next(currentAddress);
        if (Listpack.isNumber(scoreEntryAddress)) {
            return Listpack.number(scoreEntryAddress);
        }
        Listpack.string(scoreEntryAddress, reusedSlice);
        return Doubles.parse(reusedSlice.address(), reusedSlice.length());
    }
}
