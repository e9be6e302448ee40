package io.redpoll.sentinel.control;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.config.NewClusterSize;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Distributes new nodes over the shards of a new cluster.
///
/// A node that names its shard (`cluster-shard`) belongs to it. Nodes that name none fill the free places, if possible
/// on another host than the rest of the shard. The first node of a shard, by address, becomes its master, so the same
/// nodes always result in the same cluster.
final class NewShards {
    private static final int REPORTED_SHARDS_MAX = 10;

    private final NewClusterSize clusterSize;
    private final List<List<NodeEntry>> nodesByShard;

    NewShards(NewClusterSize clusterSize, List<NodeEntry> nodes) {
        this.clusterSize = clusterSize;
        nodesByShard = IntStream.range(0, clusterSize.shardCount())
                .<List<NodeEntry>>mapToObj(shard -> new ArrayList<>())
                .toList();
        var unassignedNodes = new ArrayList<NodeEntry>();
        nodes.stream()
                .sorted(Comparator.comparing(NodeEntry::getHost).thenComparingInt(NodeEntry::getPort))
                .forEach(node -> {
                    if (!node.hasShard()) {
                        unassignedNodes.add(node);
                    } else if (node.getShard() >= 0 && node.getShard() < clusterSize.shardCount()) {
                        nodesByShard.get(node.getShard()).add(node);
                    }
                });
        for (int targetNodeCount = 1; targetNodeCount <= clusterSize.nodesPerShard(); targetNodeCount++) {
            addNodeToShardsSmallerThan(targetNodeCount, unassignedNodes);
        }
    }

    /// Adds one of the free nodes to each shard that has fewer than `targetNodeCount` nodes.
    private void addNodeToShardsSmallerThan(int targetNodeCount, List<NodeEntry> unassignedNodes) {
        for (var nodes : nodesByShard) {
            if (nodes.size() < targetNodeCount && !unassignedNodes.isEmpty()) {
                var hostsInShard = nodes.stream().map(NodeEntry::getHost).collect(Collectors.toSet());
                var chosenNode = unassignedNodes.stream()
                        .filter(node -> !hostsInShard.contains(node.getHost()))
                        .findFirst()
                        .orElse(unassignedNodes.getFirst());
                unassignedNodes.remove(chosenNode);
                nodes.add(chosenNode);
            }
        }
    }

    /// A description of the shards that need more nodes; empty if the cluster can be created.
    String describeMissingNodes() {
        var shortageDescriptions = IntStream.range(0, clusterSize.shardCount())
                .filter(shard -> nodesByShard.get(shard).size() < clusterSize.nodesPerShard())
                .mapToObj(shard -> "shard %d has %d of %d nodes"
                        .formatted(shard, nodesByShard.get(shard).size(), clusterSize.nodesPerShard()))
                .toList();
        int reportedCount = Math.min(shortageDescriptions.size(), REPORTED_SHARDS_MAX);
        return String.join(", ", shortageDescriptions.subList(0, reportedCount))
                + (reportedCount < shortageDescriptions.size()
                        ? ", and " + (shortageDescriptions.size() - reportedCount) + " more shards lack nodes"
                        : "");
    }

    /// Each shard gets the same number of slots.
    CreateCluster toCreateRequest() {
        var slotRangesByShard = SlotRanges.splitEvenly(clusterSize.shardCount());
        var requestBuilder = CreateCluster.newBuilder();
        for (int shard = 0; shard < clusterSize.shardCount(); shard++) {
            var nodes = nodesByShard.get(shard);
            requestBuilder.addShards(NewShard.newBuilder()
                    .setMaster(nodes.getFirst())
                    .addAllReplicas(nodes.subList(1, nodes.size()))
                    .addSlots(slotRangesByShard.get(shard)));
        }
        return requestBuilder.build();
    }
}
