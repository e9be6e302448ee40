package io.redpoll.sentinel.health;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.channel.Probes;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.sentinel.state.Shard;
import org.jspecify.annotations.Nullable;

/// One node that this sentinel monitors over two connections: by Shard.Watch over gRPC, and by PING as
/// a client. So a node counts as down if it cannot process commands, even if it answers over gRPC.
///
/// PING costs much less than the other request, so it is sent more often while there is no problem.
///
/// Used by the event loop; any thread may read.
final class WatchedNode implements AutoCloseable {
    private static final long NS_PER_MS = 1_000_000;

    /// How many PINGs are sent for each gRPC request while there is no problem.
    private static final int PINGS_PER_STATUS_REQUEST = 4;

    private static final long PING_PERIOD_MS_MIN = 20;
    private static final long PING_PERIOD_MS_MAX = 1_000;
    private static final long INFO_PERIOD_MS = 1_000;

    private final MonotonicClock clock;
    private final Runnable onHealthChange;
    private final Heartbeat<StatusReply> statusHeartbeat;
    private final Heartbeat<String> pingHeartbeat;
    private final @Nullable Heartbeat<String> infoHeartbeat;

    private volatile Shard shard;
    private volatile NodeEntry node;
    private volatile @Nullable Observation lastObservation;
    private volatile ReplicationInfo replicationInfo = ReplicationInfo.NONE;
    volatile boolean down;
    volatile boolean objectivelyDown;
    volatile long downSinceNs;

    /// Whether the last reply came from another node that now has this address.
    volatile boolean isOtherNodeAtAddress;

    /// The last refusal to change the role that was logged.
    String lastLoggedPermissionError = "";

    /// @param onHealthChange called when the node's role has changed, or when its connection fails
    WatchedNode(
            Shard shard,
            NodeEntry node,
            MonotonicClock clock,
            SuspendAwareClock suspendAwareClock,
            Probes probeFactory,
            Runnable onHealthChange) {
        this.shard = shard;
        this.node = node;
        this.clock = clock;
        this.onHealthChange = onHealthChange;
        statusHeartbeat = new Heartbeat<>(
                clock,
                suspendAwareClock,
                listener -> probeFactory.newStatusProbe(node, this::shard, listener),
                this::onStatusReply,
                onHealthChange);
        pingHeartbeat = new Heartbeat<>(
                clock,
                suspendAwareClock,
                listener -> probeFactory.newPingProbe(node, this::directives, listener),
                reply -> true,
                onHealthChange);
        infoHeartbeat = shard.isStandalone()
                ? new Heartbeat<>(
                        clock,
                        suspendAwareClock,
                        listener -> probeFactory.newInfoProbe(node, this::shard, listener),
                        this::onInfoReply,
                        () -> {})
                : null;
    }

    private Directives directives() {
        return shard.directives();
    }

    Shard shard() {
        return shard;
    }

    NodeEntry node() {
        return node;
    }

    boolean isMaster() {
        return shard.master().getId().equals(node.getId());
    }

    /// Applies changes of the group's state. The timeout starts again if the directives have changed.
    void update(Shard newShard, NodeEntry newNode) {
        if (!newShard.directives().equals(shard.directives())) {
            restartTimeout();
            statusHeartbeat.sendRequestAtNextTick(); // the request tells the node the duration of its write lease
        }
        shard = newShard;
        node = newNode;
        if (replicationInfo.infoText().length() > Probes.infoReplyBytesMax(node, shard)) {
            replicationInfo =
                    ReplicationInfo.NONE; // until the next reply; otherwise each former master could keep a long one
        }
    }

    /// Processes a reply. Returns false if it comes from another node that now has this address.
    private boolean onStatusReply(StatusReply reply) {
        isOtherNodeAtAddress = !node.getId().isEmpty() && !node.getId().equals(reply.getNodeId());
        if (isOtherNodeAtAddress) {
            return false;
        }
        var previousObservation = lastObservation;
        lastObservation = new Observation(reply, statusHeartbeat.lastRequestAtNs());
        if (previousObservation == null || !hasSameReplicationState(previousObservation.status(), reply)) {
            onHealthChange.run();
        }
        return true;
    }

    private static boolean hasSameReplicationState(StatusReply firstStatus, StatusReply secondStatus) {
        return firstStatus.getRole() == secondStatus.getRole()
                && firstStatus.getPromisedEpoch() == secondStatus.getPromisedEpoch()
                && firstStatus.getMasterId().equals(secondStatus.getMasterId())
                && firstStatus.getCaughtUp() == secondStatus.getCaughtUp()
                && firstStatus.getLinkUp() == secondStatus.getLinkUp();
    }

    private boolean onInfoReply(String reply) {
        boolean isFirstInfoReply = replicationInfo.infoText().isEmpty();
        replicationInfo = new ReplicationInfo(reply);
        if (isFirstInfoReply) {
            onHealthChange.run();
        }
        return true;
    }

    /// Sends all requests that are due.
    ///
    /// @param periodNsMax shortens the periods while the shard needs attention
    void tick(long periodNsMax) {
        long periodNs = Math.min(pingPeriodNs(), periodNsMax);

        statusHeartbeat.tick(
                periodNsMax < Long.MAX_VALUE || statusHeartbeat.isSilent()
                        ? periodNs
                        : PINGS_PER_STATUS_REQUEST * periodNs);
        pingHeartbeat.tick(periodNs);
        if (infoHeartbeat != null) {
            infoHeartbeat.tick(INFO_PERIOD_MS * NS_PER_MS);
        }
    }

    /// The usual period of PING.
    long pingPeriodNs() {
        return Math.clamp(directives().downAfterMs(), PING_PERIOD_MS_MIN, PING_PERIOD_MS_MAX) * NS_PER_MS;
    }

    /// How long the node has not answered on one of its connections.
    long silenceNs() {
        return Math.max(statusHeartbeat.silenceNs(silenceBackdateNs()), pingHeartbeat.silenceNs(silenceBackdateNs()));
    }

    /// How far a silence is backdated, because the node may have failed before this was noticed. This determines which
    /// short pauses of a node are tolerated.
    long silenceBackdateNs() {
        return downAfterNs() / 4;
    }

    long downAfterNs() {
        return directives().downAfterMs() * NS_PER_MS;
    }

    long lastReplyAgeNs() {
        return Math.max(statusHeartbeat.lastReplyAgeNs(), pingHeartbeat.lastReplyAgeNs());
    }

    /// Whether the node's machine refuses connections, because the process has ended.
    boolean isConnectionRefused() {
        return statusHeartbeat.isConnectionRefused() || pingHeartbeat.isConnectionRefused();
    }

    /// Whether the connection for status requests has failed since the last reply.
    boolean hasConnectionFailed() {
        return statusHeartbeat.hasConnectionFailed();
    }

    /// Whether the node may have crashed, which will be known soon.
    boolean mayHaveCrashed() {
        return directives().isCrashDetectionEnabled()
                && (statusHeartbeat.mayHaveCrashed() || pingHeartbeat.mayHaveCrashed());
    }

    /// Whether the node's process has ended: both connections are refused.
    boolean hasCrashed() {
        return directives().isCrashDetectionEnabled() && statusHeartbeat.hasCrashed() && pingHeartbeat.hasCrashed();
    }

    /// Why the node does not let this sentinel change its role; empty if it does, or if that is not known.
    String refusalReason() {
        var loginRefusal = statusHeartbeat.refusalReason();
        return loginRefusal.isEmpty() ? failoverPermissionError() : loginRefusal;
    }

    String failoverPermissionError() {
        var latestObservation = lastObservation;
        return latestObservation == null ? "" : latestObservation.status().getFailoverRefusal();
    }

    void restartTimeoutOncePerSilence() {
        statusHeartbeat.restartTimeoutOncePerSilence();
        pingHeartbeat.restartTimeoutOncePerSilence();
    }

    private void restartTimeout() {
        statusHeartbeat.restartTimeout();
        pingHeartbeat.restartTimeout();
    }

    /// The last reply of this node.
    @Nullable
    Observation lastObservation() {
        return lastObservation;
    }

    /// Like [#lastObservation()], but null if the reply is older than about one interval of the regular requests,
    /// or if the node may have been restarted since.
    @Nullable
    Observation freshObservation() {
        var latestObservation = lastObservation;
        if (latestObservation == null || statusHeartbeat.hasConnectionFailed()) {
            return null;
        }
        return clock.nowNs() - latestObservation.requestedAtNs()
                        < Math.max(200 * NS_PER_MS, (PINGS_PER_STATUS_REQUEST + 1) * pingPeriodNs())
                ? latestObservation
                : null;
    }

    /// The last INFO replication. Requested only from nodes outside a cluster, to find their replicas.
    ReplicationInfo replicationInfo() {
        return replicationInfo;
    }

    @Override
    public void close() {
        statusHeartbeat.close();
        pingHeartbeat.close();
        if (infoHeartbeat != null) {
            infoHeartbeat.close();
        }
    }
}
