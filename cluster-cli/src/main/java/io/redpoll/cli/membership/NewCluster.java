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
        var nodes = identifyNodes(addresses, newNodes);
        boolean knowSentinels = newNodes.haveConfiguredSentinels(addresses);
        var layout = Layout.of(List.copyOf(nodes.keySet()), replicasPerMaster);
        if (!options.isJson()) {
            showLayout(terminal, layout);
        }
        if (!approval.confirm(terminal, "Create this cluster?")) {
            return null;
        }
        var first = nodes.firstEntry().getValue();
        var sentinels = knowSentinels
                ? options.findSentinels(addresses.getFirst(), channels)
                : new Sentinels(List.of(newNodes.startFirstSentinel(first)), options.credentials(), channels);
        var reply = sentinels.propose(
                Proposal.newBuilder()
                        .setCreate(createClusterProposal(layout, nodes))
                        .build(),
                timeoutSeconds);
        if (!reply.getAccepted()) {
            throw new OperatorException("the sentinels refused: " + reply.getReason());
        }
        if (!knowSentinels) {
            newNodes.introduceToCluster(first, nodes.values().stream().skip(1).toList(), reply.getMap());
        }
        return readyWaiter.awaitReady(sentinels::readMap, channels, options.progressPrinter(terminal));
    }

    /// Asks every node for its identity, and refuses nodes that cannot be part of a new cluster.
    private static SequencedMap<HostAndPort, NodeEntry> identifyNodes(List<HostAndPort> addresses, NewNodes newNodes) {
        if (new HashSet<>(addresses).size() < addresses.size()) {
            throw new OperatorException("a node is named twice");
        }
        var nodes = new LinkedHashMap<HostAndPort, NodeEntry>();
        var entries = Parallel.askAll(addresses, newNodes::identify);
        for (int i = 0; i < addresses.size(); i++) {
            nodes.put(addresses.get(i), entries.get(i));
        }
        if (nodes.values().stream().map(NodeEntry::getId).distinct().count() < nodes.size()) {
            throw new OperatorException("two of these addresses are the same node");
        }
        return nodes;
    }

    private static void showLayout(Terminal terminal, Layout layout) {
        var table = new TextTable("shard", "master", "slots", ">count", "replicas");
        for (int shard = 0; shard < layout.shards().size(); shard++) {
            var part = layout.shards().get(shard);
            var slots = List.of(part.slots());
            table.addRow(
                    "shard-" + (shard + 1),
                    part.master().displayText(),
                    SlotRanges.format(slots),
                    SlotRanges.countSlots(slots),
                    joinAddresses(part.replicas()));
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

    private static CreateCluster createClusterProposal(Layout layout, Map<HostAndPort, NodeEntry> nodes) {
        var creation = CreateCluster.newBuilder();
        for (var part : layout.shards()) {
            var shard =
                    NewShard.newBuilder().setMaster(nodes.get(part.master())).addSlots(part.slots());
            part.replicas().forEach(replica -> shard.addReplicas(nodes.get(replica)));
            creation.addShards(shard);
        }
        return creation.build();
    }
}
