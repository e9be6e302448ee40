package io.redpoll.sentinel.failover;

import io.redpoll.proto.cluster.Epochs;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.health.Verdict;
import io.redpoll.sentinel.state.Shard;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// The state of a shard, which decides what has to be done.
public enum Diagnosis {
    /// The shard's master is active: it has been promoted in the shard's epoch, and acts as the master.
    HEALTHY,
    /// Too little is known, or nothing can be done yet.
    UNCLEAR,
    /// A node is the master of a newer epoch than the sentinels know: a monitored master that was just found, or a
    /// replica that sentinels outside the group have promoted.
    ADOPT,
    /// All running nodes answer, and the master is not active: after a creation, a restart of all nodes, or an
    /// interrupted election.
    ELECT,
    /// The monitored master is active, but one of its replicas has data of a newer epoch that no sentinel began. The
    /// cause is REPLICAOF NO ONE or a changed configuration. The master's data is kept.
    KEEP_MASTER,
    /// The master is objectively down, and every node that could replace it was started after the master had failed:
    /// the master may have acknowledged writes that no other node has.
    AWAIT_MASTER,
    /// The master is back without its data, and a replica is down that may have more writes than those that answer.
    AWAIT_REPLICA,
    /// The master is objectively down, and only replicas with `replica-priority 0` answer.
    NO_CANDIDATE,
    /// The master is objectively down, and the replicas that could replace it had lost their link long before it
    /// failed: see `cluster-replica-validity-factor`.
    STALE_REPLICAS,

    /// The master is objectively down, and a node answers that could replace it.
    FAIL_OVER;

    /// Added to the limit of `cluster-replica-validity-factor`, as Redis adds its default
    /// `repl-ping-replica-period`.
    private static final long LINK_DOWN_MS_MIN = 10_000;

    /// What is known about a master.
    ///
    /// @param silenceMs the time since its last reply
    /// @param dataEpoch that of its data; older than the shard's if it has failed before its promotion
    record LastKnown(long silenceMs, long dataEpoch) {}

    /// Like [#of(Shard, Function)], without the actions for which the group lacks the authority.
    static Diagnosis of(Shard shard, Function<NodeEntry, Verdict> verdicts, LastKnown last, Authority authority) {
        var diagnosis = of(shard, verdicts, last);
        if (authority == Authority.FULL || diagnosis == HEALTHY || diagnosis == ADOPT) {
            return diagnosis;
        }
        if (promotedReplica(shard, verdicts).isPresent()) {
            return ADOPT;
        }
        return authority == Authority.NONE || diagnosis == KEEP_MASTER ? UNCLEAR : diagnosis;
    }

    /// The replica that is the master of a newer epoch while the master is down or inactive. Always empty in
    /// strict mode, where only an election shows that a node has all acknowledged writes.
    public static Optional<NodeEntry> promotedReplica(Shard shard, Function<NodeEntry, Verdict> verdicts) {
        var master = verdicts.apply(shard.master());
        var seen = master.observation();
        if (shard.strictReplicaCount() > 0
                || !(master.isSubjectivelyDown() || (seen != null && activeEpoch(seen.status()) < 0))) {
            return Optional.empty();
        }
        ToLongFunction<NodeEntry> epoch = replica -> {
            var verdict = verdicts.apply(replica);
            var observation = verdict.observation();
            return observation == null || verdict.isSubjectivelyDown() ? -1 : activeEpoch(observation.status());
        };
        return shard.replicas().stream()
                .filter(replica -> epoch.applyAsLong(replica) > shard.epoch())
                .max(Comparator.comparingLong(epoch));
    }

    /// Decides by what is already known, without asking a node.
    public static Diagnosis of(Shard shard, Function<NodeEntry, Verdict> verdicts) {
        return of(shard, verdicts, new LastKnown(0, shard.epoch()));
    }

    private static Diagnosis of(Shard shard, Function<NodeEntry, Verdict> verdicts, LastKnown last) {
        var master = verdicts.apply(shard.master());
        if (master.isObjectivelyDown()) {
            return ofDownMaster(shard, verdicts, last);
        }
        var observation = master.observation();
        if (observation == null || master.isSubjectivelyDown()) {
            return UNCLEAR;
        }
        long masterEpoch = activeEpoch(observation.status());
        boolean hasCompetingMaster = shard.replicas().stream()
                .map(verdicts)
                .map(Verdict::observation)
                .anyMatch(seen -> seen != null
                        && (activeEpoch(seen.status()) > shard.epoch()
                                || (shard.isStandalone() && dataEpoch(seen.status()) > masterEpoch)));
        if (masterEpoch >= shard.epoch() && !hasCompetingMaster) {
            return masterEpoch > shard.epoch() ? ADOPT : HEALTHY;
        }
        if (shard.isStandalone() && masterEpoch >= shard.epoch()) {
            return KEEP_MASTER;
        }
        if (shard.isStandalone() && shard.master().getId().isEmpty()) {
            return UNCLEAR; // A replica may have been configured instead of its master: see ReplicaDiscovery.
        }
        boolean haveAllAnswered = shard.replicas().stream()
                .map(verdicts)
                .allMatch(verdict -> verdict.observation() != null || verdict.isSubjectivelyDown());
        if (!haveAllAnswered) {
            return UNCLEAR;
        }
        return mayAbsentReplicaBeNewer(shard, verdicts, observation.status()) ? AWAIT_REPLICA : ELECT;
    }

    private static boolean mayAbsentReplicaBeNewer(
            Shard shard, Function<NodeEntry, Verdict> verdicts, StatusReply master) {
        var newer = master.getNewerReplica();
        if (!newer.isEmpty()
                && shard.node(newer)
                        .map(verdicts)
                        .filter(Verdict::isSubjectivelyDown)
                        .isPresent()) {
            return true;
        }
        boolean hasLostData = !master.getCaughtUp() || (master.getMissedMaster() && dataEpoch(master) < shard.epoch());
        var complete = shard.nodes().stream()
                .map(verdicts)
                .map(Verdict::observation)
                .filter(Objects::nonNull)
                .map(Observation::status)
                .filter(Diagnosis::mayHaveAllData)
                .toList();
        return hasLostData
                && haveAllMissedWrites(complete, shard.epoch())
                && shard.replicas().stream().map(verdicts).anyMatch(Verdict::isSubjectivelyDown);
    }

    /// What to do if an awaited node has not returned in time. It is this diagnosis if that awaits no node.
    public Diagnosis afterWaitTimeout() {
        return switch (this) {
            case AWAIT_MASTER -> FAIL_OVER;
            case AWAIT_REPLICA -> ELECT;
            default -> this;
        };
    }

    private static Diagnosis ofDownMaster(Shard shard, Function<NodeEntry, Verdict> verdicts, LastKnown last) {
        var answers = shard.replicas().stream()
                .map(verdicts)
                .map(Verdict::observation)
                .filter(Objects::nonNull)
                .map(Observation::status)
                .toList();
        if (answers.isEmpty()) {
            return UNCLEAR;
        }
        var eligible = answers.stream()
                .filter(status -> ReplicaPriority.isEligibleForPromotion(status, shard))
                .toList();
        if (eligible.isEmpty()) {
            return NO_CANDIDATE;
        }
        var complete = eligible.stream().filter(Diagnosis::mayHaveAllData).toList();
        var candidates = complete.stream()
                .filter(status -> !isStale(status, shard, last.silenceMs()))
                .toList();
        if (candidates.isEmpty() && !complete.isEmpty()) {
            return STALE_REPLICAS;
        }
        return haveAllMissedWrites(candidates, Math.min(shard.epoch(), last.dataEpoch())) ? AWAIT_MASTER : FAIL_OVER;
    }

    private static boolean mayHaveAllData(StatusReply node) {
        return node.getCaughtUp() || node.getInFullSync();
    }

    /// Whether the master of an epoch may have writes that none of these nodes has. A former master does not report
    /// that, because it continues its own epoch after a restart.
    private static boolean haveAllMissedWrites(List<StatusReply> nodes, long epoch) {
        return !nodes.isEmpty() && nodes.stream().allMatch(node -> node.getMissedMaster() || dataEpoch(node) < epoch);
    }

    /// Whether a replica lost its link too long before the master's last reply. In strict mode, the election itself
    /// makes sure that the winner has all acknowledged writes.
    private static boolean isStale(StatusReply replica, Shard shard, long silenceMs) {
        long limitMs = LINK_DOWN_MS_MIN
                + (long) replica.getValidityFactor() * shard.directives().downAfterMs();
        return shard.strictReplicaCount() == 0
                && replica.getValidityFactor() > 0
                && replica.getLinkDownMs() - silenceMs > limitMs;
    }

    /// Whether a shard's master is active, according to this sentinel.
    public static boolean hasActiveMaster(Shard shard, Verdict master, @Nullable Observation last) {
        return !master.isSubjectivelyDown() && last != null && activeEpoch(last.status()) >= shard.epoch();
    }

    /// The epoch in which a node is the active master; -1 if it is not one, or claims an impossible epoch.
    public static long activeEpoch(StatusReply status) {
        return status.getRole() == Role.MASTER ? dataEpoch(status) : -1;
    }

    /// Whether the last observation of a shard's master shows that it has been promoted.
    static boolean wasPromoted(Shard shard, @Nullable Observation last) {
        return last != null && activeEpoch(last.status()) >= shard.epoch();
    }

    /// The epoch of a node's last record; -1 if it is impossible.
    static long dataEpoch(StatusReply status) {
        long epoch = status.getPosition().getEpoch();
        return Epochs.isPlausible(epoch) ? epoch : -1;
    }

    /// Whether a node is the master, or was until it was restarted and is now waiting for an election.
    static boolean isOrWasMaster(StatusReply status) {
        return status.getRole() == Role.MASTER || status.getMasterId().equals(status.getNodeId());
    }
}
