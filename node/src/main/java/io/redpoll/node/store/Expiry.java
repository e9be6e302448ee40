package io.redpoll.node.store;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.function.BooleanSupplier;

/// Removes expired keys and expired fields of hashes. Each call removes the keys that are due, up to a limit for
/// each slot.
///
/// The expiry time of a key is only in its record. To find due keys quickly, there are two levels of lower bounds above
/// the records: for each slot, in an array that fits into the second-level cache; and for each segment, in its header.
/// A call compares 16384 numbers, which takes a few microseconds. It locks only the slots in which something is due,
/// and only while it processes their due segments.
///
/// A timer wheel would need some 24 bytes for each key, a removal for each overwrite, and a lock for all threads.
/// Sampling, which Redis uses, leaves expired keys in memory if they are not accessed.
///
/// Removing a key takes a few microseconds in all, most of them for checking the other records of its segment. There is
/// one object for each [Access].
///
/// Fields of hashes are found in the same way: a hash with expiring fields has its own lower bound, and its table has
/// the same structure. Because a million fields may be due at once, each call removes only about a thousand from a
/// slot.
///
/// A bound may be too early after a key was deleted or persisted; the next call finds nothing and corrects it.
final class Expiry {
    private static final long POSTPONEMENT_MS = 1_000;
    private static final long LOCK_WAIT_NS = 10_000;

    /// The most fields that one call removes from a slot.
    private static final int FIELDS_PER_SLOT_SWEEP_MAX = 1000;

    /// The work of removing a key, in steps of 100 ns. One call spends [ValueWork#BRIEF_LOCK_HOLD_STEPS_MAX] on a
    /// slot, because event loops wait for its lock.
    private static final int WORK_STEPS_PER_KEY = 10;

    /// So one call removes at most 4 MB of names from a slot, and the journal can apply back-pressure.
    private static final int NAME_BYTES_PER_WORK_STEP = 40;

    private final Databases databases;
    private final RecordAccess access;
    private final KeyTable table;
    private final FieldExpiry fieldExpiry;
    private final long[] expiredEntries = new long[Segment.capacity(Segment.BUCKETS_MAX) + 1];
    private final long[] entriesWithExpiringFields = new long[expiredEntries.length];
    private final Slice keyView = new Slice();
    private long nowMs;
    private long removedKeyCount;
    private long fieldBudgetLeft;
    private long workBudgetLeft;
    private boolean hasBacklog;

    Expiry(Databases databases, RecordAccess access, FieldExpiry fieldExpiry) {
        this.databases = databases;
        this.access = access;
        this.table = access.table();
        this.fieldExpiry = fieldExpiry;
    }

    /// Whether the last call left keys or fields that were due.
    boolean hasBacklog() {
        return hasBacklog;
    }

    /// Removes expired keys, and returns how many.
    ///
    /// @param mayRemove checked under the lock of each slot; while false, nothing is removed
    long sweep(long nowMs, BooleanSupplier mayRemove) {
        this.nowMs = nowMs;
        removedKeyCount = 0;
        hasBacklog = false;
        for (int number = 0; number < databases.count(); number++) {
            var database = databases.getIfPresent(number);
            if (database != null && !database.earliest.hasOnlyInitialValues()) {
                access.beginCommand(number, nowMs);
                for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                    if (database.earliest.get(slot) <= nowMs) {
                        sweepSlot(database, slot, mayRemove);
                    }
                }
            }
        }
        return removedKeyCount;
    }

    private void sweepSlot(Database database, int slot, BooleanSupplier mayRemove) {
        while (!databases.locks().tryLock(slot, LOCK_WAIT_NS)) {
            if (databases.locks().isHeldForLong(slot)) {
                return; // the keys of other slots must not wait for a slow command
            }
        }
        try {
            if (mayRemove.getAsBoolean() && !databases.isExemptFromRemoval(slot)) {
                sweepLockedSlot(database, slot);
                access.reportSlotSwept();
            }
        } finally {
            databases.locks().unlock(slot);
        }
    }

    private void sweepLockedSlot(Database database, int slot) {
        fieldBudgetLeft = FIELDS_PER_SLOT_SWEEP_MAX;
        workBudgetLeft = ValueWork.BRIEF_LOCK_HOLD_STEPS_MAX;
        long earliest = ExpiryTime.NEVER;
        long position = 0;
        do {
            long word = table.segmentAt(slot, position);
            if (word == 0) {
                break;
            }
            long nextPosition = Segment.endPosition(word);
            if (workBudgetLeft > 0 && Segment.earliest(word) <= nowMs && !access.needsBackPressure()) {
                removeExpiredInSegment(slot, word, position);
                word = table.segmentAt(slot, position);
            }
            if (word != 0) {
                earliest = Math.min(earliest, Segment.earliest(word));
            }
            position = nextPosition;
        } while (position != 0);
        database.earliest.set(slot, earliest);
        hasBacklog |= earliest <= nowMs;
    }

    private void removeExpiredInSegment(int slot, long word, long position) {
        int expiredKeyCount = 0;
        int hashCount = 0;
        long earliest = ExpiryTime.NEVER;
        long firstCellAddress = Segment.bucketAddress(word, 0);
        long cellsEndAddress = firstCellAddress + Segment.totalBucketBytes(Segment.bucketCount(word));
        for (long cellAddress = firstCellAddress; cellAddress < cellsEndAddress; cellAddress += 8) {
            long entry = Memory.getLong(cellAddress);
            long recordAddress = Segment.record(entry);
            if (recordAddress == 0) {
                continue;
            }
            if (mustPostponeExpiry(recordAddress)) {
                earliest = Math.min(earliest, nowMs + POSTPONEMENT_MS);
                continue;
            }
            if (workBudgetLeft > 0 && KeyRecord.isExpired(recordAddress, nowMs)) {
                workBudgetLeft -= WORK_STEPS_PER_KEY + KeyRecord.keyLength(recordAddress) / NAME_BYTES_PER_WORK_STEP;
                workBudgetLeft -= table.estimateSnapshotWork(word, recordAddress);
                expiredEntries[expiredKeyCount++] = entry;
                continue;
            }
            if (KeyRecord.expires(recordAddress)) {
                earliest = Math.min(earliest, KeyRecord.expiresAt(recordAddress));
            }
            if (KeyRecord.encoding(recordAddress) == Encoding.TABLE_WITH_EXPIRY) {
                entriesWithExpiringFields[hashCount++] = entry;
            }
        }
        Segment.setEarliestExpiryMs(word, earliest);
        for (int i = 0; i < expiredKeyCount; i++) {
            if (access.needsBackPressure()) {
                Segment.setEarliestExpiryMs(table.segmentAt(slot, position), nowMs);
                return;
            }
            // Looked up again, because a removal may move the segment.
            table.locateEntry(slot, table.segmentAt(slot, position), expiredEntries[i]);
            access.reportAndRemove(Segment.record(expiredEntries[i]), Removal.EXPIRED);
            removedKeyCount++;
        }
        for (int i = 0; i < hashCount; i++) {
            table.locateEntry(slot, table.segmentAt(slot, position), entriesWithExpiringFields[i]);
            removeExpiredFields(Segment.record(entriesWithExpiringFields[i]));
        }
    }

    private boolean mustPostponeExpiry(long recordAddress) {
        if (KeyRecord.isExpired(recordAddress, nowMs)) {
            return !RecordAccess.hasRoomToRemove(recordAddress) || !access.mayExpireInBackground(recordAddress);
        }
        return KeyRecord.encoding(recordAddress) == Encoding.TABLE_WITH_EXPIRY
                && FieldTimes.earliest(KeyRecord.valueAddress(recordAddress)) <= nowMs
                && !access.mayExpireInBackground(recordAddress);
    }

    /// Removes expired fields of the found hash, up to the limit of this call.
    private void removeExpiredFields(long recordAddress) {
        long remainingRecord = recordAddress;
        if (fieldBudgetLeft > 0
                && workBudgetLeft > 0
                && !access.needsBackPressure()
                && FieldTimes.earliest(KeyRecord.valueAddress(recordAddress)) <= nowMs) {
            workBudgetLeft -= table.estimateSnapshotWork();
            remainingRecord = fieldExpiry.removeExpiredFields(
                    KeyRecord.key(recordAddress, keyView), recordAddress, fieldBudgetLeft);
            fieldBudgetLeft -= fieldExpiry.removalWork();
        }
        if (remainingRecord != 0) {
            table.noteFieldExpiry(remainingRecord);
        }
    }
}
