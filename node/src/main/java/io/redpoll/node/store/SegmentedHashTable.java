package io.redpoll.node.store;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;

/// A hash table that consists of segments. Its root word refers to the only [Segment], or to a [Directory] of several;
/// it is 0 if the table is empty. Each slot of a database is such a table, and so is a large hash, set or sorted set
/// within one key.
///
/// A segment grows by about an eighth, so that between 78 % and 87 % of its entries are in use; its entries are copied
/// without reading the records. A segment with [Segment#BUCKETS_MAX] is split in two instead, which reads the hashes of
/// its thousand records; this is the slowest change of a table.
///
/// The caller stores the root, and must update it from [#root()] after each change. Used by one thread at a time.
final class SegmentedHashTable {
    private final SlabCache cache;
    private final LongUnaryOperator recordHasher;
    private final long[] entries = new long[Segment.capacity(Segment.BUCKETS_MAX) + 1];
    private final long[] hashes = new long[entries.length];
    private long root;
    private int initialCapacity = 1;

    /// @param recordHasher returns the hash of a record, from its address
    SegmentedHashTable(SlabCache cache, LongUnaryOperator recordHasher) {
        this.cache = cache;
        this.recordHasher = recordHasher;
    }

    /// Sets the initial capacity of new tables, in records.
    ///
    /// @param records at least 1; limited to the size of a segment
    void setInitialCapacity(int records) {
        initialCapacity = Math.min(records, Segment.capacity(Segment.BUCKETS_MAX));
    }

    /// The root of the table after the last change.
    long root() {
        return root;
    }

    /// The segment that contains a hash position; 0 if the table is empty.
    static long segmentAt(long root, long position) {
        return Directory.isDirectory(root) ? Memory.getLong(Directory.entryAddress(root, position)) : root;
    }

    /// The segment for a hash, with room for one more record.
    ///
    /// @param version the snapshot number for a new segment
    long segmentWithRoom(long root, long hash, long version) {
        this.root = root;
        if (root == 0) {
            this.root = Segment.create(cache, Segment.bucketsFor(initialCapacity), 0, 0, version);
            return this.root;
        }
        while (true) {
            long word = segmentAt(this.root, hash);
            int buckets = Segment.bucketCount(word);
            int count = Segment.count(word);
            if (count < Segment.capacity(buckets)) {
                return word;
            }
            if (buckets < Segment.BUCKETS_MAX) {
                return resizeSegment(
                        word, Math.min(Segment.bucketsFor(count + 1 + (count >>> 3)), Segment.BUCKETS_MAX));
            }
            splitSegment(word);
        }
    }

    /// Returns the same segment, or a smaller one that replaces it if it has few records left.
    long shrinkIfSparse(long root, long segment) {
        this.root = root;
        int count = Segment.count(segment);
        int buckets = Segment.bucketsFor(count + (count >>> 2));
        return buckets < Segment.bucketCount(segment) >>> 1 ? resizeSegment(segment, buckets) : segment;
    }

    /// Copies a segment to one with another number of buckets, and frees the old one.
    private long resizeSegment(long word, int buckets) {
        long rebuilt = Segment.create(
                cache, buckets, Segment.depth(word), Segment.hashPrefix(word), Segment.snapshotVersion(word));
        long first = Segment.bucketAddress(word, 0);
        long end = first + Segment.totalBucketBytes(Segment.bucketCount(word));
        for (long at = first; at < end; at += 8) {
            long entry = Memory.getLong(at);
            if (Segment.record(entry) != 0) {
                Segment.insert(rebuilt, Segment.tagOfEntry(entry), Segment.record(entry));
            }
        }
        Segment.setPartialSnapshotVersion(rebuilt, Segment.partialSnapshotVersion(word));
        Segment.setCount(rebuilt, Segment.count(word));
        Segment.inheritExpiry(rebuilt, word);
        installSegment(rebuilt);
        Segment.free(cache, word);
        return rebuilt;
    }

    /// Splits a segment in two, by one more bit of the hash. The directory is created or doubled if needed.
    private void splitSegment(long word) {
        int count = collectEntries(word, entries);
        int depth = Segment.depth(word);
        int high = 0;
        for (int i = 0; i < count; i++) {
            long hash = recordHasher.applyAsLong(Segment.record(entries[i]));
            hashes[i] = hash;
            high += (int) ((hash << depth) >>> 63);
        }
        long prefix = Segment.hashPrefix(word);
        long version = Segment.snapshotVersion(word);
        int lowBuckets = Segment.bucketsFor(count - high + 1);
        int highBuckets = Segment.bucketsFor(high + 1);
        long lowWord = Segment.create(cache, Math.min(lowBuckets, Segment.BUCKETS_MAX), depth + 1, prefix, version);
        long highPrefix = prefix | (Long.MIN_VALUE >>> depth);
        long highWord =
                Segment.create(cache, Math.min(highBuckets, Segment.BUCKETS_MAX), depth + 1, highPrefix, version);
        for (int i = 0; i < count; i++) {
            long half = (hashes[i] << depth) < 0 ? highWord : lowWord;
            Segment.insert(half, Segment.tagOfHash(half, hashes[i]), Segment.record(entries[i]));
        }
        Segment.setPartialSnapshotVersion(lowWord, Segment.partialSnapshotVersion(word));
        Segment.setPartialSnapshotVersion(highWord, Segment.partialSnapshotVersion(word));
        Segment.setCount(lowWord, count - high);
        Segment.setCount(highWord, high);
        Segment.inheritExpiry(lowWord, word);
        Segment.inheritExpiry(highWord, word);
        Segment.free(cache, word);

        if (!Directory.isDirectory(root)) {
            root = Directory.createWithTwoSegments(cache, lowWord, highWord);
            return;
        }
        if (Directory.depth(root) == depth) {
            root = Directory.doubleSize(cache, root);
        }
        Directory.putSegment(root, lowWord);
        Directory.putSegment(root, highWord);
    }

    /// Moves the segments and the directory out of regions that are being emptied, starting at a position. Passes
    /// the address of each entry to `cells`, so that the caller can move each record and update its entry. Ends
    /// after about `count` blocks.
    ///
    /// @param position hash position; 0 at first
    /// @return the position to continue with, 0 at the end
    long defrag(BlockMover mover, long root, long position, int count, LongConsumer cells) {
        this.root = position == 0 && Directory.isDirectory(root) ? Directory.defrag(mover, root) : root;
        long word = segmentAt(this.root, position);
        if (position == Segment.hashPrefix(word)) {
            word = Segment.defrag(mover, word);
            installSegment(word);
        }
        long end = mover.checkedBlockCount() + count;
        int buckets = Segment.bucketCount(word);
        for (int bucket = Segment.homeBucket(Segment.tagOfHash(word, position), buckets); bucket < buckets; bucket++) {
            if (mover.checkedBlockCount() >= end) {
                return Segment.positionOfTag(word, Segment.firstTag(bucket, buckets));
            }
            long first = Segment.bucketAddress(word, bucket);
            for (long cell = first; cell < first + Segment.BUCKET_BYTES; cell += 8) {
                if (Segment.record(Memory.getLong(cell)) != 0) {
                    cells.accept(cell);
                }
            }
        }
        return Segment.endPosition(word);
    }

    /// Replaces the segment with the same prefix.
    private void installSegment(long word) {
        if (Directory.isDirectory(root)) {
            Directory.putSegment(root, word);
        } else {
            root = word;
        }
    }

    /// Copies a segment's entries into `entries`, without their marks, and returns how many there are.
    static int collectEntries(long word, long[] entries) {
        int count = 0;
        long first = Segment.bucketAddress(word, 0);
        long end = first + Segment.totalBucketBytes(Segment.bucketCount(word));
        for (long at = first; at < end; at += 8) {
            long entry = Memory.getLong(at) & ~Segment.OVERFLOWED_BIT;
            if (Segment.record(entry) != 0) {
                entries[count++] = entry;
            }
        }
        return count;
    }

    /// Picks a random cell of the table and returns its record, or 0 if the cell is empty. Picking among all cells
    /// makes keys in full and in nearly empty buckets equally likely. The table must have records.
    static long randomRecord(long root, SplittableRandom random) {
        long word = segmentAt(root, random.nextLong());
        int index = random.nextInt(Segment.bucketCount(word) * Segment.ENTRIES_PER_BUCKET);
        return Segment.record(Memory.getLong(Segment.bucketAddress(word, 0) + index * 8L));
    }

    /// Passes the address of every record to the consumer, in no particular order. Records may be freed meanwhile, but
    /// the table must not change.
    static void forEachRecord(long root, LongConsumer records) {
        forEachSegment(root, segment -> Segment.forEachRecord(segment, records));
    }

    static void forEachSegment(long root, LongConsumer segments) {
        if (root == 0) {
            return;
        }
        long position = 0;
        do {
            long segment = segmentAt(root, position);
            segments.accept(segment);
            position = Segment.endPosition(segment);
        } while (position != 0);
    }

    /// Frees the segments and the directory, without the records.
    static void free(SlabCache cache, long root) {
        if (root == 0) {
            return;
        }
        long position = 0;
        do {
            long segment = segmentAt(root, position);
            position = Segment.endPosition(segment);
            Segment.free(cache, segment);
        } while (position != 0);
        if (Directory.isDirectory(root)) {
            Directory.free(cache, root);
        }
    }
}
