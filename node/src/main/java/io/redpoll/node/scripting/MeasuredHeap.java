package io.redpoll.node.scripting;

import io.redpoll.proto.process.HeapBudget;
import java.util.Arrays;

/// Checks the real use of the heap before a script grows. Safe for any thread.
///
/// A script is charged for the values that it can reach. It can keep more alive, for instance in the Java
/// variables of 200 nested metamethods. Only the garbage collector finds these.
final class MeasuredHeap {
    private static final Runtime RUNTIME = Runtime.getRuntime();
    private static final long HEAP_BYTES = RUNTIME.maxMemory();

    /// The rest of the heap is for the young generation and for the small objects of other threads.
    private static final long USED_BYTES_MAX = HEAP_BYTES - Math.clamp(12L << 20, HEAP_BYTES / 16, HEAP_BYTES / 4);

    private MeasuredHeap() {}

    /// Whether this many more bytes fit into the heap at all.
    static boolean hasRoom(long newBytes) {
        return usesAtMost(USED_BYTES_MAX - newBytes);
    }

    /// Like [#hasRoom(long)], but also false if more than half of the heap is in use and charged to nobody.
    ///
    /// @param newBytes already charged
    static boolean hasRoomForClient(long newBytes) {
        var owners = Arrays.stream(HeapBudget.values());
        long chargedBytes = owners.mapToLong(HeapBudget::usedBytes).sum();
        return usesAtMost(Math.min(USED_BYTES_MAX, chargedBytes + HEAP_BYTES / 2) - newBytes);
    }

    private static boolean usesAtMost(long bytes) {
        if (usedBytes() <= bytes) {
            return true;
        }
        System.gc();
        return usedBytes() <= bytes;
    }

    private static long usedBytes() {
        return RUNTIME.totalMemory() - RUNTIME.freeMemory();
    }
}
