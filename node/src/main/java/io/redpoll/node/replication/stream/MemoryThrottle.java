package io.redpoll.node.replication.stream;

import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;

/// Slows down a replication stream while the process is near its memory ceiling, so that compaction and the
/// append-only file catch up. A replica cannot refuse its master's writes, so the delay is bounded. Used by one thread.
public final class MemoryThrottle {
    /// 5 MB per second. Small messages are hardly delayed, so acknowledgements stay in time.
    private static final long DELAY_NS_PER_BYTE = 200;

    private static final long STEP_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long DELAY_NS_MAX = TimeUnit.MILLISECONDS.toNanos(250);

    /// The sum of all delays until there is room again.
    private static final long TOTAL_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final MemoryCeiling ceiling;
    private final MonotonicClock clock;
    private long totalNs;

    public MemoryThrottle(MemoryCeiling ceiling, MonotonicClock clock) {
        this.ceiling = ceiling;
        this.clock = clock;
    }

    /// Called before this many bytes of memory are filled. The caller holds no lock.
    public void await(long bytes) {
        long leftNs = Math.min(bytes * DELAY_NS_PER_BYTE, DELAY_NS_MAX);
        while (ceiling.isNearCeiling() || !ceiling.hasRoom(bytes)) {
            if (leftNs <= 0 || totalNs >= TOTAL_NS_MAX) {
                return;
            }
            long beganNs = clock.nowNs();
            clock.parkNs(this, Math.min(leftNs, STEP_NS));
            long waitedNs = clock.nowNs() - beganNs;
            leftNs -= waitedNs;
            totalNs += waitedNs;
        }
        totalNs = 0;
    }
}
