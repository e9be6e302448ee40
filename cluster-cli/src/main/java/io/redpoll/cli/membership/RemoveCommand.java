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
    private MoveOptions moveOptions = new MoveOptions();

    public RemoveCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    public RemoveCommand(Terminal terminal, MoveOptions moveOptions, String nodeAddressOrId) {
        this(terminal);
        this.moveOptions = moveOptions;
        this.nodeAddressOrId = nodeAddressOrId;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(moveOptions.clusterOptions().credentials())) {
            var seed = AddressParser.isAddress(nodeAddressOrId) ? AddressParser.parse(nodeAddressOrId) : null;
            var sentinels = moveOptions.clusterOptions().findSentinels(seed, channels);
            var view = moveOptions.finishPendingMoves(terminal, sentinels);
            var leavingNode = view.findNode(nodeAddressOrId);
            var shard = view.shardOf(leavingNode.getId());
            boolean isLastNodeOfShard = shard != null && shard.getReplicasCount() == 0;
            if (shard != null && isLastNodeOfShard && shard.getSlotsCount() > 0) {
                var otherShards = view.map().getShardsList().stream()
                        .filter(other -> !other.equals(shard))
                        .toList();
                if (otherShards.isEmpty()) {
                    throw new OperatorException("it is the last node of the cluster");
                }
                if (!moveOptions.confirmAndRun(terminal, view, SlotPlan.drainShard(shard, otherShards))) {
                    return 1;
                }
            }
            if (moveOptions.isDryRun()) {
                if (!moveOptions.clusterOptions().isJsonOutput()) {
                    showPlan(view, leavingNode, isLastNodeOfShard);
                }
                return 0;
            }
            var membership = new Membership(moveOptions.clusterOptions().credentials(), channels, sentinels);
            printResult(
                    HostAndPort.of(leavingNode),
                    membership.removeNode(
                            view, leavingNode, moveOptions.clusterOptions().progressPrinter(terminal)));
            return 0;
        }
    }

    private void showPlan(ClusterView view, NodeEntry leavingNode, boolean isLastNodeOfShard) {
        var address = HostAndPort.of(leavingNode);
        var shard = view.shardOf(leavingNode.getId());
        if (shard != null && isLastNodeOfShard) {
            terminal.printLine("%s is the last node of %s, so the shard is removed."
                    .formatted(address.displayText(), shard.getName()));
        } else if (shard != null && view.isMaster(leavingNode.getId())) {
            terminal.printLine("%s hands %s over to a replica.".formatted(address.displayText(), shard.getName()));
        }
        if (shard != null && shard.getReplicasCount() == 1) {
            terminal.printLine("%s %s will have no replica."
                    .formatted(terminal.styled(Style.DOUBTFUL, "[WARN]"), shard.getName()));
        }
        terminal.printLine(address.displayText() + " leaves the cluster and deletes its data.");
    }

    private void printResult(HostAndPort address, @Nullable String resetError) {
        if (moveOptions.clusterOptions().isJsonOutput()) {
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
