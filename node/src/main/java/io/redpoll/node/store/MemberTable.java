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
    private final SegmentedHashTable segments;
    private final SegmentScan segmentScan = new SegmentScan();
    private final SplittableRandom random = new SplittableRandom();
    private long headerAddress;

    // The result of the last search.
    private long foundSegment;
    private long foundCellAddress;

    /// @param segments the result of [#newSegmentedTable(SlabCache)]; all tables of a thread may share it
    MemberTable(SlabCache cache, SegmentedHashTable segments) {
        this.cache = cache;
        this.segments = segments;
    }

    /// Creates the object that grows and shrinks member tables.
    static SegmentedHashTable newSegmentedTable(SlabCache cache) {
        var name = new Slice();
        return new SegmentedHashTable(
                cache, record -> MemberRecord.name(record, name).hash());
    }

    /// Creates an empty table at an address with [#HEADER_BYTES] bytes.
    MemberTable create(long header) {
        Memory.putLong(header, 0);
        Memory.putLong(header + COUNT_OFFSET, 0);
        return open(header);
    }

    MemberTable open(long header) {
        this.headerAddress = header;
        return this;
    }

    int count() {
        return count(headerAddress);
    }

    static int count(long header) {
        return Memory.getInt(header + COUNT_OFFSET);
    }

    /// The root of the segments.
    static long root(long header) {
        return Memory.getLong(header);
    }

    /// The member's record, or 0.
    long find(Slice name) {
        long hash = name.hash();
        long word = SegmentedHashTable.segmentAt(root(headerAddress), hash);
        foundSegment = word;
        if (word == 0) {
            return 0;
        }
        int buckets = Segment.bucketCount(word);
        long tag = Segment.tagOfHash(word, hash);
        long first = Segment.bucketAddress(word, 0);
        long end = first + Segment.totalBucketBytes(buckets);
        long bucket = first + (long) Segment.homeBucket(tag, buckets) * Segment.BUCKET_BYTES;
        for (int left = buckets; left > 0; left--) {
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(bucket + i);
                long record = Segment.record(entry);
                if (Segment.tagOfEntry(entry) == tag
                        && record != 0
                        && MemberRecord.nameEquals(record, name.address(), name.length())) {
                    foundCellAddress = bucket + i;
                    return record;
                }
            }
            if (!Segment.isOverflowed(bucket)) {
                return 0;
            }
            bucket += Segment.BUCKET_BYTES;
            if (bucket == end) {
                bucket = first;
            }
        }
        return 0;
    }

    /// Adds a record for a member that was not found. The caller must write its word and value.
    ///
    /// @param parts the optional parts that the record has (word, value), see [MemberRecord]
    long add(Slice name, int parts, int valueLength) {
        long record = cache.allocate(MemberRecord.bytes(parts, name.length(), valueLength));
        MemberRecord.writeHeaderAndName(record, parts, name, valueLength);
        insert(name, record);
        return record;
    }

    private void insert(Slice name, long record) {
        foundSegment = segments.segmentWithRoom(root(headerAddress), name.hash(), 0);
        Memory.putLong(headerAddress, segments.root());
        Segment.insert(foundSegment, Segment.tagOfHash(foundSegment, name.hash()), record);
        Segment.setCount(foundSegment, Segment.count(foundSegment) + 1);
        Memory.putInt(headerAddress + COUNT_OFFSET, count() + 1);
    }

    /// Replaces the found record by one with other parts and another length of the value. The caller must write the
    /// word and the value.
    long replace(long record, Slice name, int parts, int valueLength) {
        long before = MemberRecord.bytes(record);
        long bytes = MemberRecord.bytes(parts, name.length(), valueLength);
        long written = record;
        if (SizeClass.forBytes(bytes) != SizeClass.forBytes(before)) {
            written = cache.allocate(bytes);
            Segment.setEntryRecord(foundCellAddress, written);
        }
        MemberRecord.writeHeaderAndName(written, parts, name, valueLength);
        if (written != record) {
            cache.free(record, before);
        }
        return written;
    }

    /// Replaces the found record by one with other parts and the same value. The caller must write the word.
    long replaceKeepingValue(long record, Slice name, int parts) {
        int valueLength = MemberRecord.valueLength(record);
        long written = cache.allocate(MemberRecord.bytes(parts, name.length(), valueLength));
        MemberRecord.writeHeaderAndName(written, parts, name, valueLength);
        Memory.copy(MemberRecord.valueAddress(record), MemberRecord.valueAddress(written), valueLength);
        Segment.setEntryRecord(foundCellAddress, written);
        cache.free(record, MemberRecord.bytes(record));
        return written;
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
        unlink();
        FieldTimes.setExpiringFieldCount(headerAddress, FieldTimes.expiringFieldCount(headerAddress) - 1);
    }

    /// Removes the found member.
    void removeFoundMember() {
        unlink();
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
        long sparse = root(headerAddress);
        if (!Directory.isDirectory(sparse) || count() > 1L << Directory.depth(sparse)) {
            return;
        }
        if (count() > Segment.capacity(Segment.BUCKETS_MAX)
                && segmentCount(sparse) <= EMPTY_SEGMENTS_ALLOWED + count() / 16) {
            return;
        }
        Memory.putLong(headerAddress, 0);
        Memory.putInt(headerAddress + COUNT_OFFSET, 0);
        var name = new Slice();
        SegmentedHashTable.forEachRecord(sparse, record -> {
            insert(MemberRecord.name(record, name), record);
            if (FieldTimes.expiringFieldCount(headerAddress) > 0) {
                Segment.setEarliestExpiryMs(foundSegment, FieldTimes.earliest(headerAddress));
            }
        });
        SegmentedHashTable.free(cache, sparse);
    }

    private static int segmentCount(long root) {
        var count = new int[1];
        SegmentedHashTable.forEachSegment(root, _ -> count[0]++);
        return count[0];
    }

    private void unlink() {
        long record = Segment.record(Memory.getLong(foundCellAddress));
        Segment.remove(foundSegment, foundCellAddress);
        Segment.setCount(foundSegment, Segment.count(foundSegment) - 1);
        Memory.putInt(headerAddress + COUNT_OFFSET, count() - 1);
        cache.free(record, MemberRecord.bytes(record));
        if (count() == 0) {
            SegmentedHashTable.free(cache, root(headerAddress));
            Memory.putLong(headerAddress, 0);
        } else {
            foundSegment = segments.shrinkIfSparse(root(headerAddress), foundSegment);
            Memory.putLong(headerAddress, segments.root());
        }
    }

    /// A random record; all are about equally likely. There must be one.
    long randomRecord() {
        long root = root(headerAddress);
        for (int draw = 0; draw < RANDOM_DRAWS_MAX; draw++) {
            long record = SegmentedHashTable.randomRecord(root, random);
            if (record != 0) {
                return record;
            }
        }
        return randomRecordOfSparseTable(root);
    }

    /// Chooses a segment by its number of records, because most segments of a table that has shrunk are empty.
    private long randomRecordOfSparseTable(long root) {
        long word = SegmentedHashTable.segmentAt(root, 0);
        int left = random.nextInt(count());
        while (left >= Segment.count(word)) {
            left -= Segment.count(word);
            word = SegmentedHashTable.segmentAt(root, Segment.endPosition(word));
        }
        long record = 0;
        while (record == 0) {
            record = SegmentedHashTable.randomRecord(word, random);
        }
        return record;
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
    static void copy(SlabCache cache, long header) {
        long root = root(header);
        var table = new MemberTable(cache, newSegmentedTable(cache));
        var name = new Slice();
        table.create(header);
        SegmentedHashTable.forEachRecord(root, record -> {
            long copy = cache.allocate(MemberRecord.bytes(record));
            Memory.copy(record, copy, MemberRecord.bytes(record));
            table.insert(MemberRecord.name(copy, name), copy);
        });
    }

    /// The memory of a table and its members. Only the first `samples` members are measured.
    static long estimateBytes(long header, long samples) {
        long root = root(header);
        long table = Directory.isDirectory(root) ? Directory.blockBytes(root) : 0;
        long members = 0;
        long sampled = 0;
        long position = 0;
        do {
            long segment = root == 0 ? 0 : SegmentedHashTable.segmentAt(root, position);
            if (segment == 0) {
                break;
            }
            long cell = Segment.bucketAddress(segment, 0);
            long end = cell + Segment.totalBucketBytes(Segment.bucketCount(segment));
            table += end - cell;
            for (; cell < end && sampled < samples; cell += 8) {
                long record = Segment.record(Memory.getLong(cell));
                if (record != 0) {
                    members += SizeClass.roundUpToBlockBytes(MemberRecord.bytes(record));
                    sampled++;
                }
            }
            position = Segment.endPosition(segment);
        } while (position != 0);
        return table + SizeEstimate.extrapolateBytes(members, sampled, count(header));
    }

    /// Frees a table with all its members.
    static void free(SlabCache cache, long header) {
        long root = root(header);
        SegmentedHashTable.forEachRecord(root, record -> cache.free(record, MemberRecord.bytes(record)));
        SegmentedHashTable.free(cache, root);
    }
}
