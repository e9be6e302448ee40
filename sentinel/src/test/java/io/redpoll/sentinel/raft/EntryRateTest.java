package io.redpoll.sentinel.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class EntryRateTest {
    @Test
    void burstIsLimitedEvenAfterALongIdleTime() {
        var nowNs = new AtomicLong();
        var rate = new EntryRate(100_000, nowNs::get);
        nowNs.addAndGet(TimeUnit.HOURS.toNanos(1));
        assertTrue(rate.tryCharge(50_000));
        assertFalse(rate.tryCharge(1));
        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(1));
        assertTrue(rate.tryCharge(1));
    }
}
