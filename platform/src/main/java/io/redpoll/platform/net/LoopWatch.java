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
    private static final long WINDOW_NS = TimeUnit.SECONDS.toNanos(30);

    private final MonotonicClock clock;
    private final List<Loop> loops = new CopyOnWriteArrayList<>();

    @GuardedBy("this")
    private long windowStartNs;

    @GuardedBy("this")
    private long longestNs;

    @GuardedBy("this")
    private long longestBeforeNs;

    public LoopWatch(MonotonicClock clock) {
        this.clock = clock;
        this.windowStartNs = clock.nowNs();
    }

    /// Adds loops that are not checked yet, and forgets those that have ended.
    public void add(Iterable<? extends Executor> more) {
        loops.removeIf(loop -> loop.executor instanceof ExecutorService service && service.isShutdown());
        for (Executor added : more) {
            if (loops.stream().noneMatch(loop -> loop.executor.equals(added))) {
                loops.add(new Loop(added));
            }
        }
    }

    /// Submits an empty task to each loop, unless its previous task is still waiting.
    public void ask() {
        loops.forEach(Loop::ask);
    }

    /// Whether all loops are responsive: no task has been waiting for more than 30 s. Also submits new tasks.
    public boolean isResponsive() {
        boolean isResponsive = loops.stream().allMatch(loop -> loop.waitingNs() <= STALL_NS_MAX);
        ask();
        return isResponsive;
    }

    /// The longest delay of a task in the last 30 to 60 seconds.
    public synchronized long longestStallNs() {
        loops.forEach(loop -> recordStall(loop.waitingNs()));
        return Math.max(longestNs, longestBeforeNs);
    }

    private synchronized void recordStall(long stallNs) {
        long halves = (clock.nowNs() - windowStartNs) / WINDOW_NS;
        if (halves > 0) {
            longestBeforeNs = halves == 1 ? longestNs : 0;
            longestNs = 0;
            windowStartNs += halves * WINDOW_NS;
        }
        longestNs = Math.max(longestNs, stallNs);
    }

    private final class Loop implements Runnable {
        private final Executor executor;

        @GuardedBy("this")
        private boolean isAsked;

        @GuardedBy("this")
        private long askedAtNs;

        Loop(Executor executor) {
            this.executor = executor;
        }

        void ask() {
            if (!begin()) {
                return;
            }
            try {
                executor.execute(this);
            } catch (RejectedExecutionException ending) {
                answer();
            }
        }

        /// Whether the last task has run, so that another one can be submitted.
        private synchronized boolean begin() {
            if (isAsked) {
                return false;
            }
            isAsked = true;
            askedAtNs = clock.nowNs();
            return true;
        }

        @Override
        public void run() {
            recordStall(answer());
        }

        private synchronized long answer() {
            isAsked = false;
            return clock.nowNs() - askedAtNs;
        }

        synchronized long waitingNs() {
            return isAsked ? clock.nowNs() - askedAtNs : 0;
        }
    }
}
