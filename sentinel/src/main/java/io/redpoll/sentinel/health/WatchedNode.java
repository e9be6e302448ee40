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
    private static final long MS = 1_000_000;

    /// How many PINGs are sent for each gRPC request while there is no problem.
    private static final int PINGS = 4;

    private static final long PERIOD_MS_MIN = 20;
    private static final long PERIOD_MS_MAX = 1_000;
    private static final long INFO_PERIOD_MS = 1_000;

    private final MonotonicClock clock;
    private final Runnable onChange;
    private final Heartbeat<StatusReply> status;
    private final Heartbeat<String> ping;
    private final @Nullable Heartbeat<String> infoHeartbeat;

    private volatile Shard shard;
    private volatile NodeEntry node;
    private volatile @Nullable Observation observation;
    private volatile ReplicationInfo info = ReplicationInfo.NONE;
    volatile boolean down;
    volatile boolean objectivelyDown;
    volatile long downSinceNs;

    /// Whether the last reply came from another node that now has this address.
    volatile boolean isReplaced;

    /// The last refusal to change the role that was logged.
    String loggedRefusal = "";

    /// @param onChange called when the node's role has changed, or when its connection fails
    WatchedNode(
            Shard shard,
            NodeEntry node,
            MonotonicClock clock,
            SuspendAwareClock time,
            Probes probes,
            Runnable onChange) {
        this.shard = shard;
        this.node = node;
        this.clock = clock;
        this.onChange = onChange;
        status = new Heartbeat<>(
                clock, time, listener -> probes.status(node, this::shard, listener), this::heard, onChange);
        ping = new Heartbeat<>(
                clock, time, listener -> probes.ping(node, this::directives, listener), reply -> true, onChange);
        infoHeartbeat = shard.plain()
                ? new Heartbeat<>(
                        clock, time, listener -> probes.info(node, this::shard, listener), this::onInfo, () -> {})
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
            status.askSoon(); // the request tells the node the duration of its write lease
        }
        shard = newShard;
        node = newNode;
        if (info.text().length() > Probes.infoBytesMax(node, shard)) {
            info = ReplicationInfo.NONE; // until the next reply; otherwise each former master could keep a long one
        }
    }

    /// Processes a reply. Returns false if it comes from another node that now has this address.
    private boolean heard(StatusReply reply) {
        isReplaced = !node.getId().isEmpty() && !node.getId().equals(reply.getNodeId());
        if (isReplaced) {
            return false;
        }
        var before = observation;
        observation = new Observation(reply, status.askedAtNs());
        if (before == null || !sameRole(before.status(), reply)) {
            onChange.run();
        }
        return true;
    }

    private static boolean sameRole(StatusReply a, StatusReply b) {
        return a.getRole() == b.getRole()
                && a.getPromisedEpoch() == b.getPromisedEpoch()
                && a.getMasterId().equals(b.getMasterId())
                && a.getCaughtUp() == b.getCaughtUp()
                && a.getLinkUp() == b.getLinkUp();
    }

    private boolean onInfo(String reply) {
        boolean isFirst = info.text().isEmpty();
        info = new ReplicationInfo(reply);
        if (isFirst) {
            onChange.run();
        }
        return true;
    }

    /// Sends all requests that are due.
    ///
    /// @param periodNsMax shortens the periods while the shard needs attention
    void tick(long periodNsMax) {
        long periodNs = Math.min(periodNs(), periodNsMax);

        status.tick(periodNsMax < Long.MAX_VALUE || status.isSilent() ? periodNs : PINGS * periodNs);
        ping.tick(periodNs);
        if (infoHeartbeat != null) {
            infoHeartbeat.tick(INFO_PERIOD_MS * MS);
        }
    }

    /// The usual period of PING.
    long periodNs() {
        return Math.clamp(directives().downAfterMs(), PERIOD_MS_MIN, PERIOD_MS_MAX) * MS;
    }

    /// How long the node has not answered on one of its connections.
    long silenceNs() {
        return Math.max(status.silenceNs(graceNs()), ping.silenceNs(graceNs()));
    }

    /// How far a silence is backdated, because the node may have failed before this was noticed. This determines which
    /// short pauses of a node are tolerated.
    long graceNs() {
        return downAfterNs() / 4;
    }

    long downAfterNs() {
        return directives().downAfterMs() * MS;
    }

    long sinceAnswerNs() {
        return Math.max(status.sinceAnswerNs(), ping.sinceAnswerNs());
    }

    /// Whether the node's machine refuses connections, because the process has ended.
    boolean isRefused() {
        return status.isRefused() || ping.isRefused();
    }

    /// Whether the connection for status requests has failed since the last reply.
    boolean isBroken() {
        return status.isBroken();
    }

    /// Whether the node may have crashed, which will be known soon.
    boolean isSuspect() {
        return directives().detectsCrashes() && (status.isSuspect() || ping.isSuspect());
    }

    /// Whether the node's process has ended: both connections are refused.
    boolean hasCrashed() {
        return directives().detectsCrashes() && status.isGone() && ping.isGone();
    }

    /// Why the node does not let this sentinel change its role; empty if it does, or if that is not known.
    String refusal() {
        var login = status.misconfiguration();
        return login.isEmpty() ? missingPermission() : login;
    }

    String missingPermission() {
        var last = observation;
        return last == null ? "" : last.status().getFailoverRefusal();
    }

    void restartTimeoutOnce() {
        status.restartTimeoutOnce();
        ping.restartTimeoutOnce();
    }

    private void restartTimeout() {
        status.restartTimeout();
        ping.restartTimeout();
    }

    /// The last reply of this node.
    @Nullable
    Observation observation() {
        return observation;
    }

    /// Like [#observation()], but null if the reply is older than about one interval of the regular requests, or
    /// if the node may have been restarted since.
    @Nullable
    Observation freshObservation() {
        var last = observation;
        if (last == null || status.isBroken()) {
            return null;
        }
        return clock.nowNs() - last.askedAtNs() < Math.max(200 * MS, (PINGS + 1) * periodNs()) ? last : null;
    }

    /// The last INFO replication. Requested only from nodes outside a cluster, to find their replicas.
    ReplicationInfo info() {
        return info;
    }

    @Override
    public void close() {
        status.close();
        ping.close();
        if (infoHeartbeat != null) {
            infoHeartbeat.close();
        }
    }
}
