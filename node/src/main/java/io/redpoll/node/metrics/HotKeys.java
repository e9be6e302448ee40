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
    /// @param byTime whether keys are ranked by the time of their commands
    /// @param byBytes whether keys are ranked by the bytes of requests and replies
    /// @param count the length of each ranking, at least one
    /// @param seconds the duration after which the search ends by itself; 0 for never
    /// @param ratio the sampling ratio: one in this many commands is measured
    /// @param slots only keys in these slots count; null for all slots
    public record Search(
            boolean byTime,
            boolean byBytes,
            int count,
            long seconds,
            long ratio,
            @Nullable BitSet slots) {}

    /// The results of a search.
    ///
    /// @param isOver whether the search has ended
    /// @param ofAll the cost of all commands
    /// @param ofSelected the cost of all commands on keys in the selected slots
    /// @param ofSampled the cost of the sampled commands on keys in the selected slots
    /// @param processor the CPU time of the whole process
    /// @param byTime keys and nanoseconds, the largest first; empty if keys are not ranked by time
    /// @param byBytes keys and bytes, the largest first; empty if keys are not ranked by bytes
    public record Found(
            Search search,
            boolean isOver,
            long startedMs,
            long tookMs,
            Cost ofAll,
            Cost ofSelected,
            Cost ofSampled,
            ProcessorTime processor,
            List<Ranked> byTime,
            List<Ranked> byBytes) {}

    /// The cost of commands.
    ///
    /// @param ns their duration, in nanoseconds
    /// @param bytes the size of their requests and replies
    public record Cost(long ns, long bytes) {
        static final Cost NONE = new Cost(0, 0);

        Cost plus(long moreNs, long moreBytes) {
            return new Cost(ns + moreNs, bytes + moreBytes);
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
    private final long startedMs;
    private final long startedNs;
    private final ProcessorTime processorBefore;
    private final @Nullable TopKeys byTime;
    private final @Nullable TopKeys byBytes;
    private Cost ofAll = Cost.NONE;
    private Cost ofSelected = Cost.NONE;
    private Cost ofSampled = Cost.NONE;
    private @Nullable ProcessorTime processorAfter;
    private long endedNs;
    private volatile boolean isOver;

    /// Starts the search.
    public HotKeys(Search search, long nowMs) {
        this.search = search;
        this.startedMs = nowMs;
        this.startedNs = System.nanoTime();
        this.processorBefore = processorTime();
        this.byTime = search.byTime() ? new TopKeys(search.count()) : null;
        this.byBytes = search.byBytes() ? new TopKeys(search.count()) : null;
    }

    private static ProcessorTime processorTime() {
        try {
            return ProcessorTime.spent();
        } catch (IOException e) {
            return new ProcessorTime(0, 0);
        }
    }

    /// Whether the search is running. Ends it if its duration has elapsed.
    ///
    /// @param nowNs the value of `System.nanoTime()`
    public boolean isRunning(long nowNs) {
        if (!isOver && search.seconds() > 0 && nowNs - startedNs >= TimeUnit.SECONDS.toNanos(search.seconds())) {
            end(startedNs + TimeUnit.SECONDS.toNanos(search.seconds()));
        }
        return !isOver;
    }

    /// Stops the search; its results stay.
    public void end() {
        end(System.nanoTime());
    }

    private synchronized void end(long nowNs) {
        if (!isOver) {
            endedNs = nowNs;
            processorAfter = processorTime();
            isOver = true;
        }
    }

    /// Frees the rankings of a search that has ended.
    public synchronized void discard() {
        if (byTime != null) {
            byTime.clear();
        }
        if (byBytes != null) {
            byBytes.clear();
        }
    }

    /// Called after each command.
    public synchronized void ran(long tookNs, long bytes) {
        ofAll = ofAll.plus(tookNs, bytes);
    }

    /// Called after a command on keys. The command's cost is divided equally among the keys.
    ///
    /// @param keys returns each of the command's `count` keys
    public synchronized void ran(long tookNs, long bytes, IntFunction<Slice> keys, int count) {
        if (isOver || count == 0 || !isSelected(keys.apply(0))) {
            return;
        }
        ofSelected = ofSelected.plus(tookNs, bytes);
        if (search.ratio() > 1 && ThreadLocalRandom.current().nextLong(search.ratio()) != 0) {
            return;
        }
        ofSampled = ofSampled.plus(tookNs, bytes);
        for (int i = 0; i < count; i++) {
            if (byTime != null) {
                byTime.add(keys.apply(i), tookNs / count);
            }
            if (byBytes != null) {
                byBytes.add(keys.apply(i), bytes / count);
            }
        }
    }

    private boolean isSelected(Slice key) {
        var slots = search.slots();
        return slots == null || slots.get(key.slot());
    }

    /// The results so far.
    public synchronized Found found() {
        boolean hasEnded = !isRunning(System.nanoTime());
        var after = processorAfter == null ? processorTime() : processorAfter;
        long tookNs = (hasEnded ? endedNs : System.nanoTime()) - startedNs;
        return new Found(
                search,
                hasEnded,
                startedMs,
                TimeUnit.NANOSECONDS.toMillis(tookNs),
                ofAll,
                ofSelected,
                ofSampled,
                new ProcessorTime(
                        after.userMs() - processorBefore.userMs(), after.systemMs() - processorBefore.systemMs()),
                ranked(byTime),
                ranked(byBytes));
    }

    private static List<Ranked> ranked(@Nullable TopKeys keys) {
        return keys == null ? List.of() : keys.largest();
    }
}
