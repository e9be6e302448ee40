package io.redpoll.platform.bytes;

import io.redpoll.platform.process.MemoryCeiling;

/// Makes new memory resident before it is filled, so that the [MemoryCeiling] sees it. Writes zeros. Safe for any
/// thread.
public final class ResidentPages {
    /// Smaller allocations fit into the margin of the ceiling, even if several threads make them at once.
    private static final int LIMIT_CHECK_BYTES_MIN = 4 << 20;

    private static final int POPULATE_STEP_BYTES = 1 << 20;
    private static final int PAGE_BYTES = 4096;

    private ResidentPages() {}

    /// Whether an allocation of this size could take the process above its memory limit.
    public static boolean needsLimitCheck(long bytes) {
        return MemoryCeiling.MEMORY_LIMIT_BYTES > 0 && bytes >= LIMIT_CHECK_BYTES_MIN;
    }

    /// Checks the limit again after each step, because other threads may have found the same room.
    ///
    /// @return false if the rest does not fit; the earlier pages stay resident
    public static boolean tryPopulate(long address, long bytes) {
        for (long at = 0; at < bytes; at += POPULATE_STEP_BYTES) {
            if (MemoryCeiling.isNearLimitWith(bytes - at)) {
                return false;
            }
            populate(address + at, Math.min(POPULATE_STEP_BYTES, bytes - at));
        }
        return true;
    }

    /// Like [#tryPopulate(long, long)], without any check.
    public static void populate(long address, long bytes) {
        for (long at = 0; at < bytes; at += PAGE_BYTES) {
            Memory.putByte(address + at, (byte) 0);
        }
    }
}
