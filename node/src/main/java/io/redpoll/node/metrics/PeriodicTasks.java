package io.redpoll.node.metrics;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Runs small recurring tasks one after the other: ten times a second, or once a second while the process is idle.
///
/// For an idle process, waking up costs more than the work that it does then. So these tasks share one wake-up.
public final class PeriodicTasks {
    private static final Logger LOG = Logger.getLogger(PeriodicTasks.class.getName());
    private static final long BUSY_PERIOD_MS = 100;
    private static final long IDLE_PERIOD_MS = 1_000;

    /// Up to this rate the node still counts as idle, because monitoring tools and sentinels always send some commands.
    private static final long IDLE_OPS_PER_SECOND_MAX = 50;

    private final ScheduledExecutorService timer;
    private final LongSupplier operationCount;
    private final List<Runnable> tasks = new CopyOnWriteArrayList<>();
    private long previousOperationCount;
    private long periodMs = BUSY_PERIOD_MS;

    /// @param operationCount number of commands and changes since the start
    public PeriodicTasks(ScheduledExecutorService timer, LongSupplier operationCount) {
        this.timer = timer;
        this.operationCount = operationCount;
    }

    public void add(Runnable task) {
        tasks.add(task);
    }

    public void scheduleNextRun() {
        timer.schedule(this::runTasksAndReschedule, periodMs, TimeUnit.MILLISECONDS);
    }

    private void runTasksAndReschedule() {
        for (var task : tasks) {
            try {
                task.run();
            } catch (RuntimeException | Error e) { // an Error may pass, such as a lack of threads
                LOG.log(Level.SEVERE, "A periodic task failed; it will run again", e);
            }
        }
        long currentOperationCount = operationCount.getAsLong();
        long operationsPerSecond = (currentOperationCount - previousOperationCount) * 1_000 / periodMs;
        previousOperationCount = currentOperationCount;
        periodMs = operationsPerSecond > IDLE_OPS_PER_SECOND_MAX ? BUSY_PERIOD_MS : IDLE_PERIOD_MS;
        try {
            scheduleNextRun();
        } catch (RejectedExecutionException ending) {
            // The node is shutting down.
        }
    }
}
