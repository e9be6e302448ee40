package io.redpoll.node.server;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Lets an event loop poll its sockets for a few microseconds before it sleeps. Under load, the next request arrives
/// within that time, so the kernel need not put the thread to sleep and wake it again.
///
/// Each time polling finds nothing, the loop skips twice as many polls as before. So polling costs almost nothing under
/// a light load, or if the clients need the loop's core. A task that another thread submits during a poll waits until
/// the poll ends. Belongs to one event loop.
final class BusyPolling implements SelectStrategy {
    private static final int SKIPPED_POLLS_MAX = 256;

    private final LongSupplier pollDurationUs;
    private final MonotonicClock clock;

    /// How many polls are skipped after the next one that finds nothing.
    private int pollsToSkipAfterMiss = 1;

    private int pollsToSkip;

    /// @param pollDurationUs returns how long to poll; 0 for not at all
    BusyPolling(LongSupplier pollDurationUs, MonotonicClock clock) {
        this.pollDurationUs = pollDurationUs;
        this.clock = clock;
    }

    /// Returns the number of sockets that are ready, or [#SELECT] if the loop should sleep.
    @Override
    public int calculateStrategy(IntSupplier readySocketCounter, boolean hasTasks) throws Exception {
        if (hasTasks) {
            return readySocketCounter.get();
        }
        if (pollsToSkip > 0) {
            pollsToSkip--;
            return SELECT;
        }
        long pollNs = TimeUnit.MICROSECONDS.toNanos(pollDurationUs.getAsLong());
        if (pollNs == 0) {
            return SELECT;
        }
        // If a socket is ready at once, polling was not needed, so the backoff stays as it is.
        int readyCount = readySocketCounter.get();
        return readyCount > 0 ? readyCount : poll(readySocketCounter, pollNs);
    }

    private int poll(IntSupplier readySocketCounter, long pollNs) throws Exception {
        long beganNs = clock.nowNs();
        do {
            int readyCount = readySocketCounter.get();
            if (readyCount > 0) {
                pollsToSkipAfterMiss = Math.max(1, pollsToSkipAfterMiss / 2);
                return readyCount;
            }
        } while (clock.nowNs() - beganNs < pollNs);
        pollsToSkip = pollsToSkipAfterMiss;
        pollsToSkipAfterMiss = Math.min(SKIPPED_POLLS_MAX, pollsToSkipAfterMiss * 2);
        return SELECT;
    }
}
