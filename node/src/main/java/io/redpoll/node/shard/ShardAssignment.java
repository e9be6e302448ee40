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

    private final ShardRole role;
    private final ShardRole.Effects effects;
    private final NodeIdentity identity;
    private final Master selfAsMaster;

    /// Whether this node is configured for a cluster, but is missing from the cluster map.
    private boolean isMissingFromMap;

    public ShardAssignment(ShardRole role, ShardRole.Effects effects) {
        this.role = role;
        this.effects = effects;
        this.identity = role.identity();
        this.selfAsMaster = role.selfAsMaster();
    }

    /// Switches this node to the shard and the master that the map names, if they have changed.
    public void apply(SlotMap map) {
        var shard = map.shardOfNode(identity.nodeId());
        if (shard == null) {
            warnOnceMissingFromMap(map);
            return;
        }
        if (isMissingFromMap) {
            isMissingFromMap = false;
            LOG.log(Level.INFO, "This node is in the cluster map now, as a node of {0}", shard.getName());
        }
        try {
            apply(map, shard);
        } catch (IOException e) {
            LOG.log(
                    Level.SEVERE,
                    "Cannot switch to the role in cluster map version " + map.version()
                            + ": writing this node's role to disk failed",
                    e);
        }
    }

    private void apply(SlotMap map, ShardEntry shard) throws IOException {
        if (role.belongsToOtherShard(shard.getId()) && (effects.keyCount() == 0 || isFirstMasterOf(shard))) {
            changeShard(shard);
        }
        role.joinShardIfUnassigned(shard.getId());
        var master = map.masterOf(shard);
        if (master == null || master.getId().equals(identity.nodeId())) {
            becomeMasterIfAlone(map);
            return;
        }
        var target = Master.withIdAndAddress(master.getId(), master.getHost(), master.getPeerPort());
        if (role.belongsToOtherShard(shard.getId()) && isRedundantReplicaOf(map.shard(identity.shardId()))) {
            role.followAssignedMaster(target.allowingDataReplacement());
            return;
        }
        var refusal = role.followRefusalReason(shard.getId(), shard.getEpoch(), target);
        if (refusal == null) {
            boolean hasFormerData =
                    effects.keyCount() > 0 && isRedundantReplicaOf(map.shard(role.formerShardOfJournal()));
            role.followAssignedMaster(hasFormerData ? target.allowingDataReplacement() : target);
        } else {
            LOG.log(Level.INFO, "Not following {0}, the master in the cluster map: {1}", new Object[] {target, refusal
            });
        }
    }

    /// Makes this node the master without an election, if it has all slots and has never met another node.
    private void becomeMasterIfAlone(SlotMap map) throws IOException {
        if (map.version() == 0 && map.assignedSlotCount() == HashSlot.COUNT && !role.isMaster()) {
            role.becomeMaster(
                    role.nextEpoch(),
                    EpochTables.coordinatorWithShardId(role.newCoordinatorNameForSelf(), identity.shardId()));
        }
    }

    /// Whether the shard was created for this node, so that the keys here are its only data. The sentinels may
    /// already have taken over the epoch in which this node is the master.
    private boolean isFirstMasterOf(ShardEntry shard) {
        return shard.getMaster().equals(identity.nodeId()) && (shard.getEpoch() == 0 || role.isMaster());
    }

    /// Moves this node to another shard if it has no data, or is that shard's first master. The journal belongs
    /// to the former shard until this node is the master or has the new master's data. Until then, this node does
    /// not count as caught up, even after a restart.
    private void changeShard(ShardEntry next) throws IOException {
        boolean keepsKeys = isFirstMasterOf(next);
        if (role.isMaster()) {
            role.stepDown("the cluster map has this node in " + next.getName());
        }
        effects.stopFollowing();
        if (keepsKeys || effects.keyCount() == 0) { // checked again after the last write has ended
            identity.joinShard(next.getId());
            effects.setHasCompleteCopy(false);
        }
    }

    /// Whether this node was a replica in a shard that has a master. If so, its data is only a copy and may be replaced
    /// by that of another shard. If the former shard is not in the map, the data here may be the last copy.
    private boolean isRedundantReplicaOf(@Nullable ShardEntry formerShard) {
        return !role.isMaster() && formerShard != null && formerShard.getEpoch() > 0;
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
        if (isMissingFromMap || map.nodes().isEmpty()) {
            return;
        }
        isMissingFromMap = true;
        var former = map.nodes().stream()
                .filter(other -> hasAddress(other, selfAsMaster))
                .findFirst();
        if (former.isPresent()) {
            LOG.log(
                    Level.WARNING,
                    "The cluster map has node {0} at this address, not {1}, which has a new data directory. The"
                            + " sentinels make this node a replica once they consider the former one down",
                    new Object[] {former.get().getId(), identity.nodeId()});
        } else {
            LOG.log(
                    Level.WARNING,
                    "This node, {0}, is not in the cluster map and serves no slots; CLUSTER MEET adds it",
                    identity.nodeId());
        }
    }

    private static boolean hasAddress(NodeEntry other, Master self) {
        return other.getHost().equals(self.host()) && other.getPort() == self.port();
    }
}
