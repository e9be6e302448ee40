package io.redpoll.sentinel.health;

import io.redpoll.platform.time.MonotonicClock;

/// A clock that stops while this process is suspended or waits for a processor.
///
/// On a busy machine, after a suspension or a long garbage collection, a sentinel reads replies late, so that nodes
/// seem to be silent. This clock does not count the delays of the event loop. For example, if the thread gets only half
/// of the processor time that it needs, the clock runs at half speed, and a node has twice as long to answer.
final class SuspendAwareClock {
    /// The usual inaccuracy of timers.
    private static final long USUAL_NS = 2_000_000;

    private final MonotonicClock clock;
    private volatile long delayedNs;
    private volatile long plannedNs;

    SuspendAwareClock(MonotonicClock clock) {
        this.clock = clock;
        this.plannedNs = clock.nowNs();
    }

    /// The current time of this clock. It stops at the moment when the event loop is due to run and continues when
    /// the loop runs. So a reply that is read before the delayed loop runs does not count as late.
    long nowNs() {
        return plannedNs + Math.min(clock.nowNs() - plannedNs, USUAL_NS) - delayedNs;
    }

    /// Sets when the event loop should run again.
    void planned(long pauseNs) {
        plannedNs = clock.nowNs() + pauseNs;
    }

    /// Called at the beginning of each run of the event loop, including a run that is earlier than planned.
    ///
    /// @return by how many nanoseconds the run is late
    long begins() {
        long nowNs = clock.nowNs();
        long lateNs = Math.max(0, nowNs - plannedNs - USUAL_NS);
        long delayedSoFarNs = delayedNs;
        plannedNs = nowNs;
        delayedNs = delayedSoFarNs + lateNs;
        return lateNs;
    }
}
