package io.redpoll.platform.time;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LogThrottleTest {
    @Test
    void throttleAllowsOneLinePerMinute() {
        var nowNs = new AtomicLong(Long.MAX_VALUE);
        var throttle = new LogThrottle(nowNs::get);
        assertTrue(throttle.tryAcquire());

        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(59));
        assertFalse(throttle.tryAcquire());

        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(1));
        assertTrue(throttle.tryAcquire());
        assertFalse(throttle.tryAcquire());
    }
}
