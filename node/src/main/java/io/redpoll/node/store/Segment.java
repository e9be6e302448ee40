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
    static final int ENTRIES = 8;

    /// 143 buckets and the header take 9 KiB, which is one of the allocator's size classes; they hold 1001 records.
    static final int BUCKETS_MAX = 143;

    static final long ADDRESS = 0xffff_ffff_fff8L;
    static final long OVERFLOWED = 1;

    private static final int LOAD = 7;
    private static final int TAG_SHIFT = 48;
    private static final int BUCKETS_SHIFT = 54;
    private static final int DEPTH_SHIFT = 48;
    private static final int HEADER_BYTES = 64;
    private static final int COUNT = 0;
    private static final int VOLATILE = 4;
    private static final int EARLIEST = 8;
    private static final int VERSION = 16;
    private static final int MARKED = 24;
    private static final int PREFIX = 32;

    private Segment() {}

    /// Creates an empty segment.
    static long create(SlabCache cache, int buckets, int depth, long prefix, long version) {
        long bytes = bytes(buckets);
        long address = cache.allocate(bytes);
        Memory.fill(address, bytes, (byte) 0);
        Memory.putLong(address + EARLIEST, ExpiryTime.NEVER);
        Memory.putLong(address + VERSION, version);
        Memory.putLong(address + PREFIX, prefix);
        return ((long) buckets << BUCKETS_SHIFT) | ((long) depth << DEPTH_SHIFT) | address;
    }

    static void free(SlabCache cache, long word) {
        cache.free(address(word), bytes(buckets(word)));
    }

    /// Moves the segment if it is in a region that is being emptied, and returns its word.
    static long move(BlockMover mover, long word) {
        long address = address(word);
        return (word & ~ADDRESS) | mover.move(address, bytes(buckets(word)));
    }

    static long address(long word) {
        return word & ADDRESS;
    }

    static int buckets(long word) {
        return (int) (word >>> BUCKETS_SHIFT);
    }

    static int depth(long word) {
        return (int) (word >>> DEPTH_SHIFT) & 63;
    }

    static int count(long word) {
        return Memory.getInt(address(word) + COUNT);
    }

    static void setCount(long word, int count) {
        Memory.putInt(address(word) + COUNT, count);
    }

    static long earliest(long word) {
        return Memory.getLong(address(word) + EARLIEST);
    }

    static void setEarliest(long word, long atMs) {
        Memory.putLong(address(word) + EARLIEST, atMs);
    }

    static boolean mayHaveVolatileKeys(long word) {
        return Memory.getInt(address(word) + VOLATILE) != 0;
    }

    static void setMayHaveVolatileKeys(long word, boolean may) {
        Memory.putInt(address(word) + VOLATILE, may ? 1 : 0);
    }

    /// Gives a new segment what is known about the expiry times in the one that it replaces.
    static void inheritExpiry(long word, long replaced) {
        setEarliest(word, earliest(replaced));
        setMayHaveVolatileKeys(word, mayHaveVolatileKeys(replaced));
    }

    static long version(long word) {
        return Memory.getLong(address(word) + VERSION);
    }

    static void setVersion(long word, long version) {
        Memory.putLong(address(word) + VERSION, version);
    }

    static long marked(long word) {
        return Memory.getLong(address(word) + MARKED);
    }

    static void setMarked(long word, long version) {
        Memory.putLong(address(word) + MARKED, version);
    }

    static long prefix(long word) {
        return Memory.getLong(address(word) + PREFIX);
    }

    /// Passes the address of every record to the consumer, in no particular order. Records may be freed meanwhile, but
    /// the segment must not change.
    static void forEach(long word, LongConsumer records) {
        long first = bucketAddress(word, 0);
        long end = first + bucketBytes(buckets(word));
        for (long at = first; at < end; at += 8) {
            long record = record(Memory.getLong(at));
            if (record != 0) {
                records.accept(record);
            }
        }
    }

    /// The first hash position after the segment, 0 if it is the last.
    static long end(long word) {
        int depth = depth(word);
        return depth == 0 ? 0 : prefix(word) + (1L << (64 - depth));
    }

    /// The hash position at which a tag begins.
    static long position(long word, long tag) {
        return prefix(word) + (tag << (TAG_SHIFT - depth(word)));
    }

    /// The most records in a segment with this many buckets.
    static int capacity(int buckets) {
        return buckets * LOAD;
    }

    /// The least number of buckets for `count` records, rounded up to fill a block of memory.
    static int bucketsFor(int count) {
        int buckets = Math.max(1, (count + LOAD - 1) / LOAD);
        long bytes = bytes(buckets);
        long rounded = SizeClass.roundUp(bytes);
        return (int) ((rounded - HEADER_BYTES) / BUCKET_BYTES);
    }

    /// The tag of a hash in this segment. For a scan position, this is the lowest tag of the keys at or after that
    /// position.
    static long tag(long word, long hash) {
        return (hash << depth(word)) >>> TAG_SHIFT;
    }

    static long tagOf(long entry) {
        return entry >>> TAG_SHIFT;
    }

    static long record(long entry) {
        return entry & ADDRESS;
    }

    static long entry(long tag, long record) {
        return (tag << TAG_SHIFT) | record;
    }

    /// The index of a tag's home bucket.
    static int home(long tag, int buckets) {
        return (int) ((tag * buckets) >>> 16);
    }

    /// The lowest tag that has this bucket as its home bucket; 65536 for the bucket after the last.
    static long firstTag(int bucket, int buckets) {
        return (((long) bucket << 16) + buckets - 1) / buckets;
    }

    static long bucketAddress(long word, int bucket) {
        return address(word) + HEADER_BYTES + (long) bucket * BUCKET_BYTES;
    }

    /// Size of all buckets, which are adjacent, in bytes.
    static long bucketBytes(int buckets) {
        return (long) buckets * BUCKET_BYTES;
    }

    static boolean isOverflowed(long bucket) {
        return (Memory.getLong(bucket) & OVERFLOWED) != 0;
    }

    /// Changes the address of an entry's record.
    static void exchange(long cell, long record) {
        Memory.putLong(cell, (Memory.getLong(cell) & ~ADDRESS) | record);
    }

    /// Inserts an entry into its home bucket, or into the next one with room. There must be room.
    ///
    /// A marked bucket is full. Copies of a table pass many of them, because they insert in hash order.
    static void insert(long word, long tag, long record) {
        int buckets = buckets(word);
        int bucket = home(tag, buckets);
        while (true) {
            long address = bucketAddress(word, bucket);
            if (!isOverflowed(address)) {
                for (int i = 0; i < BUCKET_BYTES; i += 8) {
                    if (Memory.getLong(address + i) == 0) {
                        Memory.putLong(address + i, entry(tag, record));
                        return;
                    }
                }
                Memory.putLong(address, Memory.getLong(address) | OVERFLOWED);
            }
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
        }
    }

    /// Removes the entry at an address.
    static void remove(long word, long cell) {
        int buckets = buckets(word);
        int bucket = bucketOf(word, cell);
        int home = home(tagOf(Memory.getLong(cell)), buckets);
        clear(cell);
        clearOverflowMarks(word, home, bucket);
        fill(word, cell);
    }

    /// Fills a freed cell with an entry that had overflowed past its bucket, then fills the cell that this entry
    /// leaves, and so on.
    private static void fill(long word, long cell) {
        long hole = cell;
        int bucket = bucketOf(word, hole);
        while (isOverflowed(bucketAddress(word, bucket))) {
            long from = findOverflowedEntry(word, bucket);
            long entry = Memory.getLong(from) & ~OVERFLOWED;
            Memory.putLong(hole, entry | (Memory.getLong(hole) & OVERFLOWED));
            clear(from);
            int holeBucket = bucketOf(word, from);
            clearOverflowMarks(word, bucket, holeBucket);
            hole = from;
            bucket = holeBucket;
        }
    }

    /// Clears the overflow mark of each bucket from `from` (inclusive) to `to` (exclusive) if no entry overflows past
    /// it any more.
    private static void clearOverflowMarks(long word, int from, int to) {
        int buckets = buckets(word);
        int bucket = to;
        while (bucket != from) {
            bucket = bucket == 0 ? buckets - 1 : bucket - 1;
            long address = bucketAddress(word, bucket);
            if (findOverflowedEntry(word, bucket) == 0) {
                Memory.putLong(address, Memory.getLong(address) & ~OVERFLOWED);
            }
        }
    }

    /// The address of the nearest entry that has overflowed past this bucket, or 0.
    private static long findOverflowedEntry(long word, int passed) {
        int buckets = buckets(word);
        int bucket = passed;
        for (int distance = 1; distance < buckets; distance++) {
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
            long address = bucketAddress(word, bucket);
            for (int i = 0; i < BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(address + i);
                if (record(entry) != 0) {
                    int fromHome = bucket - home(tagOf(entry), buckets);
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

    private static int bucketOf(long word, long cell) {
        return (int) ((cell - bucketAddress(word, 0)) / BUCKET_BYTES);
    }

    private static void clear(long cell) {
        Memory.putLong(cell, Memory.getLong(cell) & OVERFLOWED);
    }

    /// The size of a segment in bytes, computed from its word.
    static long blockBytes(long word) {
        return SizeClass.roundUp(bytes(buckets(word)));
    }

    private static long bytes(int buckets) {
        return HEADER_BYTES + (long) buckets * BUCKET_BYTES;
    }
}
