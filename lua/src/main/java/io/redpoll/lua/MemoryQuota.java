package io.redpoll.lua;

/// A run's part of the memory that it shares with other runs. Used by the run's thread.
public interface MemoryQuota {
    /// Asks that the run may use this many bytes in all. The number may be lower than before.
    ///
    /// @param bytesAboutToBeAllocated the part of them that is not allocated yet
    /// @param tableAndStackBytes the most that is for tables and stacks, which grow in the heap when they get
    ///     numbers
    /// @return false if they are not free; the quota stays as it was
    boolean tryResize(long quotaBytes, long bytesAboutToBeAllocated, long tableAndStackBytes);

    /// Whether so much is free that a run may have this many bytes without counting how many of them are garbage.
    boolean canGrantWithoutRecount(long quotaBytes);
}
