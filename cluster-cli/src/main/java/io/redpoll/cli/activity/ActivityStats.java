package io.redpoll.cli.activity;

import io.redpoll.cli.activity.Counters.CommandTime;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// What one or several nodes did during a period.
///
/// @param timeByCommand calls and processor time by command, as totals for the period
public record ActivityStats(Map<Metric, Double> valueByMetric, Map<String, CommandTime> timeByCommand) {
    public static final ActivityStats NONE = new ActivityStats(Map.of(), Map.of());

    /// The activity of a node that is running, but has not sent its counters in time. All values are NaN, and so is any
    /// sum that includes them.
    public static final ActivityStats UNKNOWN = createUnknown();

    private static ActivityStats createUnknown() {
        var values = new EnumMap<Metric, Double>(Metric.class);
        for (var metric : Metric.values()) {
            values.put(metric, Double.NaN);
        }
        return new ActivityStats(values, Map.of());
    }

    /// What a node did between two readings of its counters; unknown if it was restarted in between.
    public static ActivityStats between(Counters before, Counters after) {
        double elapsedSeconds = (after.readAtNs() - before.readAtNs()) / 1e9;
        if (elapsedSeconds <= 0
                || !before.infoFields()
                        .getOrDefault("run_id", "")
                        .equals(after.infoFields().getOrDefault("run_id", ""))) {
            return UNKNOWN;
        }
        var rates = new Rates(before, after, elapsedSeconds);
        var values = new EnumMap<Metric, Double>(Metric.class);
        values.put(Metric.OPERATIONS, rates.perSecond("total_commands_processed"));
        values.put(Metric.MEMORY, after.infoNumber("used_memory"));
        values.put(Metric.MEMORY_LIMIT, after.infoNumber("maxmemory"));
        values.put(Metric.NETWORK_IN, rates.perSecond("total_net_input_bytes"));
        values.put(Metric.NETWORK_OUT, rates.perSecond("total_net_output_bytes"));
        values.put(Metric.CLIENTS, after.infoNumber("connected_clients"));
        values.put(Metric.EVICTIONS, rates.perSecond("evicted_keys"));
        values.put(Metric.EXPIRATIONS, rates.perSecond("expired_keys"));
        values.put(Metric.PROCESSOR, 100 * (rates.perSecond("used_cpu_sys") + rates.perSecond("used_cpu_user")));
        values.putAll(latencyPercentiles(before, after));
        return new ActivityStats(values, commandTimesBetween(before, after));
    }

    private record Rates(Counters before, Counters after, double elapsedSeconds) {
        double perSecond(String counterName) {
            return Math.max(0, after.infoNumber(counterName) - before.infoNumber(counterName)) / elapsedSeconds;
        }
    }

    private static Map<Metric, Double> latencyPercentiles(Counters before, Counters after) {
        var countByBucket = new TreeMap<Long, Long>();
        long totalCount = 0;
        for (var bucket : after.latencyHistogram().entrySet()) {
            long count = bucket.getValue() - before.latencyHistogram().getOrDefault(bucket.getKey(), 0L);
            countByBucket.put(bucket.getKey(), count);
            totalCount += count;
        }
        if (totalCount <= 0) {
            return Map.of();
        }
        return Map.of(
                Metric.P50,
                percentile(countByBucket, totalCount, 0.5),
                Metric.P99,
                percentile(countByBucket, totalCount, 0.99),
                Metric.P999,
                percentile(countByBucket, totalCount, 0.999));
    }

    private static double percentile(TreeMap<Long, Long> countByBucket, long totalCount, double fraction) {
        long targetRank = (long) Math.ceil(totalCount * fraction);
        long cumulativeCount = 0;
        for (var bucket : countByBucket.entrySet()) {
            cumulativeCount += bucket.getValue();
            if (cumulativeCount >= targetRank) {
                return bucket.getKey();
            }
        }
        return countByBucket.lastKey();
    }

    private static Map<String, CommandTime> commandTimesBetween(Counters before, Counters after) {
        var commands = new HashMap<String, CommandTime>();
        after.timeByCommand().forEach((name, time) -> {
            var timeDelta = time.minus(before.timeByCommand().getOrDefault(name, CommandTime.NONE));
            if (timeDelta.callCount() > 0) {
                commands.put(name, timeDelta);
            }
        });
        return commands;
    }

    public boolean isKnown() {
        return !equals(UNKNOWN);
    }

    public double value(Metric metric) {
        return valueByMetric.getOrDefault(metric, 0.0);
    }

    /// The combined activity of this and `other`.
    public ActivityStats plus(ActivityStats other) {
        var sum = new EnumMap<Metric, Double>(Metric.class);
        for (var metric : Metric.values()) {
            sum.put(metric, metric.combineAcrossNodes(value(metric), other.value(metric)));
        }
        var mergedCommandTimes = new HashMap<>(timeByCommand);
        other.timeByCommand.forEach((name, time) -> mergedCommandTimes.merge(name, time, CommandTime::plus));
        return new ActivityStats(sum, mergedCommandTimes);
    }
}
