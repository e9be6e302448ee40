package io.redpoll.node.migration;

import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Limits the speed of a slot migration, in bytes per second. Used by one thread.
final class RateLimit {
    /// No limit.
    static final long UNLIMITED = 0;

    private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);

    /// The longest sleep, so that a cancelled migration ends soon.
    private static final long WAIT_NS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    private final long bytesPerSecond;
    private final MonotonicClock clock;

    /// When the next bytes may be sent.
    private long nextSendAtNs;

    RateLimit(long bytesPerSecond, MonotonicClock clock) {
        this.bytesPerSecond = bytesPerSecond;
        this.clock = clock;
        this.nextSendAtNs = clock.nowNs();
    }

    /// Waits until these bytes may be sent. Bandwidth that was not used earlier is lost.
    ///
    /// @param isCancelled ends the wait early
    void acquire(long bytes, BooleanSupplier isCancelled) throws InterruptedException {
        if (bytesPerSecond == UNLIMITED) {
            return;
        }
        for (long leftNs = nextSendAtNs - clock.nowNs();
                leftNs > 0 && !isCancelled.getAsBoolean();
                leftNs = nextSendAtNs - clock.nowNs()) {
            clock.parkNs(this, Math.min(leftNs, WAIT_NS_MAX));
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
        long nowNs = clock.nowNs();
        long fromNs = nextSendAtNs - nowNs > 0 ? nextSendAtNs : nowNs;
        nextSendAtNs = fromNs + (long) ((double) bytes * SECOND_NS / bytesPerSecond);
    }
}
