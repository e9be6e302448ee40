package io.redpoll.node.store;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;

/// Iterates over keys in the order of slot and hash, which does not change when tables grow.
///
/// A cursor is `hash position × 2¹⁴ + slot`, with only as many bits of the hash as are needed. It has 52 bits, so that
/// a client can store it in a floating-point number. Cursor 0 means both the start and the end.
final class Scan {
    private static final int SLOT_BITS = 14;

    private static final int RANDOM_KEY_ATTEMPTS_MAX = 128;
    private static final int EVENT_LOOP_EXPIRED_SKIPS_MAX = 10_000;
    private static final long LOCK_WAIT_NS = 200_000;

    private final RecordAccess access;
    private final KeyTable table;
    private final SlotLocks locks;
    private final SplittableRandom random = new SplittableRandom();
    private final SegmentScan segmentScan = new SegmentScan();
    private final Slice keyView = new Slice();

    /// The expired keys that this call has skipped. A replica keeps them until its master deletes them.
    private long skippedExpiredKeyCount;

    Scan(RecordAccess access, SlotLocks locks) {
        this.access = access;
        this.table = access.table();
        this.locks = locks;
    }

    /// See [Keys#scan(long, int, Visitor)].
    long scanBatch(long cursor, int count, Visitor visitor) {
        int slot = (int) cursor & (HashSlot.COUNT - 1);
        long position = cursor >>> SLOT_BITS;
        var keyCounts = table.database().keyCountsBySlot;
        resetCounts();
        while (slot < HashSlot.COUNT) {
            if (keyCounts.get(slot) != 0) {
                lockSlot(slot);
                try {
                    position = scanSlot(slot, position, count, visitor);
                } finally {
                    unlockSlot(slot);
                }
                if (position != 0) {
                    return (position << SLOT_BITS) | slot;
                }
            }
            position = 0;
            slot++;
            if (segmentScan.visitedCount() >= count) {
                break;
            }
        }
        return slot == HashSlot.COUNT ? 0 : slot;
    }

    /// See [Keys#scanFrom(int, long, int, IntPredicate, Visitor)].
    long scanFrom(int firstSlot, long position, int count, IntPredicate mayContinue, Visitor visitor) {
        var keyCounts = table.database().keyCountsBySlot;
        resetCounts();
        long nextPosition = scanSlot(firstSlot, position, count, visitor);
        int slot = firstSlot;
        while (nextPosition == 0
                && ++slot < HashSlot.COUNT
                && segmentScan.visitedCount() < count
                && mayContinue.test(slot)) {
            if (keyCounts.get(slot) != 0) {
                boolean takesLock = !access.holdsAllLocks();
                if (takesLock && !locks.tryLock(slot)) {
                    break;
                }
                try {
                    nextPosition = scanSlot(slot, 0, count, visitor);
                } finally {
                    if (takesLock) {
                        locks.unlock(slot);
                    }
                }
            }
        }
        return slot == HashSlot.COUNT ? -1 : (nextPosition << SLOT_BITS) | slot;
    }

    private void resetCounts() {
        segmentScan.resetVisitedCount();
        skippedExpiredKeyCount = 0;
    }

    /// Takes the lock, unless the caller holds them all.
    private void lockSlot(int slot) {
        while (!access.holdsAllLocks() && !locks.tryLock(slot, LOCK_WAIT_NS)) {
            access.onAwaitingLock(slot);
        }
    }

    private void unlockSlot(int slot) {
        if (!access.holdsAllLocks()) {
            locks.unlock(slot);
        }
    }

    /// Passes the keys of a locked slot to the visitor, starting at a position, until `count` have been passed. Returns
    /// the next position, 0 at the end.
    private long scanSlot(int slot, long position, int count, Visitor visitor) {
        return segmentScan.scanBatch(table.database().tableRootsBySlot.get(slot), position, count, record -> {
            if (KeyRecord.isExpired(record, access.nowMs())) {
                if (++skippedExpiredKeyCount == EVENT_LOOP_EXPIRED_SKIPS_MAX) {
                    access.beforeSlowExpiryWork();
                }
                return false;
            }
            visitor.visit(KeyRecord.key(record, keyView), KeyRecord.type(record));
            return true;
        });
    }

    /// See [Keys#visitKeysInSlot(int, int, Visitor)].
    int visitKeysInSlot(int slot, int keyCountMax, Visitor visitor) {
        resetCounts();
        scanSlot(slot, 0, keyCountMax, (key, type) -> {
            if (segmentScan.visitedCount() < keyCountMax) {
                visitor.visit(key, type);
            }
        });
        return Math.min(segmentScan.visitedCount(), keyCountMax);
    }

    /// See [Keys#visitRandomKey(Visitor)].
    boolean visitRandomKey(Visitor visitor) {
        for (int attempt = 0; attempt < RANDOM_KEY_ATTEMPTS_MAX; attempt++) {
            int slot = randomSlot();
            if (slot < 0) {
                return false;
            }
            lockSlot(slot);
            try {
                if (visitRandomKeyInSlot(slot, visitor)) {
                    return true;
                }
            } finally {
                unlockSlot(slot);
            }
        }
        // Random picks failed because nearly all keys have expired, so use the first key that a scan finds.
        var firstKeySearch = new Object() {
            boolean found;
        };
        long cursor = 0;
        do {
            cursor = scanBatch(cursor, 1, (key, type) -> {
                if (!firstKeySearch.found) {
                    firstKeySearch.found = true;
                    visitor.visit(key, type);
                }
            });
        } while (cursor != 0 && !firstKeySearch.found);
        return firstKeySearch.found;
    }

    /// A random slot, chosen with a probability proportional to its number of keys; -1 if there are no keys.
    private int randomSlot() {
        var keyCounts = table.database().keyCountsBySlot;
        long keyCount = table.database().keyCount();
        if (keyCount == 0) {
            return -1;
        }
        long keysToSkip = random.nextLong(keyCount);
        int slot = 0;
        for (; slot < HashSlot.COUNT - 1; slot++) {
            keysToSkip -= keyCounts.get(slot);
            if (keysToSkip < 0) {
                break;
            }
        }
        return slot;
    }

    /// Tries random entries, including empty ones, so that keys in full and in nearly empty buckets are equally likely.
    /// The slot was chosen before it was locked, so it may be empty by now.
    private boolean visitRandomKeyInSlot(int slot, Visitor visitor) {
        if (table.database().tableRootsBySlot.get(slot) == 0) {
            return false;
        }
        for (int attempt = 0; attempt < RANDOM_KEY_ATTEMPTS_MAX; attempt++) {
            long recordAddress = SegmentedHashTable.randomRecord(
                    table.database().tableRootsBySlot.get(slot), random);
            if (recordAddress != 0 && !KeyRecord.isExpired(recordAddress, access.nowMs())) {
                visitor.visit(KeyRecord.key(recordAddress, keyView), KeyRecord.type(recordAddress));
                return true;
            }
        }
        return false;
    }
}
