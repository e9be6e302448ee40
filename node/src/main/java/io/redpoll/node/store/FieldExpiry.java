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
    private static final int NAME_BYTES_PER_WORK_UNIT = 1024;

    private final RecordAccess access;
    private final KeyTable table;
    private final MemberTable members;
    private final long[] expiredRecords = new long[Segment.capacity(Segment.BUCKETS_MAX) + 1];
    private final Slice fieldNameView = new Slice();
    private int expiredCount;
    private long expiredNameBytes;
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
    long removeExpiredFields(Slice key, long recordAddress, long fieldsMax) {
        table.copyToSnapshotBeforeChange();
        long headerAddress = KeyRecord.valueAddress(recordAddress);
        members.open(headerAddress);
        removalWork = 0;
        long reportedBytes = 0;
        long earliestExpiryMs = ExpiryTime.NEVER;
        long position = 0;
        do {
            while (removalWork < fieldsMax && Segment.earliest(segmentAt(headerAddress, position)) <= access.nowMs()) {
                long earliestRemainingExpiryMs = collectExpiredFields(segmentAt(headerAddress, position));
                if (expiredCount > 0) {
                    long batchNameBytes = key.length() + expiredNameBytes;
                    access.beforeResultGrows(2 * batchNameBytes, reportedBytes);
                    if (fieldsMax != ALL_FIELDS && !RecordAccess.hasRoomToJournalNames(batchNameBytes)) {
                        break;
                    }
                    access.reportExpiredFields(key, this, expiredCount == members.count());
                    reportedBytes += batchNameBytes;
                    removalWork += expiredCount + batchNameBytes / NAME_BYTES_PER_WORK_UNIT;
                }
                Segment.setEarliestExpiryMs(
                        segmentAt(headerAddress, position),
                        earliestRemainingExpiryMs); // only now: the listener may throw
                if (removeCollectedFields()) {
                    table.removeFoundRecord();
                    return 0;
                }
            }
            long segmentWord = segmentAt(headerAddress, position);
            earliestExpiryMs = Math.min(earliestExpiryMs, Segment.earliest(segmentWord));
            position = Segment.endPosition(segmentWord);
        } while (position != 0);
        FieldTimes.setEarliestExpiryMs(headerAddress, earliestExpiryMs);
        members.compactIfSparse();
        long remainingRecordAddress = FieldTimes.expiringFieldCount(headerAddress) > 0
                ? recordAddress
                : table.convertEncoding(recordAddress, KIND_WITHOUT_EXPIRY, MemberTable.HEADER_BYTES);
        table.recountSize(remainingRecordAddress);
        return remainingRecordAddress;
    }

    private static long segmentAt(long headerAddress, long position) {
        return SegmentedHashTable.segmentAt(MemberTable.root(headerAddress), position);
    }

    /// Collects the expired fields of a segment, and returns the earliest expiry time of the remaining fields.
    private long collectExpiredFields(long segmentWord) {
        expiredCount = 0;
        expiredNameBytes = 0;
        long earliestExpiryMs = ExpiryTime.NEVER;
        long cellAddress = Segment.bucketAddress(segmentWord, 0);
        long cellsEndAddress = cellAddress + Segment.totalBucketBytes(Segment.bucketCount(segmentWord));
        for (; cellAddress < cellsEndAddress; cellAddress += 8) {
            long recordAddress = Segment.record(Memory.getLong(cellAddress));
            if (recordAddress != 0 && MemberRecord.hasScoreOrExpiry(recordAddress)) {
                long expiresAtMs = MemberRecord.scoreOrExpiry(recordAddress);
                if (expiresAtMs <= access.nowMs() && (expiredCount == 0 || expiredNameBytes < NAME_BATCH_BYTES_MAX)) {
                    expiredRecords[expiredCount++] = recordAddress;
                    expiredNameBytes += MemberRecord.nameLength(recordAddress);
                } else {
                    earliestExpiryMs = Math.min(earliestExpiryMs, expiresAtMs);
                }
            }
        }
        return earliestExpiryMs;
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
        return MemberRecord.name(expiredRecords[index], fieldNameView);
    }
}
