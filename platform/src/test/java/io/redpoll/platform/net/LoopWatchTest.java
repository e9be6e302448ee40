package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LoopWatchTest {
    private final AtomicLong nowNs = new AtomicLong(-5);
    private final LoopWatch watch = new LoopWatch(nowNs::get);

    /// The tasks of a loop, which run when the test wants it.
    private final Queue<Runnable> tasks = new ArrayDeque<>();

    @Test
    void aLoopThatDoesNotAnswerFor30SecondsIsStuck() {
        watch.addLoops(List.<Executor>of(tasks::add, Runnable::run));
        assertTrue(watch.checkResponsiveAndProbe());
        pass(30);
        assertTrue(watch.checkResponsiveAndProbe());
        pass(1);
        assertFalse(watch.checkResponsiveAndProbe());
        assertEquals(1, tasks.size(), "a loop that has not answered is not asked again");

        tasks.remove().run();
        assertTrue(watch.checkResponsiveAndProbe());
    }

    @Test
    void timeBetweenChecksDoesNotCountAsAStall() {
        watch.addLoops(List.<Executor>of(tasks::add));
        pass(3_600);
        assertTrue(watch.checkResponsiveAndProbe());
        tasks.remove().run();
        pass(3_600);
        assertTrue(watch.checkResponsiveAndProbe());
    }

    @Test
    void longestStallIsReportedUntilItsWindowEnds() {
        watch.addLoops(List.<Executor>of(tasks::add));
        watch.submitProbes();
        pass(2);
        assertEquals(TimeUnit.SECONDS.toNanos(2), watch.longestStallNs(), "also one that still lasts");
        pass(1);
        tasks.remove().run();
        assertEquals(TimeUnit.SECONDS.toNanos(3), watch.longestStallNs());
        pass(30);
        assertEquals(TimeUnit.SECONDS.toNanos(3), watch.longestStallNs());
        pass(30);
        assertEquals(0, watch.longestStallNs());
    }

    @Test
    void terminatedLoopIsNotStuck() {
        watch.addLoops(List.<Executor>of(task -> {
            throw new RejectedExecutionException();
        }));
        watch.submitProbes();
        pass(60);
        assertTrue(watch.checkResponsiveAndProbe());
    }

    private void pass(long seconds) {
        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }
}
