package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.BitSet;
import java.util.HashSet;
import java.util.stream.Collectors;

/// The cluster map that the nodes still have after all sentinels have lost their disks.
record AdoptedMap(ClusterMap nodeReportedMap) {
    /// Added to the version, so that the new map replaces all former ones, even if a node that did not answer has a
    /// newer one.
    private static final int ADOPTION_VERSION_INCREMENT = 1_000;

    /// Copies the nodes and shards to a map that has no nodes. Its sentinels stay.
    ///
    /// @throws ChangeRefusedException if the kept map contradicts itself
    void copyTo(ClusterMap.Builder targetMap) {
        if (targetMap.getNodesCount() > 0) {
            throw new ChangeRefusedException("there is a cluster of " + targetMap.getNodesCount() + " nodes already");
        }
        requireConsistent();
        nodeReportedMap
                .getNodesList()
                .forEach(node -> targetMap.addNodes(node.toBuilder().setFailing(false)));
        targetMap.setUsers(nodeReportedMap.getUsers());
        targetMap
                .addAllShards(nodeReportedMap.getShardsList())
                .addAllMoves(nodeReportedMap.getMovesList())
                .addAllTransfers(nodeReportedMap.getTransfersList())
                .setVersion(nodeReportedMap.getVersion() + ADOPTION_VERSION_INCREMENT);
    }

    private void requireConsistent() {
        var nodeIds =
                nodeReportedMap.getNodesList().stream().map(NodeEntry::getId).collect(Collectors.toSet());
        var shardMemberIds = new HashSet<String>();
        var shardNames = new HashSet<String>();
        var assignedSlots = new BitSet();
        for (var shard : nodeReportedMap.getShardsList()) {
            var slots = SlotSets.toCheckedBitSet(shard.getSlotsList());
            boolean isValid = !slots.intersects(assignedSlots)
                    && shard.getName().matches("shard-[0-9]{1,9}")
                    && shardNames.add(shard.getName())
                    && shardMemberIds.add(shard.getMaster())
                    && shard.getReplicasList().stream().allMatch(shardMemberIds::add);
            if (!isValid) {
                throw new ChangeRefusedException("the map contradicts itself in " + shard.getName());
            }
            assignedSlots.or(slots);
        }
        if (nodeIds.isEmpty() || nodeIds.size() != nodeReportedMap.getNodesCount() || !nodeIds.equals(shardMemberIds)) {
            throw new ChangeRefusedException("the map's shards do not consist of its nodes");
        }
    }
}
