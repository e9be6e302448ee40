package io.redpoll.platform.process;

import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The most memory that the process may use, and how much of that is left.
///
/// The memory in use is measured, not added up, so that no structure can be forgotten. The less is left, the more often
/// it is measured. Code that allocates in small steps asks [#hasRoom(long)] between them. Code that allocates much at
/// once [reserves][#tryReserve(long)] it first. Without a limit, all methods return at once. Safe for any thread.
public final class MemoryCeiling {
    /// How far above the ceiling small allocations may go, such as those of writes that usually free memory.
    private static final long EXCESS_BYTES_MAX = 8 << 20;

    /// The limit of the container or the systemd unit, as bin/launch found it; 0 if there is none.
    public static final long LIMIT_BYTES = Long.getLong("redpoll.memory-limit", 0);

    private static final @Nullable String CGROUP_STAT = System.getProperty("redpoll.memory-stat");

    /// Whether the kernel's socket buffers count towards the limit, as with cgroup v2.
    public static final boolean COUNTS_SOCKETS = CGROUP_STAT != null;

    private static final CommittedMemory COMMITTED = new CommittedMemory(LIMIT_BYTES, CGROUP_STAT);

    public static final MemoryCeiling PROCESS =
            new MemoryCeiling(LIMIT_BYTES, COMMITTED, NativeHeap::trim, MonotonicClock.SYSTEM);

    /// The [#roomBytes()] of a process without a limit. Sums with it do not overflow.
    private static final long UNLIMITED = Long.MAX_VALUE / 4;

    /// The distance from the limit: for the program's files, the kernel, and growth between two measurements. It
    /// shrinks below 256 MiB, because the JVM alone nearly fills 128 MiB.
    private static final long MARGIN_BYTES = 32L << 20;

    /// The part of the margin that neither data nor large buffers may take. They are swapped instead. It
    /// includes the kernel's page tables, which take 1/512 of the memory and of the swap files.
    public static final long LAST_BYTES = (12 << 20) + LIMIT_BYTES / 128;

    /// Above the ceiling, the process is trimmed each time that it has grown by this much.
    private static final long TRIM_STEP_BYTES = 2 << 20;

    /// Reservations keep one more byte free for this many, because the JVM can grow before they are filled.
    private static final int RESERVED_BYTES_PER_SPARE_BYTE = 7;

    /// More than a core can fill.
    private static final int FILLED_BYTES_PER_NS = 4;

    private static final long INTERVAL_NS_MIN = TimeUnit.MICROSECONDS.toNanos(500);
    private static final long INTERVAL_NS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    private final int cores = Runtime.getRuntime().availableProcessors();
    private final LongSupplier usedBytes;
    private final BooleanSupplier trim;
    private final MonotonicClock clock;
    private final Semaphore heapShortage = new Semaphore(0);
    private LongSupplier limitBytes;
    private long promisedBytes;
    private long leastBytesSinceTrim;
    private volatile long bytes;
    private volatile long roomBytes;
    private volatile long validUntilNs;
    private final AtomicLong reservedBytes = new AtomicLong();

    /// The part of [#reservedBytes] that belongs to [ForcedReservation]s.
    private final AtomicLong forcedBytes = new AtomicLong();

    /// The part of the heap that was not resident when the reservations were made, and on which they may rely.
    private volatile long reservedHeapBytes;

    /// @param limitBytes 0 for none
    /// @param usedBytes measures the process; called by one thread at a time
    public MemoryCeiling(long limitBytes, LongSupplier usedBytes, MonotonicClock clock) {
        this(limitBytes, usedBytes, () -> false, clock);
    }

    /// @param trim see [NativeHeap#trim()]
    MemoryCeiling(long limitBytes, LongSupplier usedBytes, BooleanSupplier trim, MonotonicClock clock) {
        this.trim = trim;
        this.limitBytes = () -> limitBytes;
        this.bytes = below(limitBytes);
        this.usedBytes = usedBytes;
        this.clock = clock;
        this.validUntilNs = clock.nowNs();
    }

    private static long below(long limitBytes) {
        return limitBytes - Math.clamp(limitBytes / 4 - MARGIN_BYTES, 0, MARGIN_BYTES) - limitBytes / 100;
    }

    /// Replaces the limit.
    ///
    /// @param nextBytes read at each measurement, until it returns 0 for no limit
    public synchronized void limitTo(LongSupplier nextBytes) {
        limitBytes = nextBytes;
        measure();
    }

    /// Whether the process is short of memory, and the kernel's socket buffers are a large part of it.
    public static boolean isFilledBySockets() {
        return !PROCESS.hasRoom(PROCESS.bytes / 16) && COMMITTED.socketBytes() > PROCESS.bytes / 32;
    }

    /// The kernel's socket buffers in the last measurement; 0 if they do not count towards the limit.
    public static long socketBytes() {
        return COMMITTED.socketBytes();
    }

    /// Counts memory that the kernel may take for this process, and that no measurement shows.
    ///
    /// @param bytes negative to take them back
    public static void addKernelBytes(long bytes) {
        COMMITTED.addKernelBytes(bytes);
    }

    /// Whether this much more memory would take the process above [#LIMIT_BYTES].
    public static boolean isAboveLimitWith(long moreBytes) {
        return LIMIT_BYTES > 0 && !PROCESS.hasRoom(moreBytes - (LIMIT_BYTES - PROCESS.bytes));
    }

    /// Whether this much more memory would take the process within [#LAST_BYTES] of [#LIMIT_BYTES].
    public static boolean isAtLimitWith(long moreBytes) {
        return isAboveLimitWith(moreBytes + LAST_BYTES);
    }

    /// By how much the process would be above its ceiling if all of the heap were resident; 0 if it would not.
    static long missingHeapBytes() {
        if (LIMIT_BYTES == 0) {
            return 0;
        }
        long roomBytes = PROCESS.roomBytes();
        long lentBytes = COMMITTED.lentHeapBytes();
        // Reservations may be filled already. So they keep the heap from growing, but do not make it shrink.
        long takenBytes = Math.min(PROCESS.reservedHeapBytes, lentBytes - PROCESS.unreservedBytes());
        return Math.max(0, Math.max(lentBytes - roomBytes, takenBytes));
    }

    /// Waits until a measurement finds that [heap may be missing][#missingHeapBytes()]; false after the timeout.
    boolean awaitMissingHeap(long timeoutMs) throws InterruptedException {
        return heapShortage.tryAcquire(timeoutMs, TimeUnit.MILLISECONDS);
    }

    /// Lets a container's process measure and trim itself in time. Code that allocates and frees buffers without a
    /// check must call it, because each buffer may get other pages of the [NativeHeap], and these stay resident.
    public static void poll() {
        if (LIMIT_BYTES > 0) {
            PROCESS.roomBytes();
        }
    }

    /// The ceiling; 0 if there is none.
    public long bytes() {
        return bytes;
    }

    /// How much more memory the process may use; negative above the ceiling.
    public long roomBytes() {
        if (bytes == 0) {
            return UNLIMITED;
        }
        return clock.nowNs() - validUntilNs < 0 ? roomBytes : measure();
    }

    /// Like [#roomBytes()], without the reservations. One that is being filled counts twice.
    public long unreservedBytes() {
        return bytes == 0 ? UNLIMITED : roomBytes() - withSpare(reservedBytes.get());
    }

    /// The room for memory that grows without a reservation, such as caches. Reservations reduce it,
    /// but not below 0, because they may be filled already.
    public long availableBytes() {
        long room = roomBytes();
        return room <= 0 ? room : Math.max(0, unreservedBytes());
    }

    public boolean hasRoom(long moreBytes) {
        return moreBytes <= roomBytes();
    }

    /// Whether the process is so far above its ceiling that even small allocations must be refused.
    public boolean isExhausted() {
        return !hasRoom(-EXCESS_BYTES_MAX);
    }

    /// Whether the process may [be exhausted][#isExhausted()] when its reservations are filled.
    public boolean isOverbooked() {
        return reservedBytes.get() > 0 && unreservedBytes() < -EXCESS_BYTES_MAX;
    }

    /// Whether so little is left that new writes should wait. The rest is for those that have begun.
    public boolean isNear() {
        return spareBytes() < 0;
    }

    /// How much more the process may use until it [is near][#isNear()] the ceiling.
    public long spareBytes() {
        return roomBytes() - bytes / 32;
    }

    /// Keeps other callers from reserving this memory, until [#release(long)].
    ///
    /// @return false if it does not fit; nothing is reserved then
    public synchronized boolean tryReserve(long moreBytes) {
        boolean fits = bytes == 0 || withSpare(reservedBytes.get() + moreBytes) <= measure();
        if (fits) {
            reserve(moreBytes);
        }
        return fits;
    }

    private static long withSpare(long reserved) {
        return reserved + reserved / RESERVED_BYTES_PER_SPARE_BYTE;
    }

    /// Like [#tryReserve(long)], even if it does not fit.
    synchronized void reserve(long moreBytes) {
        boolean isFirst = reservedBytes.getAndAdd(moreBytes) == 0;
        reservedHeapBytes = Math.max(isFirst ? 0 : reservedHeapBytes, COMMITTED.lentHeapBytes());
        validUntilNs = clock.nowNs();
    }

    void force(long moreBytes) {
        reserve(moreBytes);
        forcedBytes.addAndGet(moreBytes);
    }

    boolean isOverbookedByClients() {
        return isOverbooked() && reservedBytes.get() > forcedBytes.get();
    }

    void releaseForced(long reserved) {
        forcedBytes.addAndGet(-reserved);
        release(reserved);
    }

    /// Counts memory as used that will be filled later, even if it does not fit. Unlike a reservation, this also
    /// makes the process free other memory.
    ///
    /// @param moreBytes negative just before the memory is filled
    public synchronized void promise(long moreBytes) {
        promisedBytes += moreBytes;
        measure();
    }

    /// Ends a reservation, when its memory has been filled or is not needed any more.
    public synchronized void release(long reserved) {
        if (bytes != 0) {
            measure();
        }
        reservedBytes.addAndGet(-reserved);
    }

    private synchronized long measure() {
        long ceiling = below(limitBytes.getAsLong());
        long room = ceiling == 0 ? UNLIMITED : ceiling - trimmedBytes(ceiling) - promisedBytes;
        roomBytes = room;
        bytes = ceiling;
        long unreserved = room - withSpare(reservedBytes.get());
        long fillNs = unreserved / FILLED_BYTES_PER_NS / cores;
        validUntilNs = clock.nowNs() + Math.clamp(fillNs, INTERVAL_NS_MIN, INTERVAL_NS_MAX);
        if (unreserved < COMMITTED.lentHeapBytes() && heapShortage.availablePermits() == 0) {
            heapShortage.release();
        }
        return room;
    }

    private long trimmedBytes(long ceiling) {
        long used = usedBytes.getAsLong();
        leastBytesSinceTrim = Math.min(leastBytesSinceTrim, used);
        if (used <= ceiling || used < leastBytesSinceTrim + TRIM_STEP_BYTES) {
            return used;
        }
        leastBytesSinceTrim = trim.getAsBoolean() ? usedBytes.getAsLong() : used;
        return leastBytesSinceTrim;
    }
}
