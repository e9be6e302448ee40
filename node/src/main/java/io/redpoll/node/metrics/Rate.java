package io.redpoll.node.metrics;

/// How fast a counter grows: over the last sixteen samples or 1.6 seconds, like Redis's `instantaneous_ops_per_sec`.
///
/// Sampled by one thread; any thread may read it.
public final class Rate {
    private static final int SAMPLES = 16;
    private static final long WINDOW_NS = 1_600_000_000;

    private final long[] timesNs = new long[SAMPLES];
    private final long[] counts = new long[SAMPLES];
    private int samplesTaken;
    private volatile long perSecond;

    /// Records the current value of the counter.
    public void addSample(long nowNs, long count) {
        if (samplesTaken > 0) {
            int first = oldestSampleIndex(nowNs);
            long growth = Math.max(0, count - counts[first]);
            double seconds = (nowNs - timesNs[first]) / 1e9;
            perSecond = seconds <= 0 ? 0 : Math.round(growth / seconds);
        }
        timesNs[samplesTaken % SAMPLES] = nowNs;
        counts[samplesTaken % SAMPLES] = count;
        samplesTaken++;
    }

    /// The index of the oldest sample in the window; that of the newest sample if all are older than the window.
    private int oldestSampleIndex(long nowNs) {
        int first = samplesTaken - 1;
        while (first > 0 && samplesTaken - first < SAMPLES && nowNs - timesNs[(first - 1) % SAMPLES] <= WINDOW_NS) {
            first--;
        }
        return first % SAMPLES;
    }

    public long perSecond() {
        return perSecond;
    }
}
