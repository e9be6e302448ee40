package io.redpoll.cli.console;

import io.redpoll.cli.activity.ActivityStats;
import io.redpoll.cli.activity.Metric;
import io.redpoll.cli.terminal.Json;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.node.ObjectNode;

/// Samples of all nodes in a ring buffer: when it is full, a new sample replaces the oldest one. Safe for any thread.
///
/// Each sample takes 48 bytes per node.
final class History {
    private static final Metric[] METRICS = Metric.values();

    private final long[] timesMs;
    private final Map<String, float[]> samplesByNode = new HashMap<>();
    private long sampleCount;

    History(int capacity) {
        timesMs = new long[capacity];
    }

    /// Keeps only the samples of these nodes.
    synchronized void retainNodes(Collection<String> nodes) {
        samplesByNode.keySet().retainAll(nodes);
    }

    synchronized void addSample(long timeMs, Map<String, ActivityStats> activities) {
        int place = (int) (sampleCount % timesMs.length);
        timesMs[place] = timeMs;
        sampleCount++;
        samplesByNode
                .values()
                .forEach(values -> Arrays.fill(values, place * METRICS.length, (place + 1) * METRICS.length, 0));
        activities.forEach((node, activity) -> {
            var values = samplesByNode.computeIfAbsent(node, id -> new float[timesMs.length * METRICS.length]);
            for (int i = 0; i < METRICS.length; i++) {
                values[place * METRICS.length + i] = (float) activity.value(METRICS[i]);
            }
        });
    }

    /// Returns the samples after the first `seenCount` ones, each combined across the given nodes. The JSON has an
    /// array for each metric, an array of the times in seconds, and `count`, the number of samples so far. A value
    /// is null if it is unknown for any of the nodes.
    synchronized ObjectNode samplesSince(long seenCount, Collection<String> nodes) {
        var json = Json.newObject().put("count", sampleCount);
        long first = Math.max(seenCount, sampleCount - timesMs.length);
        var times = json.putArray("time");
        for (long i = first; i < sampleCount; i++) {
            times.add(timesMs[(int) (i % timesMs.length)] / 1000);
        }
        var wanted =
                nodes.stream().map(samplesByNode::get).filter(Objects::nonNull).toList();
        for (int metric = 0; metric < METRICS.length; metric++) {
            var column = json.putArray(METRICS[metric].jsonName());
            for (long i = first; i < sampleCount; i++) {
                int place = (int) (i % timesMs.length) * METRICS.length + metric;
                double value = 0;
                for (var values : wanted) {
                    value = METRICS[metric].combine(value, values[place]);
                }
                if (Double.isNaN(value)) {
                    column.addNull();
                } else {
                    column.add(Math.round(value * 10) / 10.0);
                }
            }
        }
        return json;
    }
}
