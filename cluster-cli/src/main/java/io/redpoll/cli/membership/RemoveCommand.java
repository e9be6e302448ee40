package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.slots.MoveOptions;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// Removes a node from its cluster.
@Command(
        name = "remove",
        mixinStandardHelpOptions = true,
        description = {
            "Removes a node from its cluster, without interrupting clients.",
            "A master hands its shard over to a replica first. The last node of a shard gives its slots to the other"
                    + " shards. Afterwards the node is empty and can be added again."
        },
        footer = {"", "Example:", "  cluster-cli remove 127.0.0.1:7006"})
public final class RemoveCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Parameters(paramLabel = "NODE", description = "HOST:PORT of the node, or the beginning of its ID.")
    private String nodeAddressOrId = "";

    @Mixin
    private MoveOptions options = new MoveOptions();

    public RemoveCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    public RemoveCommand(Terminal terminal, MoveOptions options, String nodeAddressOrId) {
        this(terminal);
        this.options = options;
        this.nodeAddressOrId = nodeAddressOrId;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.clusterOptions().credentials())) {
            var seed = AddressParser.isAddress(nodeAddressOrId) ? AddressParser.parse(nodeAddressOrId) : null;
            var sentinels = options.clusterOptions().findSentinels(seed, channels);
            var view = options.finishPendingMoves(terminal, sentinels);
            var leaving = view.findNode(nodeAddressOrId);
            var shard = view.shardOf(leaving.getId());
            boolean isLast = shard != null && shard.getReplicasCount() == 0;
            if (shard != null && isLast && shard.getSlotsCount() > 0) {
                var others = view.map().getShardsList().stream()
                        .filter(other -> !other.equals(shard))
                        .toList();
                if (others.isEmpty()) {
                    throw new OperatorException("it is the last node of the cluster");
                }
                if (!options.confirmAndRun(terminal, view, SlotPlan.drainShard(shard, others))) {
                    return 1;
                }
            }
            if (options.isDryRun()) {
                if (!options.clusterOptions().isJson()) {
                    showPlan(view, leaving, isLast);
                }
                return 0;
            }
            var membership = new Membership(options.clusterOptions().credentials(), channels, sentinels);
            printResult(
                    HostAndPort.of(leaving),
                    membership.removeNode(
                            view, leaving, options.clusterOptions().progressPrinter(terminal)));
            return 0;
        }
    }

    private void showPlan(ClusterView view, NodeEntry leaving, boolean isLast) {
        var address = HostAndPort.of(leaving);
        var shard = view.shardOf(leaving.getId());
        if (shard != null && isLast) {
            terminal.printLine("%s is the last node of %s, so the shard is removed."
                    .formatted(address.displayText(), shard.getName()));
        } else if (shard != null && view.isMaster(leaving.getId())) {
            terminal.printLine("%s hands %s over to a replica.".formatted(address.displayText(), shard.getName()));
        }
        if (shard != null && shard.getReplicasCount() == 1) {
            terminal.printLine("%s %s will have no replica."
                    .formatted(terminal.styled(Style.DOUBTFUL, "[WARN]"), shard.getName()));
        }
        terminal.printLine(address.displayText() + " leaves the cluster and deletes its data.");
    }

    private void printResult(HostAndPort address, @Nullable String resetError) {
        if (options.clusterOptions().isJson()) {
            Json.print(
                    terminal,
                    Json.newObject().put("removed", address.displayText()).put("reset", resetError == null));
            return;
        }
        terminal.printLine(
                "%s %s has left the cluster".formatted(terminal.styled(Style.GOOD, "[OK]"), address.displayText()));
        if (resetError != null) {
            terminal.printLine(
                    "%s it still has its data: %s".formatted(terminal.styled(Style.DOUBTFUL, "[WARN]"), resetError));
        }
    }
}
