package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.IdentifyShard;
import io.redpoll.proto.rpc.KeepData;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.List;

/// Changes the masters outside a cluster, which `sentinel monitor` names, and their replicas.
record MonitoredChange(ControlSnapshot.Builder state) {
    /// @param isNameOfClusterShard whether a shard of the cluster has that name
    void startMonitoring(Monitor monitor, boolean isNameOfClusterShard) {
        if (monitor.getName().isEmpty()
                || monitor.getName().equals(ControlState.ALL_SHARDS_NAME)
                || isNameOfClusterShard) {
            throw new ChangeRefusedException("'" + monitor.getName() + "' cannot be the name of a monitored master");
        }
        var seedNode = NodeEntry.newBuilder()
                .setHost(monitor.getHost())
                .setPort(monitor.getPort())
                .setPeerPort(monitor.getPort())
                .build();
        var newMonitored = Monitored.newBuilder()
                .setShard(ShardEntry.newBuilder().setName(monitor.getName()))
                .addNodes(seedNode)
                .setSeed(monitor.getHost() + ":" + monitor.getPort())
                .build();
        int index = indexOf(monitor.getName());
        if (index < 0) {
            state.addMonitored(insertionIndex(monitor.getName()), newMonitored);
            return;
        }
        if (monitor.getIfAbsent()) {
            return;
        }
        if (!monitor.getFromFile()) {
            throw new ChangeRefusedException("Duplicate master name");
        }
        var existingMonitored = state.getMonitored(index);
        if (!existingMonitored.getSeed().equals(newMonitored.getSeed())) {
            boolean isUnknownAddress =
                    existingMonitored.getNodesList().stream().noneMatch(node -> haveSameAddress(node, seedNode));
            state.setMonitored(
                    index,
                    isUnknownAddress
                            ? newMonitored
                            : existingMonitored.toBuilder()
                                    .setSeed(newMonitored.getSeed())
                                    .build());
        }
    }

    private int insertionIndex(String name) {
        return (int) state.getMonitoredList().stream()
                .filter(other -> other.getShard().getName().compareTo(name) < 0)
                .count();
    }

    void stopMonitoring(String name) {
        state.removeMonitored(requireIndexOf(name));
        for (int i = 0; i < state.getSettingsCount(); i++) {
            if (state.getSettings(i).getName().equals(name)) {
                state.removeSettings(i);
                return;
            }
        }
    }

    void addOrUpdateNode(Learn discovery) {
        int index = requireIndexOf(discovery.getShard());
        var node = discovery.getNode();
        if (node.getId().isEmpty()) {
            throw new ChangeRefusedException("a node without an id");
        }
        var monitored = state.getMonitored(index);
        var shard = monitored.getShard().toBuilder();
        if (discovery.getReplacesSeed()) {
            if (!shard.getMaster().isEmpty()) {
                throw new ChangeRefusedException("the id of the master is already known");
            }
            shard.setMaster(node.getId()).clearReplicas();
            discovery.getReplicasList().forEach(replica -> shard.addReplicas(replica.getId()));
            state.setMonitored(
                    index,
                    monitored.toBuilder()
                            .setShard(shard)
                            .clearNodes()
                            .addNodes(node)
                            .addAllNodes(discovery.getReplicasList()));
            return;
        }
        var nodes = new ArrayList<NodeEntry>();
        var displacedReplicaIds = new ArrayList<String>();
        boolean isAlreadyListed = false;
        for (var other : monitored.getNodesList()) {
            if (other.getId().equals(node.getId())) {
                nodes.add(node);
                isAlreadyListed = true;
            } else if (!isAlreadyListed && other.getId().isEmpty() && haveSameAddress(other, node)) {
                nodes.add(node);
                shard.setMaster(node.getId());
                isAlreadyListed = true;
            } else {
                nodes.add(other);
                if (haveSameAddress(other, node) && !other.getId().equals(shard.getMaster())) {
                    displacedReplicaIds.add(other.getId()); // the new node has taken over this replica's address
                }
            }
        }
        if (!isAlreadyListed) {
            nodes.add(node);
            shard.addReplicas(node.getId());
        }
        var updatedMonitored =
                state.getMonitoredBuilder(index).setShard(shard).clearNodes().addAllNodes(nodes);
        displacedReplicaIds.forEach(replica -> removeOrMarkLeaving(updatedMonitored, replica));
    }

    void forgetReplicas(String shardName) {
        var monitored = state.getMonitoredBuilder(requireIndexOf(shardName));
        List.copyOf(monitored.getShard().getReplicasList()).forEach(replica -> removeOrMarkLeaving(monitored, replica));
    }

    void setReportedShardId(IdentifyShard request) {
        var shard =
                state.getMonitoredBuilder(requireIndexOf(request.getShard())).getShardBuilder();
        if (shard.getEpoch() != request.getEpoch()) {
            throw new ChangeRefusedException("epoch " + shard.getEpoch() + " has begun meanwhile");
        }
        shard.setReportedId(request.getId());
    }

    void setKeptDataEpoch(KeepData request) {
        int index = requireIndexOf(request.getShard());
        var monitored = state.getMonitored(index).toBuilder();
        if (request.hasEpoch()) {
            monitored.getShardBuilder().setKeptEpoch(request.getEpoch());
        } else {
            monitored.getShardBuilder().clearKeptEpoch();
        }
        state.setMonitored(index, monitored);
    }

    /// Records the new address of a node.
    ///
    /// @return false if the node belongs to no monitored master
    boolean tryUpdateAddress(NodeEntry node) {
        for (int i = 0; i < state.getMonitoredCount(); i++) {
            var monitored = state.getMonitored(i).toBuilder();
            for (int n = 0; n < monitored.getNodesCount(); n++) {
                if (monitored.getNodes(n).getId().equals(node.getId())) {
                    monitored.setNodes(n, node);
                    state.setMonitored(i, monitored);
                    return true;
                }
            }
        }
        return false;
    }

    private static void removeOrMarkLeaving(Monitored.Builder monitored, String replicaId) {
        var voterChange = new VoterChange(monitored.getShardBuilder());
        if (voterChange.isVoter(replicaId)) {
            voterChange.markLeaving(replicaId, "");
        } else {
            removeReplica(monitored, replicaId);
        }
    }

    static void removeReplica(Monitored.Builder monitored, String replicaId) {
        var remainingReplicaIds = EntryApplier.replicasWithout(monitored.getShard(), replicaId);
        var remainingNodes = monitored.getNodesList().stream()
                .filter(node -> !node.getId().equals(replicaId))
                .toList();
        monitored
                .clearNodes()
                .addAllNodes(remainingNodes)
                .getShardBuilder()
                .clearReplicas()
                .addAllReplicas(remainingReplicaIds);
    }

    private int requireIndexOf(String shardName) {
        int index = indexOf(shardName);
        if (index < 0) {
            throw new ChangeRefusedException("No such master with that name");
        }
        return index;
    }

    /// Returns −1 if no monitored master has that name.
    int indexOf(String shardName) {
        for (int i = 0; i < state.getMonitoredCount(); i++) {
            if (state.getMonitored(i).getShard().getName().equals(shardName)) {
                return i;
            }
        }
        return -1;
    }

    static boolean haveSameAddress(NodeEntry a, NodeEntry b) {
        return a.getHost().equals(b.getHost()) && a.getPort() == b.getPort();
    }
}
