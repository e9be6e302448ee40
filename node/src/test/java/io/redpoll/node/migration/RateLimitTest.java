package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RateLimitTest {
    private static final long MEGABYTE = 1 << 20;

    /// Advances when a thread waits.
    private static final class TestClock implements MonotonicClock {
        private long nowNs = -5;

        @Override
        public long nowNs() {
            return nowNs;
        }

        @Override
        public void parkNs(Object blocker, long ns) {
            nowNs += ns;
        }

        long seconds() {
            return Math.round((nowNs + 5) / 1e9);
        }
    }

    private final TestClock clock = new TestClock();

    @Test
    void throughputIsLimitedInBytesPerSecond() throws Exception {
        var limit = new RateLimit(2 * MEGABYTE, clock);
        for (int i = 0; i <= 20; i++) {
            limit.awaitPermitToSend(MEGABYTE, () -> false);
        }
        assertEquals(10, clock.seconds());
    }

    @Test
    void pauseIsNotFollowedByABurst() throws Exception {
        var limit = new RateLimit(MEGABYTE, clock);
        limit.awaitPermitToSend(MEGABYTE, () -> false);
        clock.nowNs += TimeUnit.SECONDS.toNanos(100);
        limit.awaitPermitToSend(MEGABYTE, () -> false);
        limit.awaitPermitToSend(MEGABYTE, () -> false);
        assertEquals(101, clock.seconds());
    }

    @Test
    void senderDoesNotWaitIfUnlimitedOrCancelled() throws Exception {
        var none = new RateLimit(RateLimit.UNLIMITED, clock);
        var limit = new RateLimit(1, clock);
        for (int i = 0; i < 10; i++) {
            none.awaitPermitToSend(MEGABYTE, () -> false);
            limit.awaitPermitToSend(MEGABYTE, () -> true);
        }
        assertEquals(0, clock.seconds());
    }
}
