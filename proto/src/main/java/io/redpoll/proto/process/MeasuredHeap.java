package io.redpoll.proto.process;

/// Checks the real use of the heap before a script or a large command takes more. Safe for any thread.
///
/// A script is charged for the values that it can reach. It can keep more alive, for instance in the Java
/// variables of 200 nested metamethods. Only the garbage collector finds these.
public final class MeasuredHeap {
    private static final Runtime RUNTIME = Runtime.getRuntime();
    private static final long HEAP_BYTES = RUNTIME.maxMemory();

    /// The rest of the heap is for the young generation and for the small objects of other threads.
    private static final long USED_BYTES_MAX = HEAP_BYTES - Math.clamp(12L << 20, HEAP_BYTES / 16, HEAP_BYTES / 4);

    private MeasuredHeap() {}

    /// Whether this many more bytes fit into the heap at all.
    public static boolean hasRoom(long newBytes) {
        return usesAtMost(USED_BYTES_MAX - newBytes);
    }

    /// Like [#hasRoom(long)], but leaves room for the whole shares of all owners except commands. Their charges
    /// are only upper estimates, so these do not show how much they can still add while the script runs.
    public static boolean hasRoomForScript(long newBytes) {
        return usesAtMost(HeapBudget.reservedBytes() + HeapBudget.COMMANDS.bytesMax() - newBytes);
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
