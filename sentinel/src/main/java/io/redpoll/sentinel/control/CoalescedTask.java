package io.redpoll.sentinel.control;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Runs a task on a thread of its own. All requests during a run cause one further run, so that a flood of entries
/// starts no flood of threads. Safe for any thread.
public final class CoalescedTask {
    private final ThreadPoolExecutor executor;
    private final Runnable task;

    public CoalescedTask(String threadName, Runnable task) {
        this.task = task;
        this.executor = new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(1),
                Thread.ofVirtual().name(threadName).factory(),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /// Does not block.
    public void requestRun() {
        executor.execute(task);
    }
}
