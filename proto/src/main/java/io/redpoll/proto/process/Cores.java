package io.redpoll.proto.process;

/// How many threads of one kind the process starts. A small container on a large machine may use all cores, but has no
/// memory for the buffers and the scratch space of so many threads.
public final class Cores {
    private static final long BYTES_FOR_CORE = 128 << 20;

    /// The cores that the process may use, but at most one for each 128 MiB of its memory limit.
    public static final int USABLE = usable(Runtime.getRuntime().availableProcessors());

    /// The most event loops that the memory limit can hold. Each keeps up to 2 MB of the heap that is not charged.
    public static final int EVENT_LOOPS_MAX = MemoryCeiling.LIMIT_BYTES == 0
            ? Integer.MAX_VALUE
            : Math.clamp(MemoryCeiling.LIMIT_BYTES / (BYTES_FOR_CORE / 2), 1, Integer.MAX_VALUE);

    private Cores() {}

    /// Makes Netty size its pools of buffers for the [#USABLE] cores. Has no effect after the first use of Netty.
    public static void limitBufferPools() {
        System.setProperty("io.netty.availableProcessors", Integer.toString(USABLE));
    }

    private static int usable(int available) {
        long limitBytes = MemoryCeiling.LIMIT_BYTES;
        return limitBytes == 0 ? available : Math.clamp(limitBytes / BYTES_FOR_CORE, 1, available);
    }
}
