package io.redpoll.node.store;

import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.node.memory.Slab;
import io.redpoll.proto.process.MemoryCeiling;

/// The size of the data above which keys are evicted or writes are refused: `maxmemory`, or less if the process takes
/// too much memory for it. Safe for any thread.
public final class EvictionLimit {
    static final long NONE = Long.MAX_VALUE;

    private static final long FITTING_BYTES_MAX = ProcessMemoryLimit.ofProcess().dataBytesMax();

    /// With a smaller `maxmemory`, the few regions that are always partly empty would count as fragmentation.
    private static final long FRAGMENTED_BYTES_MIN = 128L << 20;

    private final KeyspaceConfig config;
    private final Slab slab;

    /// The most data that fits below the [MemoryCeiling], and the room from which that was computed.
    private volatile long fittingBytes = FITTING_BYTES_MAX;

    private volatile long seenRoomBytes;

    /// The free space in spans that counts as data.
    private volatile long countedBytes;

    EvictionLimit(KeyspaceConfig config, Slab slab) {
        this.config = config;
        this.slab = slab;
    }

    /// The limit, or [#NONE].
    long bytes() {
        long configured = config.maxmemoryBytes();
        return configured == 0
                ? fittingBytes
                : Math.min(fittingBytes, configured - Math.min(countedBytes, configured / 8));
    }

    /// Adapts the limit to the memory that everything else in the process leaves to the allocator. A tenth of that is
    /// for the free space that defragmentation does not remove. Fast.
    public void followCeiling() {
        long room = MemoryCeiling.PROCESS.roomBytes();
        if (room != seenRoomBytes) {
            seenRoomBytes = room;
            fittingBytes = Math.clamp((slab.reserved() + room) / 10 * 9, FITTING_BYTES_MAX / 2, FITTING_BYTES_MAX);
        }
    }

    /// Lets a cache evict more while free space takes the allocator more than a tenth above `maxmemory`. That is only
    /// useful while defragmentation runs, and must never make a write fail. Called periodically.
    void countFreeSpace() {
        long configured = config.maxmemoryBytes();
        var policy = config.policy();
        boolean isCache = policy != EvictionPolicy.NOEVICTION && !policy.onlyVolatile();
        countedBytes = isCache && config.defrag().active() && configured >= FRAGMENTED_BYTES_MIN
                ? Math.max(0, Math.max(0, slab.reserved() - Math.max(configured, slab.used())) - configured / 10)
                : 0;
    }
}
