package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LargeResultsTest {
    private final MonotonicClock clock = new EndingClock();
    private final LargeResults results = new LargeResults(new MemoryCeiling(256 << 20, () -> 200 << 20, clock), clock);
    private long nowNs;
    private int waits;

    /// A result ends during each wait.
    private final class EndingClock implements MonotonicClock {
        @Override
        public long nowNs() {
            return nowNs;
        }

        @Override
        public void parkNs(Object blocker, long ns) {
            waits++;
            results.unregisterResult();
        }
    }

    @Test
    void resultsStopGrowingOnlyIfAWriteDoesNotFit() {
        results.registerResult();
        results.registerResult();
        results.awaitRoomPausingResults(1 << 20);
        assertTrue(results.mayResultsGrow());

        results.awaitRoomPausingResults(15 << 20);
        assertEquals(2, waits);
        assertFalse(results.mayResultsGrow());

        nowNs += TimeUnit.SECONDS.toNanos(1);
        assertTrue(results.mayResultsGrow());
    }
}
