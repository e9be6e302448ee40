package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterReadyWaiter;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Approval;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.cli.terminal.TextTable;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Creates a cluster from empty nodes: chooses their roles, proposes the map to the sentinels, and waits until the
/// nodes are ready.
public final class NewCluster {
    @Option(
            names = {"--replicas", "--cluster-replicas"},
            paramLabel = "N",
            description = "Replicas of each master (default: ${DEFAULT-VALUE}).")
    private int replicasPerMaster = 0;

    @Mixin
    private Approval approval = new Approval();

    @Mixin
    private ClusterReadyWaiter readyWaiter = new ClusterReadyWaiter();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public ClusterOptions options() {
        return options;
    }

    public Approval approval() {
        return approval;
    }

    public ClusterReadyWaiter readyWaiter() {
        return readyWaiter;
    }

    /// Creates the cluster and waits until it is ready.
    ///
    /// @return null if the operator answered no
    @Nullable
    public ClusterView create(Terminal terminal, List<HostAndPort> addresses, RpcChannels channels) {
        int timeoutSeconds = Math.max(NewNodes.JOIN_TIMEOUT_SECONDS, readyWaiter.timeoutSeconds());
        var newNodes = new NewNodes(options.credentials(), channels, timeoutSeconds);
        var nodeByAddress = identifyNodes(addresses, newNodes);
        boolean haveConfiguredSentinels = newNodes.haveConfiguredSentinels(addresses);
        var layout = Layout.of(List.copyOf(nodeByAddress.keySet()), replicasPerMaster);
        if (!options.isJsonOutput()) {
            showLayout(terminal, layout);
        }
        if (!approval.confirm(terminal, "Create this cluster?")) {
            return null;
        }
        var firstNode = nodeByAddress.firstEntry().getValue();
        var sentinels = haveConfiguredSentinels
                ? options.findSentinels(addresses.getFirst(), channels)
                : new Sentinels(List.of(newNodes.startFirstSentinel(firstNode)), options.credentials(), channels);
        var reply = sentinels.propose(
                Proposal.newBuilder()
                        .setCreate(createClusterProposal(layout, nodeByAddress))
                        .build(),
                timeoutSeconds);
        if (!reply.getAccepted()) {
            throw new OperatorException("the sentinels refused: " + reply.getReason());
        }
        if (!haveConfiguredSentinels) {
            newNodes.introduceToCluster(
                    firstNode, nodeByAddress.values().stream().skip(1).toList(), reply.getMap());
        }
        return readyWaiter.awaitReady(sentinels::readMap, channels, options.progressPrinter(terminal));
    }

    /// Asks every node for its identity, and refuses nodes that cannot be part of a new cluster.
    private static SequencedMap<HostAndPort, NodeEntry> identifyNodes(List<HostAndPort> addresses, NewNodes newNodes) {
        if (new HashSet<>(addresses).size() < addresses.size()) {
            throw new OperatorException("a node is named twice");
        }
        var nodeByAddress = new LinkedHashMap<HostAndPort, NodeEntry>();
        var entries = Parallel.mapInParallel(addresses, newNodes::validateAndDescribeNode);
        for (int i = 0; i < addresses.size(); i++) {
            nodeByAddress.put(addresses.get(i), entries.get(i));
        }
        if (nodeByAddress.values().stream().map(NodeEntry::getId).distinct().count() < nodeByAddress.size()) {
            throw new OperatorException("two of these addresses are the same node");
        }
        return nodeByAddress;
    }

    private static void showLayout(Terminal terminal, Layout layout) {
        var table = new TextTable("shard", "master", "slots", ">count", "replicas");
        for (int shard = 0; shard < layout.shards().size(); shard++) {
            var plannedShard = layout.shards().get(shard);
            var slots = List.of(plannedShard.slots());
            table.addRow(
                    "shard-" + (shard + 1),
                    plannedShard.master().displayText(),
                    SlotRanges.format(slots),
                    SlotRanges.countSlots(slots),
                    joinAddresses(plannedShard.replicas()));
        }
        table.print(terminal);
        if (layout.countReplicasSharingHosts() > 0) {
            terminal.printLine(terminal.styled(Style.DOUBTFUL, "[WARN]")
                    + " some replicas are on the host of their master: a failure of the host takes both");
        }
    }

    private static String joinAddresses(List<HostAndPort> addresses) {
        return String.join(" ", addresses.stream().map(HostAndPort::displayText).toList());
    }

    private static CreateCluster createClusterProposal(Layout layout, Map<HostAndPort, NodeEntry> nodeByAddress) {
        var request = CreateCluster.newBuilder();
        for (var plannedShard : layout.shards()) {
            var shard = NewShard.newBuilder()
                    .setMaster(nodeByAddress.get(plannedShard.master()))
                    .addSlots(plannedShard.slots());
            plannedShard.replicas().forEach(replica -> shard.addReplicas(nodeByAddress.get(replica)));
            request.addShards(shard);
        }
        return request.build();
    }
}
