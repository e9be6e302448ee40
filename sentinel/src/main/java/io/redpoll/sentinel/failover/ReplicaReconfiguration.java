package io.redpoll.sentinel.failover;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.health.Verdict;
import io.redpoll.sentinel.state.Shard;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/// Makes the replicas of one shard follow its master: after an election, after a restart, and after a manual REPLICAOF.
///
/// If the master is monitored by `sentinel monitor`, at most `parallel-syncs` replicas are redirected at a time; the
/// next one follows when one of them has caught up, or has had no link for `failover-timeout`. Neither a former
/// master that is still active has to wait, nor a replica that a strict master lacks. The limit does not apply to the
/// shards of a cluster: their replicas already know the master from the map, and usually need only a few bytes of
/// journal, not a snapshot.
public final class ReplicaReconfiguration {
    private static final int FOLLOW_TIMEOUT_MS = 1_000;
    private static final long RETRY_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    /// The last call that has told a replica to follow. It may have ended.
    private record FollowCall(long startedAtNs, Context.CancellableContext callContext) {}

    private final RpcChannels channels;
    private final Events events;
    private final MonotonicClock clock;
    private final Map<String, FollowCall> lastFollowCallByNodeId = new ConcurrentHashMap<>();

    ReplicaReconfiguration(RpcChannels channels, Events events, MonotonicClock clock) {
        this.channels = channels;
        this.events = events;
        this.clock = clock;
    }

    /// Tells replicas to follow the master, if they do not. Does not wait for their replies.
    void reconfigureStrayReplicas(Shard shard, Function<NodeEntry, Verdict> verdictOfNode) {
        forgetFormerNodes(shard);
        var followingStatuses = shard.replicas().stream()
                .flatMap(replica ->
                        Stream.ofNullable(verdictOfNode.apply(replica).freshObservation()))
                .map(Observation::status)
                .filter(status -> followsMaster(status, shard))
                .toList();
        long syncingCount = followingStatuses.stream()
                .filter(status -> !status.getLinkUp())
                .filter(status -> status.getLinkDownMs() < shard.directives().failoverTimeoutMs())
                .count();
        long linkedCount =
                followingStatuses.stream().filter(StatusReply::getLinkUp).count();
        boolean limitsParallelSyncs = shard.isStandalone() && linkedCount >= shard.strictReplicaCount();
        for (var replica : shard.replicas()) {
            var observation = verdictOfNode.apply(replica).freshObservation();
            if (observation == null
                    || followsMaster(observation.status(), shard)
                    || wasJustReconfigured(replica, observation)) {
                continue;
            }
            boolean actsAsMaster = Diagnosis.epochIfMaster(observation.status()) >= 0;
            if (limitsParallelSyncs
                    && !actsAsMaster
                    && syncingCount >= shard.directives().parallelSyncs()) {
                continue;
            }
            syncingCount++;
            startFollowCall(shard, replica);
        }
    }

    private boolean wasJustReconfigured(NodeEntry replica, Observation observation) {
        var call = lastFollowCallByNodeId.get(replica.getId());
        return call != null && observation.requestedAtNs() - call.startedAtNs() < RETRY_INTERVAL_NS;
    }

    /// Tells the given nodes to follow the master. Called after an election, when the last heartbeat results are out of
    /// date.
    ///
    /// @param formerMaster is told first, because replicas that are never told ask it for the new master
    void reconfigureAfterElection(Shard shard, Collection<NodeEntry> replicas, NodeEntry formerMaster) {
        forgetFormerNodes(shard);
        replicas.stream()
                .sorted(Comparator.comparing(replica -> !replica.equals(formerMaster)))
                .limit(shard.isStandalone() ? shard.directives().parallelSyncs() : Integer.MAX_VALUE)
                .forEach(replica -> startFollowCall(shard, replica));
    }

    /// Whether a replica follows the shard's master, or tries to.
    public static boolean followsMaster(StatusReply status, Shard shard) {
        return status.getMasterId().equals(shard.master().getId()) && Diagnosis.epochIfMaster(status) < 0;
    }

    private void forgetFormerNodes(Shard shard) {
        if (!lastFollowCallByNodeId.isEmpty()) {
            lastFollowCallByNodeId.keySet().retainAll(new HashSet<>(shard.nodeIds()));
        }
    }

    private void startFollowCall(Shard shard, NodeEntry replica) {
        var callContext = Context.ROOT.withCancellation();
        var previousCall = lastFollowCallByNodeId.put(replica.getId(), new FollowCall(clock.nowNs(), callContext));
        if (previousCall != null) {
            previousCall
                    .callContext()
                    .cancel(null); // otherwise quick failovers would pile up threads for a silent replica
        }
        events.publish("+slave-reconf-sent", shard, replica);
        Thread.ofVirtual()
                .name("follow " + replica.getId())
                .start(callContext.wrap(() -> sendFollowRequest(shard, replica)));
    }

    /// Builds the request that tells a replica to follow the shard's master.
    public static FollowRequest followRequest(Shard shard) {
        var master = shard.master();
        return FollowRequest.newBuilder()
                .setShardId(shard.id())
                .setEpoch(shard.epoch())
                .setMasterId(master.getId())
                .setMasterHost(master.getHost())
                .setMasterPort(master.getPeerPort())
                .build();
    }

    private void sendFollowRequest(Shard shard, NodeEntry replica) {
        var master = shard.master();
        try {
            var reply =
                    channels.shardNodeStub(shard, replica, FOLLOW_TIMEOUT_MS).follow(followRequest(shard));
            if (!reply.getFollowing()) {
                events.logNotice(replica.getHost() + ":" + replica.getPort() + " does not follow " + master.getHost()
                        + ":" + master.getPort() + ": " + reply.getReason());
            }
        } catch (StatusRuntimeException unanswered) {
            // The request is repeated later, as long as the replica follows another node.
        }
    }
}
