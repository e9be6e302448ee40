package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import java.util.function.LongPredicate;

/// Iterates over the records of a table in the order of their hashes, which does not change when the table grows. A
/// record that exists during the whole iteration is returned, and only once unless the table is built anew.
///
/// A position is the leading [#POSITION_BITS] bits of a hash, as many as are needed to distinguish buckets. Used by one
/// thread at a time, with the table's lock held during a step.
final class SegmentScan {
    /// 16 bits for a tag and 22 for a directory, enough for 4 billion records in one table.
    static final int POSITION_BITS = 38;

    private int visitedCount;

    /// Number of records that were returned since [#resetVisitedCount()].
    int visitedCount() {
        return visitedCount;
    }

    void resetVisitedCount() {
        visitedCount = 0;
    }

    /// Passes records to the visitor, starting at a position, until `count` or a few more have been passed since
    /// [#resetVisitedCount()].
    ///
    /// @param position returned by the previous step; 0 at first
    /// @param visitor receives the address of a record; returns false if the record does not count
    /// @return the position to continue with, 0 at the end
    long scanBatch(long root, long position, int count, LongPredicate visitor) {
        long next = scanFromHash(root, position << (64 - POSITION_BITS), count, visitor);
        return next >>> (64 - POSITION_BITS);
    }

    private long scanFromHash(long root, long from, int count, LongPredicate visitor) {
        long position = from;
        do {
            long word = SegmentedHashTable.segmentAt(root, position);
            if (word == 0) {
                return 0;
            }
            int buckets = Segment.bucketCount(word);
            long tag = Segment.tagOfHash(word, position);
            for (int bucket = Segment.homeBucket(tag, buckets); bucket < buckets; bucket++) {
                visitHomeBucket(word, bucket, tag, visitor);
                tag = Segment.firstTag(bucket + 1, buckets);
                if (visitedCount >= count && bucket + 1 < buckets) {
                    return Segment.positionOfTag(word, tag);
                }
            }
            position = Segment.endPosition(word);
        } while (position != 0 && visitedCount < count);
        return position;
    }

    /// Visits the records that have this home bucket and a tag of at least `fromTag`. Some of them may be stored in
    /// later buckets.
    private void visitHomeBucket(long word, int homeBucket, long fromTag, LongPredicate visitor) {
        int buckets = Segment.bucketCount(word);
        int bucket = homeBucket;
        for (int left = buckets; left > 0; left--) {
            long address = Segment.bucketAddress(word, bucket);
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(address + i);
                long record = Segment.record(entry);
                long tag = Segment.tagOfEntry(entry);
                if (record != 0
                        && tag >= fromTag
                        && Segment.homeBucket(tag, buckets) == homeBucket
                        && visitor.test(record)) {
                    visitedCount++;
                }
            }
            if (!Segment.isOverflowed(address)) {
                return;
            }
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
        }
    }
}
