package io.redpoll.node.cluster;

import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Delays the replies to CLUSTER MEET and CLUSTER REPLICATE until a failover is possible, so that `redis-cli --cluster
/// create` ends only when the cluster survives the loss of a node.
///
/// redis-cli sends MEET to one node after the other, then REPLICATE to each replica, and waits for each reply. Neither
/// wait depends on a later command: three nodes start their sentinels as soon as the map has them, and the sentinels
/// elect a master for each shard by themselves.
///
/// The methods block, and are safe for any thread.
public final class FailoverReadiness {
    private static final Duration READINESS_WAIT_MAX = Duration.ofSeconds(60);

    /// How long to wait for a master that has keys or does not answer. Copying its data may take much longer than a
    /// client waits for a reply.
    private static final Duration NON_EMPTY_MASTER_SYNC_WAIT_MAX = Duration.ofSeconds(2);

    private static final long STATUS_TIMEOUT_SECONDS = 5;
    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final ServingState servingState;
    private final TemporaryChannels temporaryChannels;
    private final Predicate<String> isSyncedWithMasterId;
    private final MonotonicClock clock;

    /// @param isSyncedWithMasterId whether this node is connected to the master with this id, and has a copy of
    ///     its data
    public FailoverReadiness(
            ServingState servingState,
            PeerChannels peerChannels,
            Predicate<String> isSyncedWithMasterId,
            MonotonicClock clock) {
        this.servingState = servingState;
        this.temporaryChannels = new TemporaryChannels(peerChannels);
        this.isSyncedWithMasterId = isSyncedWithMasterId;
        this.clock = clock;
    }

    /// Waits until the sentinels inside the nodes survive the loss of one node, if enough nodes are up for that.
    ///
    /// @return null on success, otherwise the error for the client
    @Nullable
    String awaitFaultTolerantSentinels() {
        if (awaitCondition(
                READINESS_WAIT_MAX,
                () -> !expectsMoreSentinels(servingState.slotMap().clusterMap()))) {
            return null;
        }
        return "The node has joined, but a failover may be impossible: after " + READINESS_WAIT_MAX.toSeconds()
                + " s, fewer than three nodes run a sentinel. The logs of the nodes say why";
    }

    private static boolean expectsMoreSentinels(ClusterMap map) {
        long healthyNodeCount =
                map.getNodesList().stream().filter(node -> !node.getFailing()).count();
        return EmbeddedSentinel.needsMoreSentinels(map)
                && healthyNodeCount >= EmbeddedSentinel.FAULT_TOLERANT_GROUP_SIZE;
    }

    /// Waits until this node could replace its new master. A timeout is no error, because replication goes on.
    void awaitSyncWithMaster(String masterId) {
        var master = servingState.slotMap().node(masterId);
        if (master != null && !master.getFailing()) {
            awaitCondition(
                    hasNoKeys(master) ? READINESS_WAIT_MAX : NON_EMPTY_MASTER_SYNC_WAIT_MAX,
                    () -> !isCatchingUp(masterId));
        }
    }

    /// Whether this node is a replica of that master, and has no copy of its data or does not vote yet.
    private boolean isCatchingUp(String masterId) {
        var slotMap = servingState.slotMap();
        var shard = slotMap.shardOfNode(slotMap.ownNodeId());
        return shard != null
                && shard.getMaster().equals(masterId)
                && (!isSyncedWithMasterId.test(masterId)
                        || shard.getJoiningList().contains(slotMap.ownNodeId()));
    }

    private boolean hasNoKeys(NodeEntry node) {
        try {
            var status = temporaryChannels.callNode(
                    node,
                    channel -> ShardGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(STATUS_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .status(StatusRequest.getDefaultInstance()));
            return status.getKeys() == 0;
        } catch (StatusRuntimeException unanswered) {
            return false;
        }
    }

    /// Returns false after the timeout.
    private boolean awaitCondition(Duration timeout, BooleanSupplier condition) {
        long beganNs = clock.nowNs();
        while (!condition.getAsBoolean()) {
            if (clock.nowNs() - beganNs > timeout.toNanos()) {
                return false;
            }
            clock.parkNs(this, POLL_INTERVAL_NS);
        }
        return true;
    }
}
