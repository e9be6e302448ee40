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
    private volatile long ratePerSecond;

    /// Records the current value of the counter.
    public void addSample(long nowNs, long counterValue) {
        if (samplesTaken > 0) {
            int oldestIndex = oldestSampleIndex(nowNs);
            long counterIncrease = Math.max(0, counterValue - sampleValues[oldestIndex]);
            double seconds = (nowNs - sampleTimesNs[oldestIndex]) / 1e9;
            ratePerSecond = seconds <= 0 ? 0 : Math.round(counterIncrease / seconds);
        }
        sampleTimesNs[samplesTaken % SAMPLE_COUNT] = nowNs;
        sampleValues[samplesTaken % SAMPLE_COUNT] = counterValue;
        samplesTaken++;
    }

    /// The index of the oldest sample in the window; that of the newest sample if all are older than the window.
    private int oldestSampleIndex(long nowNs) {
        int oldestSampleNumber = samplesTaken - 1;
        while (oldestSampleNumber > 0
                && samplesTaken - oldestSampleNumber < SAMPLE_COUNT
                && nowNs - sampleTimesNs[(oldestSampleNumber - 1) % SAMPLE_COUNT] <= WINDOW_NS) {
            oldestSampleNumber--;
        }
        return oldestSampleNumber % SAMPLE_COUNT;
    }

    public long ratePerSecond() {
        return ratePerSecond;
    }
}
