package io.redpoll.testing;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/// Prints all threads and ends the JVM if no test begins or ends for a long time. JUnit's timeout only interrupts
/// the test's thread, which does not end a deadlock. JUnit loads this listener in every JVM that runs tests.
public final class HungTests implements TestExecutionListener {
    private final long silenceMinutesMax = Tier.current().pick(15, 15, 30);
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private @Nullable Thread watchdog;

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        watchdog = Thread.ofPlatform().name("hung-tests").daemon().start(this::haltIfTestsHang);
    }

    @Override
    public void testPlanExecutionFinished(TestPlan plan) {
        Objects.requireNonNull(watchdog).interrupt();
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        events.add("the start of " + test.getUniqueId());
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        events.add("the end of " + test.getUniqueId());
    }

    private void haltIfTestsHang() {
        try {
            var last = "the start";
            for (String next; (next = events.poll(silenceMinutesMax, TimeUnit.MINUTES)) != null; ) {
                last = next;
            }
            System.err.println(threads() + "A test hangs: nothing has happened since " + last);
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
            Runtime.getRuntime().halt(1);
        } catch (InterruptedException finished) {
            // No test hangs.
        }
    }

    /// The stacks of all threads, including the virtual ones.
    private static String threads() {
        try {
            var file = Files.createTempDirectory("hung-test").resolve("threads.txt");
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .dumpThreads(file.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
            return Files.readString(file);
        } catch (IOException failed) {
            return "Cannot list the threads: " + failed + "\n";
        }
    }
}
