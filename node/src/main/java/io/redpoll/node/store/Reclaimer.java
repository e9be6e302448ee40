package io.redpoll.node.store;

import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Frees the memory of flushed databases and of large deleted values in the background.
///
/// It has one thread, which is started when there is work and ends after a second without any. If its queue is
/// full, the caller frees the memory itself.
final class Reclaimer {
    /// How many elements are sampled to estimate the size of a value.
    private static final int SIZE_SAMPLE_COUNT = 16;

    private static final long POLL_INTERVAL_NS = 200_000;

    /// The approximate heap memory of a queued task.
    private static final int HEAP_BYTES_PER_TASK = 128;

    private static final long QUEUE_BYTES_MAX = Math.min(8 << 20, HeapBudget.COMMANDS.bytesMax() / 16);

    private final Slab slab;
    private final HeapAccount queueHeapAccount = HeapBudget.COMMANDS.openAccount(QUEUE_BYTES_MAX);
    /// Number of values in all tasks that have not ended; each task counts as at least one.
    private final AtomicLong pendingValueCount = new AtomicLong();

    /// About how many bytes the values that are not freed yet use.
    private final AtomicLong pendingBytes = new AtomicLong();

    private final AtomicLong freedValueCount = new AtomicLong();
    private final ThreadPoolExecutor executor =
            new ThreadPoolExecutor(1, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                var worker = new Thread(task, "reclaim");
                worker.setDaemon(true);
                return worker;
            });

    /// The thread's memory cache. Several threads use it, one after the other.
    private @Nullable SlabCache backgroundSlabCache;

    Reclaimer(Slab slab) {
        this.slab = slab;
        executor.allowCoreThreadTimeOut(true);
    }

    /// Number of values that are not freed yet.
    long pendingValueCount() {
        return pendingValueCount.get();
    }

    /// About how many bytes are still to be freed.
    long pendingBytes() {
        return pendingBytes.get();
    }

    /// Waits until the process has room for this many bytes, or until nothing is left to free.
    void awaitRoom(long bytes) {
        while (pendingValueCount.get() > 0 && MemoryCeiling.PROCESS.bytesUntilNearCeiling() < bytes) {
            LockSupport.parkNanos(this, POLL_INTERVAL_NS);
        }
    }

    /// Number of values that were freed so far.
    long freedValueCount() {
        return freedValueCount.get();
    }

    void resetStatistics() {
        freedValueCount.set(0);
    }

    /// Frees all keys of a database.
    ///
    /// @param tableRoots the tables of its non-empty slots, which nothing else refers to any more
    /// @param keyCount the number of keys
    /// @param totalBytes about how many bytes the keys use
    void freeTablesInBackground(long[] tableRoots, long keyCount, long totalBytes) {
        long bytesOfSlot = totalBytes / tableRoots.length;
        pendingBytes.addAndGet(bytesOfSlot * tableRoots.length);
        submitOrRunInline(keyCount, HEAP_BYTES_PER_TASK + (long) Long.BYTES * tableRoots.length, cache -> {
            for (long word : tableRoots) {
                freeSlot(cache, word);
                pendingBytes.addAndGet(-bytesOfSlot);
            }
        });
    }

    /// Frees everything that a slot's word refers to.
    private static void freeSlot(SlabCache cache, long tableRoot) {
        SegmentedHashTable.forEachRecord(tableRoot, record -> {
            ExternalValues.free(cache, KeyRecord.kind(record), KeyRecord.valueAddress(record));
            cache.free(record, KeyRecord.allocatedBytes(record));
        });
        SegmentedHashTable.free(cache, tableRoot);
    }

    /// Frees the data that a record's value refers to; the value is invalid afterwards. The record itself stays. Only
    /// large values are freed in the background.
    void freeValue(SlabCache callerCache, long recordAddress) {
        int kind = KeyRecord.kind(recordAddress);
        if (!ExternalValues.isExternal(kind)) {
            return;
        }
        long valueAddress = KeyRecord.valueAddress(recordAddress);
        if (ExternalValues.isTooLargeForOneStep(kind, valueAddress)) {
            freeValueInBackground(callerCache, kind, valueAddress, KeyRecord.valueLength(recordAddress));
        } else {
            ExternalValues.free(callerCache, kind, valueAddress);
        }
    }

    /// Frees a value in the background.
    ///
    /// @param valueAddress address of a value that nothing else refers to any more; its bytes are read before this
    ///     returns
    private void freeValueInBackground(SlabCache callerCache, int kind, long valueAddress, int valueLength) {
        long copyAddress = callerCache.allocate(valueLength);
        Memory.copy(valueAddress, copyAddress, valueLength);
        long bytes = ExternalValues.externalBytes(kind, copyAddress, SIZE_SAMPLE_COUNT);
        pendingBytes.addAndGet(bytes);
        submitOrRunInline(1, HEAP_BYTES_PER_TASK, workerCache -> {
            ExternalValues.free(workerCache, kind, copyAddress);
            workerCache.free(copyAddress, valueLength);
            pendingBytes.addAndGet(-bytes);
        });
    }

    private void submitOrRunInline(long valueCount, long heapBytes, Consumer<SlabCache> work) {
        if (queueHeapAccount.tryCharge(heapBytes)) {
            runInBackground(valueCount, work.andThen(_ -> queueHeapAccount.release(heapBytes)));
            return;
        }
        var temporaryCache = slab.openThreadCache();
        work.accept(temporaryCache);
        temporaryCache.close();
        freedValueCount.addAndGet(valueCount);
    }

    /// @param valueCount the number of values that the work frees; at least 1
    void runInBackground(long valueCount, Consumer<SlabCache> work) {
        pendingValueCount.addAndGet(valueCount);
        executor.execute(() -> {
            try {
                var workerCache = cache();
                work.accept(workerCache);
                freedValueCount.addAndGet(valueCount);
                if (executor.getQueue().isEmpty()) {
                    workerCache.releaseCachedBlocks();
                }
            } finally {
                pendingValueCount.addAndGet(-valueCount);
            }
        });
    }

    private SlabCache cache() {
        var existingCache = backgroundSlabCache;
        if (existingCache == null) {
            existingCache = slab.openThreadCache();
            backgroundSlabCache = existingCache;
        }
        return existingCache;
    }

    /// Waits until everything is freed that was queued before this call.
    void awaitQueuedWork() {
        if (pendingValueCount.get() != 0) {
            CompletableFuture.runAsync(() -> {}, executor).join();
        }
    }

    /// Returns when everything is freed. No more work may be added.
    void close() {
        awaitQueuedWork();
        executor.shutdown();
        var existingCache = backgroundSlabCache;
        if (existingCache != null) {
            existingCache.close();
        }
    }
}
