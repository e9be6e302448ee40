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
    private static final long DELAY_NS_MAX = TimeUnit.MILLISECONDS.toNanos(250);

    /// The sum of all delays until there is room again.
    private static final long TOTAL_DELAY_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final MemoryCeiling ceiling;
    private final MonotonicClock clock;
    private long totalDelayNs;

    public MemoryThrottle(MemoryCeiling ceiling, MonotonicClock clock) {
        this.ceiling = ceiling;
        this.clock = clock;
    }

    /// Called before this many bytes of memory are filled. The caller holds no lock.
    public void awaitRoom(long bytes) {
        long leftNs = Math.min(bytes * DELAY_NS_PER_BYTE, DELAY_NS_MAX);
        while (ceiling.isNearCeiling() || !ceiling.hasRoom(bytes)) {
            if (leftNs <= 0 || totalDelayNs >= TOTAL_DELAY_NS_MAX) {
                return;
            }
            long beganNs = clock.nowNs();
            clock.parkNs(this, Math.min(leftNs, POLL_INTERVAL_NS));
            long waitedNs = clock.nowNs() - beganNs;
            leftNs -= waitedNs;
            totalDelayNs += waitedNs;
        }
        totalDelayNs = 0;
    }
}
