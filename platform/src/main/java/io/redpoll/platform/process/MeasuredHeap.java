package io.redpoll.platform.process;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// Checks the real use of the heap before an owner of the [HeapBudget] grows. Safe for any thread.
///
/// The shares of the budget fit into the heap only if all charges are right. But a script can keep more alive than it
/// is charged for, and only the garbage collector finds that. The owners then get less than their shares. So
/// they do if the process has no room below its [MemoryCeiling] for the whole heap.
public final class MeasuredHeap {
    private static final Runtime RUNTIME = Runtime.getRuntime();
    private static final long HEAP_BYTES_MAX = RUNTIME.maxMemory();

    /// The rest of the heap is for the young generation and for the small objects of other threads.
    private static final long USED_BYTES_MAX =
            HEAP_BYTES_MAX - Math.clamp(16L << 20, HEAP_BYTES_MAX / 16, HEAP_BYTES_MAX / 4);

    /// Above this, even small charges are refused. Only memory that nobody is charged for fills the heap that far.
    private static final long EXHAUSTION_THRESHOLD_BYTES = USED_BYTES_MAX + (HEAP_BYTES_MAX - USED_BYTES_MAX) / 3;

    /// The margin above the ceiling can take this much of the heap.
    private static final long TOLERATED_DEFICIT_BYTES = 16 << 20;

    /// Clients must be able to connect and delete keys, however little memory is left.
    private static final long ALWAYS_USABLE_BYTES = 32 << 20;

    /// An owner is checked each time that it has grown by this much.
    private static final int BYTES_BETWEEN_HEAP_CHECKS = 256 << 10;

    /// If a garbage collection leaves less room for temporary memory, the next one would follow at once.
    private static final long ROOM_AFTER_GC_BYTES_MIN = 2 << 20;

    /// After a refusal, owners cause no further garbage collection for this long.
    private static final long GC_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final PausingCheck GROWTH_STEP_CHECK = new PausingCheck();
    private static final PausingCheck SAMPLED_EXHAUSTION_CHECK = new PausingCheck();
    private static final PausingCheck EXHAUSTION_POLL_CHECK = new PausingCheck();

    private static volatile boolean isExhausted;

    private MeasuredHeap() {}

    /// Whether an owner may keep a charge that it has just made. Cheap unless the heap is nearly full.
    ///
    /// @param ownerTotalBytes all that the owner has charged, including `newBytes`
    public static boolean allowsGrowth(long ownerTotalBytes, long newBytes) {
        if (ownerTotalBytes / BYTES_BETWEEN_HEAP_CHECKS > (ownerTotalBytes - newBytes) / BYTES_BETWEEN_HEAP_CHECKS) {
            return GROWTH_STEP_CHECK.fitsAfterGcWithBackoff(usedBytesMaxForClients() - newBytes);
        }
        // Charges that are released again never reach a step, but what they leave behind adds up. So they are sampled.
        if (isExhausted || ThreadLocalRandom.current().nextInt(BYTES_BETWEEN_HEAP_CHECKS) < newBytes) {
            isExhausted = !SAMPLED_EXHAUSTION_CHECK.fitsAfterGcWithBackoff(EXHAUSTION_THRESHOLD_BYTES);
        }
        return !isExhausted;
    }

    /// Whether memory that nobody is charged for has nearly filled the heap. After true, it returns false for a
    /// while, so that the caller's reaction can take effect.
    public static boolean pollExhaustion() {
        return !EXHAUSTION_POLL_CHECK.isBackingOff()
                && !EXHAUSTION_POLL_CHECK.fitsAfterGcWithBackoff(EXHAUSTION_THRESHOLD_BYTES);
    }

    /// Whether the heap can take this many more bytes for a moment, although nobody is charged for them.
    public static boolean hasRoomForTemporaryBytes(long newBytes) {
        long affordableHeapBytes = HEAP_BYTES_MAX + TOLERATED_DEFICIT_BYTES - MemoryCeiling.heapDeficitBytes();
        long allowedUsedBytes =
                Math.min(exhaustionThresholdWithGrants(HeapGrant.totalGrantedBytes()), affordableHeapBytes) - newBytes;
        return usedBytes() <= allowedUsedBytes
                || SAMPLED_EXHAUSTION_CHECK.fitsAfterGcWithBackoff(allowedUsedBytes - ROOM_AFTER_GC_BYTES_MIN);
    }

    /// Whether this many more bytes would nearly fill the heap. Only memory that nobody is charged for leads to that.
    public static boolean wouldBeExhaustedBy(long newBytes) {
        return !SAMPLED_EXHAUSTION_CHECK.fitsAfterGcWithBackoff(EXHAUSTION_THRESHOLD_BYTES - newBytes);
    }

    /// Repeats a refusal for a while, instead of causing another garbage collection.
    private static final class PausingCheck {
        private volatile long lastFailedGcAtNs = System.nanoTime() - GC_BACKOFF_NS;

        boolean isBackingOff() {
            return System.nanoTime() - lastFailedGcAtNs < GC_BACKOFF_NS;
        }

        boolean fitsAfterGcWithBackoff(long usedBytesMax) {
            if (isBackingOff()) {
                return usedBytes() <= usedBytesMax;
            }
            boolean fits = MeasuredHeap.fitsAfterGcIfNeeded(usedBytesMax);
            if (!fits) {
                lastFailedGcAtNs = System.nanoTime();
            }
            return fits;
        }
    }

    /// Whether this many more bytes fit into the heap, and the process has room for it to grow that far.
    public static boolean hasRoom(long newBytes) {
        return fitsAfterGcIfNeeded(usedBytesMaxWithGrants(HeapGrant.totalGrantedBytes()) - newBytes);
    }

    /// Like [#hasRoom(long)], but also false if more than half of the heap is in use and charged to nobody.
    ///
    /// @param newBytes already charged
    public static boolean hasRoomForClient(long newBytes) {
        var budgets = Arrays.stream(HeapBudget.values());
        long chargedBytes = budgets.mapToLong(HeapBudget::usedBytes).sum();
        return fitsAfterGcIfNeeded(Math.min(usedBytesMaxForClients(), chargedBytes + HEAP_BYTES_MAX / 2) - newBytes);
    }

    private static long usedBytesMaxForClients() {
        return usedBytesMaxWithGrants(Math.min(HeapBudget.COMMANDS.usedBytes(), HeapBudget.COMMANDS.bytesMax()));
    }

    private static long usedBytesMaxWithGrants(long grantedBytes) {
        return Math.min(usedBytesMax(), exhaustionThresholdWithGrants(grantedBytes));
    }

    /// Leaves room for memory that running scripts were granted, and may allocate without another check. A table
    /// of booleans takes only a fifth of its charge, until it gets numbers.
    private static long exhaustionThresholdWithGrants(long grantedBytes) {
        return EXHAUSTION_THRESHOLD_BYTES - grantedBytes / 5 * 4;
    }

    /// The collector keeps two fifths of the heap free, and garbage makes them resident.
    static long usedBytesMax() {
        long excessDeficitBytes = MemoryCeiling.heapDeficitBytes() - TOLERATED_DEFICIT_BYTES;
        return excessDeficitBytes <= 0
                ? USED_BYTES_MAX
                : Math.min(
                        USED_BYTES_MAX, Math.max(ALWAYS_USABLE_BYTES, (HEAP_BYTES_MAX - excessDeficitBytes) / 5 * 3));
    }

    private static boolean fitsAfterGcIfNeeded(long allowedUsedBytes) {
        if (usedBytes() <= allowedUsedBytes) {
            return true;
        }
        System.gc();
        return usedBytes() <= allowedUsedBytes;
    }

    static long usedBytes() {
        return RUNTIME.totalMemory() - RUNTIME.freeMemory();
    }
}
