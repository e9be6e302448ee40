package io.redpoll.node.introspection;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.MonitoringConfig;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.metrics.LatencyHistogram;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// INFO latencystats: the percentiles of the time that each command took, in microseconds.
public final class LatencyStatsSection implements InfoSection {
    private final Supplier<CommandTable> commandTable;
    private final Counters counters;
    private final Supplier<MonitoringConfig> monitoringConfig;

    /// @param commandTable supplies the command table, which is complete by the time INFO is called
    public LatencyStatsSection(
            Supplier<CommandTable> commandTable, Counters counters, Supplier<MonitoringConfig> monitoringConfig) {
        this.commandTable = commandTable;
        this.counters = counters;
        this.monitoringConfig = monitoringConfig;
    }

    @Override
    public String title() {
        return "Latencystats";
    }

    @Override
    public boolean isShownByDefault() {
        return false;
    }

    @Override
    public void writeFields(InfoLines to) {
        var config = monitoringConfig.get();
        if (!config.tracksCommandLatency()) {
            return;
        }
        var histogram = new LatencyHistogram();
        for (var command : commandTable.get().allCommands()) {
            histogram.clear();
            counters.collectLatencies(command.id(), histogram);
            if (histogram.totalCount() > 0) {
                to.addField("latency_percentiles_usec_" + command.name, formatPercentiles(histogram, config));
            }
        }
    }

    private static String formatPercentiles(LatencyHistogram histogram, MonitoringConfig config) {
        return config.latencyPercentiles().stream()
                .map(percent -> String.format(
                        Locale.ROOT, "p%s=%.3f", formatPercent(percent), histogram.percentileNs(percent) / 1000.0))
                .collect(Collectors.joining(","));
    }

    private static String formatPercent(double percent) {
        return percent == Math.rint(percent) ? Long.toString((long) percent) : Double.toString(percent);
    }
}
