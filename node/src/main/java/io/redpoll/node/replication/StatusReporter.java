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
    private final Supplier<NodeEntry> ownAddress;
    private final LocalData localDataset;
    private final Supplier<ReplicationConfig> config;
    private final MasterState masterState;
    private final CurrentRole currentRole;
    private final RoleEffects roleEffects;
    private final ReplyGates replyGates;
    private final ServingChecks servingChecks;
    private final LostWritesCheck lostWritesCheck;
    private final ReplicaAdmission replicaAdmission;

    StatusReporter(
            NodeIdentity identity,
            Supplier<NodeEntry> ownAddress,
            LocalData localDataset,
            Supplier<ReplicationConfig> config,
            MasterState masterState,
            CurrentRole currentRole,
            RoleEffects roleEffects,
            ReplyGates replyGates,
            ServingChecks servingChecks,
            LostWritesCheck lostWritesCheck,
            ReplicaAdmission replicaAdmission) {
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.localDataset = localDataset;
        this.config = config;
        this.masterState = masterState;
        this.currentRole = currentRole;
        this.roleEffects = roleEffects;
        this.replyGates = replyGates;
        this.servingChecks = servingChecks;
        this.lostWritesCheck = lostWritesCheck;
        this.replicaAdmission = replicaAdmission;
    }

    /// The status with the number of keys and other details, for the call `Status`.
    StatusReply.Builder detailedStatus() {
        var status = basicStatus()
                .setKeys(localDataset.keyCount())
                .setUndoneBytes(localDataset.recovery().reloader().rolledBackBytes())
                .setUndoneFile(localDataset.recovery().reloader().rolledBackWritesPath())
                .setCutOff(localDataset.servingState().hasRestriction(ServingState.LEASE_EXPIRED))
                .setLinkError(currentRole.masterLinkError());
        if (currentRole.awaitsElection()) {
            status.addAllRefusedReplicas(replicaAdmission.refusedReplicas()).setLinkDownMs(servingChecks.linkDownMs());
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
                .setReplicaPriority(effectiveReplicaPriority())
                .setStrict(agreement.configuredAckCount() > 0)
                .setUnannounced(!directives.isReplicaAnnounced())
                .setNodeId(identity.nodeId())
                .setShardId(identity.shardId())
                .setRole(isMaster ? Role.MASTER : Role.REPLICA)
                .setPromisedEpoch(identity.promisedEpoch())
                .setPosition(localDataset.journalPosition())
                .setDurableOffset(localDataset.journal().file().durable())
                .setMasterId(link == null ? ownIdIfLastMaster() : link.master().id())
                .setHost(ownAddress.get().getHost())
                .setPort(ownAddress.get().getPort())
                .setPeerPort(ownAddress.get().getPeerPort())
                .setCaughtUp(roleEffects.hasCompleteCopy())
                .setNewerReplica(lostWritesCheck.replicaIdWithNewerWrites())
                .setInFullSync(roleEffects.isInFullSync())
                .setClusterEnabled(localDataset.servingState().isClusterEnabled())
                .setLinkUp(link != null && link.linkState() == FeedReceiver.Link.CONNECTED)
                .setStrictReplicas(isMaster ? agreement.configuredAckCount() : 0)
                .setStrictWaiting(isMaster && !agreement.isAgreementReached())
                .setVotersVersion(agreement.votersVersion())
                .setLeaseMs(replyGates.writeLease().durationMs())
                .setValidityFactor(directives.replicaValidityFactor())
                .setMissedMaster(!servingChecks.wasEverUpToDate()
                        && !currentRole.isMasterOrConnectedReplica()
                        && (link == null || !link.hasMasterData()));
    }

    /// Returns this node's id if it [waits for an election][CurrentRole#awaitsElection()], and has promised no
    /// newer epoch; otherwise empty. Sentinels that have lost their state elect such a node.
    private String ownIdIfLastMaster() {
        return currentRole.awaitsElection() && masterState.epoch() == identity.promisedEpoch() ? identity.nodeId() : "";
    }

    /// `replica-priority` as the sentinels see it: a node with a full disk is their last choice.
    int effectiveReplicaPriority() {
        int configuredPriority = config.get().replicaPriority();
        return configuredPriority != 0 && localDataset.servingState().hasRestriction(ServingState.DISK_FULL)
                ? Integer.MAX_VALUE
                : configuredPriority;
    }
}
