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
        long nextHash = scanFromHash(root, position << (64 - POSITION_BITS), count, visitor);
        return nextHash >>> (64 - POSITION_BITS);
    }

    private long scanFromHash(long root, long startHash, int count, LongPredicate visitor) {
        long position = startHash;
        do {
            long segmentWord = SegmentedHashTable.segmentAt(root, position);
            if (segmentWord == 0) {
                return 0;
            }
            int bucketCount = Segment.bucketCount(segmentWord);
            long tag = Segment.tagOfHash(segmentWord, position);
            for (int bucket = Segment.homeBucket(tag, bucketCount); bucket < bucketCount; bucket++) {
                visitHomeBucket(segmentWord, bucket, tag, visitor);
                tag = Segment.firstTag(bucket + 1, bucketCount);
                if (visitedCount >= count && bucket + 1 < bucketCount) {
                    return Segment.positionOfTag(segmentWord, tag);
                }
            }
            position = Segment.endPosition(segmentWord);
        } while (position != 0 && visitedCount < count);
        return position;
    }

    /// Visits the records that have this home bucket and a tag of at least `fromTag`. Some of them may be stored in
    /// later buckets.
    private void visitHomeBucket(long segmentWord, int homeBucket, long fromTag, LongPredicate visitor) {
        int bucketCount = Segment.bucketCount(segmentWord);
        int bucket = homeBucket;
        for (int left = bucketCount; left > 0; left--) {
            long bucketAddress = Segment.bucketAddress(segmentWord, bucket);
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(bucketAddress + i);
                long recordAddress = Segment.record(entry);
                long tag = Segment.tagOfEntry(entry);
                if (recordAddress != 0
                        && tag >= fromTag
                        && Segment.homeBucket(tag, bucketCount) == homeBucket
                        && visitor.test(recordAddress)) {
                    visitedCount++;
                }
            }
            if (!Segment.isOverflowed(bucketAddress)) {
                return;
            }
            bucket = bucket + 1 == bucketCount ? 0 : bucket + 1;
        }
    }
}
