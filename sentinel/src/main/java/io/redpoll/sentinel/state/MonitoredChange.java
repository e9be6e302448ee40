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
    /// @param isNameOfShard whether a shard of the cluster has that name
    void monitor(Monitor monitor, boolean isNameOfShard) {
        if (monitor.getName().isEmpty() || monitor.getName().equals(ControlState.ALL_SHARDS_NAME) || isNameOfShard) {
            throw new ChangeRefusedException("'" + monitor.getName() + "' cannot be the name of a monitored master");
        }
        var first = NodeEntry.newBuilder()
                .setHost(monitor.getHost())
                .setPort(monitor.getPort())
                .setPeerPort(monitor.getPort())
                .build();
        var fresh = Monitored.newBuilder()
                .setShard(ShardEntry.newBuilder().setName(monitor.getName()))
                .addNodes(first)
                .setSeed(monitor.getHost() + ":" + monitor.getPort())
                .build();
        int index = indexOf(monitor.getName());
        if (index < 0) {
            state.addMonitored(insertionIndex(monitor.getName()), fresh);
            return;
        }
        if (monitor.getIfAbsent()) {
            return;
        }
        if (!monitor.getFromFile()) {
            throw new ChangeRefusedException("Duplicate master name");
        }
        var known = state.getMonitored(index);
        if (!known.getSeed().equals(fresh.getSeed())) {
            boolean moved = known.getNodesList().stream().noneMatch(node -> sameAddress(node, first));
            state.setMonitored(
                    index,
                    moved ? fresh : known.toBuilder().setSeed(fresh.getSeed()).build());
        }
    }

    private int insertionIndex(String name) {
        return (int) state.getMonitoredList().stream()
                .filter(other -> other.getShard().getName().compareTo(name) < 0)
                .count();
    }

    void unmonitor(String name) {
        state.removeMonitored(requireIndexOf(name));
        for (int i = 0; i < state.getSettingsCount(); i++) {
            if (state.getSettings(i).getName().equals(name)) {
                state.removeSettings(i);
                return;
            }
        }
    }

    void addOrUpdateNode(Learn learn) {
        int index = requireIndexOf(learn.getShard());
        var node = learn.getNode();
        if (node.getId().isEmpty()) {
            throw new ChangeRefusedException("a node without an id");
        }
        var monitored = state.getMonitored(index);
        var shard = monitored.getShard().toBuilder();
        if (learn.getReplacesSeed()) {
            if (!shard.getMaster().isEmpty()) {
                throw new ChangeRefusedException("the id of the master is already known");
            }
            shard.setMaster(node.getId()).clearReplicas();
            learn.getReplicasList().forEach(replica -> shard.addReplicas(replica.getId()));
            state.setMonitored(
                    index,
                    monitored.toBuilder()
                            .setShard(shard)
                            .clearNodes()
                            .addNodes(node)
                            .addAllNodes(learn.getReplicasList()));
            return;
        }
        var nodes = new ArrayList<NodeEntry>();
        var displaced = new ArrayList<String>();
        boolean known = false;
        for (var other : monitored.getNodesList()) {
            if (other.getId().equals(node.getId())) {
                nodes.add(node);
                known = true;
            } else if (!known && other.getId().isEmpty() && sameAddress(other, node)) {
                nodes.add(node);
                shard.setMaster(node.getId());
                known = true;
            } else {
                nodes.add(other);
                if (sameAddress(other, node) && !other.getId().equals(shard.getMaster())) {
                    displaced.add(other.getId()); // the new node has taken over this replica's address
                }
            }
        }
        if (!known) {
            nodes.add(node);
            shard.addReplicas(node.getId());
        }
        var next = state.getMonitoredBuilder(index).setShard(shard).clearNodes().addAllNodes(nodes);
        displaced.forEach(replica -> removeOrMarkLeaving(next, replica));
    }

    void forgetReplicas(String name) {
        var monitored = state.getMonitoredBuilder(requireIndexOf(name));
        List.copyOf(monitored.getShard().getReplicasList()).forEach(replica -> removeOrMarkLeaving(monitored, replica));
    }

    void setReportedShardId(IdentifyShard identify) {
        var shard =
                state.getMonitoredBuilder(requireIndexOf(identify.getShard())).getShardBuilder();
        if (shard.getEpoch() != identify.getEpoch()) {
            throw new ChangeRefusedException("epoch " + shard.getEpoch() + " has begun meanwhile");
        }
        shard.setReportedId(identify.getId());
    }

    void setKeptEpoch(KeepData keep) {
        int index = requireIndexOf(keep.getShard());
        var monitored = state.getMonitored(index).toBuilder();
        if (keep.hasEpoch()) {
            monitored.getShardBuilder().setKeptEpoch(keep.getEpoch());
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

    private static void removeOrMarkLeaving(Monitored.Builder monitored, String replica) {
        var voters = new VoterChange(monitored.getShardBuilder());
        if (voters.isVoter(replica)) {
            voters.markLeaving(replica, "");
        } else {
            removeReplica(monitored, replica);
        }
    }

    static void removeReplica(Monitored.Builder monitored, String replica) {
        var replicas = EntryApplier.replicasWithout(monitored.getShard(), replica);
        var nodes = monitored.getNodesList().stream()
                .filter(node -> !node.getId().equals(replica))
                .toList();
        monitored
                .clearNodes()
                .addAllNodes(nodes)
                .getShardBuilder()
                .clearReplicas()
                .addAllReplicas(replicas);
    }

    private int requireIndexOf(String name) {
        int index = indexOf(name);
        if (index < 0) {
            throw new ChangeRefusedException("No such master with that name");
        }
        return index;
    }

    /// Returns −1 if no monitored master has that name.
    int indexOf(String name) {
        for (int i = 0; i < state.getMonitoredCount(); i++) {
            if (state.getMonitored(i).getShard().getName().equals(name)) {
                return i;
            }
        }
        return -1;
    }

    static boolean sameAddress(NodeEntry a, NodeEntry b) {
        return a.getHost().equals(b.getHost()) && a.getPort() == b.getPort();
    }
}
