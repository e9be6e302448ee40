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
    /// @param slots only keys in these slots count; null for all slots
    public record Search(
            boolean ranksByTime,
            boolean ranksByBytes,
            int topKeyCount,
            long durationSeconds,
            long sampleRatio,
            @Nullable BitSet slots) {}

    /// The results of a search.
    ///
    /// @param isOver whether the search has ended
    /// @param totalCost the cost of all commands
    /// @param selectedSlotsCost the cost of all commands on keys in the selected slots
    /// @param sampledCost the cost of the sampled commands on keys in the selected slots
    /// @param cpuTime the CPU time of the whole process
    /// @param topKeysByTime keys and nanoseconds, the largest first; empty if keys are not ranked by time
    /// @param topKeysByBytes keys and bytes, the largest first; empty if keys are not ranked by bytes
    public record Found(
            Search search,
            boolean isOver,
            long startedAtMs,
            long durationMs,
            Cost totalCost,
            Cost selectedSlotsCost,
            Cost sampledCost,
            ProcessorTime cpuTime,
            List<Ranked> topKeysByTime,
            List<Ranked> topKeysByBytes) {}

    /// The cost of commands.
    ///
    /// @param durationNs their duration, in nanoseconds
    /// @param networkBytes the size of their requests and replies
    public record Cost(long durationNs, long networkBytes) {
        static final Cost NONE = new Cost(0, 0);

        Cost plus(long moreNs, long moreBytes) {
            return new Cost(durationNs + moreNs, networkBytes + moreBytes);
        }
    }

    /// A key and what it cost.
    public static final class Ranked {
        /// Must not be changed.
        public final byte[] key;

        public final long cost;

        Ranked(byte[] key, long cost) {
            this.key = key;
            this.cost = cost;
        }
    }

    private final Search search;
    private final long startedAtMs;
    private final long startedAtNs;
    private final ProcessorTime cpuTimeAtStart;
    private final @Nullable TopKeys topKeysByTime;
    private final @Nullable TopKeys topKeysByBytes;
    private Cost totalCost = Cost.NONE;
    private Cost selectedSlotsCost = Cost.NONE;
    private Cost sampledCost = Cost.NONE;
    private @Nullable ProcessorTime cpuTimeAtEnd;
    private long endedAtNs;
    private volatile boolean isOver;

    /// Starts the search.
    public HotKeys(Search search, long nowMs) {
        this.search = search;
        this.startedAtMs = nowMs;
        this.startedAtNs = System.nanoTime();
        this.cpuTimeAtStart = readCpuTimeOrZero();
        this.topKeysByTime = search.ranksByTime() ? new TopKeys(search.topKeyCount()) : null;
        this.topKeysByBytes = search.ranksByBytes() ? new TopKeys(search.topKeyCount()) : null;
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
        if (!isOver
                && search.durationSeconds() > 0
                && nowNs - startedAtNs >= TimeUnit.SECONDS.toNanos(search.durationSeconds())) {
            stopSearch(startedAtNs + TimeUnit.SECONDS.toNanos(search.durationSeconds()));
        }
        return !isOver;
    }

    /// Stops the search; its results stay.
    public void stopSearch() {
        stopSearch(System.nanoTime());
    }

    private synchronized void stopSearch(long nowNs) {
        if (!isOver) {
            endedAtNs = nowNs;
            cpuTimeAtEnd = readCpuTimeOrZero();
            isOver = true;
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
    public synchronized void recordCommand(long tookNs, long bytes) {
        totalCost = totalCost.plus(tookNs, bytes);
    }

    /// Called after a command on keys. The command's cost is divided equally among the keys.
    ///
    /// @param keys returns each of the command's `count` keys
    public synchronized void recordKeyCommand(long tookNs, long bytes, IntFunction<Slice> keys, int count) {
        if (isOver || count == 0 || !isInSelectedSlots(keys.apply(0))) {
            return;
        }
        selectedSlotsCost = selectedSlotsCost.plus(tookNs, bytes);
        if (search.sampleRatio() > 1 && ThreadLocalRandom.current().nextLong(search.sampleRatio()) != 0) {
            return;
        }
        sampledCost = sampledCost.plus(tookNs, bytes);
        for (int i = 0; i < count; i++) {
            if (topKeysByTime != null) {
                topKeysByTime.add(keys.apply(i), tookNs / count);
            }
            if (topKeysByBytes != null) {
                topKeysByBytes.add(keys.apply(i), bytes / count);
            }
        }
    }

    private boolean isInSelectedSlots(Slice key) {
        var slots = search.slots();
        return slots == null || slots.get(key.slot());
    }

    /// The results so far.
    public synchronized Found results() {
        boolean hasEnded = !isRunning(System.nanoTime());
        var after = cpuTimeAtEnd == null ? readCpuTimeOrZero() : cpuTimeAtEnd;
        long tookNs = (hasEnded ? endedAtNs : System.nanoTime()) - startedAtNs;
        return new Found(
                search,
                hasEnded,
                startedAtMs,
                TimeUnit.NANOSECONDS.toMillis(tookNs),
                totalCost,
                selectedSlotsCost,
                sampledCost,
                new ProcessorTime(
                        after.userMs() - cpuTimeAtStart.userMs(), after.systemMs() - cpuTimeAtStart.systemMs()),
                rankingOf(topKeysByTime),
                rankingOf(topKeysByBytes));
    }

    private static List<Ranked> rankingOf(@Nullable TopKeys keys) {
        return keys == null ? List.of() : keys.ranking();
    }
}
