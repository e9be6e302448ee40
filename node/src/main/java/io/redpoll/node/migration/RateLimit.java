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
    private static final long CANCEL_CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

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
    void awaitPermitToSend(long bytes, BooleanSupplier isCancelled) throws InterruptedException {
        if (bytesPerSecond == UNLIMITED) {
            return;
        }
        for (long remainingWaitNs = nextSendAtNs - clock.nowNs();
                remainingWaitNs > 0 && !isCancelled.getAsBoolean();
                remainingWaitNs = nextSendAtNs - clock.nowNs()) {
            clock.parkNs(this, Math.min(remainingWaitNs, CANCEL_CHECK_INTERVAL_NS));
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
        long nowNs = clock.nowNs();
        long sendStartNs = nextSendAtNs - nowNs > 0 ? nextSendAtNs : nowNs;
        nextSendAtNs = sendStartNs + (long) ((double) bytes * SECOND_NS / bytesPerSecond);
    }
}
