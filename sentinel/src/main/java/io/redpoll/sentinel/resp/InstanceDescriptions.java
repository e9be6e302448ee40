package io.redpoll.sentinel.resp;

import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.failover.ReplicaPriority;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.state.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Masters, replicas and sentinels as SENTINEL MASTER, REPLICAS and SENTINELS describe them.
///
/// The fields are Redis's, in its order (sentinel.c, addReplySentinelRedisInstance). Fields about Redis's command link
/// come from our heartbeat, which never has pending commands.
final class InstanceDescriptions {
    private final ControlPlane controlPlane;

    InstanceDescriptions(ControlPlane controlPlane) {
        this.controlPlane = controlPlane;
    }

    Fields describeMaster(Shard shard) {
        var node = shard.master();
        var fields = describeNode(shard, node, shard.name(), "master");
        return fields.with("config-epoch", shard.epoch())
                .with("num-slaves", shard.replicas().size())
                .with("num-other-sentinels", otherSentinelCount())
                .with("quorum", shard.directives().quorum())
                .with("failover-timeout", shard.directives().failoverTimeoutMs())
                .with("parallel-syncs", shard.directives().parallelSyncs())
                .with("crash-detection", shard.directives().isCrashDetectionEnabled() ? "yes" : "no");
    }

    private int otherSentinelCount() {
        return Math.max(0, controlPlane.controlGroup().state().sentinels().size() - 1);
    }

    /// The replicas that clients may know of: without those that have `replica-announced no`.
    List<Fields> describeReplicas(Shard shard) {
        return shard.replicas().stream()
                .filter(node -> !lastStatus(node).getUnannounced())
                .map(node -> describeReplica(shard, node))
                .toList();
    }

    private Fields describeReplica(Shard shard, NodeEntry node) {
        var master = shard.master();
        var status = lastStatus(node);
        return describeNode(shard, node, node.getHost() + ":" + node.getPort(), "slave")
                .with("master-link-down-time", 0)
                .with("master-link-status", status.getLinkUp() ? "ok" : "err")
                .with("master-host", status.getMasterId().isEmpty() ? "?" : master.getHost())
                .with("master-port", status.getMasterId().isEmpty() ? 0 : master.getPort())
                .with("slave-priority", ReplicaPriority.of(status))
                .with("slave-repl-offset", status.getPosition().getOffset())
                .with("replica-announced", 1);
    }

    /// Writes the age of a node's last heartbeat, and the status from that heartbeat in the format of INFO.
    void writeCachedInfo(Shard shard, NodeEntry node, RespWriter reply) {
        var status = lastStatus(node);
        var infoText = new StringBuilder("# Replication\r\n");
        if (status.getRole() == Role.MASTER) {
            infoText.append("role:master\r\nmaster_repl_offset:")
                    .append(status.getPosition().getOffset());
        } else {
            infoText.append("role:slave\r\nmaster_host:").append(shard.master().getHost());
            infoText.append("\r\nmaster_port:").append(shard.master().getPort());
            infoText.append("\r\nmaster_link_status:").append(status.getLinkUp() ? "up" : "down");
            infoText.append("\r\nslave_repl_offset:")
                    .append(status.getPosition().getOffset());
            infoText.append("\r\nslave_priority:").append(ReplicaPriority.of(status));
        }
        reply.array(2);
        reply.integer(controlPlane.healthMonitor().silenceOf(node).silentMs());
        reply.bulk(infoText.append("\r\n").toString());
    }

    private StatusReply lastStatus(NodeEntry node) {
        var observation = controlPlane.healthMonitor().lastObservation(node);
        return observation == null ? StatusReply.getDefaultInstance() : observation.status();
    }

    private Fields describeNode(Shard shard, NodeEntry node, String name, String role) {
        var silence = controlPlane.healthMonitor().silenceOf(node);
        var healthVerdict = controlPlane.healthMonitor().verdictFor(node, shard);
        var flags = new StringBuilder();
        if (healthVerdict.isSubjectivelyDown()) {
            flags.append("s_down,");
        }
        boolean isMaster = role.equals("master");
        if (healthVerdict.isObjectivelyDown() && isMaster) {
            flags.append("o_down,");
        }
        flags.append(role);
        if (healthVerdict.isSubjectivelyDown()) {
            flags.append(",disconnected");
        }
        var fields = new Fields()
                .with("name", name)
                .with("ip", node.getHost())
                .with("port", node.getPort())
                .with("runid", node.getId())
                .with("flags", flags.toString());
        addLinkFields(fields, silence.silentMs(), healthVerdict.isSubjectivelyDown() ? silence.silentMs() : 0);
        if (healthVerdict.isSubjectivelyDown()) {
            fields.with("s-down-time", silence.downMs());
        }
        if (healthVerdict.isObjectivelyDown() && isMaster) {
            fields.with("o-down-time", silence.downMs());
        }
        return fields.with("down-after-milliseconds", shard.directives().downAfterMs())
                .with("info-refresh", silence.silentMs())
                .with("role-reported", lastStatus(node).getRole() == Role.MASTER ? "master" : "slave")
                .with("role-reported-time", silence.silentMs());
    }

    private static void addLinkFields(Fields fields, long sinceLastReplyMs, long unansweredPingAgeMs) {
        fields.with("link-pending-commands", 0)
                .with("link-refcount", 1)
                .with("last-ping-sent", unansweredPingAgeMs)
                .with("last-ok-ping-reply", sinceLastReplyMs)
                .with("last-ping-reply", sinceLastReplyMs);
    }

    Fields describeSentinel(Shard shard, SentinelEntry sentinel) {
        long silentMs = controlPlane.healthMonitor().sentinelSilenceMs(sentinel.getId());
        boolean isDown = isSentinelDown(shard, silentMs);
        var fields = new Fields()
                .with("name", sentinel.getId())
                .with("ip", sentinel.getHost())
                .with("port", sentinel.getPort())
                .with("runid", sentinel.getId())
                .with("flags", isDown ? "s_down,sentinel,disconnected" : "sentinel");
        addLinkFields(fields, silentMs, isDown ? silentMs : 0);
        if (isDown) {
            fields.with("s-down-time", silentMs);
        }
        return fields.with("down-after-milliseconds", shard.directives().downAfterMs())
                .with("last-hello-message", silentMs)
                .with("voted-leader", "?")
                .with("voted-leader-epoch", 0);
    }

    /// Whether the sentinels could replace a master.
    ///
    /// @param description the reply of CKQUORUM
    record Quorum(boolean isReached, String description) {}

    /// Does not block, and so ignores replicas that refuse this sentinel.
    Quorum checkQuorum(Shard shard) {
        return checkQuorum(
                shard,
                Optional.of(controlPlane.healthMonitor().refusalReason(shard.master()))
                        .filter(text -> !text.isEmpty()));
    }

    /// @param failoverRefusal why the nodes would not take part in a failover
    Quorum checkQuorum(Shard shard, Optional<String> failoverRefusal) {
        int usableCount = usableSentinelCount(shard);
        var problems = new ArrayList<String>();
        if (usableCount < shard.directives().quorum()) {
            problems.add("Not enough available Sentinels to reach the specified quorum for this master");
        }
        if (usableCount < controlPlane.controlGroup().memberAddresses().size() / 2 + 1
                || controlPlane.controlGroup().leaderAddress().isEmpty()
                || controlPlane.groupDiscovery().hasEqualOrLargerRivalGroup()) {
            problems.add("Not enough available Sentinels to reach the majority and authorize a failover");
        }
        var discoveryWarning = controlPlane.groupDiscovery().lastWarning();
        if (!problems.isEmpty() && !discoveryWarning.isEmpty()) {
            problems.add(discoveryWarning);
        }
        failoverRefusal.ifPresent(problems::add);
        var usableCountText = usableCount + " usable Sentinels. ";
        return problems.isEmpty()
                ? new Quorum(true, "OK " + usableCountText + "Quorum and failover authorization can be reached")
                : new Quorum(
                        false,
                        "NOQUORUM " + usableCountText
                                + String.join(". ", problems).replaceAll("[\\r\\n]", " "));
    }

    /// Number of sentinels that answer, including this one.
    int usableSentinelCount(Shard shard) {
        return (int) controlPlane.controlGroup().state().sentinels().stream()
                .filter(sentinel -> sentinel.getId().equals(controlPlane.sentinelId())
                        || !isSentinelDown(shard, controlPlane.healthMonitor().sentinelSilenceMs(sentinel.getId())))
                .count();
    }

    /// Whether another sentinel counts as down after being silent for `silentMs`. The limit is
    /// `down-after-milliseconds`, but at least three times the usual interval at which sentinels contact each
    /// other.
    private static boolean isSentinelDown(Shard shard, long silentMs) {
        return silentMs > Math.max(shard.directives().downAfterMs(), 3 * Health.SENTINEL_PING_PERIOD_MS);
    }
}
