package io.redpoll.node.store;

import io.redpoll.node.memory.Slab;

/// The memory that the data of a keyspace uses. Safe for any thread.
final class MemoryUsage {
    /// About how much of `maxmemory` is used without any key. With a lower limit, a server has no room for keys, as in
    /// Redis.
    private static final long EMPTY_KEYSPACE_BYTES = 32 << 10;

    private final Slab slab;
    private final Reclaimer reclaimer;

    MemoryUsage(Slab slab, Reclaimer reclaimer) {
        this.slab = slab;
        this.reclaimer = reclaimer;
    }

    /// See [Keyspace#usedMemory()].
    long usedBytes() {
        return EMPTY_KEYSPACE_BYTES + Math.max(0, slab.usedBytes());
    }

    /// Whether memory use exceeds a limit if the slab has `slabBytes` in use. Memory that is being freed in the
    /// background counts as free.
    boolean isAbove(long limitBytes, long slabBytes) {
        long excessBytes = slabBytes + EMPTY_KEYSPACE_BYTES - limitBytes;
        return excessBytes > 0 && excessBytes > reclaimer.pendingBytes();
    }
}
