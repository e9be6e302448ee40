package io.redpoll.platform.time;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;

/// Limits how much is logged in a minute, so that clients cannot fill the disk with a log. Safe for any thread.
public final class LogThrottle {
    private static final long INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final MonotonicClock clock;
    private final int permitsMax;

    @GuardedBy("this")
    private long refillAtNs;

    @GuardedBy("this")
    private int permits;

    /// Allows one warning a minute.
    public LogThrottle(MonotonicClock clock) {
        this(clock, 1);
    }

    /// @param permitsMax the lines or bytes for each minute
    public LogThrottle(MonotonicClock clock, int permitsMax) {
        this.clock = clock;
        this.permitsMax = permitsMax;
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
            refillAtNs = nowNs + INTERVAL_NS;
            permits = permitsMax;
        }
        if (permitCount > permits) {
            return false;
        }
        permits -= permitCount;
        return true;
    }
}
