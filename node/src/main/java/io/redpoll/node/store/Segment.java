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
    static long create(SlabCache cache, int buckets, int depth, long prefix, long version) {
        long bytes = bytesForBuckets(buckets);
        long address = cache.allocate(bytes);
        Memory.fill(address, bytes, (byte) 0);
        Memory.putLong(address + EARLIEST_EXPIRY_OFFSET, ExpiryTime.NEVER);
        Memory.putLong(address + SNAPSHOT_VERSION_OFFSET, version);
        Memory.putLong(address + HASH_PREFIX_OFFSET, prefix);
        return ((long) buckets << BUCKETS_SHIFT) | ((long) depth << DEPTH_SHIFT) | address;
    }

    static void free(SlabCache cache, long segment) {
        cache.free(address(segment), bytesForBuckets(bucketCount(segment)));
    }

    /// Moves the segment if it is in a region that is being emptied, and returns its word.
    static long defrag(BlockMover mover, long segment) {
        long address = address(segment);
        return (segment & ~ADDRESS_MASK) | mover.moveIfEvacuating(address, bytesForBuckets(bucketCount(segment)));
    }

    static long address(long segment) {
        return segment & ADDRESS_MASK;
    }

    static int bucketCount(long segment) {
        return (int) (segment >>> BUCKETS_SHIFT);
    }

    static int depth(long segment) {
        return (int) (segment >>> DEPTH_SHIFT) & 63;
    }

    static int count(long segment) {
        return Memory.getInt(address(segment) + COUNT_OFFSET);
    }

    static void setCount(long segment, int count) {
        Memory.putInt(address(segment) + COUNT_OFFSET, count);
    }

    static long earliest(long segment) {
        return Memory.getLong(address(segment) + EARLIEST_EXPIRY_OFFSET);
    }

    static void setEarliestExpiryMs(long segment, long atMs) {
        Memory.putLong(address(segment) + EARLIEST_EXPIRY_OFFSET, atMs);
    }

    static boolean mayHaveVolatileKeys(long segment) {
        return Memory.getInt(address(segment) + VOLATILE_FLAG_OFFSET) != 0;
    }

    static void setMayHaveVolatileKeys(long segment, boolean may) {
        Memory.putInt(address(segment) + VOLATILE_FLAG_OFFSET, may ? 1 : 0);
    }

    /// Gives a new segment what is known about the expiry times in the one that it replaces.
    static void inheritExpiry(long segment, long replaced) {
        setEarliestExpiryMs(segment, earliest(replaced));
        setMayHaveVolatileKeys(segment, mayHaveVolatileKeys(replaced));
    }

    static long snapshotVersion(long segment) {
        return Memory.getLong(address(segment) + SNAPSHOT_VERSION_OFFSET);
    }

    static void setSnapshotVersion(long segment, long version) {
        Memory.putLong(address(segment) + SNAPSHOT_VERSION_OFFSET, version);
    }

    static long partialSnapshotVersion(long segment) {
        return Memory.getLong(address(segment) + PARTIAL_SNAPSHOT_VERSION_OFFSET);
    }

    static void setPartialSnapshotVersion(long segment, long version) {
        Memory.putLong(address(segment) + PARTIAL_SNAPSHOT_VERSION_OFFSET, version);
    }

    static long hashPrefix(long segment) {
        return Memory.getLong(address(segment) + HASH_PREFIX_OFFSET);
    }

    /// Passes the address of every record to the consumer, in no particular order. Records may be freed meanwhile, but
    /// the segment must not change.
    static void forEachRecord(long segment, LongConsumer records) {
        long first = bucketAddress(segment, 0);
        long end = first + totalBucketBytes(bucketCount(segment));
        for (long at = first; at < end; at += 8) {
            long record = record(Memory.getLong(at));
            if (record != 0) {
                records.accept(record);
            }
        }
    }

    /// The first hash position after the segment, 0 if it is the last.
    static long endPosition(long segment) {
        int depth = depth(segment);
        return depth == 0 ? 0 : hashPrefix(segment) + (1L << (64 - depth));
    }

    /// The hash position at which a tag begins.
    static long positionOfTag(long segment, long tag) {
        return hashPrefix(segment) + (tag << (TAG_SHIFT - depth(segment)));
    }

    /// The most records in a segment with this many buckets.
    static int capacity(int buckets) {
        return buckets * RECORDS_PER_BUCKET_MAX;
    }

    /// The least number of buckets for `count` records, rounded up to fill a block of memory.
    static int bucketsFor(int count) {
        int buckets = Math.max(1, (count + RECORDS_PER_BUCKET_MAX - 1) / RECORDS_PER_BUCKET_MAX);
        long bytes = bytesForBuckets(buckets);
        long rounded = SizeClass.roundUpToBlockBytes(bytes);
        return (int) ((rounded - HEADER_BYTES) / BUCKET_BYTES);
    }

    /// The tag of a hash in this segment. For a scan position, this is the lowest tag of the keys at or after that
    /// position.
    static long tagOfHash(long segment, long hash) {
        return (hash << depth(segment)) >>> TAG_SHIFT;
    }

    static long tagOfEntry(long entry) {
        return entry >>> TAG_SHIFT;
    }

    static long record(long entry) {
        return entry & ADDRESS_MASK;
    }

    static long encodeEntry(long tag, long record) {
        return (tag << TAG_SHIFT) | record;
    }

    /// The index of a tag's home bucket.
    static int homeBucket(long tag, int buckets) {
        return (int) ((tag * buckets) >>> 16);
    }

    /// The lowest tag that has this bucket as its home bucket; 65536 for the bucket after the last.
    static long firstTag(int bucket, int buckets) {
        return (((long) bucket << 16) + buckets - 1) / buckets;
    }

    static long bucketAddress(long segment, int bucket) {
        return address(segment) + HEADER_BYTES + (long) bucket * BUCKET_BYTES;
    }

    /// Size of all buckets, which are adjacent, in bytes.
    static long totalBucketBytes(int buckets) {
        return (long) buckets * BUCKET_BYTES;
    }

    static boolean isOverflowed(long bucket) {
        return (Memory.getLong(bucket) & OVERFLOWED_BIT) != 0;
    }

    /// Changes the address of an entry's record.
    static void setEntryRecord(long cell, long record) {
        Memory.putLong(cell, (Memory.getLong(cell) & ~ADDRESS_MASK) | record);
    }

    /// Inserts an entry into its home bucket, or into the next one with room. There must be room.
    ///
    /// A marked bucket is full. Copies of a table pass many of them, because they insert in hash order.
    static void insert(long segment, long tag, long record) {
        int buckets = bucketCount(segment);
        int bucket = homeBucket(tag, buckets);
        while (true) {
            long address = bucketAddress(segment, bucket);
            if (!isOverflowed(address)) {
                for (int i = 0; i < BUCKET_BYTES; i += 8) {
                    if (Memory.getLong(address + i) == 0) {
                        Memory.putLong(address + i, encodeEntry(tag, record));
                        return;
                    }
                }
                Memory.putLong(address, Memory.getLong(address) | OVERFLOWED_BIT);
            }
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
        }
    }

    /// Removes the entry at an address.
    static void remove(long segment, long cell) {
        int buckets = bucketCount(segment);
        int bucket = bucketOf(segment, cell);
        int home = homeBucket(tagOfEntry(Memory.getLong(cell)), buckets);
        clearCell(cell);
        clearOverflowMarks(segment, home, bucket);
        backfillFreedCell(segment, cell);
    }

    /// Fills a freed cell with an entry that had overflowed past its bucket, then fills the cell that this entry
    /// leaves, and so on.
    private static void backfillFreedCell(long segment, long cell) {
        long hole = cell;
        int bucket = bucketOf(segment, hole);
        while (isOverflowed(bucketAddress(segment, bucket))) {
            long from = findOverflowedEntry(segment, bucket);
            long entry = Memory.getLong(from) & ~OVERFLOWED_BIT;
            Memory.putLong(hole, entry | (Memory.getLong(hole) & OVERFLOWED_BIT));
            clearCell(from);
            int holeBucket = bucketOf(segment, from);
            clearOverflowMarks(segment, bucket, holeBucket);
            hole = from;
            bucket = holeBucket;
        }
    }

    /// Clears the overflow mark of each bucket from `from` (inclusive) to `to` (exclusive) if no entry overflows past
    /// it any more.
    private static void clearOverflowMarks(long segment, int from, int to) {
        int buckets = bucketCount(segment);
        int bucket = to;
        while (bucket != from) {
            bucket = bucket == 0 ? buckets - 1 : bucket - 1;
            long address = bucketAddress(segment, bucket);
            if (findOverflowedEntry(segment, bucket) == 0) {
                Memory.putLong(address, Memory.getLong(address) & ~OVERFLOWED_BIT);
            }
        }
    }

    /// The address of the nearest entry that has overflowed past this bucket, or 0.
    private static long findOverflowedEntry(long segment, int passed) {
        int buckets = bucketCount(segment);
        int bucket = passed;
        for (int distance = 1; distance < buckets; distance++) {
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
            long address = bucketAddress(segment, bucket);
            for (int i = 0; i < BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(address + i);
                if (record(entry) != 0) {
                    int fromHome = bucket - homeBucket(tagOfEntry(entry), buckets);
                    if ((fromHome < 0 ? fromHome + buckets : fromHome) >= distance) {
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

    private static int bucketOf(long segment, long cell) {
        return (int) ((cell - bucketAddress(segment, 0)) / BUCKET_BYTES);
    }

    private static void clearCell(long cell) {
        Memory.putLong(cell, Memory.getLong(cell) & OVERFLOWED_BIT);
    }

    /// The size of a segment in bytes, computed from its word.
    static long blockBytes(long segment) {
        return SizeClass.roundUpToBlockBytes(bytesForBuckets(bucketCount(segment)));
    }

    private static long bytesForBuckets(int buckets) {
        return HEADER_BYTES + (long) buckets * BUCKET_BYTES;
    }
}
