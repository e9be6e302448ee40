package io.redpoll.node.metrics;

import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The counters of one event loop for each command, by the command's id. Written by one thread without synchronization;
/// other threads may read slightly old values.
public final class CommandCounters {
    /// A thread gets its own histogram only for its first few frequent commands, because each takes 24 KB.
    private static final int OWN_HISTOGRAMS_MAX = 32;

    private static final int CALLS_FOR_OWN_HISTOGRAM_MIN = 4_096;

    /// Adds a duration to the histogram that all threads share for a command.
    @FunctionalInterface
    interface SharedLatencies {
        void add(int commandId, long durationNs);
    }

    private final SharedLatencies sharedLatencies;
    private long[] callsByCommandId = new long[0];
    private long[] totalNsByCommandId = new long[0];
    private long[] rejectedCallsByCommandId = new long[0];
    private long[] failedCallsByCommandId = new long[0];
    private @Nullable LatencyHistogram[] histogramsByCommandId = new LatencyHistogram[0];
    private int ownHistogramCount;

    /// Written after the arrays have grown, so that other threads see all of them.
    private volatile int commandTableSize;

    CommandCounters(SharedLatencies sharedLatencies) {
        this.sharedLatencies = sharedLatencies;
    }

    /// Makes room for commands with ids below a number.
    public void resize(int newTableSize) {
        callsByCommandId = Arrays.copyOf(callsByCommandId, newTableSize);
        totalNsByCommandId = Arrays.copyOf(totalNsByCommandId, newTableSize);
        rejectedCallsByCommandId = Arrays.copyOf(rejectedCallsByCommandId, newTableSize);
        failedCallsByCommandId = Arrays.copyOf(failedCallsByCommandId, newTableSize);
        histogramsByCommandId = Arrays.copyOf(histogramsByCommandId, newTableSize);
        commandTableSize = newTableSize;
    }

    /// Counts a call that was run, with its duration.
    ///
    /// @param tracksLatency whether to add the time to the histogram, too
    public void recordCall(int commandId, long tookNs, boolean tracksLatency) {
        callsByCommandId[commandId]++;
        totalNsByCommandId[commandId] += tookNs;
        if (tracksLatency) {
            recordLatency(commandId, tookNs);
        }
    }

    /// Adds time to a command without counting a call; used for calls that block or move to another thread.
    public void recordDurationOnly(int commandId, long tookNs, boolean tracksLatency) {
        totalNsByCommandId[commandId] += tookNs;
        if (tracksLatency) {
            recordLatency(commandId, tookNs);
        }
    }

    private void recordLatency(int commandId, long tookNs) {
        var histogram = histogramsByCommandId[commandId];
        if (histogram != null) {
            histogram.add(tookNs, 1);
            return;
        }
        sharedLatencies.add(commandId, tookNs);
        if (callsByCommandId[commandId] >= CALLS_FOR_OWN_HISTOGRAM_MIN && ownHistogramCount < OWN_HISTOGRAMS_MAX) {
            histogramsByCommandId[commandId] = LatencyHistogram.tryAllocateOffHeap();
            ownHistogramCount += histogramsByCommandId[commandId] == null ? 0 : 1;
        }
    }

    /// Microseconds that all calls took.
    public long totalDurationUs() {
        return LongStream.of(totalNsByCommandId).sum() / 1000;
    }

    /// Counts a call that was refused before it ran.
    public void countRejectedCall(int commandId) {
        rejectedCallsByCommandId[commandId]++;
    }

    /// Counts a call that ran and replied with an error.
    public void countFailedCall(int commandId) {
        failedCallsByCommandId[commandId]++;
    }

    void clear() {
        Arrays.fill(callsByCommandId, 0);
        Arrays.fill(totalNsByCommandId, 0);
        Arrays.fill(rejectedCallsByCommandId, 0);
        Arrays.fill(failedCallsByCommandId, 0);
        for (var histogram : histogramsByCommandId) {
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

        Sum plus(CommandCounters counters, int commandId) {
            return commandId >= counters.commandTableSize
                    ? this
                    : new Sum(
                            calls + counters.callsByCommandId[commandId],
                            totalNs + counters.totalNsByCommandId[commandId],
                            rejectedCalls + counters.rejectedCallsByCommandId[commandId],
                            failedCalls + counters.failedCallsByCommandId[commandId]);
        }
    }

    @Nullable
    LatencyHistogram histogramOf(int commandId) {
        return commandId < commandTableSize ? histogramsByCommandId[commandId] : null;
    }
}
