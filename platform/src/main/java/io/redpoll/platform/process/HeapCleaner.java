package io.redpoll.platform.process;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Starts a full garbage collection when the heap has much more garbage than live objects.
///
/// The JVM does that only when the heap has reached its maximum size. Until then, objects that lived for a few seconds,
/// such as those of a snapshot, keep their memory. A node with 15 MB of live objects would take 448 MB in the end.
/// It collects sooner if the process has no room below its [MemoryCeiling] for that garbage.
public final class HeapCleaner {
    /// A full collection pauses the process, so there is at most one in this time, unless memory is short.
    private static final long GC_PERIOD_MS = 60_000;

    // How often the heap is checked in a container, and while that has no room for all of it.
    private static final long DEFICIT_WAIT_MS_MAX = 500;
    private static final long LOW_MEMORY_GC_PERIOD_MS = 20;

    /// How far the heap may grow beyond twice its live objects.
    static final long GC_THRESHOLD_SLACK_BYTES = 48L << 20;

    /// Less garbage is not worth a collection, however short memory is.
    static final long GROWTH_BEFORE_GC_BYTES_MIN = 16L << 20;

    private final LongSupplier usedHeapBytes;
    private final Runnable fullGc;
    private long liveBytesAfterLastGc;

    HeapCleaner(LongSupplier usedHeapBytes, Runnable fullGc) {
        this.usedHeapBytes = usedHeapBytes;
        this.fullGc = fullGc;
        liveBytesAfterLastGc = usedHeapBytes.getAsLong();
    }

    /// Watches the heap of this process on a thread of its own, until the process ends.
    public static void start() {
        var cleaner = new HeapCleaner(MeasuredHeap::usedBytes, System::gc);
        Thread.ofPlatform().name("heap-cleaner").daemon().start(cleaner::runGcLoop);
    }

    private void runGcLoop() {
        try {
            while (true) {
                long dueAtNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(GC_PERIOD_MS);
                while (System.nanoTime() - dueAtNs < 0) {
                    collectIfLowMemoryThenWait();
                }
                collectIfHeapHasDoubled();
            }
        } catch (InterruptedException ending) {
            Thread.currentThread().interrupt();
        }
    }

    private void collectIfLowMemoryThenWait() throws InterruptedException {
        boolean isMemoryShort = MemoryCeiling.heapDeficitBytes() > 0;
        if (isMemoryShort) {
            collectIfAbove(MeasuredHeap.usedBytesMax());
        }
        Thread.sleep(MemoryCeiling.MEMORY_LIMIT_BYTES == 0 ? GC_PERIOD_MS : LOW_MEMORY_GC_PERIOD_MS);
        if (!isMemoryShort) {
            MemoryCeiling.PROCESS.awaitHeapDeficit(DEFICIT_WAIT_MS_MAX);
        }
    }

    void collectIfHeapHasDoubled() {
        collectIfAbove(2 * liveBytesAfterLastGc + GC_THRESHOLD_SLACK_BYTES);
    }

    void collectIfAbove(long thresholdBytes) {
        long currentUsedBytes = usedHeapBytes.getAsLong();
        if (currentUsedBytes > Math.max(thresholdBytes, liveBytesAfterLastGc + GROWTH_BEFORE_GC_BYTES_MIN)) {
            fullGc.run();
            liveBytesAfterLastGc = usedHeapBytes.getAsLong();
        } else {
            liveBytesAfterLastGc =
                    Math.min(liveBytesAfterLastGc, currentUsedBytes); // the JVM may have collected by itself
        }
    }
}
