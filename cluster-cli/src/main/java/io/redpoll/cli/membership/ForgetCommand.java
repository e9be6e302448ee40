package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Approval;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.cli.terminal.TextTable;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Removes nodes that are down from the cluster map.
@Command(
        name = "forget",
        mixinStandardHelpOptions = true,
        description = {
            "Removes all nodes that are down from the cluster map, for instance after replicas were switched off.",
            "The nodes of a shard that has slots and no master stay: one of them may have the only copy of the data."
        },
        footer = {"", "Example:", "  cluster-cli forget --down 127.0.0.1:7000"})
public final class ForgetCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Option(names = "--down", required = true, description = "Forget the nodes that the sentinels consider down.")
    @SuppressWarnings("UnusedVariable") // so far, only nodes that are down can be removed
    private boolean forgetsDownNodes;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Mixin
    private Approval approval = new Approval();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public ForgetCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var sentinels = options.findSentinels(seedNode.address(), channels);
            var view = sentinels.viewWithoutStatuses();
            var nodesWithOnlyDataCopy = new ArrayList<NodeEntry>();
            var toForget = new ArrayList<NodeEntry>();
            for (var node : view.map().getNodesList()) {
                if (node.getFailing()) {
                    (mayHoldOnlyCopyOfData(view, node) ? nodesWithOnlyDataCopy : toForget).add(node);
                }
            }
            // Replicas must be removed before their master.
            toForget.sort(Comparator.comparing(node -> view.isMaster(node.getId())));
            if (!options.isJsonOutput()) {
                showPlan(view, nodesWithOnlyDataCopy, toForget);
            }
            if (!toForget.isEmpty() && !approval.confirm(terminal, "Forget these nodes?")) {
                return 1;
            }
            toForget.forEach(node -> sentinels.proposeOrThrow(
                    Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(node.getId()))));
            printResult(nodesWithOnlyDataCopy, toForget);
            return nodesWithOnlyDataCopy.isEmpty() ? 0 : 1;
        }
    }

    /// Whether the node may have the only copy of data: its shard has slots, and the master is down.
    private static boolean mayHoldOnlyCopyOfData(ClusterView view, NodeEntry node) {
        var shard = view.shardOf(node.getId());
        return shard != null
                && shard.getSlotsCount() > 0
                && view.node(shard.getMaster()).getFailing();
    }

    private void showPlan(ClusterView view, List<NodeEntry> nodesWithOnlyDataCopy, List<NodeEntry> toForget) {
        if (nodesWithOnlyDataCopy.isEmpty() && toForget.isEmpty()) {
            return;
        }
        var table = new TextTable("down", "id", "shard", "what happens");
        toForget.forEach(node -> table.addRow(
                HostAndPort.of(node).displayText(), node.getId(), shardName(view.shardOf(node.getId())), "can go"));
        nodesWithOnlyDataCopy.forEach(node -> table.addRow(
                HostAndPort.of(node).displayText(),
                node.getId(),
                shardName(view.shardOf(node.getId())),
                terminal.styled(Style.BAD, "stays: its shard has slots and no master")));
        table.print(terminal);
    }

    private static String shardName(@Nullable ShardEntry shard) {
        return shard == null ? "-" : shard.getName();
    }

    private void printResult(List<NodeEntry> nodesWithOnlyDataCopy, List<NodeEntry> forgotten) {
        if (options.isJsonOutput()) {
            var result = Json.newObject();
            var forgottenJson = result.putArray("forgotten");
            forgotten.forEach(node -> forgottenJson.add(HostAndPort.of(node).displayText()));
            var refusedJson = result.putArray("refused");
            nodesWithOnlyDataCopy.forEach(
                    node -> refusedJson.add(HostAndPort.of(node).displayText()));
            Json.print(terminal, result);
        } else if (!forgotten.isEmpty()) {
            terminal.printLine("%s forgotten: %s"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            String.join(
                                    " ",
                                    forgotten.stream()
                                            .map(node -> HostAndPort.of(node).displayText())
                                            .toList())));
        } else if (nodesWithOnlyDataCopy.isEmpty()) {
            terminal.printLine(terminal.styled(Style.GOOD, "[OK]") + " no node is down");
        }
    }
}
