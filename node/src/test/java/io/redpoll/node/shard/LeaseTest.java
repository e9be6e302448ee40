package io.redpoll.node.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LeaseTest {
    private static final long START_NS = 5_000;

    /// A clock on which waiting takes no time.
    private static final class Clock implements MonotonicClock {
        private long nowNs = START_NS;

        @Override
        public long nowNs() {
            return nowNs;
        }

        @Override
        public void parkNs(Object blocker, long ns) {
            nowNs += ns;
        }
    }

    private final Clock clock = new Clock();

    @Test
    void leaseOutlivesARestart() {
        new Lease(clock).awaitExpiry();
        assertEquals(TimeUnit.MILLISECONDS.toNanos(Lease.DURATION_MS_MAX), clock.nowNs - START_NS);
    }

    @Test
    void leaseDurationStartsAtTheLastMessage() {
        var lease = new Lease(clock);
        lease.awaitExpiry();
        long heardAtNs = clock.nowNs;
        lease.renew(heardAtNs, 30);
        lease.renew(heardAtNs - 10, 30);
        lease.awaitExpiry();
        assertEquals(TimeUnit.MILLISECONDS.toNanos(30), clock.nowNs - heardAtNs);
    }
}
