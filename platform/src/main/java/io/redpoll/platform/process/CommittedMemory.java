package io.redpoll.platform.process;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Measures the bytes that the kernel cannot take from this process, plus those by which the heap may soon grow. Only
/// for Linux. Used by one thread at a time.
final class CommittedMemory implements LongSupplier {
    private static final long HEAP_GROWTH_RESERVE_BYTES_MIN = 40L << 20;

    /// Up to this size of the heap, the margin of the ceiling has room for the collector.
    private static final long SMALL_HEAP_BYTES_MAX = 128L << 20;

    private final KernelCounters procStatusCounters = new KernelCounters("/proc/self/status");
    private final @Nullable KernelCounters cgroupCounters;
    private final long heapBytesMax;

    /// How much running scripts can add to the heap at once. The rest of an unused heap is lent to buffers and to free
    /// space between the data, as long as [MeasuredHeap] keeps the heap from needing it.
    private final long heapGrowthReserveBytes;
    private final AtomicLong kernelOverheadBytes = new AtomicLong();
    private long residentHeapBytes;
    private volatile long socketBufferBytes;
    private volatile long unreservedHeapGrowthBytes;

    /// @param limitBytes the limit of the process. At most a quarter is set aside for the heap, as in bin/launch, so
    ///     that a larger `-Xmx` does not leave an empty node without room
    /// @param cgroupStatPath the path of `memory.stat` with cgroup v2, which counts socket buffers towards the
    ///     limit
    CommittedMemory(long limitBytes, @Nullable String cgroupStatPath) {
        heapBytesMax = Math.min(Runtime.getRuntime().maxMemory(), limitBytes / 4);
        heapGrowthReserveBytes = Math.max(HEAP_GROWTH_RESERVE_BYTES_MIN, heapBytesMax / 8 * 3);
        cgroupCounters = cgroupStatPath == null ? null : new KernelCounters(cgroupStatPath);
    }

    @Override
    public long getAsLong() {
        var runtime = Runtime.getRuntime();
        long committedHeapBytes = runtime.totalMemory();
        residentHeapBytes =
                Math.min(committedHeapBytes, Math.max(residentHeapBytes, committedHeapBytes - runtime.freeMemory()));
        socketBufferBytes = cgroupCounters == null ? 0 : cgroupCounters.readCounter("sock ");
        unreservedHeapGrowthBytes = Math.max(0, heapBytesMax - residentHeapBytes - heapGrowthReserveBytes);
        return anonymousRssBytes()
                + kernelOverheadBytes.get()
                + fullGcReserveBytes()
                + socketBufferBytes
                + Math.clamp(heapBytesMax - residentHeapBytes, 0, heapGrowthReserveBytes);
    }

    /// See [MemoryCeiling#addKernelBytes(long)]. Safe for any thread.
    void addKernelBytes(long bytes) {
        kernelOverheadBytes.addAndGet(bytes);
    }

    /// The kernel's socket buffers in the last measurement. Safe for any thread.
    long socketBufferBytes() {
        return socketBufferBytes;
    }

    /// The part of the heap that the last measurement does not include. Safe for any thread.
    long unreservedHeapGrowthBytes() {
        return unreservedHeapGrowthBytes;
    }

    /// A full collection needs memory outside the heap, and no thread can measure the process meanwhile. It took
    /// 35 MiB for a heap of 448 MB in which scripts kept many small objects with hash codes.
    private long fullGcReserveBytes() {
        return Math.max(0, heapBytesMax - SMALL_HEAP_BYTES_MAX) / 8;
    }

    private long anonymousRssBytes() {
        long kilobytes = procStatusCounters.readCounter("RssAnon:");
        // Some sandboxes, such as gVisor, report only the sum with mapped files.
        return (kilobytes > 0 ? kilobytes : procStatusCounters.readCounter("VmRSS:")) << 10;
    }
}
