package io.redpoll.proto.process;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Starts a full garbage collection when the heap has much more garbage than live objects.
///
/// The JVM does that only when the heap has reached its maximum size. Until then, objects that lived for a few seconds,
/// such as those of a snapshot, keep their memory. A node with 15 MB of live objects would take 448 MB in the end.
public final class HeapCleaner {
    /// A full collection pauses the process, so there is at most one in this time.
    private static final Duration PERIOD = Duration.ofMinutes(1);

    /// How far the heap may grow beyond twice its live objects.
    static final long SLACK_BYTES = 48L << 20;

    private final LongSupplier usedBytes;
    private final Runnable collect;
    private long liveBytes;

    HeapCleaner(LongSupplier usedBytes, Runnable collect) {
        this.usedBytes = usedBytes;
        this.collect = collect;
        liveBytes = usedBytes.getAsLong();
    }

    /// Watches the heap of this process on a thread of its own, until the process ends.
    public static void start() {
        var runtime = Runtime.getRuntime();
        var cleaner = new HeapCleaner(() -> runtime.totalMemory() - runtime.freeMemory(), System::gc);
        Thread.ofPlatform().name("heap-cleaner").daemon().start(cleaner::run);
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(PERIOD);
                collectIfDue();
            }
        } catch (InterruptedException ending) {
            Thread.currentThread().interrupt();
        }
    }

    void collectIfDue() {
        long used = usedBytes.getAsLong();
        if (used > 2 * liveBytes + SLACK_BYTES) {
            collect.run();
            liveBytes = usedBytes.getAsLong();
        } else {
            liveBytes = Math.min(liveBytes, used); // the JVM may have collected by itself
        }
    }
}
