package io.redpoll.node.store;

import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/// All keys of a node: numbered databases of 16384 slots.
///
/// Safe for use by any thread; what needs a slot's lock says so.
public final class Keyspace {
    private static final ProcessMemoryLimit PROCESS_MEMORY_LIMIT = ProcessMemoryLimit.ofProcess();

    /// How far a transaction or script may exceed even a small `maxmemory`.
    private static final long MAXMEMORY_HEADROOM_BYTES_MIN = 64 << 20;

    /// Means every database, as an argument.
    public static final int ALL_DATABASES = -1;

    private final KeyspaceConfig config;
    private final Slab slab;
    private final Clock clock;
    private final Databases databases;
    private final SlotLocks locks;
    private final MemoryUsage memoryUsage;
    private final EvictionLimit evictionLimit;
    private final LoadLimit loadLimit;

    private volatile Runnable replicatedWriteListener = () -> {};
    private volatile Runnable loadListener = () -> {};
    private final Set<Access> openAccesses = ConcurrentHashMap.newKeySet();
    private final Reclaimer reclaimer;

    /// The number of changes without an [Access], and through those that have been closed.
    private final LongAdder changesWithoutOpenAccess = new LongAdder();
    private final AtomicLong flushAllCount = new AtomicLong();

    public Keyspace(KeyspaceConfig config, Slab slab, Clock clock) {
        this.config = config;
        this.slab = slab;
        this.clock = clock;
        this.databases = new Databases(config.databaseCount());
        this.locks = databases.locks();
        this.reclaimer = new Reclaimer(slab);
        this.memoryUsage = new MemoryUsage(slab, reclaimer);
        this.evictionLimit = new EvictionLimit(config, slab, memoryUsage);
        this.loadLimit = new LoadLimit(memoryUsage, slab);
    }

    public SlotLocks locks() {
        return locks;
    }

    /// Creates an access for one thread, which must close it when it ends.
    public Access openAccess() {
        var access = new Access(this, databases, config, slab, clock);
        openAccesses.add(access);
        return access;
    }

    public int databaseCount() {
        return databases.count();
    }

    /// Whether a database has ever been used. If not, it has no keys.
    public boolean isInUse(int database) {
        return databases.getIfPresent(database) != null;
    }

    /// Number of keys in a database, including expired ones that are not removed yet. It is a sum over slots that other
    /// threads may be changing; needs no lock.
    public long keyCount(int database) {
        var existingDatabase = databases.getIfPresent(database);
        return existingDatabase == null ? 0 : existingDatabase.keyCount();
    }

    public long keyCount(int database, int slot) {
        var existingDatabase = databases.getIfPresent(database);
        return existingDatabase == null ? 0 : existingDatabase.keyCountsBySlot.get(slot);
    }

    /// Size of a database's tables in bytes, without the records of its keys. Approximate if other threads change them.
    /// Needs no lock.
    public long tableBytes(int database) {
        var existingDatabase = databases.getIfPresent(database);
        return existingDatabase == null ? 0 : existingDatabase.tableBytes();
    }

    /// The number of keys in each bucket of a histogram, including expired ones that are not removed yet. Needs no
    /// lock; a count may be off, and even negative, by the writes that run meanwhile.
    public int[] sizeCounts(int database, SizeHistogram histogram) {
        var existingDatabase = databases.getIfPresent(database);
        return existingDatabase == null
                ? new int[SizeHistogram.BUCKET_COUNT]
                : existingDatabase.sizeCounts.countsOf(histogram);
    }

    /// Number of keys in a database that expire.
    public long volatileKeyCount(int database) {
        var existingDatabase = databases.getIfPresent(database);
        return existingDatabase == null ? 0 : existingDatabase.volatileKeyCount();
    }

    /// Number of hashes in a database with fields that expire.
    public long hashesWithExpiringFields(int database) {
        var existingDatabase = databases.getIfPresent(database);
        return existingDatabase == null ? 0 : existingDatabase.hashesWithExpiringFields();
    }

    /// Memory that is used by keys and tables. Approximate, because threads report their changes only from time to
    /// time. Even an empty keyspace uses some memory, which counts towards `maxmemory`.
    public long usedMemory() {
        return memoryUsage.usedBytes();
    }

    /// Bytes that the allocator got from the system.
    public long reservedMemory() {
        return slab.reservedBytes();
    }

    /// The idle time of a key in whole seconds, computed from its `usageMark` in a snapshot. Not valid with an LFU
    /// policy.
    public int idleSeconds(int usageMark) {
        return KeyRecord.secondsBetween(usageMark, KeyRecord.usageMarkAt(clock.nowMs()));
    }

    /// How often a key is used, from 0 to 255, computed from its `usageMark` in a snapshot. Valid only with an LFU
    /// policy.
    public int lfuCounter(int usageMark) {
        return Frequency.decayedCount(usageMark, Frequency.initialLfuValue(clock.nowMs()), config.lfuDecayMinutes());
    }

    /// Changes of all kinds since the start: about the number that Redis would count. It is a sum over counters that
    /// other threads may be changing; needs no lock.
    public long changeCount() {
        long sum = changesWithoutOpenAccess.sum();
        for (var access : openAccesses) {
            sum += access.totalChangeCount();
        }
        return sum;
    }

    /// Number of values that are still to be freed in the background.
    public long lazyFreePendingCount() {
        return reclaimer.pendingValueCount();
    }

    /// Number of values that were freed in the background since the start, or since [#resetLazyFreedCount()].
    public long lazyFreedCount() {
        return reclaimer.freedValueCount();
    }

    public void resetLazyFreedCount() {
        reclaimer.resetStatistics();
    }

    /// Whether this many bytes fit into memory in addition to the current data. The limit is `maxmemory` or, if that is
    /// not set, the memory that the process may use.
    public boolean hasRoomFor(long bytes) {
        long maxmemory = config.maxmemoryBytes();
        long limitBytes = maxmemory > 0
                ? maxmemory
                : ProcessMemoryLimit.ofProcessOrMachine().defaultMaxmemoryBytes();
        return limitBytes == 0 || usedMemory() + bytes <= limitBytes;
    }

    /// Deletes everything, and returns when the memory is free. The caller holds no slot lock.
    public void deleteAll() {
        locks.lockAll();
        try {
            flushLocked(ALL_DATABASES);
            loadListener.run();
        } finally {
            locks.unlockAll();
        }
        reclaimer.awaitQueuedWork();
    }

    /// Like [#deleteAll()], for a caller that holds all locks.
    public void deleteAllLocked() {
        flushLocked(ALL_DATABASES);
        loadListener.run();
        reclaimer.awaitQueuedWork();
    }

    /// Sets what to call, under all locks, when the whole content has changed without a command: it was loaded,
    /// [replaced][#replaceContentFrom] or [deleted][#deleteAll()].
    public void setLoadListener(Runnable listener) {
        loadListener = listener;
    }

    /// Called after files were loaded directly into this keyspace. The caller holds no slot lock.
    public void notifyLoaded() {
        locks.lockAll();
        try {
            loadListener.run();
        } finally {
            locks.unlockAll();
        }
    }

    /// Whether a write that needs memory must first call [#evict(Access)]. Fast; needs no lock.
    public boolean isOverEvictionLimit() {
        long limitBytes = evictionLimit.limitBytes();
        return limitBytes != EvictionLimit.NO_LIMIT && memoryUsage.isAbove(limitBytes, slab.usedBytes());
    }

    public LoadLimit loadLimit() {
        return loadLimit;
    }

    public EvictionLimit evictionLimit() {
        return evictionLimit;
    }

    /// The memory use that a command, transaction or script must not exceed if it begins now. Keys are evicted only
    /// between them, so each may add `maxmemory` once more, unless the process has no room for that.
    public long commandMemoryCeilingBytes() {
        long maxmemoryBytes = config.maxmemoryBytes();
        long bytesWithHeadroom = maxmemoryBytes == 0 || maxmemoryBytes > Long.MAX_VALUE / 2
                ? Long.MAX_VALUE
                : Math.max(maxmemoryBytes, slab.usedBytes()) + Math.max(maxmemoryBytes, MAXMEMORY_HEADROOM_BYTES_MIN);
        return Math.min(bytesWithHeadroom, PROCESS_MEMORY_LIMIT.dataBytesMaxWithinCommand());
    }

    /// Whether this many more bytes would exceed a [ceiling][#commandMemoryCeilingBytes()]. Needs no lock.
    public boolean wouldExceedCeiling(long ceilingBytes, long moreBytes) {
        return ceilingBytes != Long.MAX_VALUE && memoryUsage.isAbove(ceilingBytes, slab.usedBytes() + moreBytes);
    }

    /// Removes keys by the configured policy until memory is below the limit, or until the time limit for one
    /// command is reached. The access's listener is notified of each key. If the caller holds a slot's lock, keys
    /// of that slot are not removed. Call it after [Access#beginCommand(int, long)]; the current database of the
    /// access does not change.
    ///
    /// @return false if memory is above the limit and no more keys can be evicted, so that the write must be
    ///     refused
    public boolean evict(Access access) {
        return !isOverEvictionLimit() || access.eviction().evictUntilBelowLimit();
    }

    /// Like [#evict(Access)], but also if memory is only slightly above the limit, and without a time limit.
    public boolean evictUntilStrictlyWithinLimit(Access access) {
        return !evictionLimit.isExceededByExactCount() || access.eviction().evictWithoutDeadline();
    }

    /// Removes every expired key and field of a hash, and notifies the access's listener of each. It removes only about
    /// a thousand fields of a slot, so some [may be left][#hasExpiryBacklog(Access)] afterwards. One thread, which
    /// holds no slot lock, calls it every few milliseconds. Takes and releases slot locks one at a time. Changes
    /// the current database of the access.
    ///
    /// @return how many keys were removed
    public long runExpireCycle(Access access, long nowMs) {
        return runExpireCycle(access, nowMs, () -> true);
    }

    /// Sets the rule for the slots whose keys neither expire in the background nor are evicted. It is asked by any
    /// thread.
    public void exemptSlotsFromRemoval(IntPredicate slots) {
        databases.exemptSlotsFromRemoval(slots);
    }

    /// Like [#runExpireCycle(Access, long)], but can be stopped.
    ///
    /// @param mayRemove checked under the lock of each slot; while false, nothing is removed
    public long runExpireCycle(Access access, long nowMs, BooleanSupplier mayRemove) {
        return config.isImportMode() ? 0 : access.expiry().sweep(nowMs, mayRemove);
    }

    /// The time until which the caller of [#runExpireCycle(Access, long)] may sleep: nothing expires before the
    /// returned time. If a key gets an earlier expiry time meanwhile, `wakeTask` is run.
    ///
    /// @return milliseconds since 1970; a time in the distant past if the next cycle is due as usual
    public long armAlarmForNextExpiry(Runnable wakeTask) {
        var expiryAlarm = databases.expiryAlarm();
        expiryAlarm.setWakeTask(wakeTask);
        expiryAlarm.armForAnyExpiry();
        long earliestExpiryMs = ExpiryTime.NEVER;
        for (int number = 0; number < databaseCount(); number++) {
            var existingDatabase = databases.getIfPresent(number);
            if (existingDatabase != null) {
                earliestExpiryMs = Math.min(earliestExpiryMs, existingDatabase.earliestExpiryMs());
            }
        }
        return expiryAlarm.trySetWakeTime(earliestExpiryMs) ? earliestExpiryMs : 0;
    }

    /// Whether the access's last [#runExpireCycle(Access, long)] left keys or fields that were due. If so, the
    /// next cycle should follow soon, after a pause in which other threads can get the slot's lock.
    public boolean hasExpiryBacklog(Access access) {
        return access.expiry().hasBacklog();
    }

    /// Empties one database, or [#ALL_DATABASES] of them, immediately; the memory is freed in the background. The
    /// caller holds no slot lock.
    ///
    /// @param whileLocked a task that runs while all slots are locked, to write to the journal
    /// @return how many keys were removed
    public long flush(int database, Runnable whileLocked) {
        locks.lockAll();
        try {
            whileLocked.run();
            return flushLocked(database);
        } finally {
            locks.unlockAll();
        }
    }

    /// Like [#flush(int, Runnable)], for a caller that holds all locks.
    public long flushLocked(int database) {
        if (database != ALL_DATABASES) {
            var existingDatabase = databases.getIfPresent(database);
            var runningSnapshot = databases.runningSnapshot();
            if (runningSnapshot != null && existingDatabase != null) {
                runningSnapshot.beforeDatabaseFlush(existingDatabase);
            }
            return emptyDatabase(database, bytesPerKey());
        }
        long removedKeyCount = emptyAllDatabases();
        if (removedKeyCount > 0) {
            flushAllCount.incrementAndGet();
        }
        return removedKeyCount;
    }

    private long emptyAllDatabases() {
        double bytesPerKey = bytesPerKey();
        long removedKeyCount = 0;
        for (int each = 0; each < databaseCount(); each++) {
            if (keyCount(each) > 0) {
                databases.cancelSnapshot();
            }
            removedKeyCount += emptyDatabase(each, bytesPerKey);
        }
        return removedKeyCount;
    }

    private long emptyDatabase(int database, double bytesPerKey) {
        var existingDatabase = databases.getIfPresent(database);
        if (existingDatabase == null) {
            return 0;
        }
        long removedKeyCount = existingDatabase.keyCount();
        var tableRoots =
                existingDatabase.detachTables(); // also without keys, because that frees the pages of its arrays
        assert (tableRoots.length > 0) == (removedKeyCount > 0) : "an empty slot has no table";
        if (removedKeyCount > 0) {
            changesWithoutOpenAccess.add(removedKeyCount);
            reclaimer.freeTablesInBackground(tableRoots, removedKeyCount, (long) (removedKeyCount * bytesPerKey));
        }
        return removedKeyCount;
    }

    /// The average size of all keys.
    private double bytesPerKey() {
        long totalKeyCount = 0;
        for (int number = 0; number < databaseCount(); number++) {
            totalKeyCount += keyCount(number);
        }
        return (double) Math.max(0, slab.usedBytes() - reclaimer.pendingBytes()) / Math.max(1, totalKeyCount);
    }

    /// How often all databases were emptied at once.
    public long flushAllCount() {
        return flushAllCount.get();
    }

    /// Swaps all keys of two databases. The caller holds all locks.
    public void swapDatabasesLocked(int firstNumber, int secondNumber) {
        var first = databases.getOrCreate(firstNumber);
        var second = databases.getOrCreate(secondNumber);
        var runningSnapshot = databases.runningSnapshot();
        if (runningSnapshot != null) {
            runningSnapshot.beforeDatabaseSwap(firstNumber, secondNumber);
        }
        first.swapContentWith(second);
        countChange();
    }

    /// Adds to [#changeCount()] for a change that concerns no single key. Safe for any thread.
    public void countChange() {
        changesWithoutOpenAccess.increment();
    }

    /// Replaces all content by that of another keyspace with the same allocator. No other thread may use the other
    /// keyspace, which is empty afterwards. The memory of the old content is freed in the background. The caller
    /// holds no slot lock.
    ///
    /// @param whileLocked a task that runs while all slots are locked
    public void replaceContentFrom(Keyspace other, Runnable whileLocked) {
        locks.lockAll();
        try {
            replaceContentFromLocked(other);
            whileLocked.run();
        } finally {
            locks.unlockAll();
        }
    }

    /// Like [#replaceContentFrom(Keyspace, Runnable)], for a caller that holds all locks of this one.
    public void replaceContentFromLocked(Keyspace other) {
        databases.cancelSnapshot();
        emptyAllDatabases();
        databases.takeContentFrom(other.databases);
        loadListener.run();
    }

    /// Passes the whole content to a sink, for a caller that holds all locks.
    ///
    /// @param betweenBatches called periodically, so that the caller can process what the sink has received
    public void exportAllLocked(SnapshotSink sink, Runnable betweenBatches) {
        var exporter = new RecordExporter();
        for (int number = 0; number < databaseCount(); number++) {
            var existingDatabase = databases.getIfPresent(number);
            if (existingDatabase != null) {
                exporter.exportAll(existingDatabase, sink, betweenBatches);
            }
        }
    }

    /// Begins a snapshot. The sink will receive the content as it is when `onStart` runs, which happens while all
    /// slots are locked. The caller holds no slot lock.
    ///
    /// @throws IllegalStateException if another snapshot is not complete
    public Snapshot beginSnapshot(SnapshotSink sink, Runnable onStart) {
        locks.lockAll();
        try {
            return databases.beginSnapshot(sink, onStart);
        } finally {
            locks.unlockAll();
        }
    }

    /// Frees all content and returns when that is done. No thread may use the keyspace any more.
    public void close() {
        flush(ALL_DATABASES, () -> {});
        reclaimer.close();
        openAccesses.forEach(Access::close);
    }

    void setReplicatedWriteListener(Runnable task) {
        replicatedWriteListener = task;
    }

    /// Defragments if memory is short, because a replica that catches up writes faster than its master did. The
    /// caller holds no slot lock.
    public void afterReplicatedWrite() {
        replicatedWriteListener.run();
    }

    /// See [Databases#trimEmptyDatabases()].
    void trimEmptyDatabases() {
        databases.trimEmptyDatabases();
    }

    Reclaimer reclaimer() {
        return reclaimer;
    }

    void unregisterAccess(Access access) {
        changesWithoutOpenAccess.add(access.totalChangeCount());
        if (openAccesses.remove(access)) {
            databases.releaseWriterNumber(access.table().writerNumber());
        }
    }

    /// Sets what to call when a snapshot or the defragmenter keeps a lock for long. Its result is run afterwards.
    public void setLongLockHoldListener(Supplier<Runnable> listener) {
        databases.setLongLockHoldListener(listener);
    }
}
