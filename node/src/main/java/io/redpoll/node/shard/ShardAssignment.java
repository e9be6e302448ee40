package io.redpoll.node.shard;

import io.redpoll.node.cluster.SlotMap;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import java.io.IOException;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Applies the cluster map to this node: its shard, and the master that it follows.
///
/// A node does not become the master just because the map names it as a master. Used under the same lock as
/// [ShardRole].
public final class ShardAssignment {
    private static final Logger LOG = Logger.getLogger(ShardAssignment.class.getName());

    private final ShardRole shardRole;
    private final ShardRole.Effects roleEffects;
    private final NodeIdentity identity;

    /// Whether this node is configured for a cluster, but is missing from the cluster map.
    private boolean isMissingFromClusterMap;

    public ShardAssignment(ShardRole shardRole, ShardRole.Effects roleEffects) {
        this.shardRole = shardRole;
        this.roleEffects = roleEffects;
        this.identity = shardRole.identity();
    }

    /// Switches this node to the shard and the master that the map names, if they have changed.
    public void applyClusterMap(SlotMap map) {
        var shard = map.shardOfNode(identity.nodeId());
        if (shard == null) {
            warnOnceMissingFromMap(map);
            return;
        }
        if (isMissingFromClusterMap) {
            isMissingFromClusterMap = false;
            LOG.log(Level.INFO, "This node is in the cluster map now, as a node of {0}", shard.getName());
        }
        try {
            applyShardEntry(map, shard);
        } catch (IOException e) {
            LOG.log(
                    Level.SEVERE,
                    "Cannot switch to the role in cluster map version " + map.version()
                            + ": writing this node's role to disk failed",
                    e);
        }
    }

    private void applyShardEntry(SlotMap map, ShardEntry shard) throws IOException {
        if (shardRole.belongsToOtherShard(shard.getId()) && (roleEffects.keyCount() == 0 || isFirstMasterOf(shard))) {
            changeShard(shard);
        }
        shardRole.joinShardIfUnassigned(shard.getId());
        var master = map.masterOf(shard);
        if (master == null || master.getId().equals(identity.nodeId())) {
            becomeMasterIfAlone(map);
            return;
        }
        var assignedMaster = Master.withIdAndAddress(master.getId(), master.getHost(), master.getPeerPort());
        if (shardRole.belongsToOtherShard(shard.getId()) && isRedundantReplicaOf(map.shard(identity.shardId()))) {
            shardRole.followAssignedMaster(assignedMaster.allowingDataReplacement());
            return;
        }
        var refusalReason = shardRole.followRefusalReason(shard.getId(), shard.getEpoch(), assignedMaster);
        if (refusalReason == null) {
            boolean hasFormerData =
                    roleEffects.keyCount() > 0 && isRedundantReplicaOf(map.shard(shardRole.formerShardOfJournal()));
            shardRole.followAssignedMaster(hasFormerData ? assignedMaster.allowingDataReplacement() : assignedMaster);
        } else {
            LOG.log(Level.INFO, "Not following {0}, the master in the cluster map: {1}", new Object[] {
                assignedMaster, refusalReason
            });
        }
    }

    /// Makes this node the master without an election, if it has all slots and has never met another node.
    private void becomeMasterIfAlone(SlotMap map) throws IOException {
        if (map.version() == 0 && map.assignedSlotCount() == HashSlot.COUNT && !shardRole.isMaster()) {
            shardRole.becomeMaster(
                    shardRole.nextEpoch(),
                    EpochTables.coordinatorWithShardId(shardRole.newCoordinatorNameForSelf(), identity.shardId()));
        }
    }

    /// Whether the shard was created for this node, so that the keys here are its only data. The sentinels may
    /// already have taken over the epoch in which this node is the master.
    private boolean isFirstMasterOf(ShardEntry shard) {
        return shard.getMaster().equals(identity.nodeId()) && (shard.getEpoch() == 0 || shardRole.isMaster());
    }

    /// Moves this node to another shard if it has no data, or is that shard's first master. The journal belongs
    /// to the former shard until this node is the master or has the new master's data. Until then, this node does
    /// not count as caught up, even after a restart.
    private void changeShard(ShardEntry newShard) throws IOException {
        boolean keepsKeys = isFirstMasterOf(newShard);
        if (shardRole.isMaster()) {
            shardRole.stepDown("the cluster map has this node in " + newShard.getName());
        }
        roleEffects.stopFollowing();
        if (keepsKeys || roleEffects.keyCount() == 0) { // checked again after the last write has ended
            identity.joinShard(newShard.getId());
            roleEffects.setHasCompleteCopy(false);
        }
    }

    /// Whether this node was a replica in a shard that has a master. If so, its data is only a copy and may be replaced
    /// by that of another shard. If the former shard is not in the map, the data here may be the last copy.
    private boolean isRedundantReplicaOf(@Nullable ShardEntry formerShard) {
        return !shardRole.isMaster() && formerShard != null && formerShard.getEpoch() > 0;
    }

    /// Whether the map does not tell who is the master of this node's shard: either it names this node, which is
    /// not the master, or it is older than an epoch that this node has promised.
    ///
    /// @param self the id and address under which other nodes would follow this node
    public static boolean isMasterUnknown(SlotMap map, NodeIdentity identity, Master self) {
        var shard = map.shardOfNode(identity.nodeId());
        if (shard == null) {
            return false;
        }
        var master = map.masterOf(shard);
        return shard.getMaster().equals(identity.nodeId())
                || shard.getEpoch() < identity.promisedEpoch()
                || (master != null && hasAddress(master, self));
    }

    /// Whether a node takes part in elections as a replica of this node's shard, according to the map. Without
    /// a cluster, every replica does.
    public boolean isVoter(SlotMap map, String nodeId) {
        var shard = map.shardOfNode(identity.nodeId());
        return shard == null
                || (shard.getReplicasList().contains(nodeId)
                        && !shard.getJoiningList().contains(nodeId));
    }

    private void warnOnceMissingFromMap(SlotMap map) {
        if (isMissingFromClusterMap || map.nodes().isEmpty()) {
            return;
        }
        isMissingFromClusterMap = true;
        var nodeAtOwnAddress = map.nodes().stream()
                .filter(other -> hasAddress(other, shardRole.selfAsMaster()))
                .findFirst();
        if (nodeAtOwnAddress.isPresent()) {
            LOG.log(
                    Level.WARNING,
                    "The cluster map has node {0} at this address, not {1}, which has a new data directory. The"
                            + " sentinels make this node a replica once they consider the former one down",
                    new Object[] {nodeAtOwnAddress.get().getId(), identity.nodeId()});
        } else {
            LOG.log(
                    Level.WARNING,
                    "This node, {0}, is not in the cluster map and serves no slots; CLUSTER MEET adds it",
                    identity.nodeId());
        }
    }

    private static boolean hasAddress(NodeEntry nodeEntry, Master self) {
        return nodeEntry.getHost().equals(self.host()) && nodeEntry.getPort() == self.port();
    }
}
