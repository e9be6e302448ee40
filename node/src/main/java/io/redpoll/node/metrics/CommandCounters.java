package io.redpoll.node.metrics;

import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The counters of one event loop for each command, by the command's id. Written by one thread without synchronization;
/// other threads may read slightly old values.
public final class CommandCounters {
    /// A thread gets its own histogram only for its first few frequent commands, because each takes 24 KB.
    private static final int HISTOGRAMS_MAX = 32;

    private static final int CALLS_FOR_OWN_HISTOGRAM_MIN = 4_096;

    /// Adds a duration to the histogram that all threads share for a command.
    @FunctionalInterface
    interface SharedLatencies {
        void add(int command, long ns);
    }

    private final SharedLatencies sharedLatencies;
    private long[] calls = new long[0];
    private long[] durationsNs = new long[0];
    private long[] rejectedCalls = new long[0];
    private long[] failedCalls = new long[0];
    private @Nullable LatencyHistogram[] latencies = new LatencyHistogram[0];
    private int histogramCount;

    /// Written after the arrays have grown, so that other threads see all of them.
    private volatile int commandCount;

    CommandCounters(SharedLatencies sharedLatencies) {
        this.sharedLatencies = sharedLatencies;
    }

    /// Makes room for commands with ids below a number.
    public void resize(int newCommandCount) {
        calls = Arrays.copyOf(calls, newCommandCount);
        durationsNs = Arrays.copyOf(durationsNs, newCommandCount);
        rejectedCalls = Arrays.copyOf(rejectedCalls, newCommandCount);
        failedCalls = Arrays.copyOf(failedCalls, newCommandCount);
        latencies = Arrays.copyOf(latencies, newCommandCount);
        commandCount = newCommandCount;
    }

    /// Counts a call that was run, with its duration.
    ///
    /// @param tracksLatency whether to add the time to the histogram, too
    public void recordCall(int command, long tookNs, boolean tracksLatency) {
        calls[command]++;
        durationsNs[command] += tookNs;
        if (tracksLatency) {
            recordLatency(command, tookNs);
        }
    }

    /// Adds time to a command without counting a call; used for calls that block or move to another thread.
    public void recordDurationOnly(int command, long tookNs, boolean tracksLatency) {
        durationsNs[command] += tookNs;
        if (tracksLatency) {
            recordLatency(command, tookNs);
        }
    }

    private void recordLatency(int command, long tookNs) {
        var histogram = latencies[command];
        if (histogram != null) {
            histogram.add(tookNs, 1);
            return;
        }
        sharedLatencies.add(command, tookNs);
        if (calls[command] >= CALLS_FOR_OWN_HISTOGRAM_MIN && histogramCount < HISTOGRAMS_MAX) {
            latencies[command] = LatencyHistogram.tryAllocateOffHeap();
            histogramCount += latencies[command] == null ? 0 : 1;
        }
    }

    /// Microseconds that all calls took.
    public long totalDurationUs() {
        return LongStream.of(durationsNs).sum() / 1000;
    }

    /// Counts a call that was refused before it ran.
    public void countRejectedCall(int command) {
        rejectedCalls[command]++;
    }

    /// Counts a call that ran and replied with an error.
    public void countFailedCall(int command) {
        failedCalls[command]++;
    }

    void clear() {
        Arrays.fill(calls, 0);
        Arrays.fill(durationsNs, 0);
        Arrays.fill(rejectedCalls, 0);
        Arrays.fill(failedCalls, 0);
        for (var histogram : latencies) {
            if (histogram != null) {
                histogram.clear(); // the memory of a dropped one would wait for a garbage collection
            }
        }
    }

    /// The sums over all event loops for one command.
    ///
    /// @param totalNs how long all calls took together
    public record Sum(long calls, long totalNs, long rejectedCalls, long failedCalls) {
        static final Sum NONE = new Sum(0, 0, 0, 0);

        /// Whether all counters are 0.
        public boolean isEmpty() {
            return calls == 0 && rejectedCalls == 0 && failedCalls == 0;
        }

        Sum plus(CommandCounters counters, int command) {
            return command >= counters.commandCount
                    ? this
                    : new Sum(
                            calls + counters.calls[command],
                            totalNs + counters.durationsNs[command],
                            rejectedCalls + counters.rejectedCalls[command],
                            failedCalls + counters.failedCalls[command]);
        }
    }

    @Nullable
    LatencyHistogram histogramOf(int command) {
        return command < commandCount ? latencies[command] : null;
    }
}
