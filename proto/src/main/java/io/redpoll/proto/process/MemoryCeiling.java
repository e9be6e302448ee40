package io.redpoll.proto.process;

import io.redpoll.proto.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// The most memory that the process may use before the kernel kills it, and how much of that is left.
///
/// The memory in use is measured, not added up, so that no structure can be forgotten. The less is left, the more often
/// it is measured. Code that allocates in small steps asks [#hasRoom(long)] between them. Code that allocates much at
/// once [reserves][#tryReserve(long)] it first. Without a limit, all methods return at once. Safe for any thread.
public final class MemoryCeiling {
    /// The limit of the container or the systemd unit, as bin/launch found it; 0 if there is none.
    public static final long LIMIT_BYTES = Long.getLong("redpoll.memory-limit", 0);

    public static final MemoryCeiling PROCESS = new MemoryCeiling(
            LIMIT_BYTES, LIMIT_BYTES == 0 ? () -> 0 : new CommittedMemory(LIMIT_BYTES), MonotonicClock.SYSTEM);

    /// The [#roomBytes()] of a process without a limit. Sums with it do not overflow.
    private static final long UNLIMITED = Long.MAX_VALUE / 4;

    /// The distance from the limit: for the program's files, the kernel, and growth between two measurements. It
    /// shrinks below 256 MiB, because the JVM alone nearly fills 128 MiB.
    private static final long MARGIN_BYTES = 32L << 20;

    /// More than a core can fill.
    private static final int FILLED_BYTES_PER_NS = 4;

    private static final long INTERVAL_NS_MIN = TimeUnit.MICROSECONDS.toNanos(500);
    private static final long INTERVAL_NS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    private final int cores = Runtime.getRuntime().availableProcessors();
    private final long bytes;
    private final LongSupplier usedBytes;
    private final MonotonicClock clock;
    private volatile long roomBytes;
    private volatile long validUntilNs;
    private final AtomicLong reservedBytes = new AtomicLong();

    /// @param limitBytes 0 for none
    /// @param usedBytes measures the process; called by one thread at a time
    public MemoryCeiling(long limitBytes, LongSupplier usedBytes, MonotonicClock clock) {
        this.bytes = limitBytes - Math.clamp(limitBytes / 4 - MARGIN_BYTES, 0, MARGIN_BYTES) - limitBytes / 100;
        this.usedBytes = usedBytes;
        this.clock = clock;
        this.validUntilNs = clock.nowNs();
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
        return roomBytes() - reservedBytes.get();
    }

    public boolean hasRoom(long moreBytes) {
        return moreBytes <= roomBytes();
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
    public boolean tryReserve(long moreBytes) {
        if (bytes == 0) {
            return true;
        }
        synchronized (this) {
            boolean fits = reservedBytes.get() + moreBytes <= measure();
            reservedBytes.addAndGet(fits ? moreBytes : 0);
            return fits;
        }
    }

    /// Ends a reservation, when its memory has been filled or is not needed any more.
    public void release(long reserved) {
        if (bytes != 0) {
            synchronized (this) {
                measure();
                reservedBytes.addAndGet(-reserved);
            }
        }
    }

    private synchronized long measure() {
        long room = bytes - usedBytes.getAsLong();
        roomBytes = room;
        validUntilNs = clock.nowNs() + Math.clamp(room / FILLED_BYTES_PER_NS / cores, INTERVAL_NS_MIN, INTERVAL_NS_MAX);
        return room;
    }
}
