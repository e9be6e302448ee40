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

    private final long[] sampleTimesMs;
    private final Map<String, float[]> samplesByNode = new HashMap<>();
    private long totalSampleCount;

    History(int capacity) {
        sampleTimesMs = new long[capacity];
    }

    /// Keeps only the samples of these nodes.
    synchronized void retainNodes(Collection<String> nodeIds) {
        samplesByNode.keySet().retainAll(nodeIds);
    }

    synchronized void addSample(long timeMs, Map<String, ActivityStats> activities) {
        int ringIndex = (int) (totalSampleCount % sampleTimesMs.length);
        sampleTimesMs[ringIndex] = timeMs;
        totalSampleCount++;
        samplesByNode
                .values()
                .forEach(
                        values -> Arrays.fill(values, ringIndex * METRICS.length, (ringIndex + 1) * METRICS.length, 0));
        activities.forEach((node, activity) -> {
            var values = samplesByNode.computeIfAbsent(node, id -> new float[sampleTimesMs.length * METRICS.length]);
            for (int i = 0; i < METRICS.length; i++) {
                values[ringIndex * METRICS.length + i] = (float) activity.value(METRICS[i]);
            }
        });
    }

    /// Returns the samples after the first `seenSampleCount` ones, each combined across the given nodes. The JSON
    /// has an array for each metric, an array of the times in seconds, and `count`, the number of samples so far.
    /// A value is null if it is unknown for any of the nodes.
    synchronized ObjectNode samplesSince(long seenSampleCount, Collection<String> nodeIds) {
        var json = Json.newObject().put("count", totalSampleCount);
        long firstSampleNumber = Math.max(seenSampleCount, totalSampleCount - sampleTimesMs.length);
        var times = json.putArray("time");
        for (long i = firstSampleNumber; i < totalSampleCount; i++) {
            times.add(sampleTimesMs[(int) (i % sampleTimesMs.length)] / 1000);
        }
        var selectedNodeSamples = nodeIds.stream()
                .map(samplesByNode::get)
                .filter(Objects::nonNull)
                .toList();
        for (int metric = 0; metric < METRICS.length; metric++) {
            var column = json.putArray(METRICS[metric].jsonName());
            for (long i = firstSampleNumber; i < totalSampleCount; i++) {
                int valueIndex = (int) (i % sampleTimesMs.length) * METRICS.length + metric;
                double value = 0;
                for (var values : selectedNodeSamples) {
                    value = METRICS[metric].combineAcrossNodes(value, values[valueIndex]);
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
