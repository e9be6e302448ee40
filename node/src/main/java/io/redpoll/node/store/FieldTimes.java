package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;

/// The expiry times of a hash's fields. This class defines the layout and finds due fields.
///
/// ```
/// header 0  12   as in every MemberTable
///       12  int  fields that expire, at least one
///       16  long a lower bound for their expiry times
/// ```
///
/// As in a slot's table, due fields are found by lower bounds: first that of the whole table, then that of each
/// [Segment], then the time in each record. The bounds may be too early.
final class FieldTimes {
    static final int HEADER_BYTES = MemberTable.HEADER_BYTES + 8;

    private static final int EXPIRING_COUNT_OFFSET = 12;
    private static final int EARLIEST_EXPIRY_OFFSET = MemberTable.HEADER_BYTES;

    private FieldTimes() {}

    /// Initializes the expiry data of a table in which no field expires yet.
    static void create(long headerAddress) {
        setExpiringFieldCount(headerAddress, 0);
        setEarliestExpiryMs(headerAddress, ExpiryTime.NEVER);
    }

    /// Number of fields that expire.
    static int expiringFieldCount(long headerAddress) {
        return Memory.getInt(headerAddress + EXPIRING_COUNT_OFFSET);
    }

    static void setExpiringFieldCount(long headerAddress, int count) {
        Memory.putInt(headerAddress + EXPIRING_COUNT_OFFSET, count);
    }

    static long earliest(long headerAddress) {
        return Memory.getLong(headerAddress + EARLIEST_EXPIRY_OFFSET);
    }

    static void setEarliestExpiryMs(long headerAddress, long atMs) {
        Memory.putLong(headerAddress + EARLIEST_EXPIRY_OFFSET, atMs);
    }

    /// Whether a field has expired.
    static boolean isExpired(long recordAddress, long nowMs) {
        return MemberRecord.hasScoreOrExpiry(recordAddress) && MemberRecord.scoreOrExpiry(recordAddress) <= nowMs;
    }

    /// Number of fields that have expired. Corrects lower bounds that are too early, because on a replica nothing else
    /// does.
    static int countExpired(long headerAddress, long nowMs) {
        long root = MemberTable.root(headerAddress);
        int expiredCount = 0;
        long earliestMs = ExpiryTime.NEVER;
        long position = 0;
        do {
            long segmentWord = SegmentedHashTable.segmentAt(root, position);
            if (Segment.earliest(segmentWord) <= nowMs) {
                expiredCount += countExpiredInSegment(segmentWord, nowMs);
            }
            earliestMs = Math.min(earliestMs, Segment.earliest(segmentWord));
            position = Segment.endPosition(segmentWord);
        } while (position != 0);
        setEarliestExpiryMs(headerAddress, earliestMs);
        return expiredCount;
    }

    /// Whether more than `expiredCountMax` fields have expired.
    static boolean hasMoreExpiredThan(long headerAddress, long nowMs, int expiredCountMax) {
        long root = MemberTable.root(headerAddress);
        int expiredCount = 0;
        long position = 0;
        do {
            long segmentWord = SegmentedHashTable.segmentAt(root, position);
            if (Segment.earliest(segmentWord) <= nowMs) {
                expiredCount += countExpiredInSegment(segmentWord, nowMs);
            }
            position = Segment.endPosition(segmentWord);
        } while (position != 0 && expiredCount <= expiredCountMax);
        return expiredCount > expiredCountMax;
    }

    /// Whether at least one field has not expired. Checks only about the first `checkedEntriesMax` entries.
    static boolean hasUnexpiredField(long headerAddress, long nowMs, int checkedEntriesMax) {
        long root = MemberTable.root(headerAddress);
        long position = 0;
        int checkedCount = 0;
        do {
            long segmentWord = SegmentedHashTable.segmentAt(root, position);
            long cellAddress = Segment.bucketAddress(segmentWord, 0);
            long cellsEndAddress = cellAddress + Segment.totalBucketBytes(Segment.bucketCount(segmentWord));
            for (; cellAddress < cellsEndAddress; cellAddress += 8) {
                long recordAddress = Segment.record(Memory.getLong(cellAddress));
                if (recordAddress != 0 && !isExpired(recordAddress, nowMs)) {
                    return true;
                }
                checkedCount++;
            }
            position = Segment.endPosition(segmentWord);
        } while (position != 0 && checkedCount <= checkedEntriesMax);
        return false;
    }

    private static int countExpiredInSegment(long segmentWord, long nowMs) {
        int expiredCount = 0;
        long earliestMs = ExpiryTime.NEVER;
        long cellAddress = Segment.bucketAddress(segmentWord, 0);
        long cellsEndAddress = cellAddress + Segment.totalBucketBytes(Segment.bucketCount(segmentWord));
        for (; cellAddress < cellsEndAddress; cellAddress += 8) {
            long recordAddress = Segment.record(Memory.getLong(cellAddress));
            if (recordAddress != 0 && MemberRecord.hasScoreOrExpiry(recordAddress)) {
                earliestMs = Math.min(earliestMs, MemberRecord.scoreOrExpiry(recordAddress));
                expiredCount += isExpired(recordAddress, nowMs) ? 1 : 0;
            }
        }
        Segment.setEarliestExpiryMs(segmentWord, earliestMs);
        return expiredCount;
    }

    /// Like [MemberTable#copy(SlabCache, long)].
    static void copy(SlabCache cache, long headerAddress) {
        int expiringCount = expiringFieldCount(headerAddress);
        MemberTable.copy(cache, headerAddress);
        setExpiringFieldCount(headerAddress, expiringCount);
        long root = MemberTable.root(headerAddress);
        long position = 0;
        do {
            long segmentWord = SegmentedHashTable.segmentAt(root, position);
            Segment.setEarliestExpiryMs(segmentWord, earliest(headerAddress));
            position = Segment.endPosition(segmentWord);
        } while (position != 0);
    }
}
