package io.redpoll.node.replication;

import com.google.common.util.concurrent.Futures;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.redpoll.node.cluster.NodeAnnouncement;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.GrpcReplica;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.node.shard.StrictGate;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.proto.rpc.TakeOverRequest;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// FAILOVER: a master without a cluster and without sentinels makes one of its replicas the master, and follows it.
///
/// Writes are paused until the replica has caught up. Then this node coordinates the next epoch, and tells the replica
/// to take over. This node follows it. So do the other replicas if `masteruser` may run REPLICAOF there; otherwise they
/// stay replicas of this node, as in Redis. The failover can be cancelled unless the replica is already the
/// master. Safe for any thread; only one failover runs at a time.
final class Failover {
    private static final Logger LOG = Logger.getLogger(Failover.class.getName());
    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long WRITE_PAUSE_MS_MAX = TimeUnit.DAYS.toMillis(1);
    private static final long RPC_TIMEOUT_SECONDS = 5;
    private static final long RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final String ABORTED_MESSAGE = "FAILOVER was aborted: no replica was promoted";

    /// The state of a failover, with Redis's names for INFO.
    enum State {
        NO_FAILOVER("no-failover"),
        WAITING_FOR_SYNC("waiting-for-sync"),
        IN_PROGRESS("failover-in-progress");

        final String nameInInfoReply;

        State(String nameInInfoReply) {
            this.nameInInfoReply = nameInInfoReply;
        }
    }

    /// The arguments of FAILOVER.
    ///
    /// @param target the replica to promote; null for the first one that has all writes
    /// @param isForced whether to promote the target after the timeout even if it lacks writes
    /// @param timeoutMs how long writes may be paused; 0 for no limit
    record FailoverOptions(@Nullable GrpcReplica target, boolean isForced, long timeoutMs) {}

    private final ShardRole shardRole;
    private final NodeIdentity identity;
    private final Supplier<Master> ownAddress;
    private final LocalData localDataset;
    private final ConnectedReplicas replicas;
    private final MasterLinks masterLinks;
    private final StrictGate strictGate;
    private final HandOver handOver;
    private final PeerChannels peerChannels;
    private volatile State state = State.NO_FAILOVER;
    private volatile boolean isAborted;

    @GuardedBy("this")
    private Context.CancellableContext redirectRetryContext = Context.ROOT.withCancellation();

    /// @param ownAddress the address under which other nodes would follow this node
    Failover(
            ShardRole shardRole,
            NodeIdentity identity,
            Supplier<Master> ownAddress,
            LocalData localDataset,
            ConnectedReplicas replicas,
            MasterLinks masterLinks,
            StrictGate strictGate,
            HandOver handOver,
            PeerChannels peerChannels) {
        this.shardRole = shardRole;
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.localDataset = localDataset;
        this.replicas = replicas;
        this.masterLinks = masterLinks;
        this.strictGate = strictGate;
        this.handOver = handOver;
        this.peerChannels = peerChannels;
    }

    State state() {
        return state;
    }

    /// Begins a failover in the background.
    ///
    /// @return false if one is in progress
    synchronized boolean begin(FailoverOptions options) {
        if (state != State.NO_FAILOVER) {
            return false;
        }
        isAborted = false;
        state = State.WAITING_FOR_SYNC;
        Thread.ofVirtual().name("failover").start(() -> run(options));
        return true;
    }

    /// Cancels the failover in progress, unless the replica is already the master.
    ///
    /// @return false if there is none
    synchronized boolean abort() {
        if (state == State.NO_FAILOVER) {
            return false;
        }
        isAborted = true;
        return true;
    }

    private void run(FailoverOptions options) {
        try {
            var successor = awaitCaughtUpReplica(options);
            if (successor == null) {
                handOver.resumeWrites();
                return;
            }
            state = State.IN_PROGRESS;
            handOverTo(successor);
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.SEVERE, "The failover failed", e);
            handOver.resumeWrites();
        } finally {
            state = State.NO_FAILOVER;
        }
    }

    /// Pauses writes, and waits for a replica that has all of them; null after the timeout or a cancellation.
    private @Nullable GrpcReplica awaitCaughtUpReplica(FailoverOptions options) {
        long beganNs = localDataset.monotonicClock().nowNs();
        long timeoutNs = options.timeoutMs() == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(options.timeoutMs());
        BooleanSupplier isOverdue = () -> localDataset.monotonicClock().nowNs() - beganNs >= timeoutNs;
        if (!handOver.pauseWrites(WRITE_PAUSE_MS_MAX, () -> isAborted || isOverdue.getAsBoolean())) {
            LOG.log(Level.WARNING, "FAILOVER: cancelled while it waited for a slow command");
            return null;
        }
        long journalEnd = localDataset.journal().end();
        while (!isAborted && shardRole.isMaster()) {
            for (var replica : replicas.grpcReplicas()) {
                boolean isEligibleTarget = options.target() == null
                        || replica.nodeId().equals(options.target().nodeId());
                if (isEligibleTarget && replica.isOnline() && replicatedPosition(replica) >= journalEnd) {
                    return replica;
                }
            }
            if (isOverdue.getAsBoolean()) {
                var target = options.target();
                if (target != null && options.isForced()) {
                    LOG.log(
                            Level.WARNING,
                            "FAILOVER: FORCE promotes a replica that has not received all writes: the missing writes will be lost");
                    return target;
                }
                LOG.log(Level.WARNING, "FAILOVER: cancelled, because no replica has received all writes in time");
                return null;
            }
            localDataset.monotonicClock().parkNs(this, POLL_INTERVAL_NS);
        }
        LOG.log(Level.INFO, ABORTED_MESSAGE);
        return null;
    }

    /// The journal position up to which a replica has the data. In strict mode, only data that would survive a crash of
    /// the replica counts.
    private long replicatedPosition(GrpcReplica replica) {
        return strictGate.config().requiresDiskDurability() ? replica.durablePosition() : replica.receivedPosition();
    }

    private void handOverTo(GrpcReplica successor) throws IOException {
        var shardId = identity.shardId();
        long epoch = shardRole.nextEpoch();
        var allReplicas = replicas.grpcReplicas();
        var channel = channelTo(successor);
        try {
            if (!isReachable(channel)) {
                handOver.resumeWrites();
                return;
            }
            var request = TakeOverRequest.newBuilder()
                    .setMasterId(identity.nodeId())
                    .setEpoch(epoch)
                    .setCoordinator(shardRole.newCoordinatorNameForSelf())
                    .setOffset(successor.receivedPosition())
                    .build();
            if (!requestTakeOver(channel, request)) {
                becomeMasterAgain(successor, shardId, epoch + 1);
                return;
            }
        } finally {
            channel.shutdownNow();
        }
        // Only by its address, so that a node stays its replica if it hands over in turn without redirecting that node.
        var master = Master.atAddress(successor.host(), successor.port()).forbiddingDataReplacement();
        synchronized (shardRole) {
            shardRole.follow(master);
        }
        for (var other : allReplicas) {
            if (!other.nodeId().equals(successor.nodeId())) {
                redirectOrWarn(other, master, shardId, epoch);
            }
        }
    }

    /// Whether the replica can be reached and accepts the login before the failover is cancelled. If not, nothing has
    /// changed yet.
    private boolean isReachable(ManagedChannel channel) {
        var reply = ShardGrpc.newFutureStub(channel)
                .withDeadlineAfter(RPC_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .status(StatusRequest.getDefaultInstance());
        while (!reply.isDone() && !isAborted) {
            localDataset.monotonicClock().parkNs(this, POLL_INTERVAL_NS);
        }
        if (isAborted) {
            LOG.log(Level.INFO, ABORTED_MESSAGE);
            return false;
        }
        try {
            Futures.getDone(reply);
            return true;
        } catch (ExecutionException e) {
            LOG.log(
                    Level.WARNING,
                    "FAILOVER: the replica could not be asked to become the master: {0}",
                    PeerErrors.describe(e));
            return false;
        }
    }

    /// Tells the replica to become the master, and retries until it answers, because it may already be the master
    /// even if there is no reply. Writes stay paused until then.
    ///
    /// @return whether the replica is the master
    private boolean requestTakeOver(ManagedChannel channel, TakeOverRequest request) {
        var lastReason = "";
        while (!isAborted) {
            try {
                var reply = stubWithDeadline(channel).takeOver(request);
                if (!reply.getPromoted()) {
                    LOG.log(Level.WARNING, "FAILOVER: the replica has not become the master: {0}", reply.getReason());
                }
                return reply.getPromoted();
            } catch (StatusRuntimeException e) {
                if (lastReason.isEmpty()
                        && PeerErrors.isAccessDenied(e)) { // the first attempt, so the replica cannot become the master
                    LOG.log(
                            Level.WARNING,
                            "FAILOVER: the replica has not become the master: {0}",
                            PeerErrors.describe(e));
                    return false;
                }
                var reason = PeerErrors.describe(e);
                if (!reason.equals(lastReason)) {
                    lastReason = reason;
                    LOG.log(
                            Level.WARNING,
                            "FAILOVER: no reply from the replica, which may be the master already: writes wait for it,"
                                    + " or for FAILOVER ABORT: {0}",
                            reason);
                }
                localDataset.monotonicClock().parkNs(this, RETRY_DELAY_NS);
            }
        }
        return false;
    }

    /// Makes this node the master again after a failed failover, in an epoch newer than the one that the replica
    /// may have promised. The replica has stopped following, so it is told to follow this node, with retries until
    /// it answers.
    private void becomeMasterAgain(GrpcReplica replica, String shardId, long epoch) throws IOException {
        beginNewerEpoch(epoch);
        var host = ownAddress.get().host().isEmpty()
                ? NodeAnnouncement.localAddressTowards(new HostAndPort(replica.host(), replica.port()))
                : ownAddress.get().host();
        var selfAsMaster = Master.atAddress(host, ownAddress.get().port()).forbiddingDataReplacement();
        var retryContext = renewRedirectRetryContext();
        Thread.ofVirtual().name("follow again").start(retryContext.wrap(() -> {
            while (!retryContext.isCancelled()
                    && shardRole.isMasterInEpoch(epoch)
                    && !tryRedirectReplica(replica, selfAsMaster, shardId, epoch)) {
                localDataset.monotonicClock().parkNs(this, RETRY_DELAY_NS);
            }
        }));
    }

    /// Begins an epoch that is newer than the one that the replica has
    /// promised.
    ///
    /// This node may no longer be the master when this method is called: a restarted replica may already have
    /// reconnected and reported the epoch that it promised, which makes this node step down.
    private void beginNewerEpoch(long epoch) throws IOException {
        synchronized (shardRole) {
            if (shardRole.isMaster() || (masterLinks.currentLink() == null && identity.promisedEpoch() < epoch)) {
                replicas.disconnectAll("a failover was not completed");
                shardRole.becomeMaster(epoch, shardRole.newCoordinatorNameForSelf());
            }
        }
    }

    /// Cancels the retries after the former failover, so that their threads cannot pile up.
    private synchronized Context renewRedirectRetryContext() {
        redirectRetryContext.cancel(null);
        redirectRetryContext = Context.ROOT.withCancellation();
        return redirectRetryContext;
    }

    private void redirectOrWarn(GrpcReplica replica, Master master, String shardId, long epoch) {
        if (!tryRedirectReplica(replica, master, shardId, epoch)) {
            LOG.log(
                    Level.WARNING,
                    "FAILOVER: the replica {0}:{1} does not answer, so it does not know the new master. When it is back, send"
                            + " it REPLICAOF with the address of the new master",
                    new Object[] {replica.host(), Integer.toString(replica.port())});
        }
    }

    /// Tells a replica whom to follow.
    ///
    /// @return whether it has answered
    private boolean tryRedirectReplica(GrpcReplica replica, Master master, String shardId, long epoch) {
        var channel = channelTo(replica);
        try {
            var reply = stubWithDeadline(channel)
                    .follow(FollowRequest.newBuilder()
                            .setShardId(shardId)
                            .setEpoch(epoch)
                            .setMasterHost(master.host())
                            .setMasterPort(master.port())
                            .build());
            if (!reply.getFollowing()) {
                LOG.log(Level.WARNING, "FAILOVER: {0} refused to replicate from master {1}:{2}: {3}", new Object[] {
                    replica.name(), master.host(), Integer.toString(master.port()), reply.getReason()
                });
            }
            return true;
        } catch (StatusRuntimeException failed) {
            boolean isDenied = PeerErrors.isAccessDenied(failed);
            if (isDenied) {
                LOG.log(
                        Level.INFO,
                        "FAILOVER: {0} keeps its present master, because masteruser may not run REPLICAOF there",
                        replica.name());
            }
            return isDenied;
        } finally {
            channel.shutdownNow();
        }
    }

    private ManagedChannel channelTo(GrpcReplica replica) {
        return peerChannels.builderFor(replica.host(), replica.port()).build();
    }

    private static ShardGrpc.ShardBlockingStub stubWithDeadline(ManagedChannel channel) {
        return ShardGrpc.newBlockingStub(channel).withDeadlineAfter(RPC_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
