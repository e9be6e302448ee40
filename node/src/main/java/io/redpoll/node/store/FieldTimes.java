package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;

/// The expiry times of a hash's fields. This class defines the layout and finds due fields.
///
/// ```
/// home   0  12   as in every MemberTable
///       12  int  fields that expire, at least one
///       16  long a lower bound for their expiry times
/// ```
///
/// As in a slot's table, due fields are found by lower bounds: first that of the whole table, then that of each
/// [Segment], then the time in each record. The bounds may be too early.
final class FieldTimes {
    static final int HOME_BYTES = MemberTable.HOME_BYTES + 8;

    private static final int COUNT = 12;
    private static final int EARLIEST = MemberTable.HOME_BYTES;

    private FieldTimes() {}

    /// Initializes the expiry data of a table in which no field expires yet.
    static void create(long home) {
        setCount(home, 0);
        setEarliest(home, ExpiryTime.NEVER);
    }

    /// Number of fields that expire.
    static int count(long home) {
        return Memory.getInt(home + COUNT);
    }

    static void setCount(long home, int count) {
        Memory.putInt(home + COUNT, count);
    }

    static long earliest(long home) {
        return Memory.getLong(home + EARLIEST);
    }

    static void setEarliest(long home, long atMs) {
        Memory.putLong(home + EARLIEST, atMs);
    }

    /// Whether a field has expired.
    static boolean isExpired(long record, long nowMs) {
        return MemberRecord.hasWord(record) && MemberRecord.word(record) <= nowMs;
    }

    /// Number of fields that have expired. Corrects lower bounds that are too early, because on a replica nothing else
    /// does.
    static int countExpired(long home, long nowMs) {
        long root = MemberTable.root(home);
        int due = 0;
        long earliest = ExpiryTime.NEVER;
        long position = 0;
        do {
            long segment = SegmentedHashTable.at(root, position);
            if (Segment.earliest(segment) <= nowMs) {
                due += countExpiredIn(segment, nowMs);
            }
            earliest = Math.min(earliest, Segment.earliest(segment));
            position = Segment.end(segment);
        } while (position != 0);
        setEarliest(home, earliest);
        return due;
    }

    /// Whether more than `max` fields have expired.
    static boolean hasMoreExpiredThan(long home, long nowMs, int max) {
        long root = MemberTable.root(home);
        int due = 0;
        long position = 0;
        do {
            long segment = SegmentedHashTable.at(root, position);
            if (Segment.earliest(segment) <= nowMs) {
                due += countExpiredIn(segment, nowMs);
            }
            position = Segment.end(segment);
        } while (position != 0 && due <= max);
        return due > max;
    }

    /// Whether at least one field has not expired. Checks only about the first `max` entries.
    static boolean isAnyLeft(long home, long nowMs, int max) {
        long root = MemberTable.root(home);
        long position = 0;
        int seen = 0;
        do {
            long segment = SegmentedHashTable.at(root, position);
            long cell = Segment.bucketAddress(segment, 0);
            long end = cell + Segment.bucketBytes(Segment.buckets(segment));
            for (; cell < end; cell += 8) {
                long record = Segment.record(Memory.getLong(cell));
                if (record != 0 && !isExpired(record, nowMs)) {
                    return true;
                }
                seen++;
            }
            position = Segment.end(segment);
        } while (position != 0 && seen <= max);
        return false;
    }

    private static int countExpiredIn(long segment, long nowMs) {
        int due = 0;
        long earliest = ExpiryTime.NEVER;
        long cell = Segment.bucketAddress(segment, 0);
        long end = cell + Segment.bucketBytes(Segment.buckets(segment));
        for (; cell < end; cell += 8) {
            long record = Segment.record(Memory.getLong(cell));
            if (record != 0 && MemberRecord.hasWord(record)) {
                earliest = Math.min(earliest, MemberRecord.word(record));
                due += isExpired(record, nowMs) ? 1 : 0;
            }
        }
        Segment.setEarliest(segment, earliest);
        return due;
    }

    /// Like [MemberTable#copy(SlabCache, long)].
    static void copy(SlabCache cache, long home) {
        int count = count(home);
        MemberTable.copy(cache, home);
        setCount(home, count);
        long root = MemberTable.root(home);
        long position = 0;
        do {
            long segment = SegmentedHashTable.at(root, position);
            Segment.setEarliest(segment, earliest(home));
            position = Segment.end(segment);
        } while (position != 0);
    }
}
