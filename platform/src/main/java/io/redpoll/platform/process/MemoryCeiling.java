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
    private static final long OVERSHOOT_BYTES_MAX = 8 << 20;

    /// The limit of the container or the systemd unit, as bin/launch found it; 0 if there is none.
    public static final long MEMORY_LIMIT_BYTES = Long.getLong("redpoll.memory-limit", 0);

    private static final @Nullable String CGROUP_STAT_PATH = System.getProperty("redpoll.memory-stat");

    /// Whether the kernel's socket buffers count towards the limit, as with cgroup v2.
    public static final boolean COUNTS_SOCKET_BUFFERS = CGROUP_STAT_PATH != null;

    private static final CommittedMemory COMMITTED_MEMORY = new CommittedMemory(MEMORY_LIMIT_BYTES, CGROUP_STAT_PATH);

    public static final MemoryCeiling PROCESS =
            new MemoryCeiling(MEMORY_LIMIT_BYTES, COMMITTED_MEMORY, NativeHeap::trim, MonotonicClock.SYSTEM);

    /// The [#roomBytes()] of a process without a limit. Sums with it do not overflow.
    private static final long UNLIMITED_ROOM_BYTES = Long.MAX_VALUE / 4;

    /// The distance from the limit: for the program's files, the kernel, and growth between two measurements. It
    /// shrinks below 256 MiB, because the JVM alone nearly fills 128 MiB.
    private static final long MARGIN_BYTES = 32L << 20;

    /// The part of the margin that neither data nor large buffers may take. They are swapped instead. It
    /// includes the kernel's page tables, which take 1/512 of the memory and of the swap files.
    public static final long EMERGENCY_MARGIN_BYTES = (12 << 20) + MEMORY_LIMIT_BYTES / 128;

    /// Above the ceiling, the process is trimmed each time that it has grown by this much.
    private static final long GROWTH_BETWEEN_TRIMS_BYTES = 2 << 20;

    /// Reservations keep one more byte free for this many, because the JVM can grow before they are filled.
    private static final int RESERVED_BYTES_PER_MARGIN_BYTE = 7;

    /// More than a core can fill.
    private static final int CORE_FILL_RATE_BYTES_PER_NS = 4;

    private static final long MEASURE_INTERVAL_NS_MIN = TimeUnit.MICROSECONDS.toNanos(500);
    private static final long MEASURE_INTERVAL_NS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    private final int coreCount = Runtime.getRuntime().availableProcessors();
    private final LongSupplier usedBytes;
    private final BooleanSupplier trimNativeHeap;
    private final MonotonicClock clock;
    private final Semaphore heapShortageSignal = new Semaphore(0);
    private LongSupplier limitBytes;
    private long promisedBytes;
    private long lowestUsedBytesSinceTrim;
    private volatile long ceilingBytes;
    private volatile long lastMeasuredRoomBytes;
    private volatile long nextMeasurementAtNs;
    private final AtomicLong reservedBytes = new AtomicLong();

    /// The part of [#reservedBytes] that belongs to [ForcedReservation]s.
    private final AtomicLong forcedReservationBytes = new AtomicLong();

    /// The part of the heap that was not resident when the reservations were made, and on which they may rely.
    private volatile long heapGrowthBytesAtReservation;

    /// @param limitBytes 0 for none
    /// @param usedBytes measures the process; called by one thread at a time
    public MemoryCeiling(long limitBytes, LongSupplier usedBytes, MonotonicClock clock) {
        this(limitBytes, usedBytes, () -> false, clock);
    }

    /// @param trimNativeHeap see [NativeHeap#trim()]
    MemoryCeiling(long limitBytes, LongSupplier usedBytes, BooleanSupplier trimNativeHeap, MonotonicClock clock) {
        this.trimNativeHeap = trimNativeHeap;
        this.limitBytes = () -> limitBytes;
        this.ceilingBytes = ceilingForLimit(limitBytes);
        this.usedBytes = usedBytes;
        this.clock = clock;
        this.nextMeasurementAtNs = clock.nowNs();
    }

    private static long ceilingForLimit(long limitBytes) {
        return limitBytes - Math.clamp(limitBytes / 4 - MARGIN_BYTES, 0, MARGIN_BYTES) - limitBytes / 100;
    }

    /// Replaces the limit.
    ///
    /// @param newLimitBytes read at each measurement, until it returns 0 for no limit
    public synchronized void setLimit(LongSupplier newLimitBytes) {
        limitBytes = newLimitBytes;
        measureRoomBytes();
    }

    /// Whether the process is short of memory, and the kernel's socket buffers are a large part of it.
    public static boolean isFilledBySockets() {
        return !PROCESS.hasRoom(PROCESS.ceilingBytes / 16)
                && COMMITTED_MEMORY.socketBufferBytes() > PROCESS.ceilingBytes / 32;
    }

    /// The kernel's socket buffers in the last measurement; 0 if they do not count towards the limit.
    public static long socketBufferBytes() {
        return COMMITTED_MEMORY.socketBufferBytes();
    }

    /// Counts memory that the kernel may take for this process, and that no measurement shows.
    ///
    /// @param bytes negative to take them back
    public static void addKernelBytes(long bytes) {
        COMMITTED_MEMORY.addKernelBytes(bytes);
    }

    /// Whether this much more memory would take the process above [#MEMORY_LIMIT_BYTES].
    public static boolean isAboveLimitWith(long moreBytes) {
        return MEMORY_LIMIT_BYTES > 0 && !PROCESS.hasRoom(moreBytes - (MEMORY_LIMIT_BYTES - PROCESS.ceilingBytes));
    }

    /// Whether this much more memory would take the process within [#EMERGENCY_MARGIN_BYTES] of
    /// [#MEMORY_LIMIT_BYTES].
    public static boolean isNearLimitWith(long moreBytes) {
        return isAboveLimitWith(moreBytes + EMERGENCY_MARGIN_BYTES);
    }

    /// By how much the process would be above its ceiling if all of the heap were resident; 0 if it would not.
    static long heapDeficitBytes() {
        if (MEMORY_LIMIT_BYTES == 0) {
            return 0;
        }
        long roomBytes = PROCESS.roomBytes();
        long unreservedHeapGrowthBytes = COMMITTED_MEMORY.unreservedHeapGrowthBytes();
        // Reservations may be filled already. So they keep the heap from growing, but do not make it shrink.
        long takenByReservationsBytes = Math.min(
                PROCESS.heapGrowthBytesAtReservation, unreservedHeapGrowthBytes - PROCESS.unreservedRoomBytes());
        return Math.max(0, Math.max(unreservedHeapGrowthBytes - roomBytes, takenByReservationsBytes));
    }

    /// Waits until a measurement finds that [heap may be missing][#heapDeficitBytes()]; false after the timeout.
    boolean awaitHeapDeficit(long timeoutMs) throws InterruptedException {
        return heapShortageSignal.tryAcquire(timeoutMs, TimeUnit.MILLISECONDS);
    }

    /// Lets a container's process measure and trim itself in time. Code that allocates and frees buffers without a
    /// check must call it, because each buffer may get other pages of the [NativeHeap], and these stay resident.
    public static void measureIfDue() {
        if (MEMORY_LIMIT_BYTES > 0) {
            PROCESS.roomBytes();
        }
    }

    /// The ceiling; 0 if there is none.
    public long bytes() {
        return ceilingBytes;
    }

    /// How much more memory the process may use; negative above the ceiling.
    public long roomBytes() {
        if (ceilingBytes == 0) {
            return UNLIMITED_ROOM_BYTES;
        }
        return clock.nowNs() - nextMeasurementAtNs < 0 ? lastMeasuredRoomBytes : measureRoomBytes();
    }

    /// Like [#roomBytes()], without the reservations. One that is being filled counts twice.
    public long unreservedRoomBytes() {
        return ceilingBytes == 0 ? UNLIMITED_ROOM_BYTES : roomBytes() - withSafetyMargin(reservedBytes.get());
    }

    /// The room for memory that grows without a reservation, such as caches. Reservations reduce it,
    /// but not below 0, because they may be filled already.
    public long availableBytes() {
        long currentRoomBytes = roomBytes();
        return currentRoomBytes <= 0 ? currentRoomBytes : Math.max(0, unreservedRoomBytes());
    }

    public boolean hasRoom(long moreBytes) {
        return moreBytes <= roomBytes();
    }

    /// Whether the process is so far above its ceiling that even small allocations must be refused.
    public boolean isExhausted() {
        return !hasRoom(-OVERSHOOT_BYTES_MAX);
    }

    /// Whether the process may [be exhausted][#isExhausted()] when its reservations are filled.
    public boolean isOvercommitted() {
        return reservedBytes.get() > 0 && unreservedRoomBytes() < -OVERSHOOT_BYTES_MAX;
    }

    /// Whether so little is left that new writes should wait. The rest is for those that have begun.
    public boolean isNearCeiling() {
        return bytesUntilNearCeiling() < 0;
    }

    /// How much more the process may use until it [is near][#isNearCeiling()] the ceiling.
    public long bytesUntilNearCeiling() {
        return roomBytes() - ceilingBytes / 32;
    }

    /// Keeps other callers from reserving this memory, until [#release(long)].
    ///
    /// @return false if it does not fit; nothing is reserved then
    public synchronized boolean tryReserve(long moreBytes) {
        boolean fits = ceilingBytes == 0 || withSafetyMargin(reservedBytes.get() + moreBytes) <= measureRoomBytes();
        if (fits) {
            reserve(moreBytes);
        }
        return fits;
    }

    private static long withSafetyMargin(long bytes) {
        return bytes + bytes / RESERVED_BYTES_PER_MARGIN_BYTE;
    }

    /// Like [#tryReserve(long)], even if it does not fit.
    synchronized void reserve(long moreBytes) {
        boolean isFirstReservation = reservedBytes.getAndAdd(moreBytes) == 0;
        heapGrowthBytesAtReservation = Math.max(
                isFirstReservation ? 0 : heapGrowthBytesAtReservation, COMMITTED_MEMORY.unreservedHeapGrowthBytes());
        nextMeasurementAtNs = clock.nowNs();
    }

    void reserveForced(long moreBytes) {
        reserve(moreBytes);
        forcedReservationBytes.addAndGet(moreBytes);
    }

    boolean isOvercommittedByClients() {
        return isOvercommitted() && reservedBytes.get() > forcedReservationBytes.get();
    }

    void releaseForced(long releasedBytes) {
        forcedReservationBytes.addAndGet(-releasedBytes);
        release(releasedBytes);
    }

    /// Counts memory as used that will be filled later, even if it does not fit. Unlike a reservation, this also
    /// makes the process free other memory.
    ///
    /// @param moreBytes negative just before the memory is filled
    public synchronized void addPromisedBytes(long moreBytes) {
        promisedBytes += moreBytes;
        measureRoomBytes();
    }

    /// Ends a reservation, when its memory has been filled or is not needed any more.
    public synchronized void release(long releasedBytes) {
        if (ceilingBytes != 0) {
            measureRoomBytes();
        }
        reservedBytes.addAndGet(-releasedBytes);
    }

    private synchronized long measureRoomBytes() {
        long newCeilingBytes = ceilingForLimit(limitBytes.getAsLong());
        long newRoomBytes = newCeilingBytes == 0
                ? UNLIMITED_ROOM_BYTES
                : newCeilingBytes - trimAndMeasureUsedBytes(newCeilingBytes) - promisedBytes;
        lastMeasuredRoomBytes = newRoomBytes;
        ceilingBytes = newCeilingBytes;
        long unreservedBytes = newRoomBytes - withSafetyMargin(reservedBytes.get());
        long timeToFillNs = unreservedBytes / CORE_FILL_RATE_BYTES_PER_NS / coreCount;
        nextMeasurementAtNs =
                clock.nowNs() + Math.clamp(timeToFillNs, MEASURE_INTERVAL_NS_MIN, MEASURE_INTERVAL_NS_MAX);
        if (unreservedBytes < COMMITTED_MEMORY.unreservedHeapGrowthBytes()
                && heapShortageSignal.availablePermits() == 0) {
            heapShortageSignal.release();
        }
        return newRoomBytes;
    }

    private long trimAndMeasureUsedBytes(long newCeilingBytes) {
        long measuredBytes = usedBytes.getAsLong();
        lowestUsedBytesSinceTrim = Math.min(lowestUsedBytesSinceTrim, measuredBytes);
        if (measuredBytes <= newCeilingBytes || measuredBytes < lowestUsedBytesSinceTrim + GROWTH_BETWEEN_TRIMS_BYTES) {
            return measuredBytes;
        }
        lowestUsedBytesSinceTrim = trimNativeHeap.getAsBoolean() ? usedBytes.getAsLong() : measuredBytes;
        return lowestUsedBytesSinceTrim;
    }
}
