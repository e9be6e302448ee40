package io.redpoll.node.metrics;

/// How fast a counter grows: over the last sixteen samples or 1.6 seconds, like Redis's `instantaneous_ops_per_sec`.
///
/// Sampled by one thread; any thread may read it.
public final class Rate {
    private static final int SAMPLE_COUNT = 16;
    private static final long WINDOW_NS = 1_600_000_000;

    private final long[] sampleTimesNs = new long[SAMPLE_COUNT];
    private final long[] sampleValues = new long[SAMPLE_COUNT];
    private int samplesTaken;
    private volatile long perSecond;

    /// Records the current value of the counter.
    public void addSample(long nowNs, long count) {
        if (samplesTaken > 0) {
            int first = oldestSampleIndex(nowNs);
            long growth = Math.max(0, count - sampleValues[first]);
            double seconds = (nowNs - sampleTimesNs[first]) / 1e9;
            perSecond = seconds <= 0 ? 0 : Math.round(growth / seconds);
        }
        sampleTimesNs[samplesTaken % SAMPLE_COUNT] = nowNs;
        sampleValues[samplesTaken % SAMPLE_COUNT] = count;
        samplesTaken++;
    }

    /// The index of the oldest sample in the window; that of the newest sample if all are older than the window.
    private int oldestSampleIndex(long nowNs) {
        int first = samplesTaken - 1;
        while (first > 0
                && samplesTaken - first < SAMPLE_COUNT
                && nowNs - sampleTimesNs[(first - 1) % SAMPLE_COUNT] <= WINDOW_NS) {
            first--;
        }
        return first % SAMPLE_COUNT;
    }

    public long perSecond() {
        return perSecond;
    }
}
