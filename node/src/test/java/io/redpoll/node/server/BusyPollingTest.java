package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.SelectStrategy;
import org.junit.jupiter.api.Test;

/// An event loop in simulated time, in which each look at the sockets takes a microsecond.
class BusyPollingTest {
    private static final int REQUESTS = 10_000;

    private int pollUs = 20;
    private long nowUs;
    private long polledUs;
    private final BusyPolling polling = new BusyPolling(() -> pollUs, () -> nowUs * 1000);

    /// Serves requests that arrive at this interval, and returns how often the loop has slept.
    private int sleeps(long intervalUs) throws Exception {
        int sleeps = 0;
        for (int i = 0; i < REQUESTS; i++) {
            long arrivalUs = nowUs + intervalUs;
            if (polling.calculateStrategy(() -> readyAt(arrivalUs), false) == SelectStrategy.SELECT) {
                sleeps++;
                nowUs = arrivalUs;
            }
        }
        return sleeps;
    }

    private int readyAt(long arrivalUs) {
        polledUs++;
        return ++nowUs >= arrivalUs ? 1 : 0;
    }

    @Test
    void aBusyLoopDoesNotSleep() throws Exception {
        assertEquals(0, sleeps(10));
    }

    @Test
    void pollingStopsUnderLightLoadAndResumesAfterIt() throws Exception {
        assertEquals(REQUESTS, sleeps(100));
        assertTrue(polledUs < REQUESTS / 5, polledUs + " µs");
        assertTrue(sleeps(10) < REQUESTS / 20);
    }

    @Test
    void pollTimeOfZeroDisablesPolling() throws Exception {
        pollUs = 0;
        assertEquals(REQUESTS, sleeps(1));
        assertEquals(0, polledUs);
    }

    @Test
    void aLoopWithTasksDoesNotPoll() throws Exception {
        assertEquals(0, polling.calculateStrategy(() -> readyAt(Long.MAX_VALUE), true));
        assertEquals(1, polledUs);
    }
}
