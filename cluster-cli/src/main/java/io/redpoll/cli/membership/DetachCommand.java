package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterReadyWaiter;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.node.cluster.EmbeddedSentinel;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// Replaces sentinel processes by sentinels inside the nodes of a cluster.
@Command(
        name = "detach",
        mixinStandardHelpOptions = true,
        description = {
            "Replaces sentinel processes by sentinels inside the nodes of the cluster.",
            "The processes can be stopped afterwards."
        })
public final class DetachCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Mixin
    private ClusterReadyWaiter readyWaiter = new ClusterReadyWaiter();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public DetachCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var sentinels = options.findSentinels(seedNode.address(), channels);
            var group = new SentinelGroup(channels, readyWaiter.startDeadline());
            var map = SentinelGroup.requireCluster(sentinels.readMap());
            var members = group.readMembers(map);
            var report = new AttachmentReport(terminal, options);

            var newNodes = new NewNodes(options.credentials(), channels);
            var embeddedSentinels = new ArrayList<HostAndPort>();
            for (var node : chooseNodesToRunSentinels(map)) {
                report.showProgress("node " + HostAndPort.of(node).displayText() + " starts a sentinel");
                var sentinel = newNodes.startSentinelOn(node, members);
                embeddedSentinels.add(sentinel);
                group.awaitMembers(List.of(sentinel), sentinels::readMap);
                report.addResult(
                        sentinel, "runs inside node " + HostAndPort.of(node).displayText());
            }
            report.showProgress("the sentinel processes leave the group");
            group.removeAllMembersExcept(embeddedSentinels);
            var updatedMap = new Sentinels(embeddedSentinels, options.credentials(), channels).readMap();
            group.awaitNodesHaveMap(updatedMap);
            releaseFormerSentinels(members, embeddedSentinels, group, group.readMembers(updatedMap), report);
            report.print(
                    embeddedSentinels, "Remove cluster-sentinels from the configuration of the nodes, if it is there.");
            return 0;
        }
    }

    /// The nodes that should run the sentinels. Only nodes that are up are chosen, and those that already run a
    /// sentinel come first.
    private static List<NodeEntry> chooseNodesToRunSentinels(ClusterMap map) {
        var sentinelIds =
                map.getSentinelsList().stream().map(SentinelEntry::getId).toList();
        var healthyNodes =
                map.getNodesList().stream().filter(node -> !node.getFailing()).toList();
        return Stream.concat(
                        healthyNodes.stream().filter(node -> sentinelIds.contains(node.getId())),
                        healthyNodes.stream().filter(node -> !sentinelIds.contains(node.getId())))
                .limit(EmbeddedSentinel.sentinelCountFor(map.getNodesCount()))
                .toList();
    }

    private static void releaseFormerSentinels(
            List<GroupPeer> formerMembers,
            List<HostAndPort> keptSentinels,
            SentinelGroup group,
            List<GroupPeer> currentMembers,
            AttachmentReport report) {
        for (var peer : formerMembers) {
            var sentinelAddress = SentinelGroup.address(peer);
            if (keptSentinels.contains(sentinelAddress)) {
                continue;
            }
            if (group.readGroupMembership(sentinelAddress) == null) {
                report.addResult(sentinelAddress, "does not answer: remove its directory before you start it again");
            } else {
                var refusal =
                        group.releaseFromGroup(sentinelAddress, currentMembers).getRefusal();
                report.addResult(sentinelAddress, refusal.isEmpty() ? "has left: you can stop the process" : refusal);
            }
        }
    }
}
