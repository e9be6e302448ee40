package io.redpoll.cli.status;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.cli.terminal.TextTable;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.node.ObjectNode;

/// One line for each node: its role, its state, and the position of its journal.
@Command(
        name = "nodes",
        mixinStandardHelpOptions = true,
        description = "Shows the nodes of a cluster: role, state, keys, replication.",
        footer = {
            "",
            "`lag` is how many bytes of the journal a replica has not received yet.",
            "",
            "Example:",
            "  cluster-cli nodes 127.0.0.1:7000"
        })
public final class NodesCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public NodesCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var view = ClusterView.fetch(options.readMap(seedNode.address(), channels), channels);
            if (options.isJsonOutput()) {
                Json.print(terminal, toJson(view));
            } else {
                printTable(view);
            }
            return view.errorByUnresponsiveNodeId().isEmpty() ? 0 : 1;
        }
    }

    private void printTable(ClusterView view) {
        var table = new TextTable("id", "address", "shard", "role", "state", ">keys", ">offset", ">lag");
        for (var shard : view.map().getShardsList()) {
            ClusterView.memberIds(shard).forEach(id -> table.addRow(rowCells(view, new Line(view, view.node(id)))));
        }
        for (var node : view.map().getNodesList()) {
            if (view.shardOf(node.getId()) == null) {
                table.addRow(rowCells(view, new Line(view, node)));
            }
        }
        table.print(terminal);
    }

    private Object[] rowCells(ClusterView view, Line nodeRow) {
        var status = view.status(nodeRow.node.getId());
        return new Object[] {
            nodeRow.node.getId(),
            HostAndPort.of(nodeRow.node).displayText(),
            nodeRow.shardName(),
            nodeRow.role(),
            terminal.styled(nodeRow.stateStyle(), nodeRow.stateText()),
            status == null ? "?" : Terminal.formatNumber(status.getKeys()),
            status == null ? "?" : status.getPosition().getOffset(),
            nodeRow.lagBytes() < 0 ? "" : Terminal.formatNumber(nodeRow.lagBytes())
        };
    }

    /// The facts about one node.
    private record Line(ClusterView view, NodeEntry node) {
        String shardName() {
            var shard = view.shardOf(node.getId());
            return shard == null ? "-" : shard.getName();
        }

        boolean isMaster() {
            var shard = view.shardOf(node.getId());
            return shard != null && shard.getMaster().equals(node.getId());
        }

        String role() {
            return isMaster() ? "master" : "replica";
        }

        boolean isHealthy() {
            return stateText().equals("leads") || stateText().equals("follows");
        }

        /// Whether the node is a connected replica, but so far behind that many writes would be lost if it replaced its
        /// master now.
        boolean isLagging() {
            return lagBytes() > NodeAlerts.REPLICA_LAG_BYTES_MAX;
        }

        Style stateStyle() {
            return !isHealthy() ? Style.BAD : isLagging() ? Style.DOUBTFUL : Style.GOOD;
        }

        String stateText() {
            var status = view.status(node.getId());
            if (status == null) {
                return "no answer: " + view.errorByUnresponsiveNodeId().get(node.getId());
            }
            if (isMaster() && status.getCutOff()) {
                return "accepts no writes";
            }
            if (isMaster()) {
                return status.getRole() == Role.MASTER ? "leads" : "does not lead";
            }
            if (status.getRole() == Role.MASTER) {
                return "leads, but the map says replica";
            }
            return status.getLinkUp() ? "follows" : "not linked to its master";
        }

        /// Bytes behind the master; −1 if unknown or not applicable.
        long lagBytes() {
            var shard = view.shardOf(node.getId());
            var status = view.status(node.getId());
            var masterStatus = shard == null ? null : view.status(shard.getMaster());
            if (isMaster() || status == null || masterStatus == null) {
                return -1;
            }
            return Math.max(
                    0,
                    masterStatus.getPosition().getOffset()
                            - status.getPosition().getOffset());
        }
    }

    public static ObjectNode toJson(ClusterView view) {
        var root = Json.newObject().put("version", view.map().getVersion());
        var nodes = root.putArray("nodes");
        for (var node : view.map().getNodesList()) {
            var nodeRow = new Line(view, node);
            var nodeJson = nodes.addObject()
                    .put("id", node.getId())
                    .put("address", HostAndPort.of(node).displayText())
                    .put("shard", nodeRow.shardName())
                    .put("role", nodeRow.role())
                    .put("ok", nodeRow.isHealthy())
                    .put("state", nodeRow.stateText());
            var status = view.status(node.getId());
            if (status != null) {
                nodeJson.put("keys", status.getKeys())
                        .put("epoch", status.getPosition().getEpoch())
                        .put("offset", status.getPosition().getOffset())
                        .put("durableOffset", status.getDurableOffset())
                        .put("promisedEpoch", status.getPromisedEpoch());
            }
            if (nodeRow.lagBytes() >= 0) {
                nodeJson.put("lag", nodeRow.lagBytes()).put("late", nodeRow.isLagging());
            }
        }
        return root;
    }
}
