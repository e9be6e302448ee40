package io.redpoll.node.introspection;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.redpoll.platform.process.MeasuredHeap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;

/// The metrics of one scrape, collected one by one.
///
/// A name that ends in `_total` is a counter, any other a gauge.
public final class Scrape {
    private static final String COUNTER_SUFFIX = "_total";

    /// The heap that a value needs later, in its snapshot.
    private static final long SNAPSHOT_HEAP_BYTES_PER_VALUE = 128;

    private record Metric(String help, Map<Labels, Double> valuesByLabels) {}

    private final Map<String, Metric> metricsByName = new LinkedHashMap<>();
    private int valueCount;

    /// Adds a value. If several values have the same labels, the last one counts.
    ///
    /// @param labelNamesAndValues names and values, alternating
    /// @throws UncheckedIOException if the heap is too full
    public void addSample(String name, String help, double value, String... labelNamesAndValues) {
        requireFreeHeap(++valueCount * SNAPSHOT_HEAP_BYTES_PER_VALUE);
        metricsByName
                .computeIfAbsent(name, metricName -> new Metric(help, new LinkedHashMap<>()))
                .valuesByLabels
                .put(Labels.of(labelNamesAndValues), value);
    }

    /// Like [#addSample(String, String, double, String...)], for an integer. Prometheus has only floating-point
    /// values.
    public void addSample(String name, String help, long value, String... labelNamesAndValues) {
        addSample(name, help, (double) value, labelNamesAndValues);
    }

    /// Like [#addSample(String, String, double, String...)], 1 for true.
    public void addSample(String name, String help, boolean value, String... labelNamesAndValues) {
        addSample(name, help, value ? 1L : 0L, labelNamesAndValues);
    }

    /// Clients control the number of values, and nobody is charged for a scrape.
    static void requireFreeHeap(long bytes) {
        if (!MeasuredHeap.hasRoomForTemporaryBytes(bytes)) {
            throw new UncheckedIOException(new IOException("the heap is too full: raise the memory limit or -Xmx"));
        }
    }

    /// All metrics that were added.
    public MetricSnapshots toMetricSnapshots() {
        var snapshots = MetricSnapshots.builder();
        metricsByName.forEach((name, metric) -> snapshots.metricSnapshot(toSnapshot(name, metric)));
        return snapshots.build();
    }

    private static MetricSnapshot toSnapshot(String name, Metric metric) {
        if (name.endsWith(COUNTER_SUFFIX)) {
            var counter = CounterSnapshot.builder()
                    .name(name.substring(0, name.length() - COUNTER_SUFFIX.length()))
                    .help(metric.help);
            metric.valuesByLabels.forEach((labels, value) -> counter.dataPoint(CounterDataPointSnapshot.builder()
                    .labels(labels)
                    .value(value)
                    .build()));
            return counter.build();
        }
        var points = metric.valuesByLabels.entrySet().stream()
                .map(point -> GaugeDataPointSnapshot.builder()
                        .labels(point.getKey())
                        .value(point.getValue())
                        .build())
                .toList();
        return new GaugeSnapshot(new MetricMetadata(name, metric.help), points);
    }
}
