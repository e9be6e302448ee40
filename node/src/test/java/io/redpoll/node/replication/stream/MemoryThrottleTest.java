package io.redpoll.node.replication.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MemoryThrottleTest {
    private long usedBytes;
    private long nowNs;

    private final MonotonicClock clock = new MonotonicClock() {
        @Override
        public long nowNs() {
            return nowNs;
        }

        @Override
        public void parkNs(Object blocker, long ns) {
            nowNs += ns;
        }
    };

    private final MemoryCeiling ceiling = new MemoryCeiling(256 << 20, () -> usedBytes, clock);
    private final MemoryThrottle throttle = new MemoryThrottle(ceiling, clock);

    @Test
    void eachShortageDelaysTheStreamForFiveSecondsAtMost() {
        assertEquals(0, delayMs(0));
        assertEquals(5_000, delayMs(ceiling.bytes()));
        assertEquals(0, delayMs(ceiling.bytes()));
        assertEquals(0, delayMs(0));
        assertEquals(5_000, delayMs(ceiling.bytes()));
    }

    private long delayMs(long used) {
        usedBytes = used;
        nowNs += TimeUnit.SECONDS.toNanos(1);
        long beganNs = nowNs;
        for (int i = 0; i < 1_000; i++) {
            throttle.awaitRoom(100_000);
        }
        return TimeUnit.NANOSECONDS.toMillis(nowNs - beganNs);
    }
}
