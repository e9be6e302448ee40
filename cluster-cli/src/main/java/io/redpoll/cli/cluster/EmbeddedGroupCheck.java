package io.redpoll.cli.cluster;

import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.node.cluster.EmbeddedSentinel;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.SentinelEntry;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListSet;

/// Checks that the sentinels inside the nodes survive the loss of any one node, and that every node knows them.
public final class EmbeddedGroupCheck {
    private EmbeddedGroupCheck() {}

    /// What is still missing; empty if nothing is, or if the cluster has sentinel processes or fewer than three nodes.
    ///
    /// @param timeoutSeconds how long to wait for a node's answer
    public static List<String> findProblems(ClusterView view, RpcChannels channels, long timeoutSeconds) {
        var map = view.map();
        if (EmbeddedSentinel.needsMoreSentinels(map)) {
            return List.of("only %d of %d sentinels in the nodes %s joined"
                    .formatted(
                            map.getSentinelsCount(),
                            EmbeddedSentinel.FAULT_TOLERANT_GROUP_SIZE,
                            map.getSentinelsCount() == 1 ? "has" : "have"));
        }
        if (map.getNodesCount() < EmbeddedSentinel.FAULT_TOLERANT_GROUP_SIZE
                || map.getSentinelsList().stream().noneMatch(SentinelEntry::getInNode)) {
            return List.of();
        }
        var reachableNodes = map.getNodesList().stream()
                .filter(node -> view.status(node.getId()) != null)
                .toList();
        var problems = new ConcurrentSkipListSet<String>();
        Parallel.mapInParallel(reachableNodes, node -> {
            int knownSentinelCount = Sentinels.readMapOfNode(channels.connectAddressOf(node), channels, timeoutSeconds)
                    .getSentinelsCount();
            if (knownSentinelCount < Math.min(map.getSentinelsCount(), EmbeddedSentinel.FAULT_TOLERANT_GROUP_SIZE)) {
                problems.add("node %s knows only %d of %d sentinels"
                        .formatted(HostAndPort.of(node).displayText(), knownSentinelCount, map.getSentinelsCount()));
            }
            return true;
        });
        return List.copyOf(problems);
    }
}
