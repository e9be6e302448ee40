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
/// The caller stores the root, and must update it from [#updatedRoot()] after each change. Used by one thread at a
/// time.
final class SegmentedHashTable {
    private final SlabCache cache;
    private final LongUnaryOperator recordHasher;
    private final long[] entriesBeingSplit = new long[Segment.capacity(Segment.BUCKETS_MAX) + 1];
    private final long[] hashesBeingSplit = new long[entriesBeingSplit.length];
    private long updatedRoot;
    private int initialCapacity = 1;

    /// @param recordHasher returns the hash of a record, from its address
    SegmentedHashTable(SlabCache cache, LongUnaryOperator recordHasher) {
        this.cache = cache;
        this.recordHasher = recordHasher;
    }

    /// Sets the initial capacity of new tables, in records.
    ///
    /// @param recordCount at least 1; limited to the size of a segment
    void setInitialCapacity(int recordCount) {
        initialCapacity = Math.min(recordCount, Segment.capacity(Segment.BUCKETS_MAX));
    }

    /// The root of the table after the last change.
    long updatedRoot() {
        return updatedRoot;
    }

    /// The segment that contains a hash position; 0 if the table is empty.
    static long segmentAt(long root, long position) {
        return Directory.isDirectory(root) ? Memory.getLong(Directory.entryAddress(root, position)) : root;
    }

    /// The segment for a hash, with room for one more record.
    ///
    /// @param snapshotVersion the snapshot number for a new segment
    long segmentWithRoom(long root, long hash, long snapshotVersion) {
        this.updatedRoot = root;
        if (root == 0) {
            this.updatedRoot = Segment.create(cache, Segment.bucketsFor(initialCapacity), 0, 0, snapshotVersion);
            return this.updatedRoot;
        }
        while (true) {
            long segmentWord = segmentAt(this.updatedRoot, hash);
            int bucketCount = Segment.bucketCount(segmentWord);
            int count = Segment.count(segmentWord);
            if (count < Segment.capacity(bucketCount)) {
                return segmentWord;
            }
            if (bucketCount < Segment.BUCKETS_MAX) {
                return resizeSegment(
                        segmentWord, Math.min(Segment.bucketsFor(count + 1 + (count >>> 3)), Segment.BUCKETS_MAX));
            }
            splitSegment(segmentWord);
        }
    }

    /// Returns the same segment, or a smaller one that replaces it if it has few records left.
    long shrinkIfSparse(long root, long segmentWord) {
        this.updatedRoot = root;
        int count = Segment.count(segmentWord);
        int neededBucketCount = Segment.bucketsFor(count + (count >>> 2));
        return neededBucketCount < Segment.bucketCount(segmentWord) >>> 1
                ? resizeSegment(segmentWord, neededBucketCount)
                : segmentWord;
    }

    /// Copies a segment to one with another number of buckets, and frees the old one.
    private long resizeSegment(long segmentWord, int bucketCount) {
        long newSegmentWord = Segment.create(
                cache,
                bucketCount,
                Segment.depth(segmentWord),
                Segment.hashPrefix(segmentWord),
                Segment.snapshotVersion(segmentWord));
        long firstCellAddress = Segment.bucketAddress(segmentWord, 0);
        long cellsEndAddress = firstCellAddress + Segment.totalBucketBytes(Segment.bucketCount(segmentWord));
        for (long cellAddress = firstCellAddress; cellAddress < cellsEndAddress; cellAddress += 8) {
            long entry = Memory.getLong(cellAddress);
            if (Segment.record(entry) != 0) {
                Segment.insert(newSegmentWord, Segment.tagOfEntry(entry), Segment.record(entry));
            }
        }
        Segment.setPartialSnapshotVersion(newSegmentWord, Segment.partialSnapshotVersion(segmentWord));
        Segment.setCount(newSegmentWord, Segment.count(segmentWord));
        Segment.inheritExpiry(newSegmentWord, segmentWord);
        installSegment(newSegmentWord);
        Segment.free(cache, segmentWord);
        return newSegmentWord;
    }

    /// Splits a segment in two, by one more bit of the hash. The directory is created or doubled if needed.
    private void splitSegment(long segmentWord) {
        int count = collectEntries(segmentWord, entriesBeingSplit);
        int depth = Segment.depth(segmentWord);
        int upperHalfCount = 0;
        for (int i = 0; i < count; i++) {
            long hash = recordHasher.applyAsLong(Segment.record(entriesBeingSplit[i]));
            hashesBeingSplit[i] = hash;
            upperHalfCount += (int) ((hash << depth) >>> 63);
        }
        long prefix = Segment.hashPrefix(segmentWord);
        long version = Segment.snapshotVersion(segmentWord);
        int lowBuckets = Segment.bucketsFor(count - upperHalfCount + 1);
        int highBuckets = Segment.bucketsFor(upperHalfCount + 1);
        long lowWord = Segment.create(cache, Math.min(lowBuckets, Segment.BUCKETS_MAX), depth + 1, prefix, version);
        long highPrefix = prefix | (Long.MIN_VALUE >>> depth);
        long highWord =
                Segment.create(cache, Math.min(highBuckets, Segment.BUCKETS_MAX), depth + 1, highPrefix, version);
        for (int i = 0; i < count; i++) {
            long targetSegmentWord = (hashesBeingSplit[i] << depth) < 0 ? highWord : lowWord;
            Segment.insert(
                    targetSegmentWord,
                    Segment.tagOfHash(targetSegmentWord, hashesBeingSplit[i]),
                    Segment.record(entriesBeingSplit[i]));
        }
        Segment.setPartialSnapshotVersion(lowWord, Segment.partialSnapshotVersion(segmentWord));
        Segment.setPartialSnapshotVersion(highWord, Segment.partialSnapshotVersion(segmentWord));
        Segment.setCount(lowWord, count - upperHalfCount);
        Segment.setCount(highWord, upperHalfCount);
        Segment.inheritExpiry(lowWord, segmentWord);
        Segment.inheritExpiry(highWord, segmentWord);
        Segment.free(cache, segmentWord);

        if (!Directory.isDirectory(updatedRoot)) {
            updatedRoot = Directory.createWithTwoSegments(cache, lowWord, highWord);
            return;
        }
        if (Directory.depth(updatedRoot) == depth) {
            updatedRoot = Directory.doubleSize(cache, updatedRoot);
        }
        Directory.putSegment(updatedRoot, lowWord);
        Directory.putSegment(updatedRoot, highWord);
    }

    /// Moves the segments and the directory out of regions that are being emptied, starting at a position. Passes
    /// the address of each entry to `cellVisitor`, so that the caller can move each record and update its entry.
    /// Ends after about `blocksMax` blocks.
    ///
    /// @param position hash position; 0 at first
    /// @return the position to continue with, 0 at the end
    long defrag(BlockMover mover, long root, long position, int blocksMax, LongConsumer cellVisitor) {
        this.updatedRoot = position == 0 && Directory.isDirectory(root) ? Directory.defrag(mover, root) : root;
        long segmentWord = segmentAt(this.updatedRoot, position);
        if (position == Segment.hashPrefix(segmentWord)) {
            segmentWord = Segment.defrag(mover, segmentWord);
            installSegment(segmentWord);
        }
        long checkedCountMax = mover.checkedBlockCount() + blocksMax;
        int bucketCount = Segment.bucketCount(segmentWord);
        for (int bucket = Segment.homeBucket(Segment.tagOfHash(segmentWord, position), bucketCount);
                bucket < bucketCount;
                bucket++) {
            if (mover.checkedBlockCount() >= checkedCountMax) {
                return Segment.positionOfTag(segmentWord, Segment.firstTag(bucket, bucketCount));
            }
            long bucketAddress = Segment.bucketAddress(segmentWord, bucket);
            for (long cellAddress = bucketAddress;
                    cellAddress < bucketAddress + Segment.BUCKET_BYTES;
                    cellAddress += 8) {
                if (Segment.record(Memory.getLong(cellAddress)) != 0) {
                    cellVisitor.accept(cellAddress);
                }
            }
        }
        return Segment.endPosition(segmentWord);
    }

    /// Replaces the segment with the same prefix.
    private void installSegment(long segmentWord) {
        if (Directory.isDirectory(updatedRoot)) {
            Directory.putSegment(updatedRoot, segmentWord);
        } else {
            updatedRoot = segmentWord;
        }
    }

    /// Copies a segment's entries into `entries`, without their marks, and returns how many there are.
    static int collectEntries(long segmentWord, long[] entries) {
        int count = 0;
        long firstCellAddress = Segment.bucketAddress(segmentWord, 0);
        long cellsEndAddress = firstCellAddress + Segment.totalBucketBytes(Segment.bucketCount(segmentWord));
        for (long cellAddress = firstCellAddress; cellAddress < cellsEndAddress; cellAddress += 8) {
            long entry = Memory.getLong(cellAddress) & ~Segment.OVERFLOWED_BIT;
            if (Segment.record(entry) != 0) {
                entries[count++] = entry;
            }
        }
        return count;
    }

    /// Picks a random cell of the table and returns its record, or 0 if the cell is empty. Picking among all cells
    /// makes keys in full and in nearly empty buckets equally likely. The table must have records.
    static long randomRecord(long root, SplittableRandom random) {
        long segmentWord = segmentAt(root, random.nextLong());
        int index = random.nextInt(Segment.bucketCount(segmentWord) * Segment.ENTRIES_PER_BUCKET);
        return Segment.record(Memory.getLong(Segment.bucketAddress(segmentWord, 0) + index * 8L));
    }

    /// Passes the address of every record to the consumer, in no particular order. Records may be freed meanwhile, but
    /// the table must not change.
    static void forEachRecord(long root, LongConsumer recordConsumer) {
        forEachSegment(root, segment -> Segment.forEachRecord(segment, recordConsumer));
    }

    static void forEachSegment(long root, LongConsumer segmentConsumer) {
        if (root == 0) {
            return;
        }
        long position = 0;
        do {
            long segmentWord = segmentAt(root, position);
            segmentConsumer.accept(segmentWord);
            position = Segment.endPosition(segmentWord);
        } while (position != 0);
    }

    /// Frees the segments and the directory, without the records.
    static void free(SlabCache cache, long root) {
        if (root == 0) {
            return;
        }
        long position = 0;
        do {
            long segmentWord = segmentAt(root, position);
            position = Segment.endPosition(segmentWord);
            Segment.free(cache, segmentWord);
        } while (position != 0);
        if (Directory.isDirectory(root)) {
            Directory.free(cache, root);
        }
    }
}
