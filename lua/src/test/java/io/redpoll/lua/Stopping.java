package io.redpoll.lua;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Stops scripts that would never end, for tests.
public final class Stopping {
    private static final long STOP_MS_MAX = 1_000;

    private Stopping() {}

    /// Runs a script for a moment, stops it from another thread, and checks that it uses little processor time from
    /// then on.
    public static void assertStopped(LuaRun run, String source) throws InterruptedException {
        var started = new CountDownLatch(1);
        run.runAtNextCheckpoint(started::countDown);
        var bean = ManagementFactory.getThreadMXBean();
        long runner = Thread.currentThread().threadId();
        long[] usedBefore = new long[1];
        var stopper = Thread.ofPlatform().start(() -> {
            try {
                started.await();
                TimeUnit.MILLISECONDS.sleep(50);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            usedBefore[0] = bean.getThreadCpuTime(runner);
            run.stop();
        });
        var code = Scripts.compile(source);
        assertThrows(LuaStopped.class, () -> code.execute(run));
        stopper.join();
        long ms = TimeUnit.NANOSECONDS.toMillis(bean.getThreadCpuTime(runner) - usedBefore[0]);
        assertTrue(ms < STOP_MS_MAX, "used " + ms + " ms of processor time to stop");
    }
}
