package io.redpoll.platform.time;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;

/// Measures the CPU time of a thread, which does not advance while the thread is descheduled or the JVM is paused.
///
/// Each call is a system call. Not thread-safe.
public final class ThreadCpuMeter {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private long threadId;
    private long cpuNsAtStart = -1;

    /// Begins to measure the calling thread.
    public void restart() {
        threadId = Thread.currentThread().threadId();
        cpuNsAtStart = THREADS.getCurrentThreadCpuTime();
    }

    /// The CPU time since [#restart()]; the maximum if it is unknown, or if another thread has called that.
    public long usedNs() {
        return cpuNsAtStart < 0 || threadId != Thread.currentThread().threadId()
                ? Long.MAX_VALUE
                : THREADS.getCurrentThreadCpuTime() - cpuNsAtStart;
    }
}
