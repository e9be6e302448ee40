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
        var free = new ArrayList<NodeEntry>();
        nodes.stream()
                .sorted(Comparator.comparing(NodeEntry::getHost).thenComparingInt(NodeEntry::getPort))
                .forEach(node -> {
                    if (!node.hasShard()) {
                        free.add(node);
                    } else if (node.getShard() >= 0 && node.getShard() < clusterSize.shardCount()) {
                        nodesByShard.get(node.getShard()).add(node);
                    }
                });
        for (int count = 1; count <= clusterSize.nodesPerShard(); count++) {
            addNodeToShardsSmallerThan(count, free);
        }
    }

    /// Adds one of the free nodes to each shard that has fewer than `count` nodes.
    private void addNodeToShardsSmallerThan(int count, List<NodeEntry> freeNodes) {
        for (var nodes : nodesByShard) {
            if (nodes.size() < count && !freeNodes.isEmpty()) {
                var hosts = nodes.stream().map(NodeEntry::getHost).collect(Collectors.toSet());
                var next = freeNodes.stream()
                        .filter(node -> !hosts.contains(node.getHost()))
                        .findFirst()
                        .orElse(freeNodes.getFirst());
                freeNodes.remove(next);
                nodes.add(next);
            }
        }
    }

    /// A description of the shards that need more nodes; empty if the cluster can be created.
    String describeMissingNodes() {
        var lacking = IntStream.range(0, clusterSize.shardCount())
                .filter(shard -> nodesByShard.get(shard).size() < clusterSize.nodesPerShard())
                .mapToObj(shard -> "shard %d has %d of %d nodes"
                        .formatted(shard, nodesByShard.get(shard).size(), clusterSize.nodesPerShard()))
                .toList();
        int named = Math.min(lacking.size(), REPORTED_SHARDS_MAX);
        return String.join(", ", lacking.subList(0, named))
                + (named < lacking.size() ? ", and " + (lacking.size() - named) + " more shards lack nodes" : "");
    }

    /// Each shard gets the same number of slots.
    CreateCluster toCreateRequest() {
        var slots = SlotRanges.splitEvenly(clusterSize.shardCount());
        var create = CreateCluster.newBuilder();
        for (int shard = 0; shard < clusterSize.shardCount(); shard++) {
            var nodes = nodesByShard.get(shard);
            create.addShards(NewShard.newBuilder()
                    .setMaster(nodes.getFirst())
                    .addAllReplicas(nodes.subList(1, nodes.size()))
                    .addSlots(slots.get(shard)));
        }
        return create.build();
    }
}
