package io.redpoll.chaos.scenario;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The threads of a workload. Each one works until [#isStopping()].
final class ClientThreads implements AutoCloseable {
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(5);

    private final List<Thread> threads = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;

    void start(String name, Runnable work) {
        threads.add(Thread.ofPlatform()
                .name(name)
                .uncaughtExceptionHandler((thread, failure) -> failures.add(failure))
                .start(work));
    }

    boolean isStopping() {
        return stopping;
    }

    /// Waits a moment after a failed operation.
    static void pause() {
        pause(PAUSE_AFTER_FAILURE);
    }

    static void pause(Duration duration) {
        try {
            Thread.sleep(duration);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /// Lets each thread complete its current operation.
    ///
    /// @throws AssertionError if a thread hangs, or has ended with an exception
    void stop() throws InterruptedException {
        stopping = true;
        for (var thread : threads) {
            if (!thread.join(WAIT_MAX)) {
                var where = new AssertionError(thread.getName() + " hangs");
                where.setStackTrace(thread.getStackTrace());
                throw where;
            }
        }
        if (!failures.isEmpty()) {
            throw new AssertionError("a client has failed", failures.peek());
        }
    }

    @Override
    public void close() {
        stopping = true;
        threads.forEach(Thread::interrupt);
    }
}
