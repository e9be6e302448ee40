package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.MasterState;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import java.util.function.Supplier;

/// Describes this node to sentinels and tools. Safe for any thread, and takes no lock of the role.
final class StatusReporter {
    private final NodeIdentity identity;
    private final NodeEntry ownAddress;
    private final LocalData data;
    private final Supplier<ReplicationConfig> config;
    private final MasterState masterState;
    private final CurrentRole currentRole;
    private final RoleEffects effects;
    private final ReplyGates replyGates;
    private final ServingChecks servingChecks;
    private final LostWritesCheck lostWritesCheck;
    private final ReplicaAdmission admission;

    StatusReporter(
            NodeIdentity identity,
            NodeEntry ownAddress,
            LocalData data,
            Supplier<ReplicationConfig> config,
            MasterState masterState,
            CurrentRole currentRole,
            RoleEffects effects,
            ReplyGates replyGates,
            ServingChecks servingChecks,
            LostWritesCheck lostWritesCheck,
            ReplicaAdmission admission) {
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.data = data;
        this.config = config;
        this.masterState = masterState;
        this.currentRole = currentRole;
        this.effects = effects;
        this.replyGates = replyGates;
        this.servingChecks = servingChecks;
        this.lostWritesCheck = lostWritesCheck;
        this.admission = admission;
    }

    /// The status with the number of keys and other details, for the call `Status`.
    StatusReply.Builder detailedStatus() {
        var status = basicStatus()
                .setKeys(data.keyCount())
                .setUndoneBytes(data.recovery().reloader().rolledBackBytes())
                .setUndoneFile(data.recovery().reloader().rolledBackWritesFile())
                .setCutOff(data.state().is(ServingState.LEASE_EXPIRED))
                .setLinkError(currentRole.linkError());
        if (currentRole.awaitsElection()) {
            status.addAllRefusedReplicas(admission.refusedReplicas()).setLinkDownMs(servingChecks.linkDownMs());
        }
        return status;
    }

    /// The status that sentinels get in reply to each heartbeat.
    StatusReply.Builder heartbeatStatus() {
        return basicStatus().setLinkDownMs(servingChecks.linkDownMs());
    }

    /// The status without the number of keys, which takes longer to count.
    private StatusReply.Builder basicStatus() {
        boolean isMaster = masterState.isMaster();
        var link = currentRole.masterLink();
        var directives = config.get();
        var agreement = replyGates.strictAgreement();
        return StatusReply.newBuilder()
                .setReplicaPriority(effectivePriority())
                .setStrict(agreement.configuredReplicaCount() > 0)
                .setUnannounced(!directives.isReplicaAnnounced())
                .setNodeId(identity.nodeId())
                .setShardId(identity.shardId())
                .setRole(isMaster ? Role.MASTER : Role.REPLICA)
                .setPromisedEpoch(identity.promisedEpoch())
                .setPosition(data.position())
                .setDurableOffset(data.journal().file().durable())
                .setMasterId(link == null ? ownIdIfLastMaster() : link.master().id())
                .setHost(ownAddress.getHost())
                .setPort(ownAddress.getPort())
                .setPeerPort(ownAddress.getPeerPort())
                .setCaughtUp(effects.isCaughtUp())
                .setNewerReplica(lostWritesCheck.newerReplicaId())
                .setInFullSync(effects.isInFullSync())
                .setClusterEnabled(data.state().isClusterEnabled())
                .setLinkUp(link != null && link.linkState() == FeedReceiver.Link.CONNECTED)
                .setStrictReplicas(isMaster ? agreement.configuredReplicaCount() : 0)
                .setStrictWaiting(isMaster && !agreement.isReached())
                .setVotersVersion(agreement.votersVersion())
                .setLeaseMs(replyGates.writeLease().durationMs())
                .setValidityFactor(directives.replicaValidityFactor())
                .setMissedMaster(!servingChecks.wasEverUpToDate()
                        && !currentRole.hasAllData()
                        && (link == null || !link.hasMasterData()));
    }

    /// Returns this node's id if it [waits for an election][CurrentRole#awaitsElection()], and has promised no
    /// newer epoch; otherwise empty. Sentinels that have lost their state elect such a node.
    private String ownIdIfLastMaster() {
        return currentRole.awaitsElection() && masterState.epoch() == identity.promisedEpoch() ? identity.nodeId() : "";
    }

    /// `replica-priority` as the sentinels see it: a node with a full disk is their last choice.
    int effectivePriority() {
        int configured = config.get().replicaPriority();
        return configured != 0 && data.state().is(ServingState.DISK_FULL) ? Integer.MAX_VALUE : configured;
    }
}
