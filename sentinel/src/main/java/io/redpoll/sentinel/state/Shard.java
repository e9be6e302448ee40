package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StrictReplicas;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/// A master with its replicas: a shard of the cluster, or a master from `sentinel monitor`.
///
/// @param isStandalone whether the shard is not part of a cluster: its nodes have no map, and are only told which
///     master to follow
/// @param entry without slots, which only the map has. They can take 500 KB, and tasks keep old shards without a charge
/// @param nodes the master first, then the replicas in the entry's order
public record Shard(boolean isStandalone, ShardEntry entry, List<NodeEntry> nodes, Directives directives) {
    public String name() {
        return entry.getName();
    }

    /// The shard's id on the nodes; empty for a monitored master.
    public String id() {
        return entry.getId();
    }

    /// Whether a node with this shard id has data that is unrelated to that of a monitored master. Always false in a
    /// cluster, where such a node refuses the requests for this shard.
    public boolean isUnrelatedShardId(String shardId) {
        return !entry.getReportedId().isEmpty() && !entry.getReportedId().equals(shardId);
    }

    public long epoch() {
        return entry.getEpoch();
    }

    /// The number of replicas on which every acknowledged write is held; 0 without strict replication.
    public int strictReplicaCount() {
        return entry.getStrictReplicas();
    }

    /// The ids of the nodes that count in an election. In strict mode, a new replica must catch up first.
    public List<String> voterIds() {
        var joiningNodeIds = new HashSet<>(entry.getJoiningList());
        return nodeIds().stream().filter(id -> !joiningNodeIds.contains(id)).toList();
    }

    /// How many voters must answer in an election, so that every acknowledged write is on at least one of them.
    public int votesNeeded() {
        return strictReplicaCount() == 0 ? 1 : Math.max(1, voterIds().size() - strictReplicaCount());
    }

    /// Whether a voter is about to be removed, which needs the master's confirmation.
    public boolean isLeavingVoter(String nodeId) {
        return entry.getLeavingList().stream().anyMatch(mark -> mark.getNodeId().equals(nodeId));
    }

    /// Tells the master which nodes it may count in strict mode.
    public AgreeRequest voterAgreementRequest() {
        return AgreeRequest.newBuilder()
                .setStrictReplicas(strictReplicaCount())
                .addAllNodes(voterIds().stream()
                        .filter(id -> !isLeavingVoter(id))
                        .sorted()
                        .toList())
                .setVotersVersion(entry.getVotersVersion())
                .build();
    }

    /// The entry that commits the master's reply to [#voterAgreementRequest()].
    public ControlEntry.Builder voterAgreementEntry(AgreeReply reply) {
        return ControlEntry.newBuilder()
                .setStrict(StrictReplicas.newBuilder()
                        .setShard(name())
                        .setEpoch(reply.getEpoch())
                        .setReplicas(reply.getStrictReplicas())
                        .setVotersVersion(entry.getVotersVersion())
                        .addAllHolders(nodeIds().stream()
                                .filter(reply.getHoldersList()::contains)
                                .toList())
                        .setNextVersion(reply.getNeedsNewVersion() ? reply.getVotersVersion() + 1 : 0));
    }

    /// The node that should be the master, whether or not it is active.
    public NodeEntry master() {
        return nodes.getFirst();
    }

    public List<NodeEntry> replicas() {
        return nodes.subList(1, nodes.size());
    }

    public List<String> nodeIds() {
        return nodes.stream().map(NodeEntry::getId).toList();
    }

    public Optional<NodeEntry> node(String id) {
        return nodes.stream().filter(node -> node.getId().equals(id)).findFirst();
    }
}
