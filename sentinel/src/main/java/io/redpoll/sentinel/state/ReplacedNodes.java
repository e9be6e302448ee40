package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ReplacedNode;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Replaces nodes that have lost their data directory by the new nodes at the same addresses.
///
/// A node that starts with an empty directory has a new id at the old address. It joins the shard of the old node as a
/// replica. The old node leaves the map, at once if it is a replica, otherwise when another node has become master.
/// In strict mode, the master must confirm that first: see [VoterChange].
///
/// The old node may still exist: its machine may have got another address and start late. So this class stores the
/// shards of replaced nodes, and such a node joins its shard again when it announces itself.
record ReplacedNodes(ControlSnapshot.Builder state, ClusterMap.Builder map) {
    /// The maximum number of replaced nodes that are remembered. The oldest are forgotten first.
    private static final int REMEMBERED_NODES_MAX = 64;

    /// Adds a node that is not in the map.
    ///
    /// @return false if the node neither replaces another one nor returns to its former shard
    boolean tryReplaceOrReadmit(NodeEntry node) {
        if (map.getNodesList().stream().anyMatch(other -> other.getId().equals(node.getId()))) {
            throw new ChangeRefusedException("node " + node.getId() + " is in the map already");
        }
        var failedNodeAtSameAddress = failedNodeAtAddressOf(node);
        int shardIndex = formerShardIndex(node.getId());
        if (shardIndex < 0) {
            shardIndex = failedNodeAtSameAddress
                    .map(down -> shardIndexOf(down.getId()))
                    .orElse(-1);
        }
        if (shardIndex < 0) {
            return false;
        }
        failedNodeAtSameAddress.ifPresent(this::retireReplacedNode);
        forgetReplacedNode(node.getId());
        map.addNodes(node.toBuilder().setFailing(false));
        map.getShardsBuilder(shardIndex).addReplicas(node.getId());
        return true;
    }

    private void retireReplacedNode(NodeEntry replacedNode) {
        var shard = map.getShards(shardIndexOf(replacedNode.getId()));
        rememberReplacedNode(replacedNode.getId(), shard.getId());
        if (!shard.getMaster().equals(replacedNode.getId())) {
            removeOrMarkLeaving(replacedNode.getId());
        }
    }

    private int formerShardIndex(String nodeId) {
        return state.getReplacedList().stream()
                .filter(replaced -> replaced.getNodeId().equals(nodeId))
                .flatMap(replaced -> IntStream.range(0, map.getShardsCount())
                        .filter(i -> map.getShards(i).getId().equals(replaced.getShardId()))
                        .boxed())
                .findFirst()
                .orElse(-1);
    }

    /// The node at the same address that is down; preferably a replica.
    private Optional<NodeEntry> failedNodeAtAddressOf(NodeEntry newNode) {
        return map.getNodesList().stream()
                .filter(node -> node.getFailing()
                        && node.getHost().equals(newNode.getHost())
                        && node.getPort() == newNode.getPort()
                        && shardIndexOf(node.getId()) >= 0)
                .min(Comparator.comparing(node ->
                        map.getShards(shardIndexOf(node.getId())).getMaster().equals(node.getId())));
    }

    private int shardIndexOf(String nodeId) {
        return IntStream.range(0, map.getShardsCount())
                .filter(i -> nodeIdsOf(map.getShards(i)).anyMatch(nodeId::equals))
                .findFirst()
                .orElse(-1);
    }

    private static Stream<String> nodeIdsOf(ShardEntry shard) {
        return Stream.concat(Stream.of(shard.getMaster()), shard.getReplicasList().stream());
    }

    private void rememberReplacedNode(String nodeId, String shardId) {
        forgetReplacedNode(nodeId);
        if (state.getReplacedCount() == REMEMBERED_NODES_MAX) {
            state.removeReplaced(0);
        }
        state.addReplaced(ReplacedNode.newBuilder().setNodeId(nodeId).setShardId(shardId));
    }

    /// Removes the entry of a replaced node, because it has returned or an operator does not want it back.
    void forgetReplacedNode(String nodeId) {
        for (int i = state.getReplacedCount() - 1; i >= 0; i--) {
            if (state.getReplaced(i).getNodeId().equals(nodeId)) {
                state.removeReplaced(i);
            }
        }
    }

    /// Removes a former master from the map if another node has replaced it.
    void removeIfReplaced(String formerMasterId) {
        if (contains(formerMasterId)) {
            removeOrMarkLeaving(formerMasterId);
        }
    }

    boolean contains(String nodeId) {
        return state.getReplacedList().stream()
                .anyMatch(replaced -> replaced.getNodeId().equals(nodeId));
    }

    /// Called when a node of the map has announced an address. If it was replaced, it stays after all.
    void cancelReplacement(String nodeId) {
        if (contains(nodeId)) {
            forgetReplacedNode(nodeId);
            map.getShardsBuilderList().forEach(shard -> new VoterChange(shard).cancelRemoval(List.of(nodeId)));
        }
    }

    private void removeOrMarkLeaving(String replicaId) {
        var voterChange = new VoterChange(map.getShardsBuilder(shardIndexOf(replicaId)));
        if (voterChange.isVoter(replicaId)) {
            voterChange.markLeaving(replicaId, "");
        } else {
            removeReplica(replicaId);
        }
    }

    /// Removes a replica from its shard and from the map.
    void removeReplica(String replicaId) {
        for (int i = map.getNodesCount() - 1; i >= 0; i--) {
            if (map.getNodes(i).getId().equals(replicaId)) {
                map.removeNodes(i);
            }
        }
        for (var shard : map.getShardsBuilderList()) {
            var remainingReplicaIds = shard.getReplicasList().stream()
                    .filter(id -> !id.equals(replicaId))
                    .toList();
            shard.clearReplicas().addAllReplicas(remainingReplicaIds);
        }
    }
}
