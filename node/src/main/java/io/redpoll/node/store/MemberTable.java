package io.redpoll.node.store;

import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;

/// The members of one large hash, set or sorted set: the same hash table as a slot's, within one key.
///
/// The table's header is at the start of the value in the key's record. After moving the record, call
/// [#open(long)] again:
///
/// ```
/// header 0  long  what points at the table's segments
///        8  int   members
///       12  int   of [FieldTimes], 0 for others
/// ```
///
/// [#find(Slice)] remembers the position of the member, or where it would be. Methods that change the table use that
/// position, so call them directly after it. One object for each type and thread; the slot is locked.
final class MemberTable {
    static final int HEADER_BYTES = 16;

    private static final int COUNT_OFFSET = 8;
    private static final int RANDOM_DRAWS_MAX = 1024;

    /// Even a new table has an empty segment for each leading bit that all its hashes share. They do so if members
    /// are removed in the order of a scan.
    private static final int EMPTY_SEGMENTS_ALLOWED = 32;

    private final SlabCache cache;
    private final SegmentedHashTable segmentedTable;
    private final SegmentScan segmentScan = new SegmentScan();
    private final SplittableRandom random = new SplittableRandom();
    private long headerAddress;

    // The result of the last search.
    private long foundSegment;
    private long foundCellAddress;

    /// @param segmentedTable the result of [#newSegmentedTable(SlabCache)]; all tables of a thread may share it
    MemberTable(SlabCache cache, SegmentedHashTable segmentedTable) {
        this.cache = cache;
        this.segmentedTable = segmentedTable;
    }

    /// Creates the object that grows and shrinks member tables.
    static SegmentedHashTable newSegmentedTable(SlabCache cache) {
        var name = new Slice();
        return new SegmentedHashTable(
                cache, record -> MemberRecord.name(record, name).hash());
    }

    /// Creates an empty table at an address with [#HEADER_BYTES] bytes.
    MemberTable create(long headerAddress) {
        Memory.putLong(headerAddress, 0);
        Memory.putLong(headerAddress + COUNT_OFFSET, 0);
        return open(headerAddress);
    }

    MemberTable open(long headerAddress) {
        this.headerAddress = headerAddress;
        return this;
    }

    int count() {
        return count(headerAddress);
    }

    static int count(long headerAddress) {
        return Memory.getInt(headerAddress + COUNT_OFFSET);
    }

    /// The root of the segments.
    static long root(long headerAddress) {
        return Memory.getLong(headerAddress);
    }

    /// The member's record, or 0.
    long find(Slice name) {
        long hash = name.hash();
        long segmentWord = SegmentedHashTable.segmentAt(root(headerAddress), hash);
        foundSegment = segmentWord;
        if (segmentWord == 0) {
            return 0;
        }
        int bucketCount = Segment.bucketCount(segmentWord);
        long tag = Segment.tagOfHash(segmentWord, hash);
        long firstBucketAddress = Segment.bucketAddress(segmentWord, 0);
        long bucketsEndAddress = firstBucketAddress + Segment.totalBucketBytes(bucketCount);
        long bucketAddress = firstBucketAddress + (long) Segment.homeBucket(tag, bucketCount) * Segment.BUCKET_BYTES;
        for (int left = bucketCount; left > 0; left--) {
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(bucketAddress + i);
                long recordAddress = Segment.record(entry);
                if (Segment.tagOfEntry(entry) == tag
                        && recordAddress != 0
                        && MemberRecord.nameEquals(recordAddress, name.address(), name.length())) {
                    foundCellAddress = bucketAddress + i;
                    return recordAddress;
                }
            }
            if (!Segment.isOverflowed(bucketAddress)) {
                return 0;
            }
            bucketAddress += Segment.BUCKET_BYTES;
            if (bucketAddress == bucketsEndAddress) {
                bucketAddress = firstBucketAddress;
            }
        }
        return 0;
    }

    /// Adds a record for a member that was not found. The caller must write its word and value.
    ///
    /// @param optionalParts the optional parts that the record has (word, value), see [MemberRecord]
    long add(Slice name, int optionalParts, int valueLength) {
        long recordAddress = cache.allocate(MemberRecord.bytes(optionalParts, name.length(), valueLength));
        MemberRecord.writeHeaderAndName(recordAddress, optionalParts, name, valueLength);
        insert(name, recordAddress);
        return recordAddress;
    }

    private void insert(Slice name, long recordAddress) {
        foundSegment = segmentedTable.segmentWithRoom(root(headerAddress), name.hash(), 0);
        Memory.putLong(headerAddress, segmentedTable.updatedRoot());
        Segment.insert(foundSegment, Segment.tagOfHash(foundSegment, name.hash()), recordAddress);
        Segment.setCount(foundSegment, Segment.count(foundSegment) + 1);
        Memory.putInt(headerAddress + COUNT_OFFSET, count() + 1);
    }

    /// Replaces the found record by one with other parts and another length of the value. The caller must write the
    /// word and the value.
    long replace(long recordAddress, Slice name, int optionalParts, int valueLength) {
        long oldRecordBytes = MemberRecord.bytes(recordAddress);
        long newRecordBytes = MemberRecord.bytes(optionalParts, name.length(), valueLength);
        long newRecordAddress = recordAddress;
        if (SizeClass.forBytes(newRecordBytes) != SizeClass.forBytes(oldRecordBytes)) {
            newRecordAddress = cache.allocate(newRecordBytes);
            Segment.setEntryRecord(foundCellAddress, newRecordAddress);
        }
        MemberRecord.writeHeaderAndName(newRecordAddress, optionalParts, name, valueLength);
        if (newRecordAddress != recordAddress) {
            cache.free(recordAddress, oldRecordBytes);
        }
        return newRecordAddress;
    }

    /// Replaces the found record by one with other parts and the same value. The caller must write the word.
    long replaceKeepingValue(long recordAddress, Slice name, int optionalParts) {
        int valueLength = MemberRecord.valueLength(recordAddress);
        long newRecordAddress = cache.allocate(MemberRecord.bytes(optionalParts, name.length(), valueLength));
        MemberRecord.writeHeaderAndName(newRecordAddress, optionalParts, name, valueLength);
        Memory.copy(MemberRecord.valueAddress(recordAddress), MemberRecord.valueAddress(newRecordAddress), valueLength);
        Segment.setEntryRecord(foundCellAddress, newRecordAddress);
        cache.free(recordAddress, MemberRecord.bytes(recordAddress));
        return newRecordAddress;
    }

    /// For a table with [FieldTimes]: updates the lower bounds with the expiry time of the member that was last found
    /// or added.
    void lowerEarliestExpiry(long atMs) {
        if (atMs < Segment.earliest(foundSegment)) {
            Segment.setEarliestExpiryMs(foundSegment, atMs);
        }
        if (atMs < FieldTimes.earliest(headerAddress)) {
            FieldTimes.setEarliestExpiryMs(headerAddress, atMs);
        }
    }

    /// Removes the found member, which has an expiry time.
    void removeFoundExpiringMember() {
        removeFoundExpiredMember();
        compactIfCountIsPowerOfTwo();
    }

    /// Like [#removeFoundExpiringMember()], but each segment keeps its range of hashes. Call [#compactIfSparse()]
    /// after the last one.
    void removeFoundExpiredMember() {
        unlinkAndFreeFoundMember();
        FieldTimes.setExpiringFieldCount(headerAddress, FieldTimes.expiringFieldCount(headerAddress) - 1);
    }

    /// Removes the found member.
    void removeFoundMember() {
        unlinkAndFreeFoundMember();
        compactIfCountIsPowerOfTwo();
    }

    private void compactIfCountIsPowerOfTwo() {
        if (Integer.bitCount(count()) == 1) {
            compactIfSparse();
        }
    }

    /// Builds the table anew if most of its segments are empty, or if it has a large directory and needs none. Segments
    /// never merge, and the work of commands is estimated from the number of members.
    void compactIfSparse() {
        long oldRoot = root(headerAddress);
        if (!Directory.isDirectory(oldRoot) || count() > 1L << Directory.depth(oldRoot)) {
            return;
        }
        if (count() > Segment.capacity(Segment.BUCKETS_MAX)
                && segmentCount(oldRoot) <= EMPTY_SEGMENTS_ALLOWED + count() / 16) {
            return;
        }
        Memory.putLong(headerAddress, 0);
        Memory.putInt(headerAddress + COUNT_OFFSET, 0);
        var name = new Slice();
        SegmentedHashTable.forEachRecord(oldRoot, record -> {
            insert(MemberRecord.name(record, name), record);
            if (FieldTimes.expiringFieldCount(headerAddress) > 0) {
                Segment.setEarliestExpiryMs(foundSegment, FieldTimes.earliest(headerAddress));
            }
        });
        SegmentedHashTable.free(cache, oldRoot);
    }

    private static int segmentCount(long root) {
        var count = new int[1];
        SegmentedHashTable.forEachSegment(root, _ -> count[0]++);
        return count[0];
    }

    private void unlinkAndFreeFoundMember() {
        long recordAddress = Segment.record(Memory.getLong(foundCellAddress));
        Segment.remove(foundSegment, foundCellAddress);
        Segment.setCount(foundSegment, Segment.count(foundSegment) - 1);
        Memory.putInt(headerAddress + COUNT_OFFSET, count() - 1);
        cache.free(recordAddress, MemberRecord.bytes(recordAddress));
        if (count() == 0) {
            SegmentedHashTable.free(cache, root(headerAddress));
            Memory.putLong(headerAddress, 0);
        } else {
            foundSegment = segmentedTable.shrinkIfSparse(root(headerAddress), foundSegment);
            Memory.putLong(headerAddress, segmentedTable.updatedRoot());
        }
    }

    /// A random record; all are about equally likely. There must be one.
    long randomRecord() {
        long root = root(headerAddress);
        for (int draw = 0; draw < RANDOM_DRAWS_MAX; draw++) {
            long recordAddress = SegmentedHashTable.randomRecord(root, random);
            if (recordAddress != 0) {
                return recordAddress;
            }
        }
        return randomRecordOfSparseTable(root);
    }

    /// Chooses a segment by its number of records, because most segments of a table that has shrunk are empty.
    private long randomRecordOfSparseTable(long root) {
        long segmentWord = SegmentedHashTable.segmentAt(root, 0);
        int recordsToSkip = random.nextInt(count());
        while (recordsToSkip >= Segment.count(segmentWord)) {
            recordsToSkip -= Segment.count(segmentWord);
            segmentWord = SegmentedHashTable.segmentAt(root, Segment.endPosition(segmentWord));
        }
        long recordAddress = 0;
        while (recordAddress == 0) {
            recordAddress = SegmentedHashTable.randomRecord(segmentWord, random);
        }
        return recordAddress;
    }

    /// Passes about `count` records to the visitor, possibly a few more, starting at a cursor. Returns the next cursor;
    /// 0 means both the start and the end. A member that exists during the whole scan is returned, and only once
    /// unless the table is [compacted][#compactIfSparse()].
    long scan(long cursor, int count, LongPredicate visitor) {
        segmentScan.resetVisitedCount();
        return segmentScan.scanBatch(
                root(headerAddress), cursor & ((1L << SegmentScan.POSITION_BITS) - 1), count, visitor);
    }

    /// Completes a deep copy: after the bytes of a header were copied, duplicates the table and the members that
    /// it points to.
    static void copy(SlabCache cache, long headerAddress) {
        long root = root(headerAddress);
        var table = new MemberTable(cache, newSegmentedTable(cache));
        var name = new Slice();
        table.create(headerAddress);
        SegmentedHashTable.forEachRecord(root, record -> {
            long copyAddress = cache.allocate(MemberRecord.bytes(record));
            Memory.copy(record, copyAddress, MemberRecord.bytes(record));
            table.insert(MemberRecord.name(copyAddress, name), copyAddress);
        });
    }

    /// The memory of a table and its members. Only the first `sampleCountMax` members are measured.
    static long estimateBytes(long headerAddress, long sampleCountMax) {
        long root = root(headerAddress);
        long tableBytes = Directory.isDirectory(root) ? Directory.blockBytes(root) : 0;
        long sampledMemberBytes = 0;
        long sampledCount = 0;
        long position = 0;
        do {
            long segmentWord = root == 0 ? 0 : SegmentedHashTable.segmentAt(root, position);
            if (segmentWord == 0) {
                break;
            }
            long cellAddress = Segment.bucketAddress(segmentWord, 0);
            long cellsEndAddress = cellAddress + Segment.totalBucketBytes(Segment.bucketCount(segmentWord));
            tableBytes += cellsEndAddress - cellAddress;
            for (; cellAddress < cellsEndAddress && sampledCount < sampleCountMax; cellAddress += 8) {
                long recordAddress = Segment.record(Memory.getLong(cellAddress));
                if (recordAddress != 0) {
                    sampledMemberBytes += SizeClass.roundUpToBlockBytes(MemberRecord.bytes(recordAddress));
                    sampledCount++;
                }
            }
            position = Segment.endPosition(segmentWord);
        } while (position != 0);
        return tableBytes + SizeEstimate.extrapolateBytes(sampledMemberBytes, sampledCount, count(headerAddress));
    }

    /// Frees a table with all its members.
    static void free(SlabCache cache, long headerAddress) {
        long root = root(headerAddress);
        SegmentedHashTable.forEachRecord(root, record -> cache.free(record, MemberRecord.bytes(record)));
        SegmentedHashTable.free(cache, root);
    }
}
