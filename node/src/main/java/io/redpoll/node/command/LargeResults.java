package io.redpoll.node.command;

import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// The running commands that hold a large temporary result, such as SUNION. On a replica they may fill the memory
/// that the master's next write needs, so that write stops them and waits. Safe for any thread.
final class LargeResults {
    static final LargeResults OF_PROCESS = new LargeResults(MemoryCeiling.PROCESS, MonotonicClock.SYSTEM);

    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /// How long results may not grow, so that the write can fill its memory first.
    private static final long STOP_NS = TimeUnit.SECONDS.toNanos(1);

    /// While a larger write fills its memory, new results could take more than the margin of the ceiling.
    private static final long QUICK_WRITE_BYTES_MAX = 16 << 20;

    private final MemoryCeiling ceiling;
    private final MonotonicClock clock;
    private final AtomicInteger count = new AtomicInteger();
    private volatile long stoppedUntilNs;

    LargeResults(MemoryCeiling ceiling, MonotonicClock clock) {
        this.ceiling = ceiling;
        this.clock = clock;
        this.stoppedUntilNs = clock.nowNs();
    }

    /// The caller must not wait for a slot lock until it calls [#end()].
    void begin() {
        count.incrementAndGet();
    }

    void end() {
        count.decrementAndGet();
    }

    boolean isAnyHeld() {
        return count.get() > 0;
    }

    boolean mayGrow() {
        return clock.nowNs() - stoppedUntilNs >= 0;
    }

    /// Waits until no result is left, or until the process has room for the write and for their growth meanwhile.
    void awaitRoom(long bytes) {
        while (count.get() > 0 && ceiling.bytesUntilNearCeiling() < (1L + count.get()) * bytes) {
            stoppedUntilNs = clock.nowNs() + STOP_NS;
            clock.parkNs(this, POLL_NS);
        }
        if (bytes > QUICK_WRITE_BYTES_MAX && ceiling.bytesUntilNearCeiling() < 4 * bytes) {
            stoppedUntilNs = clock.nowNs() + STOP_NS;
        }
    }
}
