package io.redpoll.node.rdb;

import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.process.Cores;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Loads the parts of an RDB file on all cores, while the scanning thread finds further parts. Only the scanning thread
/// calls this object.
final class RdbLoaders implements AutoCloseable {
    /// The heap memory that is set aside for the two loaders and parts of a thread.
    private static final int HEAP_BYTES_PER_THREAD = 2 << 20;

    private final List<RdbPartLoader> allLoaders = new ArrayList<>();
    private final Queue<RdbPartLoader> idleLoaders = new ConcurrentLinkedQueue<>();

    /// One permit for each idle loader.
    private final Semaphore idleLoaderPermits;

    private final ExecutorService loaderThreads;
    private final AtomicLong keysLoaded = new AtomicLong();
    private final AtomicLong expiredKeysSkipped = new AtomicLong();
    private final AtomicLong emptyKeysSkipped = new AtomicLong();
    private final AtomicReference<@Nullable Exception> firstFailure = new AtomicReference<>();

    /// @param fileAddress where the file's bytes are
    /// @param dropsExpiredKeys whether expired keys are left out
    RdbLoaders(long fileAddress, Keyspace keyspace, long nowMs, boolean dropsExpiredKeys) {
        int threadCount =
                Math.clamp(HeapBudget.COMMANDS.bytesMax() / HEAP_BYTES_PER_THREAD, 1, Cores.USABLE_CORE_COUNT);
        for (int i = 0; i < 2 * threadCount; i++) {
            allLoaders.add(new RdbPartLoader(fileAddress, keyspace, nowMs, dropsExpiredKeys));
        }
        idleLoaders.addAll(allLoaders);
        idleLoaderPermits = new Semaphore(allLoaders.size());
        loaderThreads = Executors.newFixedThreadPool(
                threadCount, Thread.ofPlatform().name("load-", 0).daemon().factory());
    }

    /// Only one larger entry may be loaded at a time, because each thread checks the memory limit for itself.
    /// Each needs two copies, and a load leaves a sixteenth of the limit free.
    long parallelEntryBytesMax() {
        return MemoryCeiling.MEMORY_LIMIT_BYTES == 0
                ? Long.MAX_VALUE
                : MemoryCeiling.MEMORY_LIMIT_BYTES / 32 / allLoaders.size();
    }

    /// From now on, expired keys are loaded, too.
    void keepExpiredKeys() {
        allLoaders.forEach(RdbPartLoader::keepExpiredKeys);
    }

    /// Loads a part on another thread; waits while too many are in progress.
    ///
    /// @throws RdbException if an earlier part could not be loaded
    void loadInBackground(RdbPart part) throws RdbException {
        idleLoaderPermits.acquireUninterruptibly();
        var loader = Objects.requireNonNull(idleLoaders.poll());
        throwIfFailed();
        loaderThreads.execute(() -> {
            try {
                long expiredKeyCount = loader.loadAndCountExpiredKeys(part);
                expiredKeysSkipped.addAndGet(expiredKeyCount);
                emptyKeysSkipped.addAndGet(loader.emptyKeysSkipped());
                keysLoaded.addAndGet(part.entryCount() - expiredKeyCount - loader.emptyKeysSkipped());
            } catch (RdbException | RuntimeException e) {
                firstFailure.compareAndSet(null, e);
            } finally {
                idleLoaders.add(loader);
                idleLoaderPermits.release();
            }
        });
    }

    /// Waits until every part is loaded.
    ///
    /// @throws RdbException if a part could not be loaded
    void awaitAllParts() throws RdbException {
        idleLoaderPermits.acquireUninterruptibly(allLoaders.size());
        idleLoaderPermits.release(allLoaders.size());
        throwIfFailed();
    }

    private void throwIfFailed() throws RdbException {
        switch (firstFailure.get()) {
            case RdbException e -> throw e;
            case RuntimeException e -> throw e;
            case null, default -> {}
        }
    }

    /// Keys loaded so far.
    long keysLoaded() {
        return keysLoaded.get();
    }

    /// Number of keys that were left out so far because they had expired.
    long expiredKeysSkipped() {
        return expiredKeysSkipped.get();
    }

    /// Number of keys that were left out so far because they are collections without elements.
    long emptyKeysSkipped() {
        return emptyKeysSkipped.get();
    }

    @Override
    public void close() {
        loaderThreads.close();
        allLoaders.forEach(RdbPartLoader::close);
    }
}
