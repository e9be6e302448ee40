package io.redpoll.node.command;

import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// The running commands that hold a large temporary result, such as SUNION. On a replica they may fill the memory
/// that the master's next write needs, so that write stops them and waits. Safe for any thread.
final class LargeResults {
    static final LargeResults PROCESS_WIDE = new LargeResults(MemoryCeiling.PROCESS, MonotonicClock.SYSTEM);

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /// How long results may not grow, so that the write can fill its memory first.
    private static final long RESULT_GROWTH_PAUSE_NS = TimeUnit.SECONDS.toNanos(1);

    /// While a larger write fills its memory, new results could take more than the margin of the ceiling.
    private static final long SMALL_WRITE_BYTES_MAX = 16 << 20;

    private final MemoryCeiling memoryCeiling;
    private final MonotonicClock clock;
    private final AtomicInteger heldResultCount = new AtomicInteger();
    private volatile long resultGrowthPausedUntilNs;

    LargeResults(MemoryCeiling memoryCeiling, MonotonicClock clock) {
        this.memoryCeiling = memoryCeiling;
        this.clock = clock;
        this.resultGrowthPausedUntilNs = clock.nowNs();
    }

    /// The caller must not wait for a slot lock until it calls [#unregisterResult()].
    void registerResult() {
        heldResultCount.incrementAndGet();
    }

    void unregisterResult() {
        heldResultCount.decrementAndGet();
    }

    boolean isAnyHeld() {
        return heldResultCount.get() > 0;
    }

    boolean mayResultsGrow() {
        return clock.nowNs() - resultGrowthPausedUntilNs >= 0;
    }

    /// Waits until no result is left, or until the process has room for the write and for their growth meanwhile.
    void awaitRoomPausingResults(long bytes) {
        while (heldResultCount.get() > 0
                && memoryCeiling.bytesUntilNearCeiling() < (1L + heldResultCount.get()) * bytes) {
            resultGrowthPausedUntilNs = clock.nowNs() + RESULT_GROWTH_PAUSE_NS;
            clock.parkNs(this, POLL_INTERVAL_NS);
        }
        if (bytes > SMALL_WRITE_BYTES_MAX && memoryCeiling.bytesUntilNearCeiling() < 4 * bytes) {
            resultGrowthPausedUntilNs = clock.nowNs() + RESULT_GROWTH_PAUSE_NS;
        }
    }
}
