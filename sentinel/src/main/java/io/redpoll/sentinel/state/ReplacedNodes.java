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
    boolean tryAdmit(NodeEntry node) {
        if (map.getNodesList().stream().anyMatch(other -> other.getId().equals(node.getId()))) {
            throw new ChangeRefusedException("node " + node.getId() + " is in the map already");
        }
        var former = downNodeAt(node);
        int shard = formerShardIndex(node.getId());
        if (shard < 0) {
            shard = former.map(down -> shardIndexOf(down.getId())).orElse(-1);
        }
        if (shard < 0) {
            return false;
        }
        former.ifPresent(this::replace);
        forgetReplacedNode(node.getId());
        map.addNodes(node.toBuilder().setFailing(false));
        map.getShardsBuilder(shard).addReplicas(node.getId());
        return true;
    }

    private void replace(NodeEntry former) {
        var shard = map.getShards(shardIndexOf(former.getId()));
        rememberReplacedNode(former.getId(), shard.getId());
        if (!shard.getMaster().equals(former.getId())) {
            removeOrMarkLeaving(former.getId());
        }
    }

    private int formerShardIndex(String node) {
        return state.getReplacedList().stream()
                .filter(replaced -> replaced.getNodeId().equals(node))
                .flatMap(replaced -> IntStream.range(0, map.getShardsCount())
                        .filter(i -> map.getShards(i).getId().equals(replaced.getShardId()))
                        .boxed())
                .findFirst()
                .orElse(-1);
    }

    /// The node at the same address that is down; preferably a replica.
    private Optional<NodeEntry> downNodeAt(NodeEntry address) {
        return map.getNodesList().stream()
                .filter(node -> node.getFailing()
                        && node.getHost().equals(address.getHost())
                        && node.getPort() == address.getPort()
                        && shardIndexOf(node.getId()) >= 0)
                .min(Comparator.comparing(node ->
                        map.getShards(shardIndexOf(node.getId())).getMaster().equals(node.getId())));
    }

    private int shardIndexOf(String node) {
        return IntStream.range(0, map.getShardsCount())
                .filter(i -> nodesOf(map.getShards(i)).anyMatch(node::equals))
                .findFirst()
                .orElse(-1);
    }

    private static Stream<String> nodesOf(ShardEntry shard) {
        return Stream.concat(Stream.of(shard.getMaster()), shard.getReplicasList().stream());
    }

    private void rememberReplacedNode(String node, String shard) {
        forgetReplacedNode(node);
        if (state.getReplacedCount() == REMEMBERED_NODES_MAX) {
            state.removeReplaced(0);
        }
        state.addReplaced(ReplacedNode.newBuilder().setNodeId(node).setShardId(shard));
    }

    /// Removes the entry of a replaced node, because it has returned or an operator does not want it back.
    void forgetReplacedNode(String node) {
        for (int i = state.getReplacedCount() - 1; i >= 0; i--) {
            if (state.getReplaced(i).getNodeId().equals(node)) {
                state.removeReplaced(i);
            }
        }
    }

    /// Removes a former master from the map if another node has replaced it.
    void removeIfReplaced(String formerMaster) {
        if (contains(formerMaster)) {
            removeOrMarkLeaving(formerMaster);
        }
    }

    boolean contains(String node) {
        return state.getReplacedList().stream()
                .anyMatch(replaced -> replaced.getNodeId().equals(node));
    }

    /// Called when a node of the map has announced an address. If it was replaced, it stays after all.
    void cancelReplacement(String node) {
        if (contains(node)) {
            forgetReplacedNode(node);
            map.getShardsBuilderList().forEach(shard -> new VoterChange(shard).cancelRemoval(List.of(node)));
        }
    }

    private void removeOrMarkLeaving(String replica) {
        var voters = new VoterChange(map.getShardsBuilder(shardIndexOf(replica)));
        if (voters.isVoter(replica)) {
            voters.markLeaving(replica, "");
        } else {
            removeReplica(replica);
        }
    }

    /// Removes a replica from its shard and from the map.
    void removeReplica(String replica) {
        for (int i = map.getNodesCount() - 1; i >= 0; i--) {
            if (map.getNodes(i).getId().equals(replica)) {
                map.removeNodes(i);
            }
        }
        for (var shard : map.getShardsBuilderList()) {
            var left = shard.getReplicasList().stream()
                    .filter(id -> !id.equals(replica))
                    .toList();
            shard.clearReplicas().addAllReplicas(left);
        }
    }
}
