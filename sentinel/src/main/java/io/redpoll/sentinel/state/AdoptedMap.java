package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.BitSet;
import java.util.HashSet;
import java.util.stream.Collectors;

/// The cluster map that the nodes still have after all sentinels have lost their disks.
record AdoptedMap(ClusterMap mapFromNodes) {
    /// Added to the version, so that the new map replaces all former ones, even if a node that did not answer has a
    /// newer one.
    private static final int VERSION_INCREMENT = 1_000;

    /// Copies the nodes and shards to a map that has no nodes. Its sentinels stay.
    ///
    /// @throws ChangeRefusedException if the kept map contradicts itself
    void copyTo(ClusterMap.Builder map) {
        if (map.getNodesCount() > 0) {
            throw new ChangeRefusedException("there is a cluster of " + map.getNodesCount() + " nodes already");
        }
        requireConsistent();
        mapFromNodes
                .getNodesList()
                .forEach(node -> map.addNodes(node.toBuilder().setFailing(false)));
        map.setUsers(mapFromNodes.getUsers());
        map.addAllShards(mapFromNodes.getShardsList())
                .addAllMoves(mapFromNodes.getMovesList())
                .addAllTransfers(mapFromNodes.getTransfersList())
                .setVersion(mapFromNodes.getVersion() + VERSION_INCREMENT);
    }

    private void requireConsistent() {
        var nodes = mapFromNodes.getNodesList().stream().map(NodeEntry::getId).collect(Collectors.toSet());
        var members = new HashSet<String>();
        var names = new HashSet<String>();
        var taken = new BitSet();
        for (var shard : mapFromNodes.getShardsList()) {
            var slots = SlotSets.toCheckedBitSet(shard.getSlotsList());
            boolean isValid = !slots.intersects(taken)
                    && shard.getName().matches("shard-[0-9]{1,9}")
                    && names.add(shard.getName())
                    && members.add(shard.getMaster())
                    && shard.getReplicasList().stream().allMatch(members::add);
            if (!isValid) {
                throw new ChangeRefusedException("the map contradicts itself in " + shard.getName());
            }
            taken.or(slots);
        }
        if (nodes.isEmpty() || nodes.size() != mapFromNodes.getNodesCount() || !nodes.equals(members)) {
            throw new ChangeRefusedException("the map's shards do not consist of its nodes");
        }
    }
}
