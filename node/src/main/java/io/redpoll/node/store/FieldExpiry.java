package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// Removes the expired fields of a hash, and the hash itself if no field is left. One object for each [Access]; the
/// slot is locked.
final class FieldExpiry implements FieldNames {
    static final long ALL_FIELDS = Long.MAX_VALUE;

    private static final int KIND_WITHOUT_EXPIRY = Encoding.kind(Type.HASH, Encoding.TABLE);

    /// Names are reported in groups of at most this size, unless a single name is longer.
    private static final long NAME_BATCH_BYTES_MAX = 64 * 1024;

    /// Each group is journalled with the key. This many bytes of that text count as much work as one field.
    private static final int BYTES_PER_FIELD = 1024;

    private final RecordAccess access;
    private final KeyTable table;
    private final MemberTable members;
    private final long[] expiredRecords = new long[Segment.capacity(Segment.BUCKETS_MAX) + 1];
    private final Slice name = new Slice();
    private int expiredCount;
    private long nameBytes;
    private long removalWork;

    FieldExpiry(RecordAccess access, SegmentedHashTable segments) {
        this.access = access;
        this.table = access.table();
        this.members = new MemberTable(access.cache(), segments);
    }

    /// How many fields the last call removed. Long names count as several fields.
    long removalWork() {
        return removalWork;
    }

    /// Removes expired fields from the hash that was just found, which must have fields with an expiry time.
    ///
    /// @param fieldsMax about how many fields to remove, or [#ALL_FIELDS]; the fields of one segment may exceed
    ///     the limit
    /// @return the hash's record; 0 if the hash was removed
    long removeExpiredFields(Slice key, long record, long fieldsMax) {
        table.copyToSnapshotBeforeChange();
        long header = KeyRecord.valueAddress(record);
        members.open(header);
        removalWork = 0;
        long reportedBytes = 0;
        long earliest = ExpiryTime.NEVER;
        long position = 0;
        do {
            while (removalWork < fieldsMax && Segment.earliest(segmentAt(header, position)) <= access.nowMs()) {
                long othersMs = collectExpiredFields(segmentAt(header, position));
                if (expiredCount > 0) {
                    long bytes = key.length() + nameBytes;
                    access.beforeResultGrows(2 * bytes, reportedBytes);
                    if (fieldsMax != ALL_FIELDS && !RecordAccess.hasRoomToJournalNames(bytes)) {
                        break;
                    }
                    access.reportExpiredFields(key, this, expiredCount == members.count());
                    reportedBytes += bytes;
                    removalWork += expiredCount + bytes / BYTES_PER_FIELD;
                }
                Segment.setEarliestExpiryMs(segmentAt(header, position), othersMs); // only now: the listener may throw
                if (removeCollectedFields()) {
                    table.removeFoundRecord();
                    return 0;
                }
            }
            long segment = segmentAt(header, position);
            earliest = Math.min(earliest, Segment.earliest(segment));
            position = Segment.endPosition(segment);
        } while (position != 0);
        FieldTimes.setEarliestExpiryMs(header, earliest);
        members.compactIfSparse();
        return FieldTimes.expiringFieldCount(header) > 0
                ? record
                : table.convertEncoding(record, KIND_WITHOUT_EXPIRY, MemberTable.HEADER_BYTES);
    }

    private static long segmentAt(long header, long position) {
        return SegmentedHashTable.segmentAt(MemberTable.root(header), position);
    }

    /// Collects the expired fields of a segment, and returns the earliest expiry time of the remaining fields.
    private long collectExpiredFields(long segment) {
        expiredCount = 0;
        nameBytes = 0;
        long earliest = ExpiryTime.NEVER;
        long cell = Segment.bucketAddress(segment, 0);
        long end = cell + Segment.totalBucketBytes(Segment.bucketCount(segment));
        for (; cell < end; cell += 8) {
            long record = Segment.record(Memory.getLong(cell));
            if (record != 0 && MemberRecord.hasScoreOrExpiry(record)) {
                long at = MemberRecord.scoreOrExpiry(record);
                if (at <= access.nowMs() && (expiredCount == 0 || nameBytes < NAME_BATCH_BYTES_MAX)) {
                    expiredRecords[expiredCount++] = record;
                    nameBytes += MemberRecord.nameLength(record);
                } else {
                    earliest = Math.min(earliest, at);
                }
            }
        }
        return earliest;
    }

    /// Removes the collected fields; returns whether no field is left.
    private boolean removeCollectedFields() {
        for (int i = 0; i < expiredCount; i++) {
            members.find(name(i));
            members.removeFoundExpiredMember();
        }
        return members.count() == 0;
    }

    @Override
    public int count() {
        return expiredCount;
    }

    @Override
    public Slice name(int index) {
        return MemberRecord.name(expiredRecords[index], name);
    }
}
