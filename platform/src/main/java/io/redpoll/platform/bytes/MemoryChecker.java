package io.redpoll.platform.bytes;

/// Keeps track of allocated off-heap memory, in order to detect invalid accesses immediately. Tests install one with
/// [Memory#setChecker(MemoryChecker)]; without assertions (`-ea`) it is never called.
///
/// Accesses to memory that was never reported, such as Netty's buffers, are always valid. Called by any thread.
public interface MemoryChecker {
    /// Returns normally if the range lies in one live allocation, or in memory that was never reported.
    ///
    /// @throws AssertionError if it does not
    void requireAllocated(long address, long length);

    /// Called when a block was allocated.
    void onAllocated(long address, long length);

    /// Called when a block was freed, with the same length as for its allocation.
    void onFreed(long address, long length);
}
