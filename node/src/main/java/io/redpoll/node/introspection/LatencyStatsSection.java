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
    private final Supplier<CommandTable> table;
    private final Counters counters;
    private final Supplier<MonitoringConfig> settings;

    /// @param table supplies the command table, which is complete by the time INFO is called
    public LatencyStatsSection(Supplier<CommandTable> table, Counters counters, Supplier<MonitoringConfig> settings) {
        this.table = table;
        this.counters = counters;
        this.settings = settings;
    }

    @Override
    public String title() {
        return "Latencystats";
    }

    @Override
    public boolean isDefault() {
        return false;
    }

    @Override
    public void write(InfoLines to) {
        var config = settings.get();
        if (!config.tracksLatency()) {
            return;
        }
        var latency = new LatencyHistogram();
        for (var command : table.get().allCommands()) {
            latency.clear();
            counters.collectLatencies(command.id(), latency);
            if (latency.totalCount() > 0) {
                to.line("latency_percentiles_usec_" + command.name, percentiles(latency, config));
            }
        }
    }

    private static String percentiles(LatencyHistogram latency, MonitoringConfig config) {
        return config.latencyPercentiles().stream()
                .map(percent -> String.format(
                        Locale.ROOT, "p%s=%.3f", shortest(percent), latency.percentileNs(percent) / 1000.0))
                .collect(Collectors.joining(","));
    }

    private static String shortest(double percent) {
        return percent == Math.rint(percent) ? Long.toString((long) percent) : Double.toString(percent);
    }
}
