package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterReadyWaiter;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Adds an empty node to a cluster.
@Command(
        name = "add",
        mixinStandardHelpOptions = true,
        description = {
            "Adds an empty node to a cluster.",
            "It becomes a replica, or the master of a new shard. To give this shard slots, use rebalance or reshard."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli add 127.0.0.1:7006",
            "  cluster-cli add 127.0.0.1:7007 --replica-of 127.0.0.1:7006"
        })
public final class AddCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Parameters(paramLabel = "HOST:PORT", description = "The node, running with cluster-enabled yes.")
    @SuppressWarnings("NullAway.Init") // set by picocli
    private HostAndPort newNodeAddress;

    @Option(
            names = "--replica-of",
            paramLabel = "NODE",
            description = "A node of the shard that it joins: HOST:PORT or the beginning of its ID.")
    private @Nullable String masterAddressOrId;

    @Option(
            names = "--to",
            paramLabel = "HOST:PORT",
            description = "A node of the cluster, if the new one knows no sentinels (default: "
                    + ClusterOptions.DEFAULT_NODE_HELP + ").")
    private @Nullable HostAndPort clusterSeed;

    @Option(names = "--dry-run", description = "Check the node, show the plan and change nothing.")
    private boolean isDryRun;

    @Mixin
    private ClusterReadyWaiter readyWaiter = new ClusterReadyWaiter();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public AddCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    /// @param masterAddressOrId a node of the shard that it joins; null for a new shard
    public AddCommand(
            Terminal terminal,
            ClusterOptions options,
            HostAndPort newNodeAddress,
            @Nullable String masterAddressOrId,
            boolean isDryRun) {
        this(terminal);
        this.options = options;
        this.newNodeAddress = newNodeAddress;
        this.masterAddressOrId = masterAddressOrId;
        this.isDryRun = isDryRun;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            boolean knowsSentinels =
                    new NewNodes(options.credentials(), channels).haveConfiguredSentinels(List.of(newNodeAddress));
            var sentinels = options.findSentinels(knowsSentinels ? newNodeAddress : clusterSeed, channels);
            var masterId = masterAddressOrId == null
                    ? null
                    : sentinels
                            .viewWithoutStatuses()
                            .requireShardOf(masterAddressOrId)
                            .getMaster();
            var membership = new Membership(options.credentials(), channels, sentinels);
            if (isDryRun) {
                var view = sentinels.viewWithoutStatuses();
                showPlan(
                        view,
                        membership
                                .identifyNewNode(view, newNodeAddress, masterId)
                                .getId(),
                        masterId);
                return 0;
            }
            var newNodeId = membership.addNode(newNodeAddress, masterId, readyWaiter);
            printResult(sentinels.viewWithoutStatuses(), newNodeId);
            return 0;
        }
    }

    private void showPlan(ClusterView view, String newNodeId, @Nullable String masterId) {
        if (options.isJsonOutput()) {
            Json.print(
                    terminal,
                    Json.newObject().put("id", newNodeId).put("role", masterId == null ? "master" : "replica"));
        } else if (masterId == null) {
            terminal.printLine(newNodeAddress.displayText()
                    + " becomes the master of a new shard. It has no slots until you rebalance.");
        } else {
            terminal.printLine("%s becomes a replica of %s in %s, and copies its data."
                    .formatted(
                            newNodeAddress.displayText(),
                            view.address(masterId).displayText(),
                            view.requireShardOf(masterId).getName()));
        }
    }

    private void printResult(ClusterView view, String newNodeId) {
        var shard = view.shardOf(newNodeId);
        var shardName = shard == null ? "" : shard.getName();
        boolean isMaster = view.isMaster(newNodeId);
        boolean hasSlots = shard != null && shard.getSlotsCount() > 0;
        if (options.isJsonOutput()) {
            Json.print(
                    terminal,
                    Json.newObject()
                            .put("id", newNodeId)
                            .put("shard", shardName)
                            .put("role", isMaster ? "master" : "replica"));
        } else {
            terminal.printLine("%s %s is %s"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            newNodeAddress.displayText(),
                            isMaster
                                    ? "the master of " + shardName
                                            + (hasSlots ? "" : ", without slots: cluster-cli rebalance gives it some")
                                    : "a replica of "
                                            + view.address(shard == null ? "" : shard.getMaster())
                                                    .displayText() + " in " + shardName));
        }
    }
}
