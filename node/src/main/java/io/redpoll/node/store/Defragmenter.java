package io.redpoll.node.store;

import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.Evacuation;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.Swap;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.NativeHeap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Defragments memory, so that free regions can be returned to the system: `activedefrag`.
///
/// It has its own thread, which sleeps until [#wakeIfDue()] finds too much waste. It then empties the regions with the
/// least data, only a few at a time, so that little extra memory is needed meanwhile. It spends no more than the
/// configured percentage of a processor's time, unless the waste takes the process far above `maxmemory`. If a round
/// frees little memory, the remaining data probably cannot be moved. The pause before the next round is then doubled,
/// up to a limit, but ends if there is more waste.
public final class Defragmenter implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Defragmenter.class.getName());
    private static final long PAUSE_BETWEEN_ROUNDS_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int BACKOFF_FACTOR_MAX = 64;

    /// How long it works before it pauses.
    private static final long WORK_SLICE_NS = 500_000;

    /// The most that counts as work before one pause. A longer step has mostly waited, for instance for a slow
    /// command. A pause must be short, because no other thread swaps data out.
    private static final long WORK_COUNTED_PER_PAUSE_NS_MAX = 2_000_000;

    /// A region is emptied only if less than this share of it is in use.
    private static final double SPARSE_REGION_USAGE_MAX = 0.9;

    private static final long EVACUATED_BYTES_PER_ROUND_MIN = 64 << 20;

    /// During replay, a round runs only if at least this much more is wasted than after the last one.
    private static final long NEW_WASTE_FOR_ROUND_BYTES_MIN = 8 << 20;

    /// A replay may waste this much, or as much as it uses, even if there is no ceiling.
    private static final long WASTE_WITHOUT_CEILING_BYTES_MAX = 256L << 20;

    /// A replay keeps empty regions for this long, because filling their pages again is slow.
    private static final long EMPTY_REGION_RETENTION_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /// After a round that has freed much, a replay goes on for at least this share of the round's time, unless it is
    /// near the ceiling. Otherwise every few commands could cause a walk over all keys.
    private static final double REPLAY_PAUSE_TO_ROUND_RATIO = 0.25;

    private static final int CALLS_PER_WASTE_CHECK = 256;

    private final Keyspace keyspace;
    private final Slab slab;
    private final KeyspaceConfig config;
    private final Runnable releaseSlabCachesTask;
    private final Consumer<Evacuation> nonKeyspaceBlockMover;
    private final Thread defragThread;

    private volatile boolean isClosed;
    private volatile boolean isStatisticsResetRequested;
    private volatile boolean isPurgeRequested;
    private volatile Statistics statistics = Statistics.NONE;
    private volatile boolean isSleeping;
    private volatile long sleepsUntilNs = System.nanoTime() + PAUSE_BETWEEN_ROUNDS_NS;

    /// The wasted bytes after the last round.
    private volatile long wasteAfterRoundBytes;

    /// The same for the rounds of a replay, whose keys the background thread may not see.
    private volatile long wasteAfterReplayRoundBytes;

    private long nextReplayRoundAtNs = System.nanoTime();
    private boolean wasReplayRoundWorthwhile;
    private long regionsDiscardedAtNs = System.nanoTime();
    private long workResumedAtNs;
    private int backoffFactor = 1;

    /// Counters since the start, or since the last reset.
    ///
    /// @param cpuPercent the share of a processor's time that it may use now; 0 if it is not active
    /// @param blocksMoved number of blocks that were moved
    /// @param blocksNotMoved number of blocks that were checked but not moved
    public record Statistics(
            int cpuPercent,
            long blocksMoved,
            long blocksNotMoved,
            long keysMoved,
            long keysNotMoved,
            long totalDurationNs,
            long currentRoundDurationNs) {
        public static final Statistics NONE = new Statistics(0, 0, 0, 0, 0, 0, 0);
    }

    /// @param releaseSlabCachesTask a task that makes other threads free their [cached
    ///     memory][Access#releaseCachedBlocks()] soon
    /// @param nonKeyspaceBlockMover moves the blocks of the slab that belong to no key
    public Defragmenter(
            Keyspace keyspace,
            Slab slab,
            KeyspaceConfig config,
            Runnable releaseSlabCachesTask,
            Consumer<Evacuation> nonKeyspaceBlockMover) {
        this.nonKeyspaceBlockMover = nonKeyspaceBlockMover;
        this.keyspace = keyspace;
        this.slab = slab;
        this.config = config;
        this.releaseSlabCachesTask = releaseSlabCachesTask;
        this.defragThread = Thread.ofPlatform().name("defrag").daemon().unstarted(this::runBackgroundLoop);
    }

    public void start() {
        keyspace.setReplicatedWriteListener(this::compactIfReplicaLacksMemory);
        defragThread.start();
    }

    public Statistics statistics() {
        return statistics;
    }

    public void resetStatistics() {
        isStatisticsResetRequested = true;
    }

    /// Wakes the defragmenter's thread if too much memory is wasted. Called periodically by a thread that also runs
    /// other checks, because every additional thread that polls costs an idle process CPU time.
    public void wakeIfDue() {
        wasteAfterRoundBytes = Math.min(wasteAfterRoundBytes, slab.unusedBytesInSpans());
        keyspace.evictionLimit().accountForWaste(wasteAfterRoundBytes);
        boolean hasMoreWaste = slab.unusedBytesInSpans() - wasteAfterRoundBytes
                >= config.defragConfig().wastedBytesMin();
        if (isSleeping
                && (hasMoreWaste || MemoryCeiling.PROCESS.isNearCeiling() || System.nanoTime() - sleepsUntilNs >= 0)
                && isRoundDue()) {
            LockSupport.unpark(defragThread);
        }
    }

    /// Returns empty regions to the system. If defragmentation is on, it then runs in the background, however little is
    /// wasted. From any thread.
    public void requestMemoryPurge() {
        slab.returnEmptyRegionsToOs();
        isPurgeRequested = true;
        LockSupport.unpark(defragThread);
    }

    /// Defragments in the calling thread if the process has less memory left than is wasted, will soon swap, or
    /// wastes most of its memory. For the replay of a file, which frees and allocates faster than a background
    /// thread could follow. The caller holds no slot lock.
    ///
    /// @param replayKeyspace the keyspace that the replay fills
    /// @param releaseReplayCaches frees the blocks that the replay has cached, each of which can keep a whole span
    public void compactIfShortOfMemory(Keyspace replayKeyspace, Runnable releaseReplayCaches) {
        var ceiling = MemoryCeiling.PROCESS;
        if (ceiling.bytes() > 0 && replayKeyspace.lazyFreePendingCount() > 0 && !ceiling.hasRoom(ceiling.bytes() / 2)) {
            replayKeyspace.reclaimer().awaitQueuedWork();
        }
        boolean isShortOfMemory = !ceiling.hasRoom(ceiling.bytes() / 4) && !ceiling.hasRoom(slab.unusedBytesInSpans());
        if (isShortOfMemory || Swap.PROCESS.isSwapNeededFor(ceiling.bytes() / 8) || isMostlyWaste()) {
            compactDuringReplay(replayKeyspace, releaseReplayCaches);
        }
    }

    /// For a process without a ceiling. Looks only at some calls, because that takes locks.
    private boolean isMostlyWaste() {
        return ThreadLocalRandom.current().nextInt(CALLS_PER_WASTE_CHECK) == 0
                && slab.unusedBytesInSpans() - wasteAfterReplayRoundBytes
                        > Math.max(WASTE_WITHOUT_CEILING_BYTES_MAX, slab.usedBytes());
    }

    /// Rounds that free little take at most half of a replay's time.
    private synchronized void compactDuringReplay(Keyspace replayKeyspace, Runnable releaseReplayCaches) {
        wasteAfterReplayRoundBytes = Math.min(wasteAfterReplayRoundBytes, slab.unusedBytesInSpans());
        long beganNs = System.nanoTime();
        boolean mayRunRound = beganNs - nextReplayRoundAtNs >= 0
                || (wasReplayRoundWorthwhile && MemoryCeiling.PROCESS.isNearCeiling());
        if (discardRegionsAndCheckWaste(wasteAfterReplayRoundBytes) && mayRunRound) {
            releaseReplayCaches.run();
            wasReplayRoundWorthwhile = runRound(replayKeyspace, true);
            long nowNs = System.nanoTime();
            nextReplayRoundAtNs =
                    nowNs + (long) ((nowNs - beganNs) * (wasReplayRoundWorthwhile ? REPLAY_PAUSE_TO_ROUND_RATIO : 1));
            wasteAfterReplayRoundBytes = slab.unusedBytesInSpans();
        }
    }

    /// Like [#compactIfShortOfMemory], for a replica. It delays replication, so the shortage must be severe.
    private void compactIfReplicaLacksMemory() {
        var ceiling = MemoryCeiling.PROCESS;
        if (!ceiling.hasRoom(ceiling.bytes() / 4)
                && hasNewWaste(wasteAfterRoundBytes)
                && (ceiling.isNearCeiling()
                        || slab.unusedBytesInSpans() > Math.max(ceiling.roomBytes(), slab.usedBytes() / 4))) {
            compactIfWasteHasGrown();
        }
    }

    private synchronized void compactIfWasteHasGrown() {
        wasteAfterRoundBytes = Math.min(wasteAfterRoundBytes, slab.unusedBytesInSpans());
        if (discardRegionsAndCheckWaste(wasteAfterRoundBytes)) {
            runRound();
            wasteAfterRoundBytes = slab.unusedBytesInSpans();
        }
    }

    /// Empty regions count as waste, but can be returned without a walk over all keys.
    private boolean discardRegionsAndCheckWaste(long wasteAfterLastRoundBytes) {
        if (hasNewWaste(wasteAfterLastRoundBytes)
                && System.nanoTime() - regionsDiscardedAtNs >= EMPTY_REGION_RETENTION_NS) {
            slab.returnEmptyRegionsToOs();
            regionsDiscardedAtNs = System.nanoTime();
        }
        return hasNewWaste(wasteAfterLastRoundBytes + slab.emptyRegionBytes());
    }

    private boolean hasNewWaste(long wasteAfterLastRoundBytes) {
        return slab.unusedBytesInSpans() - wasteAfterLastRoundBytes
                >= Math.max(NEW_WASTE_FOR_ROUND_BYTES_MIN, slab.usedBytes() / 32);
    }

    private void runBackgroundLoop() {
        try {
            while (!isClosed) {
                isSleeping = true;
                LockSupport.park(this);
                isSleeping = false;
                boolean isForced = isPurgeRequested && config.defragConfig().isEnabled();
                if (isPurgeRequested || MemoryCeiling.PROCESS.isNearCeiling()) {
                    keyspace.trimEmptyDatabases();
                }
                isPurgeRequested = false;
                while ((isRoundDue() || (isForced && !isClosed)) && runRound()) {
                    backoffFactor = 1;
                }
                wasteAfterRoundBytes = slab.unusedBytesInSpans();
                sleepsUntilNs = System.nanoTime() + PAUSE_BETWEEN_ROUNDS_NS * backoffFactor;
            }
        } catch (RuntimeException e) {
            LOG.log(Level.SEVERE, "Active defragmentation has failed and is off until a restart", e);
        }
    }

    private boolean isRoundDue() {
        return !isClosed
                && (isShortOfMemory()
                        || config.defragConfig().shouldDefragment(slab.usedBytes(), slab.reservedBytes()));
    }

    /// Whether the process has little memory left, or less than is wasted. Defragmentation then runs without pauses,
    /// whatever is configured, because writes would soon be refused.
    private boolean isShortOfMemory() {
        return MemoryCeiling.PROCESS.isNearCeiling() || !MemoryCeiling.PROCESS.hasRoom(slab.unusedBytesInSpans());
    }

    /// Empties some regions; returns whether that freed enough memory.
    boolean runRound() {
        return runRound(keyspace, false);
    }

    /// @param isForReplay whether a replay waits for it, so that it runs without pauses, whatever is configured
    private synchronized boolean runRound(Keyspace targetKeyspace, boolean isForReplay) {
        boolean isUrgent = isForReplay || isShortOfMemory();
        if (isUrgent) {
            slab.returnEmptyRegionsToOs();
            NativeHeap.trim();
        }
        releaseSlabCachesTask.run();
        var sparseRegions = slab.beginEvacuation(
                SPARSE_REGION_USAGE_MAX, Math.max(EVACUATED_BYTES_PER_ROUND_MIN, slab.usedBytes() / 8));
        boolean wasWorthwhile =
                sparseRegions != null && tryEmptyRegions(targetKeyspace, sparseRegions, isForReplay, isUrgent);
        slab.returnEmptyRegionsToOs();
        if (!wasWorthwhile && isUrgent) {
            slab.returnFreePagesToOs();
        }
        wasWorthwhile |= !isForReplay && swapDataToFiles();
        if (!wasWorthwhile) {
            backoffFactor = Math.min(backoffFactor * 2, BACKOFF_FACTOR_MAX);
        }
        return wasWorthwhile;
    }

    /// Moves some data into files if the process is at its memory limit; returns whether that emptied regions.
    private boolean swapDataToFiles() {
        var regionsToSwapOut = slab.beginSwapOut();
        if (regionsToSwapOut == null) {
            return false;
        }
        releaseSlabCachesTask.run();
        boolean wasWorthwhile = tryEmptyRegions(keyspace, regionsToSwapOut, false, true);
        slab.returnEmptyRegionsToOs();
        return wasWorthwhile;
    }

    /// Runs an evacuation to its end; returns whether most of its regions are empty.
    private boolean tryEmptyRegions(
            Keyspace targetKeyspace, Evacuation evacuation, boolean isForReplay, boolean isUrgent) {
        long beganNs = System.nanoTime();
        workResumedAtNs = beganNs;
        var access = targetKeyspace.openAccess();
        var oldBlockCache = slab.openThreadCache();
        int emptiedRegionCount;
        try {
            var walk = access.newDefragWalk(
                    oldBlockCache, evacuation, isForReplay ? () -> {} : () -> pauseToLimitCpuUse(beganNs));
            nonKeyspaceBlockMover.accept(evacuation);
            walk.defragAllDatabases(() -> isClosed || !(config.defragConfig().isEnabled() || isUrgent));
            addToStatistics(walk, System.nanoTime() - beganNs);
        } finally {
            oldBlockCache.close();
            access.close();
            emptiedRegionCount = evacuation.endAndCountEmptiedRegions();
        }
        LOG.log(Level.FINE, "Active defragmentation has freed {0} of {1} memory regions", new Object[] {
            emptiedRegionCount, evacuation.regionCount()
        });
        return emptiedRegionCount > evacuation.regionCount() / 2;
    }

    /// Pauses between two steps, to stay below the configured share of the processor.
    private void pauseToLimitCpuUse(long beganNs) {
        long nowNs = System.nanoTime();
        long workedNs = Math.min(nowNs - workResumedAtNs, WORK_COUNTED_PER_PAUSE_NS_MAX);
        if (workedNs < WORK_SLICE_NS) {
            return;
        }
        int cpuPercent = isShortOfMemory()
                ? 100
                : config.defragConfig()
                        .cpuEffortPercent(slab.usedBytes(), slab.reservedBytes(), config.maxmemoryBytes());
        var previousStatistics = statistics;
        statistics = new Statistics(
                cpuPercent,
                previousStatistics.blocksMoved(),
                previousStatistics.blocksNotMoved(),
                previousStatistics.keysMoved(),
                previousStatistics.keysNotMoved(),
                previousStatistics.totalDurationNs(),
                nowNs - beganNs);
        LockSupport.parkNanos(this, workedNs * (100 - cpuPercent) / cpuPercent);
        workResumedAtNs = System.nanoTime();
    }

    private void addToStatistics(DefragWalk walk, long tookNs) {
        var previousStatistics = isStatisticsResetRequested ? Statistics.NONE : statistics;
        isStatisticsResetRequested = false;
        statistics = new Statistics(
                0,
                previousStatistics.blocksMoved() + walk.blocksMoved(),
                previousStatistics.blocksNotMoved() + walk.blocksNotMoved(),
                previousStatistics.keysMoved() + walk.keysMoved(),
                previousStatistics.keysNotMoved() + walk.keysNotMoved(),
                previousStatistics.totalDurationNs() + tookNs,
                0);
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(defragThread);
        try {
            defragThread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
