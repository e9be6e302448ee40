package io.redpoll.sentinel.health;

import io.redpoll.platform.time.MonotonicClock;

/// A clock that stops while this process is suspended or waits for a processor.
///
/// On a busy machine, after a suspension or a long garbage collection, a sentinel reads replies late, so that nodes
/// seem to be silent. This clock does not count the delays of the event loop. For example, if the thread gets only half
/// of the processor time that it needs, the clock runs at half speed, and a node has twice as long to answer.
final class SuspendAwareClock {
    /// The usual inaccuracy of timers.
    private static final long TIMER_TOLERANCE_NS = 2_000_000;

    private final MonotonicClock clock;
    private volatile long totalSuspendedNs;
    private volatile long nextTickAtNs;

    SuspendAwareClock(MonotonicClock clock) {
        this.clock = clock;
        this.nextTickAtNs = clock.nowNs();
    }

    /// The current time of this clock. It stops at the moment when the event loop is due to run and continues when
    /// the loop runs. So a reply that is read before the delayed loop runs does not count as late.
    long nowNs() {
        return nextTickAtNs + Math.min(clock.nowNs() - nextTickAtNs, TIMER_TOLERANCE_NS) - totalSuspendedNs;
    }

    /// Sets when the event loop should run again.
    void planNextTick(long pauseNs) {
        nextTickAtNs = clock.nowNs() + pauseNs;
    }

    /// Called at the beginning of each run of the event loop, including a run that is earlier than planned.
    ///
    /// @return by how many nanoseconds the run is late
    long beginTick() {
        long nowNs = clock.nowNs();
        long tickDelayNs = Math.max(0, nowNs - nextTickAtNs - TIMER_TOLERANCE_NS);
        long suspendedSoFarNs = totalSuspendedNs;
        nextTickAtNs = nowNs;
        totalSuspendedNs = suspendedSoFarNs + tickDelayNs;
        return tickDelayNs;
    }
}
