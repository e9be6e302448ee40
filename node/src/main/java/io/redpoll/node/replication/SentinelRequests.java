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
    private static final long PAUSE_MS_MAX = 10_000;

    private final ShardRole role;
    private final RoleChanges changes;
    private final NodeIdentity identity;
    private final LocalData data;
    private final ReplyGates gates;
    private final Lease lease;
    private final StatusReporter status;
    private final HandOver handOver;
    private final Failover failover;
    private volatile @Nullable Long electedAtNs;

    SentinelRequests(
            ShardRole role,
            RoleChanges changes,
            NodeIdentity identity,
            LocalData data,
            ReplyGates gates,
            Lease lease,
            StatusReporter status,
            HandOver handOver,
            Failover failover) {
        this.role = role;
        this.changes = changes;
        this.identity = identity;
        this.data = data;
        this.gates = gates;
        this.lease = lease;
        this.status = status;
        this.handOver = handOver;
        this.failover = failover;
    }

    PromiseReply promise(PromiseRequest request) throws IOException {
        synchronized (role) {
            var reply = role.promise(request).toBuilder();
            if (!EpochTables.otherShard(data.journal().epochs(), identity.shardId())
                    .isEmpty()) {
                reply.setFilePosition(Position.getDefaultInstance()).clearKeys(); // the data is that of a former shard
            } else {
                changes.filePosition().ifPresent(reply::setFilePosition);
            }
            return reply.setReplicaPriority(status.priority())
                    .setStrict(gates.agreement().replicas() > 0)
                    .setMasterSilenceMs(lease.silenceMs())
                    .setLease(LeaseRequest.newBuilder().setFromNs(data.time().nowNs()))
                    .build();
        }
    }

    LeadReply becomeMaster(LeadRequest request) throws IOException {
        synchronized (role) {
            if (request.hasLeaseTerms()) {
                gates.writeLease().terms(request.getLeaseTerms());
            }
            var reply = role.becomeMaster(request);
            if (reply.getPromoted()) {
                electedAtNs = data.time().nowNs();
                if (request.hasLease()) {
                    leaseGranted(request.getLease());
                }
            }
            return reply;
        }
    }

    /// Whether this node is the master because of an election that has ended less than this time ago.
    boolean wasElectedWithin(long ns) {
        var atNs = electedAtNs;
        return role.isMaster() && atNs != null && data.time().nowNs() - atNs < ns;
    }

    void leaseTerms(LeaseTerms terms) {
        gates.leaseTerms(terms);
    }

    void leaseGranted(LeaseRequest request) {
        if (role.isMaster()) {
            gates.leaseGranted(request);
        }
    }

    FollowReply follow(FollowRequest request) throws IOException {
        synchronized (role) {
            if (!request.getForNewNode()) {
                return role.follow(request);
            }
            if (!identity.isNew() || data.state().isClusterEnabled()) {
                return FollowReply.newBuilder()
                        .setReason("it is not a new node, and may belong to another master. If not, send it REPLICAOF")
                        .build();
            }
            role.followAssigned(Master.at(request.getMasterHost(), request.getMasterPort()));
            return FollowReply.newBuilder().setFollowing(true).build();
        }
    }

    AgreeReply agree(AgreeRequest request) {
        synchronized (role) {
            var reply = role.agree(request);
            gates.strictGate().release();
            return reply;
        }
    }

    PauseReply pause(PauseRequest request) {
        synchronized (role) {
            var refusal = refusePause(request);
            if (refusal != null) {
                return PauseReply.newBuilder()
                        .setReason(refusal)
                        .setPosition(data.position())
                        .build();
            }
            long endNs = data.time().nowNs() + TimeUnit.MILLISECONDS.toNanos(request.getMilliseconds());
            boolean isPaused = handOver.pauseWrites(
                    request.getMilliseconds(), () -> data.time().nowNs() - endNs > 0);
            return PauseReply.newBuilder()
                    .setPaused(isPaused)
                    .setReason(isPaused ? "" : "a slow command has not ended")
                    .setPosition(data.position())
                    .build();
        }
    }

    private @Nullable String refusePause(PauseRequest request) {
        if (Integer.toUnsignedLong(request.getMilliseconds()) > PAUSE_MS_MAX) {
            return "a pause may last at most " + PAUSE_MS_MAX + " ms";
        }
        if (!role.isMaster(request.getEpoch())) {
            return role.isMaster()
                    ? "this node is the master in epoch " + role.masterEpoch()
                    : "this node is not the master";
        }
        // This pause would replace that of FAILOVER, and writes would continue while the replica takes over.
        return failover.state() == Failover.State.NO_FAILOVER ? null : "a FAILOVER is in progress";
    }
}
