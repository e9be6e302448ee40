package io.redpoll.node.introspection;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.metrics.SlowCalls;
import java.util.Locale;
import java.util.function.Supplier;

/// INFO commandstats: how often each command ran, and how long it took.
public final class CommandStatsSection implements InfoSection {
    private final Supplier<CommandTable> commandTable;
    private final Counters counters;
    private final boolean showsSlowCalls;

    /// @param commandTable supplies the command table, which is complete by the time INFO is called
    public CommandStatsSection(Supplier<CommandTable> commandTable, Counters counters, Dialect dialect) {
        this.showsSlowCalls = dialect.has(Behavior.COMMAND_STATS_COUNT_SLOW_CALLS);
        this.commandTable = commandTable;
        this.counters = counters;
    }

    @Override
    public String title() {
        return "Commandstats";
    }

    @Override
    public boolean isShownByDefault() {
        return false;
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        for (var command : commandTable.get().allCommands()) {
            var totals = counters.sumForCommand(command.id());
            if (!totals.isEmpty()) {
                long totalUs = totals.totalNs() / 1000;
                double usPerCall = totals.calls() == 0 ? 0 : totals.totalNs() / 1000.0 / totals.calls();
                infoLines.addField(
                        "cmdstat_" + command.name,
                        String.format(
                                        Locale.ROOT,
                                        "calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
                                        totals.calls(),
                                        totalUs,
                                        usPerCall,
                                        totals.rejectedCalls(),
                                        totals.failedCalls())
                                + formatSlowCalls(counters.slowCallsOf(command.id())));
            }
        }
    }

    private String formatSlowCalls(SlowCalls slow) {
        if (!showsSlowCalls || slow.count() == 0) {
            return "";
        }
        return String.format(
                Locale.ROOT,
                ",slowlog_count=%d,slowlog_time_ms_sum=%.2f,slowlog_time_ms_max=%.2f",
                slow.count(),
                slow.totalMs(),
                slow.longestMs());
    }
}
