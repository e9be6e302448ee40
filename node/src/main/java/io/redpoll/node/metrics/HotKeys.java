package io.redpoll.node.metrics;

import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// A search for the keys whose commands cost the most (HOTKEYS). Safe for any thread. Counting takes its lock, so that
/// commands are a little slower while it runs.
public final class HotKeys {
    /// The parameters of a search.
    ///
    /// @param ranksByTime whether keys are ranked by the time of their commands
    /// @param ranksByBytes whether keys are ranked by the bytes of requests and replies
    /// @param topKeyCount the length of each ranking, at least one
    /// @param durationSeconds the duration after which the search ends by itself; 0 for never
    /// @param sampleRatio the sampling ratio: one in this many commands is measured
    /// @param selectedSlots only keys in these slots count; null for all slots
    public record Search(
            boolean ranksByTime,
            boolean ranksByBytes,
            int topKeyCount,
            long durationSeconds,
            long sampleRatio,
            @Nullable BitSet selectedSlots) {}

    /// The results of a search.
    ///
    /// @param hasEnded whether the search has ended
    /// @param totalCost the cost of all commands
    /// @param selectedSlotsCost the cost of all commands on keys in the selected slots
    /// @param sampledCommandsCost the cost of the sampled commands on keys in the selected slots
    /// @param cpuTime the CPU time of the whole process
    /// @param topKeysByTime keys and nanoseconds, the largest first; empty if keys are not ranked by time
    /// @param topKeysByBytes keys and bytes, the largest first; empty if keys are not ranked by bytes
    public record Found(
            Search search,
            boolean hasEnded,
            long startedAtMs,
            long durationMs,
            Cost totalCost,
            Cost selectedSlotsCost,
            Cost sampledCommandsCost,
            ProcessorTime cpuTime,
            List<Ranked> topKeysByTime,
            List<Ranked> topKeysByBytes) {}

    /// The cost of commands.
    ///
    /// @param durationNs their duration, in nanoseconds
    /// @param networkBytes the size of their requests and replies
    public record Cost(long durationNs, long networkBytes) {
        static final Cost NONE = new Cost(0, 0);

        Cost plus(long addedNs, long addedBytes) {
            return new Cost(durationNs + addedNs, networkBytes + addedBytes);
        }
    }

    /// A key and what it cost.
    public static final class Ranked {
        /// Must not be changed.
        public final byte[] key;

        public final long totalNsOrBytes;

        Ranked(byte[] key, long totalNsOrBytes) {
            this.key = key;
            this.totalNsOrBytes = totalNsOrBytes;
        }
    }

    private final Search searchOptions;
    private final long startedAtMs;
    private final long startedAtNs;
    private final ProcessorTime cpuTimeAtStart;
    private final @Nullable TopKeys topKeysByTime;
    private final @Nullable TopKeys topKeysByBytes;
    private Cost totalCost = Cost.NONE;
    private Cost selectedSlotsCost = Cost.NONE;
    private Cost sampledCommandsCost = Cost.NONE;
    private @Nullable ProcessorTime cpuTimeAtEnd;
    private long endedAtNs;
    private volatile boolean hasEnded;

    /// Starts the search.
    public HotKeys(Search searchOptions, long nowMs) {
        this.searchOptions = searchOptions;
        this.startedAtMs = nowMs;
        this.startedAtNs = System.nanoTime();
        this.cpuTimeAtStart = readCpuTimeOrZero();
        this.topKeysByTime = searchOptions.ranksByTime() ? new TopKeys(searchOptions.topKeyCount()) : null;
        this.topKeysByBytes = searchOptions.ranksByBytes() ? new TopKeys(searchOptions.topKeyCount()) : null;
    }

    private static ProcessorTime readCpuTimeOrZero() {
        try {
            return ProcessorTime.readCurrent();
        } catch (IOException e) {
            return new ProcessorTime(0, 0);
        }
    }

    /// Whether the search is running. Ends it if its duration has elapsed.
    ///
    /// @param nowNs the value of `System.nanoTime()`
    public boolean isRunning(long nowNs) {
        if (!hasEnded
                && searchOptions.durationSeconds() > 0
                && nowNs - startedAtNs >= TimeUnit.SECONDS.toNanos(searchOptions.durationSeconds())) {
            stopSearch(startedAtNs + TimeUnit.SECONDS.toNanos(searchOptions.durationSeconds()));
        }
        return !hasEnded;
    }

    /// Stops the search; its results stay.
    public void stopSearch() {
        stopSearch(System.nanoTime());
    }

    private synchronized void stopSearch(long nowNs) {
        if (!hasEnded) {
            endedAtNs = nowNs;
            cpuTimeAtEnd = readCpuTimeOrZero();
            hasEnded = true;
        }
    }

    /// Frees the rankings of a search that has ended.
    public synchronized void discardRankings() {
        if (topKeysByTime != null) {
            topKeysByTime.clear();
        }
        if (topKeysByBytes != null) {
            topKeysByBytes.clear();
        }
    }

    /// Called after each command.
    public synchronized void recordCommand(long tookNs, long networkBytes) {
        totalCost = totalCost.plus(tookNs, networkBytes);
    }

    /// Called after a command on keys. The command's cost is divided equally among the keys.
    ///
    /// @param keyAtIndex returns each of the command's `keyCount` keys
    public synchronized void recordKeyCommand(
            long tookNs, long networkBytes, IntFunction<Slice> keyAtIndex, int keyCount) {
        if (hasEnded || keyCount == 0 || !isInSelectedSlots(keyAtIndex.apply(0))) {
            return;
        }
        selectedSlotsCost = selectedSlotsCost.plus(tookNs, networkBytes);
        if (searchOptions.sampleRatio() > 1 && ThreadLocalRandom.current().nextLong(searchOptions.sampleRatio()) != 0) {
            return;
        }
        sampledCommandsCost = sampledCommandsCost.plus(tookNs, networkBytes);
        for (int i = 0; i < keyCount; i++) {
            if (topKeysByTime != null) {
                topKeysByTime.add(keyAtIndex.apply(i), tookNs / keyCount);
            }
            if (topKeysByBytes != null) {
                topKeysByBytes.add(keyAtIndex.apply(i), networkBytes / keyCount);
            }
        }
    }

    private boolean isInSelectedSlots(Slice key) {
        var slots = searchOptions.selectedSlots();
        return slots == null || slots.get(key.slot());
    }

    /// The results so far.
    public synchronized Found results() {
        boolean hasEnded = !isRunning(System.nanoTime());
        var latestCpuTime = cpuTimeAtEnd == null ? readCpuTimeOrZero() : cpuTimeAtEnd;
        long tookNs = (hasEnded ? endedAtNs : System.nanoTime()) - startedAtNs;
        return new Found(
                searchOptions,
                hasEnded,
                startedAtMs,
                TimeUnit.NANOSECONDS.toMillis(tookNs),
                totalCost,
                selectedSlotsCost,
                sampledCommandsCost,
                new ProcessorTime(
                        latestCpuTime.userMs() - cpuTimeAtStart.userMs(),
                        latestCpuTime.systemMs() - cpuTimeAtStart.systemMs()),
                rankingOf(topKeysByTime),
                rankingOf(topKeysByBytes));
    }

    private static List<Ranked> rankingOf(@Nullable TopKeys keys) {
        return keys == null ? List.of() : keys.ranking();
    }
}
