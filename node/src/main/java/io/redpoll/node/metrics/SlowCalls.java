package io.redpoll.node.metrics;

/// The totals of calls that have reached the threshold of the slow log. Immutable.
public record SlowCalls(long count, long totalNs, long longestNs) {
    public static final SlowCalls NONE = new SlowCalls(0, 0, 0);

    SlowCalls plus(SlowCalls other) {
        return new SlowCalls(count + other.count, totalNs + other.totalNs, Math.max(longestNs, other.longestNs));
    }

    public double totalMs() {
        return totalNs / 1e6;
    }

    public double longestMs() {
        return longestNs / 1e6;
    }
}
