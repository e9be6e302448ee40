package io.redpoll.node.metrics;

import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The counters of one event loop for each command, by the command's id. Written by one thread without synchronization;
/// other threads may read slightly old values.
public final class CommandCounters {
    /// A thread gets its own histogram only for its first few frequent commands, because each takes 24 KB.
    private static final int HISTOGRAMS_MAX = 32;

    private static final int FREQUENT_CALLS_MIN = 4_096;

    /// Adds a duration to the histogram that all threads share for a command.
    @FunctionalInterface
    interface SharedLatencies {
        void add(int command, long ns);
    }

    private final SharedLatencies shared;
    private long[] calls = new long[0];
    private long[] ns = new long[0];
    private long[] rejected = new long[0];
    private long[] failed = new long[0];
    private @Nullable LatencyHistogram[] latencies = new LatencyHistogram[0];
    private int histograms;

    /// Written after the arrays have grown, so that other threads see all of them.
    private volatile int size;

    CommandCounters(SharedLatencies shared) {
        this.shared = shared;
    }

    /// Makes room for commands with ids below a number.
    public void size(int commands) {
        calls = Arrays.copyOf(calls, commands);
        ns = Arrays.copyOf(ns, commands);
        rejected = Arrays.copyOf(rejected, commands);
        failed = Arrays.copyOf(failed, commands);
        latencies = Arrays.copyOf(latencies, commands);
        size = commands;
    }

    /// Counts a call that was run, with its duration.
    ///
    /// @param track whether to add the time to the histogram, too
    public void ran(int command, long tookNs, boolean track) {
        calls[command]++;
        ns[command] += tookNs;
        if (track) {
            track(command, tookNs);
        }
    }

    /// Adds time to a command without counting a call; used for calls that block or move to another thread.
    public void waited(int command, long tookNs, boolean track) {
        ns[command] += tookNs;
        if (track) {
            track(command, tookNs);
        }
    }

    private void track(int command, long tookNs) {
        var histogram = latencies[command];
        if (histogram != null) {
            histogram.add(tookNs, 1);
            return;
        }
        shared.add(command, tookNs);
        if (calls[command] >= FREQUENT_CALLS_MIN && histograms < HISTOGRAMS_MAX) {
            latencies[command] = LatencyHistogram.offHeap();
            histograms += latencies[command] == null ? 0 : 1;
        }
    }

    /// Microseconds that all calls took.
    public long totalUs() {
        return LongStream.of(ns).sum() / 1000;
    }

    /// Counts a call that was refused before it ran.
    public void rejected(int command) {
        rejected[command]++;
    }

    /// Counts a call that ran and replied with an error.
    public void failed(int command) {
        failed[command]++;
    }

    void clear() {
        Arrays.fill(calls, 0);
        Arrays.fill(ns, 0);
        Arrays.fill(rejected, 0);
        Arrays.fill(failed, 0);
        for (var histogram : latencies) {
            if (histogram != null) {
                histogram.clear(); // the memory of a dropped one would wait for a garbage collection
            }
        }
    }

    /// The sums over all event loops for one command.
    ///
    /// @param ns how long all calls took together
    public record Sum(long calls, long ns, long rejected, long failed) {
        static final Sum NONE = new Sum(0, 0, 0, 0);

        /// Whether all counters are 0.
        public boolean isEmpty() {
            return calls == 0 && rejected == 0 && failed == 0;
        }

        Sum plus(CommandCounters counters, int command) {
            return command >= counters.size
                    ? this
                    : new Sum(
                            calls + counters.calls[command],
                            ns + counters.ns[command],
                            rejected + counters.rejected[command],
                            failed + counters.failed[command]);
        }
    }

    @Nullable
    LatencyHistogram latency(int command) {
        return command < size ? latencies[command] : null;
    }
}
