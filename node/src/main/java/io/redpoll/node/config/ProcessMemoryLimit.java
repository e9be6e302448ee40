package io.redpoll.node.config;

import com.sun.management.OperatingSystemMXBean;
import io.redpoll.platform.process.MemoryCeiling;
import java.lang.management.ManagementFactory;
import java.util.Optional;

/// How much memory a container or a systemd unit lets this process use, and how much of that is left for data. If the
/// process exceeds the limit, the kernel kills it, so `maxmemory` must be reached first.
///
/// @param limitBytes 0 if there is no limit
public record ProcessMemoryLimit(long limitBytes) {
    private static final long MIB = 1 << 20;

    /// The maximum size of the Java heap, as bin/launch sets it.
    private static final long HEAP_BYTES_MAX = 448 * MIB;

    /// The memory for classes, compiled code and threads.
    private static final long JVM_OVERHEAD_BYTES = 100 * MIB;

    /// The JVM grows by about this much while it compiles code. It may do so after the data has filled the process.
    private static final long JIT_WARM_UP_BYTES = 16 * MIB;

    /// The share of the memory for connections, replication, and gaps between records.
    private static final int BUFFER_PERCENT_OF_LIMIT = 15;

    private static final int DATA_PERCENT_OF_LIMIT_MIN = 10;

    /// With a lower limit, the program itself may need more than its share.
    private static final long RECOMMENDED_LIMIT_BYTES_MIN = 256 * MIB;

    /// The memory for the JVM and for buffers that a process without a container has, however small `maxmemory` is.
    private static final long DERIVED_LIMIT_HEADROOM_BYTES = 1024 * MIB;

    /// A larger `maxmemory` is more than any machine has, so nothing is derived from it.
    private static final long PLAUSIBLE_MAXMEMORY_BYTES_MAX = 1L << 50;

    /// The limit that bin/launch found.
    public static ProcessMemoryLimit ofProcess() {
        return new ProcessMemoryLimit(MemoryCeiling.MEMORY_LIMIT_BYTES);
    }

    /// Like [#ofProcess()]; without a limit, all memory of the machine.
    public static ProcessMemoryLimit ofProcessOrMachine() {
        var processLimit = ofProcess();
        return processLimit.limitBytes > 0
                        || !(ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system)
                ? processLimit
                : new ProcessMemoryLimit(system.getTotalMemorySize());
    }

    /// The limit of the process. Without a container, it is twice `maxmemory` and 1 GiB, or 0 without `maxmemory`.
    ///
    /// @param dataBytes replaces `maxmemory` if it is larger, as on a replica or after `maxmemory` was lowered
    public long effectiveLimitBytes(long maxmemoryBytes, long dataBytes) {
        return limitBytes > 0 || maxmemoryBytes == 0 || maxmemoryBytes > PLAUSIBLE_MAXMEMORY_BYTES_MAX
                ? limitBytes
                : 2 * Math.max(maxmemoryBytes, dataBytes) + DERIVED_LIMIT_HEADROOM_BYTES;
    }

    /// The default of `maxmemory`; 0 if there is no limit.
    public long defaultMaxmemoryBytes() {
        long heapBytes = Math.min(HEAP_BYTES_MAX, limitBytes / 4);
        long remainingBytes = limitBytes - heapBytes - JVM_OVERHEAD_BYTES - bufferBudgetBytes();
        return Math.max(remainingBytes, limitBytes * DATA_PERCENT_OF_LIMIT_MIN / 100);
    }

    /// The most memory that data may use between commands, whatever `maxmemory` says: half of
    /// [#bufferBytesUsableForData()] more than its default.
    public long dataBytesMax() {
        return limitBytes == 0 ? Long.MAX_VALUE : defaultMaxmemoryBytes() + bufferBytesUsableForData() / 2;
    }

    /// Like [#dataBytesMax()], in the middle of a command. A replica with the same limit has room for that much.
    public long dataBytesMaxWithinCommand() {
        return limitBytes == 0 ? Long.MAX_VALUE : dataBytesMax() + bufferBytesUsableForData() / 4;
    }

    /// The part of the memory for buffers from which the data may borrow.
    private long bufferBytesUsableForData() {
        return Math.max(bufferBudgetBytes() / 2, bufferBudgetBytes() - JIT_WARM_UP_BYTES);
    }

    /// The memory for buffers outside the heap; 0 if there is no limit.
    public long bufferBudgetBytes() {
        return limitBytes * BUFFER_PERCENT_OF_LIMIT / 100;
    }

    /// The limit for one kind of buffer.
    ///
    /// @param bytesMax the limit to use if there is enough memory
    /// @param bufferCount how many such buffers must fit into the memory for buffers
    public long singleBufferBytesMax(long bytesMax, int bufferCount) {
        return limitBytes == 0 ? bytesMax : Math.min(bytesMax, bufferBudgetBytes() / bufferCount);
    }

    /// A warning for the operator if the process is full before `maxmemory` is reached, or if the limit
    /// leaves next to nothing for data.
    ///
    /// @param maxmemoryBytes as configured; 0 if there is none
    public Optional<String> configurationWarning(long maxmemoryBytes) {
        if (limitBytes == 0) {
            return Optional.empty();
        }
        if (maxmemoryBytes > 0 && maxmemoryBytes <= defaultMaxmemoryBytes()) {
            return limitBytes >= RECOMMENDED_LIMIT_BYTES_MIN
                    ? Optional.empty()
                    : Optional.of(
                            "Of the %d MiB that this process may use, only %d MiB are left for data. Raise its memory limit to at least %d MiB"
                                    .formatted(
                                            limitBytes / MIB,
                                            defaultMaxmemoryBytes() / MIB,
                                            RECOMMENDED_LIMIT_BYTES_MIN / MIB));
        }
        return Optional.of(
                "maxmemory is %s, but of the %d MiB that this process may use, %d MiB are left for data: it may evict keys or refuse writes from there on. Lower maxmemory, or raise the limit"
                        .formatted(
                                maxmemoryBytes == 0 ? "0 (no limit)" : maxmemoryBytes / MIB + " MiB",
                                limitBytes / MIB,
                                defaultMaxmemoryBytes() / MIB));
    }
}
