package io.redpoll.cli.activity;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.cli.terminal.TextTable;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.NodeEntry;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

/// A live table of what each node is doing.
@Command(
        name = "top",
        mixinStandardHelpOptions = true,
        description = {
            "Shows what each node is doing, until Ctrl-C.",
            "Writes one table and ends if the output is not a terminal, or with --json."
        },
        footer = {"", "Example:", "  cluster-cli top 127.0.0.1:7000"})
public final class TopCommand implements Callable<Integer> {
    /// After this time, a table is shown without a node or sentinel that does not answer.
    private static final long TIMEOUT_SECONDS = 2;

    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Option(names = "--interval", paramLabel = "SECONDS", description = "Time between two tables (default: 2).")
    private int intervalSeconds = 2;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public TopCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials());
                var reader = new ActivityReader(options.credentials())) {
            var sentinels = options.findSentinels(seedNode.address(), channels)
                    .withCredentials(options.credentials(), channels, TIMEOUT_SECONDS);
            reader.readActivityByNode(readView(sentinels, channels));
            boolean keepsRefreshing = terminal.isInteractive() && !options.isJsonOutput();
            do {
                Pause.sleep(Duration.ofSeconds(Math.max(1, intervalSeconds)));
                try {
                    showActivity(readView(sentinels, channels), reader);
                } catch (OperatorException e) {
                    if (!keepsRefreshing) {
                        throw e;
                    }
                    terminal.printError(String.valueOf(e.getMessage()));
                }
            } while (keepsRefreshing);
            return 0;
        }
    }

    private static ClusterView readView(Sentinels sentinels, RpcChannels channels) {
        return ClusterView.fetch(sentinels.readLatestMap(), channels, TIMEOUT_SECONDS);
    }

    private void showActivity(ClusterView view, ActivityReader reader) {
        var activities = reader.readActivityByNode(view);
        if (options.isJsonOutput()) {
            Json.print(terminal, toJson(view, activities));
        } else {
            printTable(view, activities);
        }
    }

    private void printTable(ClusterView view, Map<String, ActivityStats> activities) {
        terminal.clearScreen();
        var table = new TextTable(
                "node",
                "role",
                ">ops/s",
                ">p50 µs",
                ">p99 µs",
                ">memory MB",
                ">in kB/s",
                ">out kB/s",
                ">clients",
                ">cpu %");
        var clusterTotal = ActivityStats.NONE;
        for (var node : view.map().getNodesList()) {
            var activity = activities.get(node.getId());
            if (activity == null) {
                table.addRow(
                        HostAndPort.of(node).displayText(),
                        terminal.styled(Style.BAD, "down"),
                        "",
                        "",
                        "",
                        "",
                        "",
                        "",
                        "",
                        "");
            } else {
                table.addRow(rowCells(HostAndPort.of(node).displayText(), role(view, node), activity));
                clusterTotal = clusterTotal.plus(activity);
            }
        }
        table.addRow(rowCells("all", "", clusterTotal));
        table.print(terminal);
    }

    private static Object[] rowCells(String nodeLabel, String role, ActivityStats activity) {
        return new Object[] {
            nodeLabel,
            role,
            formatMetric(activity, Metric.OPERATIONS, 1),
            formatMetric(activity, Metric.P50, 1),
            formatMetric(activity, Metric.P99, 1),
            formatMetric(activity, Metric.MEMORY, 1e6),
            formatMetric(activity, Metric.NETWORK_IN, 1e3),
            formatMetric(activity, Metric.NETWORK_OUT, 1e3),
            formatMetric(activity, Metric.CLIENTS, 1),
            formatMetric(activity, Metric.PROCESSOR, 1)
        };
    }

    private static String formatMetric(ActivityStats activity, Metric metric, double divisor) {
        double value = activity.value(metric);
        return Double.isNaN(value) ? "–" : Terminal.formatNumber(Math.round(value / divisor));
    }

    private static String role(ClusterView view, NodeEntry node) {
        return view.isMaster(node.getId()) ? "master" : "replica";
    }

    private static ObjectNode toJson(ClusterView view, Map<String, ActivityStats> activities) {
        var root = Json.newObject();
        var nodes = root.putArray("nodes");
        for (var node : view.map().getNodesList()) {
            var entry = nodes.addObject()
                    .put("address", HostAndPort.of(node).displayText())
                    .put("role", role(view, node));
            var activity = activities.get(node.getId());
            entry.put("answers", activity != null && activity.isKnown());
            if (activity != null && activity.isKnown()) {
                for (var metric : Metric.values()) {
                    entry.put(metric.jsonName(), Math.round(activity.value(metric)));
                }
            }
        }
        return root;
    }
}
