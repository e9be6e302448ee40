package io.redpoll.node.replication;

import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.Lease;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.PauseReply;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Answers the requests by which sentinels elect a master: promise an epoch, become the master, follow, pause
/// writes.
///
/// [ShardRole] decides. Each request holds its monitor, and may wait for the disk, so none runs on an event loop.
final class SentinelRequests {
    /// The longest pause that a sentinel may ask for. No command of an operator ends it.
    private static final long WRITE_PAUSE_MS_MAX = 10_000;

    private final ShardRole shardRole;
    private final RoleChanges roleChanges;
    private final NodeIdentity identity;
    private final LocalData localDataset;
    private final ReplyGates replyGates;
    private final Lease leaseGrantedToMaster;
    private final StatusReporter statusReporter;
    private final HandOver handOver;
    private final Failover failover;
    private volatile @Nullable Long electedAtNs;

    SentinelRequests(
            ShardRole shardRole,
            RoleChanges roleChanges,
            NodeIdentity identity,
            LocalData localDataset,
            ReplyGates replyGates,
            Lease leaseGrantedToMaster,
            StatusReporter statusReporter,
            HandOver handOver,
            Failover failover) {
        this.shardRole = shardRole;
        this.roleChanges = roleChanges;
        this.identity = identity;
        this.localDataset = localDataset;
        this.replyGates = replyGates;
        this.leaseGrantedToMaster = leaseGrantedToMaster;
        this.statusReporter = statusReporter;
        this.handOver = handOver;
        this.failover = failover;
    }

    PromiseReply promiseEpoch(PromiseRequest request) throws IOException {
        synchronized (shardRole) {
            var reply = shardRole.promiseEpoch(request).toBuilder();
            if (!EpochTables.foreignShardOfLastEpoch(localDataset.journal().epochHistory(), identity.shardId())
                    .isEmpty()) {
                reply.setFilePosition(Position.getDefaultInstance()).clearKeys(); // the data is that of a former shard
            } else {
                roleChanges.positionForElection().ifPresent(reply::setFilePosition);
            }
            return reply.setReplicaPriority(statusReporter.effectiveReplicaPriority())
                    .setStrict(replyGates.strictAgreement().configuredAckCount() > 0)
                    .setMasterSilenceMs(leaseGrantedToMaster.timeSinceMasterMessageMs())
                    .setLease(LeaseRequest.newBuilder()
                            .setFromNs(localDataset.monotonicClock().nowNs()))
                    .build();
        }
    }

    LeadReply becomeMaster(LeadRequest request) throws IOException {
        synchronized (shardRole) {
            if (request.hasLeaseTerms()) {
                replyGates.writeLease().applyTerms(request.getLeaseTerms());
            }
            var reply = shardRole.becomeMaster(request);
            if (reply.getPromoted()) {
                electedAtNs = localDataset.monotonicClock().nowNs();
                if (request.hasLease()) {
                    onLeaseGranted(request.getLease());
                }
            }
            return reply;
        }
    }

    /// Whether this node is the master because of an election that has ended less than this time ago.
    boolean wasElectedWithin(long durationNs) {
        var atNs = electedAtNs;
        return shardRole.isMaster()
                && atNs != null
                && localDataset.monotonicClock().nowNs() - atNs < durationNs;
    }

    void applyLeaseTerms(LeaseTerms terms) {
        replyGates.applyLeaseTerms(terms);
    }

    void onLeaseGranted(LeaseRequest request) {
        if (shardRole.isMaster()) {
            replyGates.onLeaseGranted(request);
        }
    }

    FollowReply followMaster(FollowRequest request) throws IOException {
        synchronized (shardRole) {
            if (!request.getForNewNode()) {
                return shardRole.follow(request);
            }
            if (!identity.startedWithoutShard() || localDataset.servingState().isClusterEnabled()) {
                return FollowReply.newBuilder()
                        .setReason("it is not a new node, and may belong to another master. If not, send it REPLICAOF")
                        .build();
            }
            shardRole.followAssignedMaster(Master.atAddress(request.getMasterHost(), request.getMasterPort()));
            return FollowReply.newBuilder().setFollowing(true).build();
        }
    }

    AgreeReply agreeOnVoters(AgreeRequest request) {
        synchronized (shardRole) {
            var reply = shardRole.agreeOnVoters(request);
            replyGates.strictGate().releaseSafeReplies();
            return reply;
        }
    }

    PauseReply pauseWrites(PauseRequest request) {
        synchronized (shardRole) {
            var refusal = pauseRefusalReason(request);
            if (refusal != null) {
                return PauseReply.newBuilder()
                        .setReason(refusal)
                        .setPosition(localDataset.journalPosition())
                        .build();
            }
            long pauseDeadlineNs =
                    localDataset.monotonicClock().nowNs() + TimeUnit.MILLISECONDS.toNanos(request.getMilliseconds());
            boolean isPaused = handOver.pauseWrites(
                    request.getMilliseconds(),
                    () -> localDataset.monotonicClock().nowNs() - pauseDeadlineNs > 0);
            return PauseReply.newBuilder()
                    .setPaused(isPaused)
                    .setReason(isPaused ? "" : "a slow command has not ended")
                    .setPosition(localDataset.journalPosition())
                    .build();
        }
    }

    private @Nullable String pauseRefusalReason(PauseRequest request) {
        if (Integer.toUnsignedLong(request.getMilliseconds()) > WRITE_PAUSE_MS_MAX) {
            return "a pause may last at most " + WRITE_PAUSE_MS_MAX + " ms";
        }
        if (!shardRole.isMasterInEpoch(request.getEpoch())) {
            return shardRole.isMaster()
                    ? "this node is the master in epoch " + shardRole.masterEpoch()
                    : "this node is not the master";
        }
        // This pause would replace that of FAILOVER, and writes would continue while the replica takes over.
        return failover.state() == Failover.State.NO_FAILOVER ? null : "a FAILOVER is in progress";
    }
}
