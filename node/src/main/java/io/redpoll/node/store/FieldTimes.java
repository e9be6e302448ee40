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

    private static final int COUNT_OFFSET = 12;
    private static final int EARLIEST_EXPIRY_OFFSET = MemberTable.HEADER_BYTES;

    private FieldTimes() {}

    /// Initializes the expiry data of a table in which no field expires yet.
    static void create(long header) {
        setExpiringFieldCount(header, 0);
        setEarliestExpiryMs(header, ExpiryTime.NEVER);
    }

    /// Number of fields that expire.
    static int expiringFieldCount(long header) {
        return Memory.getInt(header + COUNT_OFFSET);
    }

    static void setExpiringFieldCount(long header, int count) {
        Memory.putInt(header + COUNT_OFFSET, count);
    }

    static long earliest(long header) {
        return Memory.getLong(header + EARLIEST_EXPIRY_OFFSET);
    }

    static void setEarliestExpiryMs(long header, long atMs) {
        Memory.putLong(header + EARLIEST_EXPIRY_OFFSET, atMs);
    }

    /// Whether a field has expired.
    static boolean isExpired(long record, long nowMs) {
        return MemberRecord.hasScoreOrExpiry(record) && MemberRecord.scoreOrExpiry(record) <= nowMs;
    }

    /// Number of fields that have expired. Corrects lower bounds that are too early, because on a replica nothing else
    /// does.
    static int countExpired(long header, long nowMs) {
        long root = MemberTable.root(header);
        int due = 0;
        long earliest = ExpiryTime.NEVER;
        long position = 0;
        do {
            long segment = SegmentedHashTable.segmentAt(root, position);
            if (Segment.earliest(segment) <= nowMs) {
                due += countExpiredInSegment(segment, nowMs);
            }
            earliest = Math.min(earliest, Segment.earliest(segment));
            position = Segment.endPosition(segment);
        } while (position != 0);
        setEarliestExpiryMs(header, earliest);
        return due;
    }

    /// Whether more than `max` fields have expired.
    static boolean hasMoreExpiredThan(long header, long nowMs, int max) {
        long root = MemberTable.root(header);
        int due = 0;
        long position = 0;
        do {
            long segment = SegmentedHashTable.segmentAt(root, position);
            if (Segment.earliest(segment) <= nowMs) {
                due += countExpiredInSegment(segment, nowMs);
            }
            position = Segment.endPosition(segment);
        } while (position != 0 && due <= max);
        return due > max;
    }

    /// Whether at least one field has not expired. Checks only about the first `checkedEntriesMax` entries.
    static boolean hasUnexpiredField(long header, long nowMs, int checkedEntriesMax) {
        long root = MemberTable.root(header);
        long position = 0;
        int seen = 0;
        do {
            long segment = SegmentedHashTable.segmentAt(root, position);
            long cell = Segment.bucketAddress(segment, 0);
            long end = cell + Segment.totalBucketBytes(Segment.bucketCount(segment));
            for (; cell < end; cell += 8) {
                long record = Segment.record(Memory.getLong(cell));
                if (record != 0 && !isExpired(record, nowMs)) {
                    return true;
                }
                seen++;
            }
            position = Segment.endPosition(segment);
        } while (position != 0 && seen <= checkedEntriesMax);
        return false;
    }

    private static int countExpiredInSegment(long segment, long nowMs) {
        int due = 0;
        long earliest = ExpiryTime.NEVER;
        long cell = Segment.bucketAddress(segment, 0);
        long end = cell + Segment.totalBucketBytes(Segment.bucketCount(segment));
        for (; cell < end; cell += 8) {
            long record = Segment.record(Memory.getLong(cell));
            if (record != 0 && MemberRecord.hasScoreOrExpiry(record)) {
                earliest = Math.min(earliest, MemberRecord.scoreOrExpiry(record));
                due += isExpired(record, nowMs) ? 1 : 0;
            }
        }
        Segment.setEarliestExpiryMs(segment, earliest);
        return due;
    }

    /// Like [MemberTable#copy(SlabCache, long)].
    static void copy(SlabCache cache, long header) {
        int count = expiringFieldCount(header);
        MemberTable.copy(cache, header);
        setExpiringFieldCount(header, count);
        long root = MemberTable.root(header);
        long position = 0;
        do {
            long segment = SegmentedHashTable.segmentAt(root, position);
            Segment.setEarliestExpiryMs(segment, earliest(header));
            position = Segment.endPosition(segment);
        } while (position != 0);
    }
}
