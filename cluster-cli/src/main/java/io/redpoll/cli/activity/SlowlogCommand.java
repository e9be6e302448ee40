package io.redpoll.cli.activity;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.TextTable;
import java.time.Instant;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Shows the slow commands of all nodes in one list.
@Command(
        name = "slowlog",
        mixinStandardHelpOptions = true,
        description = "Shows the latest slow commands of all nodes.",
        footer = {"", "Example:", "  cluster-cli slowlog --count 50 127.0.0.1:7000"})
public final class SlowlogCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Option(names = "--count", paramLabel = "N", description = "How many (default: 20).")
    private int entriesMax = 20;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public SlowlogCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var view = ClusterView.fetch(options.readMap(seedNode.address(), channels), channels);
            var slowLog = CommandLog.readFromAllNodes(view, options.credentials(), entriesMax, CommandLog.Reason.SLOW);
            if (options.isJsonOutput()) {
                Json.print(terminal, slowLog.toJson());
            } else {
                var table = new TextTable("time", "node", ">ms", "client", "command");
                slowLog.entries()
                        .forEach(entry -> table.addRow(
                                Instant.ofEpochSecond(entry.unixTimeSeconds()),
                                entry.node().displayText(),
                                "%.1f".formatted(entry.durationUsOrBytes() / 1e3),
                                entry.clientAddress(),
                                entry.command()));
                table.print(terminal);
                slowLog.unresponsiveNodes().printWarning(terminal);
            }
            return 0;
        }
    }
}
