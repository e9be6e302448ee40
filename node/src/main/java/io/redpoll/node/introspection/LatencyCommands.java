package io.redpoll.node.introspection;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.LatencyEvents;
import io.redpoll.node.metrics.LatencyEvents.Sample;
import io.redpoll.node.metrics.LatencyHistogram;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/// LATENCY: shows the events that exceeded the latency threshold, and a latency histogram for each command.
public final class LatencyCommands implements Family {
    private static final int GRAPH_COLUMNS = 80;

    private final LatencyEvents latencyEvents;
    private final Counters counters;
    private final Clock clock;
    private final Supplier<CommandTable> commandTable;

    /// @param commandTable supplies the table of all commands
    public LatencyCommands(
            LatencyEvents latencyEvents, Counters counters, Clock clock, Supplier<CommandTable> commandTable) {
        this.latencyEvents = latencyEvents;
        this.counters = counters;
        this.clock = clock;
        this.commandTable = commandTable;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command latency = declareContainer("latency")
            .does("Commands about latency.")
            .since("2.8.13", "Depends on the subcommand.")
            .asContainer();

    final Command latencyLatest = runs("latency|latest", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Returns the latest and the longest event of each kind.")
            .since("2.8.13", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
            .by(this::latencyLatest);

    /// Replies with an array that has, for each kind of event, its name, the time and duration of the latest one, and
    /// the longest duration.
    void latencyLatest(Call call) {
        var allSeries = latencyEvents.allSeries();
        var reply = call.reply();
        reply.array(allSeries.size());
        for (var series : allSeries) {
            reply.array(4);
            reply.bulk(series.eventName());
            reply.integer(series.latestSample().timestampSeconds());
            reply.integer(series.latestSample().durationMs());
            reply.integer(series.allTimeMaxMs());
        }
    }

    final Command latencyHistory = runs("latency|history event", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Returns the events of one kind, the worst of each second.")
            .since("2.8.13", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
            .by(this::latencyHistory);

    /// Replies with an array of pairs: the time, and the duration in milliseconds.
    void latencyHistory(Call call) {
        var series = latencyEvents.findSeries(call.at(2).toString());
        List<Sample> samples = series == null ? List.of() : series.samples();
        var reply = call.reply();
        reply.array(samples.size());
        for (var sample : samples) {
            reply.array(2);
            reply.integer(sample.timestampSeconds());
            reply.integer(sample.durationMs());
        }
    }

    final Command latencyReset = runs("latency|reset [event [event ...]]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Deletes the events of some kinds, or of all.")
            .since("2.8.13", "O(1)")
            .tips("request_policy:all_nodes", "response_policy:agg_sum")
            .by(this::latencyReset);

    /// Replies with the number of kinds of events that were reset.
    void latencyReset(Call call) {
        int clearedSeriesCount = call.count() == 2 ? latencyEvents.clearAllSeries() : 0;
        for (int i = 2; i < call.count(); i++) {
            clearedSeriesCount += latencyEvents.clearSeries(call.at(i).toString());
        }
        call.reply().integer(clearedSeriesCount);
    }

    final Command latencyGraph = runs("latency|graph event", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Draws a chart of the events of one kind.")
            .since("2.8.13", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
            .by(this::latencyGraph);

    /// Replies with text; with an error if there is no such event.
    void latencyGraph(Call call) {
        var series = latencyEvents.findSeries(call.at(2).toString());
        if (series == null) {
            throw CommandException.error("No samples available for event '" + call.at(2) + "'");
        }
        var samples = series.samples();
        var graph = new StringBuilder(series.eventName())
                .append(" - high ")
                .append(samples.stream().mapToLong(Sample::durationMs).max().orElse(0))
                .append(" ms, low ")
                .append(samples.stream().mapToLong(Sample::durationMs).min().orElse(0))
                .append(" ms (all time high ")
                .append(series.allTimeMaxMs())
                .append(" ms)\n")
                .append("-".repeat(GRAPH_COLUMNS))
                .append('\n');
        Sparkline.draw(samples, clock.nowMs() / 1000, graph);
        call.reply().verbatim("txt", graph.toString());
    }

    final Command latencyDoctor = runs("latency|doctor", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Explains the recorded events, and gives advice.")
            .since("2.8.13", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
            .by(this::latencyDoctor);

    /// Replies with text.
    void latencyDoctor(Call call) {
        call.reply().verbatim("txt", LatencyDoctor.report(latencyEvents, clock.nowMs() / 1000));
    }

    final Command latencyHistogram = runs("latency|histogram [command [command ...]]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Returns histograms of the duration of commands.")
            .since("7.0.0", "O(N) where N is the number of commands with times")
            .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
            .by(this::latencyHistogram);

    /// Replies with a map that has, for each command that has run, its number of calls and how many of them took at
    /// most 1, 2, 4, 8… microseconds. Unknown command names are skipped; a container command stands for all its
    /// subcommands.
    void latencyHistogram(Call call) {
        var table = commandTable.get();
        Set<Command> requestedCommands = new LinkedHashSet<>();
        if (call.count() == 2) {
            requestedCommands.addAll(table.allCommands());
        }
        for (int i = 2; i < call.count(); i++) {
            var command = table.find(call.at(i).toString());
            if (command != null) {
                requestedCommands.add(command);
                requestedCommands.addAll(command.subcommands());
            }
        }
        var reply = call.reply();
        int replyStart = reply.size();
        int histogramCount = 0;
        var histogram = new LatencyHistogram();
        for (var command : requestedCommands) {
            histogram.clear();
            counters.collectLatencies(command.id(), histogram);
            if (histogram.totalCount() > 0) {
                reply.bulk(command.name);
                replyHistogram(histogram, call);
                histogramCount++;
            }
        }
        reply.insertMapHeader(replyStart, histogramCount);
    }

    private static void replyHistogram(LatencyHistogram histogram, Call call) {
        var reply = call.reply();
        var bucketLimitsAndCounts = new ArrayList<Long>();
        histogram.forEachCumulativeBucket((us, count) -> {
            bucketLimitsAndCounts.add(us);
            bucketLimitsAndCounts.add(count);
        });
        reply.map(2);
        reply.bulk("calls");
        reply.integer(histogram.totalCount());
        reply.bulk("histogram_usec");
        reply.map(bucketLimitsAndCounts.size() / 2);
        bucketLimitsAndCounts.forEach(reply::integer);
    }

    final Command latencyHelp = runs("latency|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("2.8.13", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
