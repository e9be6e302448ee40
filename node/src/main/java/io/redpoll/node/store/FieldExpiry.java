package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// Removes the expired fields of a hash, and the hash itself if no field is left. One object for each [Access]; the
/// slot is locked.
final class FieldExpiry implements FieldNames {
    static final long ALL = Long.MAX_VALUE;

    private static final int UNTIMED = Encoding.kind(Type.HASH, Encoding.TABLE);

    /// Names are reported in groups of at most this size, unless a single name is longer.
    private static final long NAMES_BYTES_MAX = 64 * 1024;

    /// Each group is journalled with the key. This many bytes of that text count as much work as one field.
    private static final int BYTES_PER_FIELD = 1024;

    private final RecordAccess access;
    private final KeyTable table;
    private final MemberTable members;
    private final long[] due = new long[Segment.capacity(Segment.BUCKETS_MAX) + 1];
    private final Slice name = new Slice();
    private int count;
    private long nameBytes;
    private long work;

    FieldExpiry(RecordAccess access, SegmentedHashTable segments) {
        this.access = access;
        this.table = access.table();
        this.members = new MemberTable(access.cache(), segments);
    }

    /// How many fields the last call removed. Long names count as several fields.
    long work() {
        return work;
    }

    /// Removes expired fields from the hash that was just found, which must have fields with an expiry time.
    ///
    /// @param max about how many fields to remove, or [#ALL]; the fields of one segment may exceed the limit
    /// @return the hash's record; 0 if the hash was removed
    long remove(Slice key, long record, long max) {
        table.beforeChange();
        long home = KeyRecord.valueAddress(record);
        members.open(home);
        work = 0;
        long reportedBytes = 0;
        long earliest = ExpiryTime.NEVER;
        long position = 0;
        do {
            while (work < max && Segment.earliest(segmentAt(home, position)) <= access.nowMs()) {
                long othersMs = collect(segmentAt(home, position));
                if (count > 0) {
                    long bytes = key.length() + nameBytes;
                    access.building(2 * bytes, reportedBytes);
                    if (max != ALL && !RecordAccess.hasRoomToReport(bytes)) {
                        break;
                    }
                    access.removingFields(key, this, count == members.count());
                    reportedBytes += bytes;
                    work += count + bytes / BYTES_PER_FIELD;
                }
                Segment.setEarliest(segmentAt(home, position), othersMs); // only now: the listener may throw
                if (removeCollected()) {
                    table.remove();
                    return 0;
                }
            }
            long segment = segmentAt(home, position);
            earliest = Math.min(earliest, Segment.earliest(segment));
            position = Segment.end(segment);
        } while (position != 0);
        FieldTimes.setEarliest(home, earliest);
        members.compactIfSparse();
        return FieldTimes.count(home) > 0 ? record : table.convert(record, UNTIMED, MemberTable.HOME_BYTES);
    }

    private static long segmentAt(long home, long position) {
        return SegmentedHashTable.at(MemberTable.root(home), position);
    }

    /// Collects the expired fields of a segment, and returns the earliest expiry time of the remaining fields.
    private long collect(long segment) {
        count = 0;
        nameBytes = 0;
        long earliest = ExpiryTime.NEVER;
        long cell = Segment.bucketAddress(segment, 0);
        long end = cell + Segment.bucketBytes(Segment.buckets(segment));
        for (; cell < end; cell += 8) {
            long record = Segment.record(Memory.getLong(cell));
            if (record != 0 && MemberRecord.hasWord(record)) {
                long at = MemberRecord.word(record);
                if (at <= access.nowMs() && (count == 0 || nameBytes < NAMES_BYTES_MAX)) {
                    due[count++] = record;
                    nameBytes += MemberRecord.nameLength(record);
                } else {
                    earliest = Math.min(earliest, at);
                }
            }
        }
        return earliest;
    }

    /// Removes the collected fields; returns whether no field is left.
    private boolean removeCollected() {
        for (int i = 0; i < count; i++) {
            members.find(name(i));
            members.removeExpired();
        }
        return members.count() == 0;
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public Slice name(int index) {
        return MemberRecord.name(due[index], name);
    }
}
