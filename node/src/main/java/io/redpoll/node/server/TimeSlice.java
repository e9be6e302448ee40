package io.redpoll.node.server;

import io.redpoll.node.dispatch.LoopLimits;
import io.redpoll.platform.time.ThreadCpuMeter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// How long the requests of one client run before the event loop serves its other clients. Owned by that loop.
///
/// Redis runs all requests of one read without a break, and clients rely on that. So a small pipeline may exceed
/// the slice, until it has used as much CPU time as a transaction may. A pause of the thread then does not split
/// it.
final class TimeSlice {
    private static final long DURATION_NS = TimeUnit.MICROSECONDS.toNanos(250);

    /// What Redis reads at a time.
    private static final int SMALL_PIPELINE_BYTES_MAX = 16 * 1024;

    /// Further CPU time that all small pipelines of the process share once, because the first ones load classes and
    /// run in the interpreter.
    private static final AtomicLong WARM_UP_CREDIT_NS = new AtomicLong(TimeUnit.MILLISECONDS.toNanos(200));

    private final ThreadCpuMeter overtimeMeter = new ThreadCpuMeter();
    private long beganNs;
    private boolean isSmallPipeline;
    private boolean isInOvertime;

    /// Whether the last slice has ended before the requests did. The rest of a pipeline gets no overtime.
    private boolean wasInterrupted;

    /// @param inputBytes the size of the requests that wait
    void begin(long nowNs, int inputBytes) {
        beganNs = nowNs;
        isSmallPipeline = inputBytes <= SMALL_PIPELINE_BYTES_MAX && !wasInterrupted;
        isInOvertime = false;
        wasInterrupted = false;
    }

    /// Continues the slice with further bytes of the same read.
    ///
    /// @return false if the slice is over
    boolean tryContinue(long nowNs, int inputBytes) {
        isSmallPipeline &= inputBytes <= SMALL_PIPELINE_BYTES_MAX;
        return nowNs - beganNs <= DURATION_NS;
    }

    /// Called between two batches of a pipeline: whether the rest must wait for the other clients.
    boolean shouldInterrupt(long nowNs) {
        if (nowNs - beganNs <= DURATION_NS) {
            return false;
        }
        if (isSmallPipeline && !isInOvertime) {
            isInOvertime = true;
            overtimeMeter.restart(); // only now, because most pipelines end before
            return false;
        }
        wasInterrupted = !isSmallPipeline || isOvertimeUsedUp();
        return wasInterrupted;
    }

    private boolean isOvertimeUsedUp() {
        long usedNs = overtimeMeter.usedNs();
        if (usedNs <= LoopLimits.TRANSACTION_NS_MAX) {
            return false;
        }
        if (WARM_UP_CREDIT_NS.getAndUpdate(creditNs -> Math.max(0, creditNs - usedNs)) < usedNs) {
            return true;
        }
        overtimeMeter.restart();
        return false;
    }
}
