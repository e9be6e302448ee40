package io.redpoll.platform.time;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;

/// Limits how much is logged in a minute, so that clients cannot fill the disk with a log. Safe for any thread.
public final class LogThrottle {
    private static final long REFILL_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final MonotonicClock clock;
    private final int permitsPerMinute;

    @GuardedBy("this")
    private long refillAtNs;

    @GuardedBy("this")
    private int availablePermits;

    /// Allows one warning a minute.
    public LogThrottle(MonotonicClock clock) {
        this(clock, 1);
    }

    /// @param permitsPerMinute the lines or bytes for each minute
    public LogThrottle(MonotonicClock clock, int permitsPerMinute) {
        this.clock = clock;
        this.permitsPerMinute = permitsPerMinute;
        this.refillAtNs = clock.nowNs();
    }

    /// Whether the caller may log one line now. True for the first call.
    public boolean tryAcquire() {
        return tryAcquire(1);
    }

    /// Takes permits, unless too few are left in this minute.
    public synchronized boolean tryAcquire(int permitCount) {
        long nowNs = clock.nowNs();
        if (nowNs - refillAtNs >= 0) {
            refillAtNs = nowNs + REFILL_INTERVAL_NS;
            availablePermits = permitsPerMinute;
        }
        if (permitCount > availablePermits) {
            return false;
        }
        availablePermits -= permitCount;
        return true;
    }
}
