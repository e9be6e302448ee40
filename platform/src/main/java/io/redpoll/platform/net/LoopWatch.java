package io.redpoll.platform.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.platform.time.MonotonicClock;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/// Checks whether event loops still run their tasks, and measures the longest delay.
///
/// Each check submits an empty task to every loop, so there is no cost between checks. Safe for use by any thread.
public final class LoopWatch {
    private static final long STALL_NS_MAX = TimeUnit.SECONDS.toNanos(30);

    /// [#longestStallNs()] covers the current period of this length and the previous one.
    private static final long STALL_WINDOW_NS = TimeUnit.SECONDS.toNanos(30);

    private final MonotonicClock clock;
    private final List<Loop> watchedLoops = new CopyOnWriteArrayList<>();

    @GuardedBy("this")
    private long windowStartNs;

    @GuardedBy("this")
    private long currentWindowStallNs;

    @GuardedBy("this")
    private long previousWindowStallNs;

    public LoopWatch(MonotonicClock clock) {
        this.clock = clock;
        this.windowStartNs = clock.nowNs();
    }

    /// Adds loops that are not checked yet, and forgets those that have ended.
    public void addLoops(Iterable<? extends Executor> executors) {
        watchedLoops.removeIf(loop -> loop.executor instanceof ExecutorService service && service.isShutdown());
        for (Executor added : executors) {
            if (watchedLoops.stream().noneMatch(loop -> loop.executor.equals(added))) {
                watchedLoops.add(new Loop(added));
            }
        }
    }

    /// Submits an empty task to each loop, unless its previous task is still waiting.
    public void submitProbes() {
        watchedLoops.forEach(Loop::submitProbe);
    }

    /// Whether all loops are responsive: no task has been waiting for more than 30 s. Also submits new tasks.
    public boolean checkResponsiveAndProbe() {
        boolean isResponsive = watchedLoops.stream().allMatch(loop -> loop.probeWaitNs() <= STALL_NS_MAX);
        submitProbes();
        return isResponsive;
    }

    /// The longest delay of a task in the last 30 to 60 seconds.
    public synchronized long longestStallNs() {
        watchedLoops.forEach(loop -> recordStall(loop.probeWaitNs()));
        return Math.max(currentWindowStallNs, previousWindowStallNs);
    }

    private synchronized void recordStall(long stallNs) {
        long elapsedWindows = (clock.nowNs() - windowStartNs) / STALL_WINDOW_NS;
        if (elapsedWindows > 0) {
            previousWindowStallNs = elapsedWindows == 1 ? currentWindowStallNs : 0;
            currentWindowStallNs = 0;
            windowStartNs += elapsedWindows * STALL_WINDOW_NS;
        }
        currentWindowStallNs = Math.max(currentWindowStallNs, stallNs);
    }

    private final class Loop implements Runnable {
        private final Executor executor;

        @GuardedBy("this")
        private boolean isProbePending;

        @GuardedBy("this")
        private long probeSubmittedAtNs;

        Loop(Executor executor) {
            this.executor = executor;
        }

        void submitProbe() {
            if (!tryBeginProbe()) {
                return;
            }
            try {
                executor.execute(this);
            } catch (RejectedExecutionException ending) {
                finishProbe();
            }
        }

        /// Whether the last task has run, so that another one can be submitted.
        private synchronized boolean tryBeginProbe() {
            if (isProbePending) {
                return false;
            }
            isProbePending = true;
            probeSubmittedAtNs = clock.nowNs();
            return true;
        }

        @Override
        public void run() {
            recordStall(finishProbe());
        }

        private synchronized long finishProbe() {
            isProbePending = false;
            return clock.nowNs() - probeSubmittedAtNs;
        }

        synchronized long probeWaitNs() {
            return isProbePending ? clock.nowNs() - probeSubmittedAtNs : 0;
        }
    }
}
