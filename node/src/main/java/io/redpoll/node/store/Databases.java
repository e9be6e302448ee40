package io.redpoll.node.store;

import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.platform.bytes.HashSlot;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The state of a keyspace that all threads share: its databases, their locks, and the snapshot in progress.
///
/// Safe for use by any thread; what needs a slot's lock says so.
final class Databases {
    private static final long PROCESS_MEMORY_LIMIT_BYTES =
            ProcessMemoryLimit.ofProcess().limitBytes();

    /// How many databases clients may use under a memory limit. Even an emptied one keeps about 2 KB of heap and page
    /// tables, which no limit counts.
    private static final long USED_DATABASES_MAX =
            PROCESS_MEMORY_LIMIT_BYTES == 0 ? Long.MAX_VALUE : PROCESS_MEMORY_LIMIT_BYTES / (128 << 10);

    /// All slots stay locked while this many databases are trimmed.
    private static final int EMPTY_DATABASES_PER_TRIM_MAX = 128;

    private final AtomicReferenceArray<@Nullable Database> databasesByNumber;
    private final AtomicInteger usedDatabaseCount = new AtomicInteger();
    private final SlotLocks locks = new SlotLocks();
    private final ExpiryAlarm expiryAlarm = new ExpiryAlarm();

    private final BitSet usedWriterNumbers = new BitSet();

    private volatile IntPredicate slotsExemptFromRemoval = slot -> false;
    private volatile Supplier<Runnable> longLockHoldListener = () -> () -> {};

    // The snapshot in progress. Set with all slot locks held, and read with any one held. It is cleared without a lock
    // when it ends: by then all segments have its number, so no thread uses it.
    private volatile @Nullable Snapshot runningSnapshot;
    private long snapshotVersion;

    Databases(int databaseCount) {
        this.databasesByNumber = new AtomicReferenceArray<>(databaseCount);
    }

    SlotLocks locks() {
        return locks;
    }

    ExpiryAlarm expiryAlarm() {
        return expiryAlarm;
    }

    /// Returns the lowest number that no other access has. It selects the access's row in [SizeCounts].
    synchronized int acquireWriterNumber() {
        int number = usedWriterNumbers.nextClearBit(0);
        usedWriterNumbers.set(number);
        return number;
    }

    synchronized void releaseWriterNumber(int number) {
        usedWriterNumbers.clear(number);
    }

    /// The configured number of databases, whether they are in use or not.
    int count() {
        return databasesByNumber.length();
    }

    /// The database, which is created at its first use.
    Database getOrCreate(int number) {
        var existingDatabase = databasesByNumber.get(number);
        if (existingDatabase != null) {
            return existingDatabase;
        }
        if (databasesByNumber.compareAndSet(number, null, new Database(number, expiryAlarm))) {
            usedDatabaseCount.incrementAndGet();
        }
        return Objects.requireNonNull(databasesByNumber.get(number));
    }

    @Nullable
    Database getIfPresent(int number) {
        return databasesByNumber.get(number);
    }

    /// Creates a database if needed; returns false if it is a new one, and the memory limit allows no more.
    boolean tryCreateIfAbsent(int number) {
        if (databasesByNumber.get(number) == null && usedDatabaseCount.get() >= USED_DATABASES_MAX) {
            return false;
        }
        getOrCreate(number);
        return true;
    }

    /// Takes over the content of other databases, which no other thread uses. These databases are empty, and all their
    /// slots are locked.
    void takeContentFrom(Databases other) {
        other.locks.lockAll();
        for (int number = 0; number < count(); number++) {
            var otherDatabase = other.getIfPresent(number);
            if (otherDatabase != null) {
                getOrCreate(number).takeContentFrom(otherDatabase);
            }
        }
        snapshotVersion = Math.max(snapshotVersion, other.snapshotVersion);
        other.locks.unlockAll();
        expiryAlarm.wakeExpiryThread();
    }

    /// Frees the pages of some databases whose keys were deleted one by one. Does nothing if a slot stays locked. The
    /// caller holds no slot lock.
    void trimEmptyDatabases() {
        var emptyDatabases = IntStream.range(0, count())
                .mapToObj(this::getIfPresent)
                .filter(Objects::nonNull)
                .filter(Database::isEmptyButHoldsPages)
                .limit(EMPTY_DATABASES_PER_TRIM_MAX)
                .toList();
        if (emptyDatabases.isEmpty()) {
            return;
        }
        int lockedSlotCount = 0;
        while (lockedSlotCount < HashSlot.COUNT && locks.tryLock(lockedSlotCount, SlotLocks.FIRST_LOCK_TIMEOUT_NS)) {
            lockedSlotCount++;
        }
        try {
            if (lockedSlotCount == HashSlot.COUNT) {
                emptyDatabases.stream().filter(Database::isEmptyButHoldsPages).forEach(Database::clear);
            }
        } finally {
            locks.unlockSlotsBelow(lockedSlotCount);
        }
    }

    /// See [Keyspace#exemptSlotsFromRemoval(IntPredicate)].
    void exemptSlotsFromRemoval(IntPredicate isSlotExempt) {
        slotsExemptFromRemoval = isSlotExempt;
    }

    boolean isExemptFromRemoval(int slot) {
        return slotsExemptFromRemoval.test(slot);
    }

    /// The snapshot in progress, or null. A slot must be locked.
    @Nullable
    Snapshot runningSnapshot() {
        return runningSnapshot;
    }

    /// The snapshot number for new segments. A slot must be locked.
    long snapshotVersion() {
        return snapshotVersion;
    }

    /// Begins a snapshot, and runs a task at that moment. All slots are locked.
    ///
    /// @throws IllegalStateException if another snapshot is not complete
    Snapshot beginSnapshot(SnapshotSink sink, Runnable onStart) {
        if (runningSnapshot != null) {
            throw new IllegalStateException("another snapshot is being made");
        }
        snapshotVersion++;
        var newSnapshot = new Snapshot(this, sink, snapshotVersion);
        onStart.run();
        runningSnapshot = newSnapshot;
        return newSnapshot;
    }

    void endSnapshot(Snapshot endedSnapshot) {
        if (runningSnapshot == endedSnapshot) {
            runningSnapshot = null;
        }
    }

    void cancelSnapshot() {
        var snapshotToCancel = runningSnapshot;
        if (snapshotToCancel != null) {
            snapshotToCancel.cancel();
        }
    }

    /// See [Keyspace#setLongLockHoldListener(Supplier)].
    void setLongLockHoldListener(Supplier<Runnable> listener) {
        longLockHoldListener = listener;
    }

    /// Runs a slow task. Meanwhile, other threads do not wait for a lock that the caller holds.
    void runAsLongLockHolder(int slot, Runnable task) {
        if (locks.isHeldForLong(slot)) {
            task.run();
            return;
        }
        var onLongHoldEnded = longLockHoldListener.get();
        locks.markHeldForLong(slot);
        try {
            task.run();
        } finally {
            locks.markHeldBriefly(slot);
            onLongHoldEnded.run();
        }
    }
}
