package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeriodicTasksTest {
    /// An error can be temporary: for instance, a thread fails to start because the process briefly has too many.
    @Test
    void tasksContinueAfterAnError() throws InterruptedException {
        var runs = new CountDownLatch(2);
        try (var timer = Executors.newSingleThreadScheduledExecutor()) {
            var tasks = new PeriodicTasks(timer, () -> 0);
            tasks.add(() -> {
                runs.countDown();
                throw new OutOfMemoryError("unable to create native thread");
            });
            tasks.scheduleNextRun();
            assertTrue(runs.await(1, TimeUnit.MINUTES));
            timer.shutdownNow();
        }
    }
}
