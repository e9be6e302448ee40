package io.redpoll.platform.process;

/// How many threads of one kind the process starts. A small container on a large machine may use all cores, but has no
/// memory for the buffers and the scratch space of so many threads.
public final class Cores {
    private static final long MEMORY_BYTES_PER_CORE = 128 << 20;

    /// Each event loop keeps up to 2 MB of the heap that is not charged.
    private static final int THREADS_THAT_FIT_HEAP =
            Math.clamp(Runtime.getRuntime().maxMemory() / (8 << 20), 1, Integer.MAX_VALUE);

    /// The cores that the process may use, but at most one for each 128 MiB of its memory limit and 8 MB of its heap.
    public static final int USABLE_CORE_COUNT =
            limitByMemory(Math.min(Runtime.getRuntime().availableProcessors(), THREADS_THAT_FIT_HEAP));

    /// The most event loops that the memory limit and the heap can hold.
    public static final int EVENT_LOOPS_MAX = MemoryCeiling.MEMORY_LIMIT_BYTES == 0
            ? THREADS_THAT_FIT_HEAP
            : Math.clamp(MemoryCeiling.MEMORY_LIMIT_BYTES / (MEMORY_BYTES_PER_CORE / 2), 1, THREADS_THAT_FIT_HEAP);

    private Cores() {}

    /// Sizes the pools of event loops and carrier threads for the [#USABLE_CORE_COUNT] cores, unless an option of
    /// the JVM does. Must be called before the first use of Netty and of virtual threads.
    public static void limitThreadPools() {
        var systemProperties = System.getProperties();
        systemProperties.putIfAbsent("io.netty.availableProcessors", Integer.toString(USABLE_CORE_COUNT));
        systemProperties.putIfAbsent(
                "jdk.virtualThreadScheduler.parallelism", Integer.toString(Math.max(2, USABLE_CORE_COUNT)));
    }

    private static int limitByMemory(int availableCores) {
        long limitBytes = MemoryCeiling.MEMORY_LIMIT_BYTES;
        return limitBytes == 0 ? availableCores : Math.clamp(limitBytes / MEMORY_BYTES_PER_CORE, 1, availableCores);
    }
}
