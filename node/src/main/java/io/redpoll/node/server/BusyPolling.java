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
    private int backoffPolls = 1;

    private int pollsToSkip;

    /// @param pollDurationUs returns how long to poll; 0 for not at all
    BusyPolling(LongSupplier pollDurationUs, MonotonicClock clock) {
        this.pollDurationUs = pollDurationUs;
        this.clock = clock;
    }

    /// Returns the number of sockets that are ready, or [#SELECT] if the loop should sleep.
    @Override
    public int calculateStrategy(IntSupplier readySockets, boolean hasTasks) throws Exception {
        if (hasTasks) {
            return readySockets.get();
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
        int ready = readySockets.get();
        return ready > 0 ? ready : poll(readySockets, pollNs);
    }

    private int poll(IntSupplier readySockets, long pollNs) throws Exception {
        long beganNs = clock.nowNs();
        do {
            int ready = readySockets.get();
            if (ready > 0) {
                backoffPolls = Math.max(1, backoffPolls / 2);
                return ready;
            }
        } while (clock.nowNs() - beganNs < pollNs);
        pollsToSkip = backoffPolls;
        backoffPolls = Math.min(SKIPPED_POLLS_MAX, backoffPolls * 2);
        return SELECT;
    }
}
