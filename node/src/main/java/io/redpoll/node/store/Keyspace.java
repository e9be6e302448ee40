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
    private static final ProcessMemoryLimit PROCESS_LIMIT = ProcessMemoryLimit.ofProcess();

    /// How far a transaction or script may exceed even a small `maxmemory`.
    private static final long HEADROOM_BYTES_MIN = 64 << 20;

    /// Means every database, as an argument.
    public static final int ALL = -1;

    private final KeyspaceConfig config;
    private final Slab slab;
    private final Clock clock;
    private final Databases databases;
    private final SlotLocks locks;
    private final MemoryUsage usage;
    private final EvictionLimit evictionLimit;
    private final LoadLimit loadLimit;

    private volatile Runnable onReplicatedWrite = () -> {};
    private volatile Runnable onLoad = () -> {};
    private final Set<Access> accesses = ConcurrentHashMap.newKeySet();
    private final Reclaimer reclaimer;

    /// The number of changes without an [Access], and through those that have been closed.
    private final LongAdder otherChanges = new LongAdder();
    private final AtomicLong flushes = new AtomicLong();

    public Keyspace(KeyspaceConfig config, Slab slab, Clock clock) {
        this.config = config;
        this.slab = slab;
        this.clock = clock;
        this.databases = new Databases(config.databases());
        this.locks = databases.locks();
        this.reclaimer = new Reclaimer(slab);
        this.usage = new MemoryUsage(slab, reclaimer);
        this.evictionLimit = new EvictionLimit(config, slab, usage);
        this.loadLimit = new LoadLimit(usage, slab);
    }

    public SlotLocks locks() {
        return locks;
    }

    /// Creates an access for one thread, which must close it when it ends.
    public Access access() {
        var access = new Access(this, databases, config, slab, clock);
        accesses.add(access);
        return access;
    }

    public int databases() {
        return databases.count();
    }

    /// Number of keys in a database, including expired ones that are not removed yet. It is a sum over slots that other
    /// threads may be changing; needs no lock.
    public long size(int database) {
        var content = databases.getIfPresent(database);
        return content == null ? 0 : content.size();
    }

    public long size(int database, int slot) {
        var content = databases.getIfPresent(database);
        return content == null ? 0 : content.counts.get(slot);
    }

    /// Size of a database's tables in bytes, without the records of its keys. Approximate if other threads change them.
    /// Needs no lock.
    public long tableBytes(int database) {
        var content = databases.getIfPresent(database);
        return content == null ? 0 : content.tableBytes();
    }

    /// Number of keys in a database that expire.
    public long volatileKeys(int database) {
        var content = databases.getIfPresent(database);
        return content == null ? 0 : content.volatileKeys();
    }

    /// Number of hashes in a database with fields that expire.
    public long timedHashes(int database) {
        var content = databases.getIfPresent(database);
        return content == null ? 0 : content.timedHashes();
    }

    /// Memory that is used by keys and tables. Approximate, because threads report their changes only from time to
    /// time. Even an empty keyspace uses some memory, which counts towards `maxmemory`.
    public long usedMemory() {
        return usage.bytes();
    }

    /// Bytes that the allocator got from the system.
    public long reservedMemory() {
        return slab.reservedBytes();
    }

    /// The idle time of a key in whole seconds, computed from its `mark` in a snapshot. Not valid with an LFU policy.
    public int idleSeconds(int mark) {
        return KeyRecord.secondsBetween(mark, KeyRecord.usageMarkAt(clock.nowMs()));
    }

    /// How often a key is used, from 0 to 255, computed from its `mark` in a snapshot. Valid only with an LFU policy.
    public int frequency(int mark) {
        return Frequency.count(mark, Frequency.initial(clock.nowMs()), config.lfuDecayMinutes());
    }

    /// Changes of all kinds since the start: about the number that Redis would count. It is a sum over counters that
    /// other threads may be changing; needs no lock.
    public long changes() {
        long sum = otherChanges.sum();
        for (var access : accesses) {
            sum += access.totalChanges();
        }
        return sum;
    }

    /// Number of values that are still to be freed in the background.
    public long reclaiming() {
        return reclaimer.pending();
    }

    /// Number of values that were freed in the background since the start, or since [#resetReclaimed()].
    public long reclaimed() {
        return reclaimer.done();
    }

    public void resetReclaimed() {
        reclaimer.resetStatistics();
    }

    /// Whether this many bytes fit into memory in addition to the current data. The limit is `maxmemory` or, if that is
    /// not set, the memory that the process may use.
    public boolean hasRoomFor(long bytes) {
        long maxmemory = config.maxmemoryBytes();
        long limit = maxmemory > 0 ? maxmemory : ProcessMemoryLimit.ofMachine().defaultMaxmemoryBytes();
        return limit == 0 || usedMemory() + bytes <= limit;
    }

    /// Deletes everything, and returns when the memory is free. The caller holds no slot lock.
    public void deleteAll() {
        locks.lockAll();
        try {
            flushLocked(ALL);
            onLoad.run();
        } finally {
            locks.unlockAll();
        }
        reclaimer.awaitEnd();
    }

    /// Like [#deleteAll()], for a caller that holds all locks.
    public void deleteAllLocked() {
        flushLocked(ALL);
        onLoad.run();
        reclaimer.awaitEnd();
    }

    /// Sets what to call, under all locks, when the whole content has changed without a command: it was loaded,
    /// [replaced][#swapWith] or [deleted][#deleteAll()].
    public void onLoad(Runnable listener) {
        onLoad = listener;
    }

    /// Called after files were loaded directly into this keyspace. The caller holds no slot lock.
    public void loaded() {
        locks.lockAll();
        try {
            onLoad.run();
        } finally {
            locks.unlockAll();
        }
    }

    /// Whether a write that needs memory must first call [#evict(Access)]. Fast; needs no lock.
    public boolean isOverLimit() {
        long limit = evictionLimit.bytes();
        return limit != EvictionLimit.NONE && usage.isAbove(limit, slab.usedBytes());
    }

    public LoadLimit loadLimit() {
        return loadLimit;
    }

    public EvictionLimit evictionLimit() {
        return evictionLimit;
    }

    /// The memory use that a command, transaction or script must not exceed if it begins now. Keys are evicted only
    /// between them, so each may add `maxmemory` once more, unless the process has no room for that.
    public long ceilingBytes() {
        long limit = config.maxmemoryBytes();
        long doubled = limit == 0 || limit > Long.MAX_VALUE / 2
                ? Long.MAX_VALUE
                : Math.max(limit, slab.usedBytes()) + Math.max(limit, HEADROOM_BYTES_MIN);
        return Math.min(doubled, PROCESS_LIMIT.dataBytesMaxWithinCommand());
    }

    /// Whether this many more bytes would exceed a [ceiling][#ceilingBytes()]. Needs no lock.
    public boolean exceeds(long ceilingBytes, long moreBytes) {
        return ceilingBytes != Long.MAX_VALUE && usage.isAbove(ceilingBytes, slab.usedBytes() + moreBytes);
    }

    /// Removes keys by the configured policy until memory is below the limit, or until the time limit for one
    /// command is reached. The access's listener is notified of each key. If the caller holds a slot's lock, keys
    /// of that slot are not removed. Call it after [Access#begin(int, long)]; the current database of the access
    /// does not change.
    ///
    /// @return false if memory is above the limit and no more keys can be evicted, so that the write must be
    ///     refused
    public boolean evict(Access access) {
        return !isOverLimit() || access.eviction().run();
    }

    /// Like [#evict(Access)], but also if memory is only slightly above the limit, and without a time limit.
    public boolean evictExactly(Access access) {
        return !evictionLimit.isExceededExactly() || access.eviction().runWithoutDeadline();
    }

    /// Removes every expired key and field of a hash, and notifies the access's listener of each. It removes only about
    /// a thousand fields of a slot, so some [may be left][#isBehind(Access)] afterwards. One thread, which holds no
    /// slot lock, calls it every few milliseconds. Takes and releases slot locks one at a time. Changes the current
    /// database of the access.
    ///
    /// @return how many keys were removed
    public long expireCycle(Access access, long nowMs) {
        return expireCycle(access, nowMs, () -> true);
    }

    /// Sets the rule for the slots whose keys neither expire in the background nor are evicted. It is asked by any
    /// thread.
    public void retain(IntPredicate slots) {
        databases.retain(slots);
    }

    /// Like [#expireCycle(Access, long)], but can be stopped.
    ///
    /// @param mayRemove checked under the lock of each slot; while false, nothing is removed
    public long expireCycle(Access access, long nowMs, BooleanSupplier mayRemove) {
        return config.isImporting() ? 0 : access.expiry().sweep(nowMs, mayRemove);
    }

    /// The time until which the caller of [#expireCycle(Access, long)] may sleep: nothing expires before the returned
    /// time. If a key gets an earlier expiry time meanwhile, `wake` is run.
    ///
    /// @return milliseconds since 1970; a time in the distant past if the next cycle is due as usual
    public long nextExpiryMs(Runnable wake) {
        var expiryAlarm = databases.expiryAlarm();
        expiryAlarm.onRing(wake);
        expiryAlarm.arm();
        long earliest = ExpiryTime.NEVER;
        for (int number = 0; number < databases(); number++) {
            var content = databases.getIfPresent(number);
            if (content != null) {
                earliest = Math.min(earliest, content.earliest());
            }
        }
        return expiryAlarm.sleepUntil(earliest) ? earliest : 0;
    }

    /// Whether the access's last [#expireCycle(Access, long)] left keys or fields that were due. If so, the next
    /// cycle should follow soon, after a pause in which other threads can get the slot's lock.
    public boolean isBehind(Access access) {
        return access.expiry().isBehind();
    }

    /// Empties one database, or [#ALL] of them, immediately; the memory is freed in the background. The caller holds no
    /// slot lock.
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
        if (database != ALL) {
            var content = databases.getIfPresent(database);
            var running = databases.snapshot();
            if (running != null && content != null) {
                running.beforeFlush(content);
            }
            return empty(database, bytesPerKey());
        }
        long size = emptyAll();
        if (size > 0) {
            flushes.incrementAndGet();
        }
        return size;
    }

    private long emptyAll() {
        double bytesPerKey = bytesPerKey();
        long size = 0;
        for (int each = 0; each < databases(); each++) {
            if (size(each) > 0) {
                databases.cancelSnapshot();
            }
            size += empty(each, bytesPerKey);
        }
        return size;
    }

    private long empty(int database, double bytesPerKey) {
        var content = databases.getIfPresent(database);
        if (content == null) {
            return 0;
        }
        long size = content.size();
        var tables = content.detach(); // also without keys, because that frees the pages of its arrays
        assert (tables.length > 0) == (size > 0) : "an empty slot has no table";
        if (size > 0) {
            otherChanges.add(size);
            reclaimer.reclaim(tables, size, (long) (size * bytesPerKey));
        }
        return size;
    }

    /// The average size of all keys.
    private double bytesPerKey() {
        long all = 0;
        for (int number = 0; number < databases(); number++) {
            all += size(number);
        }
        return (double) Math.max(0, slab.usedBytes() - reclaimer.pendingBytes()) / Math.max(1, all);
    }

    /// How often all databases were emptied at once.
    public long flushes() {
        return flushes.get();
    }

    /// Swaps all keys of two databases. The caller holds all locks.
    public void exchangeLocked(int one, int other) {
        var first = databases.get(one);
        var second = databases.get(other);
        var running = databases.snapshot();
        if (running != null) {
            running.beforeExchange(one, other);
        }
        first.exchange(second);
        countChange();
    }

    /// Adds to [#changes()] for a change that concerns no single key. Safe for any thread.
    public void countChange() {
        otherChanges.increment();
    }

    /// Replaces all content by that of another keyspace with the same allocator. No other thread may use the other
    /// keyspace, which is empty afterwards. The memory of the old content is freed in the background. The caller
    /// holds no slot lock.
    ///
    /// @param whileLocked a task that runs while all slots are locked
    public void swapWith(Keyspace other, Runnable whileLocked) {
        locks.lockAll();
        try {
            swapWithLocked(other);
            whileLocked.run();
        } finally {
            locks.unlockAll();
        }
    }

    /// Like [#swapWith(Keyspace, Runnable)], for a caller that holds all locks of this one.
    public void swapWithLocked(Keyspace other) {
        databases.cancelSnapshot();
        emptyAll();
        databases.takeAll(other.databases);
        onLoad.run();
    }

    /// Passes the whole content to a sink, for a caller that holds all locks.
    ///
    /// @param between called periodically, so that the caller can process what the sink has received
    public void showLocked(SnapshotSink sink, Runnable between) {
        var exporter = new RecordExporter();
        for (int number = 0; number < databases(); number++) {
            var content = databases.getIfPresent(number);
            if (content != null) {
                exporter.exportAll(content, sink, between);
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
        flush(ALL, () -> {});
        reclaimer.close();
        accesses.forEach(Access::close);
    }

    void onReplicatedWrite(Runnable task) {
        onReplicatedWrite = task;
    }

    /// Defragments if memory is short, because a replica that catches up writes faster than its master did. The
    /// caller holds no slot lock.
    public void afterReplicatedWrite() {
        onReplicatedWrite.run();
    }

    /// See [Databases#trimEmpty()].
    void trimEmptyDatabases() {
        databases.trimEmpty();
    }

    Reclaimer reclaimer() {
        return reclaimer;
    }

    void forget(Access access) {
        otherChanges.add(access.totalChanges());
        accesses.remove(access);
    }

    /// Sets what to call when a snapshot or the defragmenter keeps a lock for long. Its result is run afterwards.
    public void onLongHold(Supplier<Runnable> listener) {
        databases.onLongHold(listener);
    }
}
