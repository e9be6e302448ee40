package io.redpoll.node.replication.stream;

import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;

/// Slows down a replication stream while the process is near its memory ceiling, so that compaction and the
/// append-only file catch up. A replica cannot refuse its master's writes, so the delay is bounded. Used by one thread.
public final class MemoryThrottle {
    /// 5 MB per second. Small messages are hardly delayed, so acknowledgements stay in time.
    private static final long DELAY_NS_PER_BYTE = 200;

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long DELAY_PER_CALL_NS_MAX = TimeUnit.MILLISECONDS.toNanos(250);

    /// The sum of all delays until there is room again.
    private static final long UNINTERRUPTED_DELAY_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final MemoryCeiling ceiling;
    private final MonotonicClock clock;
    private long uninterruptedDelayNs;

    public MemoryThrottle(MemoryCeiling ceiling, MonotonicClock clock) {
        this.ceiling = ceiling;
        this.clock = clock;
    }

    /// Called before this many bytes of memory are filled. The caller holds no lock.
    public void awaitRoom(long bytes) {
        long remainingWaitNs = Math.min(bytes * DELAY_NS_PER_BYTE, DELAY_PER_CALL_NS_MAX);
        while (ceiling.isNearCeiling() || !ceiling.hasRoom(bytes)) {
            if (remainingWaitNs <= 0 || uninterruptedDelayNs >= UNINTERRUPTED_DELAY_NS_MAX) {
                return;
            }
            long beganNs = clock.nowNs();
            clock.parkNs(this, Math.min(remainingWaitNs, POLL_INTERVAL_NS));
            long waitedNs = clock.nowNs() - beganNs;
            remainingWaitNs -= waitedNs;
            uninterruptedDelayNs += waitedNs;
        }
        uninterruptedDelayNs = 0;
    }
}
