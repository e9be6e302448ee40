package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.MasterState;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import java.util.function.Supplier;

/// Describes this node to sentinels and tools. Safe for any thread, and takes no lock of the role.
final class StatusReporter {
    private final NodeIdentity identity;
    private final ShardMember.Address self;
    private final LocalData data;
    private final Supplier<ReplicationConfig> config;
    private final MasterState masterState;
    private final CurrentRole currentRole;
    private final RoleEffects effects;
    private final ReplyGates gates;
    private final ServingChecks checks;
    private final LostWritesCheck lostWrites;
    private final ReplicaAdmission admission;

    StatusReporter(
            NodeIdentity identity,
            ShardMember.Address self,
            LocalData data,
            Supplier<ReplicationConfig> config,
            MasterState masterState,
            CurrentRole currentRole,
            RoleEffects effects,
            ReplyGates gates,
            ServingChecks checks,
            LostWritesCheck lostWrites,
            ReplicaAdmission admission) {
        this.identity = identity;
        this.self = self;
        this.data = data;
        this.config = config;
        this.masterState = masterState;
        this.currentRole = currentRole;
        this.effects = effects;
        this.gates = gates;
        this.checks = checks;
        this.lostWrites = lostWrites;
        this.admission = admission;
    }

    /// The status with the number of keys and other details, for the call `Status`.
    StatusReply.Builder detailedStatus() {
        var status = status().setKeys(data.keys())
                .setUndoneBytes(data.recovery().reloader().undoneBytes())
                .setUndoneFile(data.recovery().reloader().undoneFile())
                .setCutOff(data.state().is(ServingState.CUT_OFF))
                .setLinkError(currentRole.linkError());
        if (currentRole.awaitsElection()) {
            status.addAllRefusedReplicas(admission.refused()).setLinkDownMs(checks.linkDownMs());
        }
        return status;
    }

    /// The status that sentinels get in reply to each heartbeat.
    StatusReply.Builder heartbeatStatus() {
        return status().setLinkDownMs(checks.linkDownMs());
    }

    /// The status without the number of keys, which takes longer to count.
    private StatusReply.Builder status() {
        boolean isMaster = masterState.isMaster();
        var link = currentRole.masterLink();
        var directives = config.get();
        var agreement = gates.agreement();
        return StatusReply.newBuilder()
                .setReplicaPriority(priority())
                .setStrict(agreement.replicas() > 0)
                .setUnannounced(!directives.isAnnounced())
                .setNodeId(identity.nodeId())
                .setShardId(identity.shardId())
                .setRole(isMaster ? Role.MASTER : Role.REPLICA)
                .setPromisedEpoch(identity.promisedEpoch())
                .setPosition(data.position())
                .setDurableOffset(data.journal().file().durable())
                .setMasterId(link == null ? ownIdIfLastMaster() : link.master().id())
                .setHost(self.host())
                .setPort(self.port())
                .setPeerPort(self.peerPort())
                .setCaughtUp(effects.isCaughtUp())
                .setNewerReplica(lostWrites.newerReplica())
                .setInFullSync(effects.isInFullSync())
                .setClusterEnabled(data.state().isClusterEnabled())
                .setLinkUp(link != null && link.link() == FeedReceiver.Link.CONNECTED)
                .setStrictReplicas(isMaster ? agreement.replicas() : 0)
                .setStrictWaiting(isMaster && !agreement.isReached())
                .setVotersVersion(agreement.version())
                .setLeaseMs(gates.writeLease().durationMs())
                .setValidityFactor(directives.validityFactor())
                .setMissedMaster(
                        !checks.wasCurrent() && !currentRole.hasAllData() && (link == null || !link.hasMasterData()));
    }

    /// Returns this node's id if it [waits for an election][CurrentRole#awaitsElection()], and has promised no
    /// newer epoch; otherwise empty. Sentinels that have lost their state elect such a node.
    private String ownIdIfLastMaster() {
        return currentRole.awaitsElection() && masterState.epoch() == identity.promisedEpoch() ? identity.nodeId() : "";
    }

    /// `replica-priority` as the sentinels see it: a node with a full disk is their last choice.
    int priority() {
        int configured = config.get().priority();
        return configured != 0 && data.state().is(ServingState.DISK_FULL) ? Integer.MAX_VALUE : configured;
    }
}
