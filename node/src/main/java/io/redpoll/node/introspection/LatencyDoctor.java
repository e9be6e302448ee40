package io.redpoll.node.introspection;

import io.redpoll.node.metrics.LatencyEvents;
import io.redpoll.node.metrics.LatencyEvents.Sample;
import io.redpoll.node.metrics.LatencyEvents.Series;
import java.util.Locale;
import java.util.Map;

/// Explains the recorded latency events in sentences.
final class LatencyDoctor {
    private static final Map<String, String> ADVICE_BY_EVENT = Map.of(
            "command",
            "Commands that work on much data took long: SLOWLOG GET lists them. Prefer SCAN to KEYS, and ranges to whole"
                    + " collections.",
            "fast-command",
            "Commands that are normally fast took long. The machine may be busy or swapping, or a"
                    + " long command on the same slot delayed them.",
            "expire-cycle",
            "Many keys expired at the same time. Add a random part to their times to live.",
            "eviction-cycle",
            "Writes waited until keys were evicted. Raise maxmemory, or give keys a time to live.",
            "aof-write",
            "Writing the append-only file took long. Check what else uses the disk.",
            "aof-fsync-always",
            "Syncing the append-only file took long. With appendfsync everysec replies do not wait for it.");

    private LatencyDoctor() {}

    static String report(LatencyEvents events, long nowSeconds) {
        if (events.thresholdMs() == 0) {
            return "Latency events are not recorded. To record all events above a threshold, use CONFIG SET"
                    + " latency-monitor-threshold <milliseconds>.\n";
        }
        var allSeries = events.allSeries();
        if (allSeries.isEmpty()) {
            return "No latency event was recorded: nothing took " + events.thresholdMs() + " ms or longer.\n";
        }
        var report = new StringBuilder("Events that took at least " + events.thresholdMs() + " ms:\n\n");
        int itemNumber = 1;
        for (var series : allSeries) {
            report.append(itemNumber++)
                    .append(". ")
                    .append(describeSeries(series, nowSeconds))
                    .append('\n');
        }
        report.append('\n');
        for (var series : allSeries) {
            var advice = ADVICE_BY_EVENT.get(series.eventName());
            if (advice != null) {
                report.append("- ")
                        .append(series.eventName())
                        .append(": ")
                        .append(advice)
                        .append('\n');
            }
        }
        return report.toString();
    }

    private static String describeSeries(Series series, long nowSeconds) {
        var samples = series.samples();
        double meanMs = samples.stream().mapToLong(Sample::durationMs).average().orElse(0);
        double meanDeviationMs = samples.stream()
                .mapToDouble(sample -> Math.abs(sample.durationMs() - meanMs))
                .average()
                .orElse(0);
        long observedSeconds = Math.max(1, nowSeconds - samples.getFirst().timestampSeconds());
        return String.format(
                Locale.ROOT,
                "%s: %d latency spikes (average %.0f ms, mean deviation %.0f ms, period %.2f sec)."
                        + " Worst all time event %d ms.",
                series.eventName(),
                samples.size(),
                meanMs,
                meanDeviationMs,
                observedSeconds / (double) samples.size(),
                series.allTimeMaxMs());
    }
}
