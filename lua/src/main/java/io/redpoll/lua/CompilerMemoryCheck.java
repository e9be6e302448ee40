package io.redpoll.lua;

/// Called at the start of a compilation, and before its memory grows. May throw to end it.
@FunctionalInterface
public interface CompilerMemoryCheck {
    /// Allows the memory, or throws.
    ///
    /// @param totalBytes the memory that the compiler will have, without the copies of the current token
    /// @param addedBytes the part of it that is not allocated yet
    void beforeGrowth(long totalBytes, long addedBytes);
}
