package io.redpoll.node.store;

import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.node.memory.ShortageTimer;
import io.redpoll.node.memory.Slab;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.OptionalLong;

/// The size of the data above which keys are evicted or writes are refused: `maxmemory`, or less if the process takes
/// too much memory for it. Safe for any thread.
public final class EvictionLimit {
    static final long NO_LIMIT = Long.MAX_VALUE;

    private static final long PROCESS_DATA_BYTES_MAX =
            ProcessMemoryLimit.ofProcess().dataBytesMax();
    private static final long DATA_DURING_COMMAND_BYTES_MAX =
            ProcessMemoryLimit.ofProcess().dataBytesMaxWithinCommand();

    /// With a smaller `maxmemory`, the few regions that are always partly empty would count as fragmentation.
    private static final long MAXMEMORY_TO_COUNT_WASTE_MIN = 128L << 20;

    /// A shorter lack of memory, as in a burst of requests, does not evict more than half of the data.
    private static final long BRIEF_SHORTAGE_MS_MAX = 10_000;

    private final KeyspaceConfig config;
    private final Slab slab;
    private final MemoryUsage memoryUsage;

    /// The most data that fits below the [MemoryCeiling], and the room from which that was computed.
    private volatile long dataBytesBelowCeiling = PROCESS_DATA_BYTES_MAX;

    private volatile long lastRoomBelowCeilingBytes;
    private volatile long wasteAfterDefragBytes;

    /// Runs while half of [#PROCESS_DATA_BYTES_MAX] does not fit.
    private final ShortageTimer shortageTimer = new ShortageTimer();

    /// The free space in spans that counts as data.
    private volatile long wasteCountedAsDataBytes;

    EvictionLimit(KeyspaceConfig config, Slab slab, MemoryUsage memoryUsage) {
        this.config = config;
        this.slab = slab;
        this.memoryUsage = memoryUsage;
    }

    /// The limit, or [#NO_LIMIT].
    long limitBytes() {
        long maxmemoryBytes = config.maxmemoryBytes();
        return maxmemoryBytes == 0
                ? dataBytesBelowCeiling
                : Math.min(
                        dataBytesBelowCeiling, maxmemoryBytes - Math.min(wasteCountedAsDataBytes, maxmemoryBytes / 8));
    }

    /// Whether the data is above the limit, by the exact count of all threads.
    boolean isExceededByExactCount() {
        long limit = limitBytes();
        return limit != NO_LIMIT && memoryUsage.isAbove(limit, slab.exactUsedBytes());
    }

    /// How much data this node can receive at once: so that a cache keeps most of its keys, or else so that a tenth
    /// of the limit stays free for writes. Empty if there is no limit.
    public OptionalLong roomForMigratedDataBytes() {
        long limit = limitBytes();
        return limit == NO_LIMIT
                ? OptionalLong.empty()
                : OptionalLong.of(mayEvictAnyKey() ? limit / 4 : Math.max(0, limit - limit / 10 - slab.usedBytes()));
    }

    /// Adapts the limit to the memory that everything else in the process leaves to the allocator. At least a ninth of
    /// that is for the free space that defragmentation does not remove. A sixteenth stays free besides that
    /// space, because writes wait as soon as nothing is left. Fast.
    public void adaptToMemoryCeiling(long nowMs) {
        if (PROCESS_DATA_BYTES_MAX == NO_LIMIT) {
            return; // a ceiling that is derived from maxmemory always has room for the data
        }
        long roomBytes = MemoryCeiling.PROCESS.bytesUntilNearCeiling();
        if (roomBytes != lastRoomBelowCeilingBytes || shortageTimer.isMemoryShort()) {
            lastRoomBelowCeilingBytes = roomBytes;
            long availableBytes = slab.reservedBytes() + roomBytes;
            long bytesForData =
                    availableBytes - Math.max(availableBytes / 9, wasteAfterDefragBytes + availableBytes / 16);
            boolean isShortageLasting =
                    shortageTimer.updateAndGetShortageMs(bytesForData < PROCESS_DATA_BYTES_MAX / 2, nowMs)
                            > BRIEF_SHORTAGE_MS_MAX;
            dataBytesBelowCeiling = Math.clamp(
                    bytesForData, PROCESS_DATA_BYTES_MAX / (isShortageLasting ? 16 : 2), PROCESS_DATA_BYTES_MAX);
        }
    }

    /// Whether the data has passed the limit by so much that it takes the memory of the heap and the buffers.
    public boolean isFarExceeded() {
        return slab.usedBytes() > DATA_DURING_COMMAND_BYTES_MAX;
    }

    /// Whether any key may be evicted, so that there is always room in the end.
    public boolean mayEvictAnyKey() {
        var policy = config.policy();
        return policy != EvictionPolicy.NOEVICTION && !policy.onlyVolatile();
    }

    /// Lets a cache evict more while free space takes the allocator more than a tenth above `maxmemory`. That is only
    /// useful while defragmentation runs, and must never make a write fail. Called periodically.
    ///
    /// @param wasteLeftBytes the free space that the last defragmentation has left
    void accountForWaste(long wasteLeftBytes) {
        wasteAfterDefragBytes = wasteLeftBytes;
        long maxmemoryBytes = config.maxmemoryBytes();
        wasteCountedAsDataBytes =
                mayEvictAnyKey() && config.defragConfig().isEnabled() && maxmemoryBytes >= MAXMEMORY_TO_COUNT_WASTE_MIN
                        ? Math.max(
                                0,
                                Math.min(slab.unusedBytesInSpans(), slab.reservedBytes() - maxmemoryBytes)
                                        - maxmemoryBytes / 10)
                        : 0;
    }
}
