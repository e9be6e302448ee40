package io.redpoll.node.store;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import java.util.function.LongConsumer;

/// A hash table of up to a thousand records: a header line and buckets of one cache line each. This class defines the
/// layout and the position of entries; [KeyTable] decides when segments grow, are split or removed.
///
/// ```
/// word     bits 54–63 buckets · 48–53 depth · 6–47 address          what points at a segment
/// header    0  int   records
///           4  int   0 if none of its keys has an expiry time
///           8  long  lower bound for the expiry times of its records and of their fields
///          16  long  number of the last snapshot that has all of its content
///          24  long  number of the snapshot for which some records are marked as done, or 0
///          32  long  prefix: the leading `depth` bits that the hashes of all its keys share, left-aligned
/// bucket   eight entries of 8 bytes
/// entry    bits 48–63 tag · 3–47 address of a record · 0 of a bucket's first entry: OVERFLOWED
/// ```
///
/// The tag is the 16 bits of the key's hash that follow the prefix, and the home bucket is `tag × buckets / 2¹⁶`. This
/// has three advantages. Buckets are ordered by hash, however many there are, so that a scan's cursor is simply the
/// hash at which to continue. A segment can grow to any number of buckets, not only to twice as many, and needs only
/// the tags for that, not the records. And about nine bits of the tag still differ within a bucket, so that only one
/// lookup in a hundred reads a wrong record.
///
/// If the home bucket is full, a record goes to the next bucket with room, and each full bucket on the way is marked
/// OVERFLOWED. A search ends at the first bucket without this mark. Removing a record moves others back and clears
/// marks that are not needed any more, so there are no tombstones.
final class Segment {
    static final int BUCKET_BYTES = 64;
    static final int ENTRIES_PER_BUCKET = 8;

    /// 143 buckets and the header take 9 KiB, which is one of the allocator's size classes; they hold 1001 records.
    static final int BUCKETS_MAX = 143;

    static final long ADDRESS_MASK = 0xffff_ffff_fff8L;
    static final long OVERFLOWED_BIT = 1;

    private static final int RECORDS_PER_BUCKET_MAX = 7;
    private static final int TAG_SHIFT = 48;
    private static final int BUCKETS_SHIFT = 54;
    private static final int DEPTH_SHIFT = 48;
    private static final int HEADER_BYTES = 64;
    private static final int COUNT_OFFSET = 0;
    private static final int VOLATILE_FLAG_OFFSET = 4;
    private static final int EARLIEST_EXPIRY_OFFSET = 8;
    private static final int SNAPSHOT_VERSION_OFFSET = 16;
    private static final int PARTIAL_SNAPSHOT_VERSION_OFFSET = 24;
    private static final int HASH_PREFIX_OFFSET = 32;

    private Segment() {}

    /// Creates an empty segment.
    static long create(SlabCache cache, int bucketCount, int depth, long hashPrefix, long snapshotVersion) {
        long bytes = bytesForBuckets(bucketCount);
        long address = cache.allocate(bytes);
        Memory.fill(address, bytes, (byte) 0);
        Memory.putLong(address + EARLIEST_EXPIRY_OFFSET, ExpiryTime.NEVER);
        Memory.putLong(address + SNAPSHOT_VERSION_OFFSET, snapshotVersion);
        Memory.putLong(address + HASH_PREFIX_OFFSET, hashPrefix);
        return ((long) bucketCount << BUCKETS_SHIFT) | ((long) depth << DEPTH_SHIFT) | address;
    }

    static void free(SlabCache cache, long segmentWord) {
        cache.free(address(segmentWord), bytesForBuckets(bucketCount(segmentWord)));
    }

    /// Moves the segment if it is in a region that is being emptied, and returns its word.
    static long defrag(BlockMover mover, long segmentWord) {
        long address = address(segmentWord);
        return (segmentWord & ~ADDRESS_MASK)
                | mover.moveIfEvacuating(address, bytesForBuckets(bucketCount(segmentWord)));
    }

    static long address(long segmentWord) {
        return segmentWord & ADDRESS_MASK;
    }

    static int bucketCount(long segmentWord) {
        return (int) (segmentWord >>> BUCKETS_SHIFT);
    }

    static int depth(long segmentWord) {
        return (int) (segmentWord >>> DEPTH_SHIFT) & 63;
    }

    static int count(long segmentWord) {
        return Memory.getInt(address(segmentWord) + COUNT_OFFSET);
    }

    static void setCount(long segmentWord, int count) {
        Memory.putInt(address(segmentWord) + COUNT_OFFSET, count);
    }

    static long earliest(long segmentWord) {
        return Memory.getLong(address(segmentWord) + EARLIEST_EXPIRY_OFFSET);
    }

    static void setEarliestExpiryMs(long segmentWord, long atMs) {
        Memory.putLong(address(segmentWord) + EARLIEST_EXPIRY_OFFSET, atMs);
    }

    static boolean mayHaveVolatileKeys(long segmentWord) {
        return Memory.getInt(address(segmentWord) + VOLATILE_FLAG_OFFSET) != 0;
    }

    static void setMayHaveVolatileKeys(long segmentWord, boolean mayHaveKeys) {
        Memory.putInt(address(segmentWord) + VOLATILE_FLAG_OFFSET, mayHaveKeys ? 1 : 0);
    }

    /// Gives a new segment what is known about the expiry times in the one that it replaces.
    static void inheritExpiry(long segmentWord, long replacedSegment) {
        setEarliestExpiryMs(segmentWord, earliest(replacedSegment));
        setMayHaveVolatileKeys(segmentWord, mayHaveVolatileKeys(replacedSegment));
    }

    static long snapshotVersion(long segmentWord) {
        return Memory.getLong(address(segmentWord) + SNAPSHOT_VERSION_OFFSET);
    }

    static void setSnapshotVersion(long segmentWord, long version) {
        Memory.putLong(address(segmentWord) + SNAPSHOT_VERSION_OFFSET, version);
    }

    static long partialSnapshotVersion(long segmentWord) {
        return Memory.getLong(address(segmentWord) + PARTIAL_SNAPSHOT_VERSION_OFFSET);
    }

    static void setPartialSnapshotVersion(long segmentWord, long version) {
        Memory.putLong(address(segmentWord) + PARTIAL_SNAPSHOT_VERSION_OFFSET, version);
    }

    static long hashPrefix(long segmentWord) {
        return Memory.getLong(address(segmentWord) + HASH_PREFIX_OFFSET);
    }

    /// Passes the address of every record to the consumer, in no particular order. Records may be freed meanwhile, but
    /// the segment must not change.
    static void forEachRecord(long segmentWord, LongConsumer recordConsumer) {
        long firstCellAddress = bucketAddress(segmentWord, 0);
        long cellsEndAddress = firstCellAddress + totalBucketBytes(bucketCount(segmentWord));
        for (long cellAddress = firstCellAddress; cellAddress < cellsEndAddress; cellAddress += 8) {
            long recordAddress = record(Memory.getLong(cellAddress));
            if (recordAddress != 0) {
                recordConsumer.accept(recordAddress);
            }
        }
    }

    /// The first hash position after the segment, 0 if it is the last.
    static long endPosition(long segmentWord) {
        int depth = depth(segmentWord);
        return depth == 0 ? 0 : hashPrefix(segmentWord) + (1L << (64 - depth));
    }

    /// The hash position at which a tag begins.
    static long positionOfTag(long segmentWord, long tag) {
        return hashPrefix(segmentWord) + (tag << (TAG_SHIFT - depth(segmentWord)));
    }

    /// The most records in a segment with this many buckets.
    static int capacity(int bucketCount) {
        return bucketCount * RECORDS_PER_BUCKET_MAX;
    }

    /// The least number of buckets for `recordCount` records, rounded up to fill a block of memory.
    static int bucketsFor(int recordCount) {
        int buckets = Math.max(1, (recordCount + RECORDS_PER_BUCKET_MAX - 1) / RECORDS_PER_BUCKET_MAX);
        long bytes = bytesForBuckets(buckets);
        long roundedBytes = SizeClass.roundUpToBlockBytes(bytes);
        return (int) ((roundedBytes - HEADER_BYTES) / BUCKET_BYTES);
    }

    /// The tag of a hash in this segment. For a scan position, this is the lowest tag of the keys at or after that
    /// position.
    static long tagOfHash(long segmentWord, long hash) {
        return (hash << depth(segmentWord)) >>> TAG_SHIFT;
    }

    static long tagOfEntry(long entry) {
        return entry >>> TAG_SHIFT;
    }

    static long record(long entry) {
        return entry & ADDRESS_MASK;
    }

    static long encodeEntry(long tag, long recordAddress) {
        return (tag << TAG_SHIFT) | recordAddress;
    }

    /// The index of a tag's home bucket.
    static int homeBucket(long tag, int bucketCount) {
        return (int) ((tag * bucketCount) >>> 16);
    }

    /// The lowest tag that has this bucket as its home bucket; 65536 for the bucket after the last.
    static long firstTag(int bucket, int bucketCount) {
        return (((long) bucket << 16) + bucketCount - 1) / bucketCount;
    }

    static long bucketAddress(long segmentWord, int bucket) {
        return address(segmentWord) + HEADER_BYTES + (long) bucket * BUCKET_BYTES;
    }

    /// Size of all buckets, which are adjacent, in bytes.
    static long totalBucketBytes(int bucketCount) {
        return (long) bucketCount * BUCKET_BYTES;
    }

    static boolean isOverflowed(long bucketAddress) {
        return (Memory.getLong(bucketAddress) & OVERFLOWED_BIT) != 0;
    }

    /// Changes the address of an entry's record.
    static void setEntryRecord(long cellAddress, long recordAddress) {
        Memory.putLong(cellAddress, (Memory.getLong(cellAddress) & ~ADDRESS_MASK) | recordAddress);
    }

    /// Inserts an entry into its home bucket, or into the next one with room. There must be room.
    ///
    /// A marked bucket is full. Copies of a table pass many of them, because they insert in hash order.
    static void insert(long segmentWord, long tag, long recordAddress) {
        int bucketCount = bucketCount(segmentWord);
        int bucketIndex = homeBucket(tag, bucketCount);
        while (true) {
            long address = bucketAddress(segmentWord, bucketIndex);
            if (!isOverflowed(address)) {
                for (int i = 0; i < BUCKET_BYTES; i += 8) {
                    if (Memory.getLong(address + i) == 0) {
                        Memory.putLong(address + i, encodeEntry(tag, recordAddress));
                        return;
                    }
                }
                Memory.putLong(address, Memory.getLong(address) | OVERFLOWED_BIT);
            }
            bucketIndex = bucketIndex + 1 == bucketCount ? 0 : bucketIndex + 1;
        }
    }

    /// Removes the entry at an address.
    static void remove(long segmentWord, long cellAddress) {
        int bucketCount = bucketCount(segmentWord);
        int bucketIndex = bucketOf(segmentWord, cellAddress);
        int homeBucketIndex = homeBucket(tagOfEntry(Memory.getLong(cellAddress)), bucketCount);
        clearCell(cellAddress);
        clearOverflowMarks(segmentWord, homeBucketIndex, bucketIndex);
        backfillFreedCell(segmentWord, cellAddress);
    }

    /// Fills a freed cell with an entry that had overflowed past its bucket, then fills the cell that this entry
    /// leaves, and so on.
    private static void backfillFreedCell(long segmentWord, long cellAddress) {
        long freeCellAddress = cellAddress;
        int bucket = bucketOf(segmentWord, freeCellAddress);
        while (isOverflowed(bucketAddress(segmentWord, bucket))) {
            long movedCellAddress = findOverflowedEntry(segmentWord, bucket);
            long entry = Memory.getLong(movedCellAddress) & ~OVERFLOWED_BIT;
            Memory.putLong(freeCellAddress, entry | (Memory.getLong(freeCellAddress) & OVERFLOWED_BIT));
            clearCell(movedCellAddress);
            int holeBucket = bucketOf(segmentWord, movedCellAddress);
            clearOverflowMarks(segmentWord, bucket, holeBucket);
            freeCellAddress = movedCellAddress;
            bucket = holeBucket;
        }
    }

    /// Clears the overflow mark of each bucket from `homeBucketIndex` (inclusive) to `lastBucketIndex` (exclusive)
    /// if no entry overflows past it any more.
    private static void clearOverflowMarks(long segmentWord, int homeBucketIndex, int lastBucketIndex) {
        int bucketCount = bucketCount(segmentWord);
        int bucket = lastBucketIndex;
        while (bucket != homeBucketIndex) {
            bucket = bucket == 0 ? bucketCount - 1 : bucket - 1;
            long address = bucketAddress(segmentWord, bucket);
            if (findOverflowedEntry(segmentWord, bucket) == 0) {
                Memory.putLong(address, Memory.getLong(address) & ~OVERFLOWED_BIT);
            }
        }
    }

    /// The address of the nearest entry that has overflowed past this bucket, or 0.
    private static long findOverflowedEntry(long segmentWord, int passedBucketIndex) {
        int bucketCount = bucketCount(segmentWord);
        int bucket = passedBucketIndex;
        for (int distance = 1; distance < bucketCount; distance++) {
            bucket = bucket + 1 == bucketCount ? 0 : bucket + 1;
            long address = bucketAddress(segmentWord, bucket);
            for (int i = 0; i < BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(address + i);
                if (record(entry) != 0) {
                    int distanceFromHome = bucket - homeBucket(tagOfEntry(entry), bucketCount);
                    if ((distanceFromHome < 0 ? distanceFromHome + bucketCount : distanceFromHome) >= distance) {
                        return address + i;
                    }
                }
            }
            if (!isOverflowed(address)) {
                return 0;
            }
        }
        return 0;
    }

    private static int bucketOf(long segmentWord, long cellAddress) {
        return (int) ((cellAddress - bucketAddress(segmentWord, 0)) / BUCKET_BYTES);
    }

    private static void clearCell(long cellAddress) {
        Memory.putLong(cellAddress, Memory.getLong(cellAddress) & OVERFLOWED_BIT);
    }

    /// The size of a segment in bytes, computed from its word.
    static long blockBytes(long segmentWord) {
        return SizeClass.roundUpToBlockBytes(bytesForBuckets(bucketCount(segmentWord)));
    }

    private static long bytesForBuckets(int bucketCount) {
        return HEADER_BYTES + (long) bucketCount * BUCKET_BYTES;
    }
}
