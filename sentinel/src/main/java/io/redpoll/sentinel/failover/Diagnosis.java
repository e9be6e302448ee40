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
    private static final long LINK_DOWN_BASE_ALLOWANCE_MS = 10_000;

    /// What is known about a master.
    ///
    /// @param masterSilenceMs the time since its last reply
    /// @param dataEpoch that of its data; older than the shard's if it has failed before its promotion
    record LastKnown(long masterSilenceMs, long dataEpoch) {}

    /// Like [#of(Shard, Function)], without the actions for which the group lacks the authority.
    static Diagnosis of(
            Shard shard,
            Function<NodeEntry, Verdict> verdictOfNode,
            LastKnown lastKnownMasterState,
            Authority authority) {
        var diagnosis = of(shard, verdictOfNode, lastKnownMasterState);
        if (authority == Authority.FULL || diagnosis == HEALTHY || diagnosis == ADOPT) {
            return diagnosis;
        }
        if (promotedReplica(shard, verdictOfNode).isPresent()) {
            return ADOPT;
        }
        return authority == Authority.NONE || diagnosis == KEEP_MASTER ? UNCLEAR : diagnosis;
    }

    /// The replica that is the master of a newer epoch while the master is down or inactive. Always empty in
    /// strict mode, where only an election shows that a node has all acknowledged writes.
    public static Optional<NodeEntry> promotedReplica(Shard shard, Function<NodeEntry, Verdict> verdictOfNode) {
        var masterVerdict = verdictOfNode.apply(shard.master());
        var masterObservation = masterVerdict.freshObservation();
        if (shard.strictReplicaCount() > 0
                || !(masterVerdict.isSubjectivelyDown()
                        || (masterObservation != null && epochIfMaster(masterObservation.status()) < 0))) {
            return Optional.empty();
        }
        ToLongFunction<NodeEntry> activeEpochOfReplica = replica -> {
            var verdict = verdictOfNode.apply(replica);
            var observation = verdict.freshObservation();
            return observation == null || verdict.isSubjectivelyDown() ? -1 : epochIfMaster(observation.status());
        };
        return shard.replicas().stream()
                .filter(replica -> activeEpochOfReplica.applyAsLong(replica) > shard.epoch())
                .max(Comparator.comparingLong(activeEpochOfReplica));
    }

    /// Decides by what is already known, without asking a node.
    public static Diagnosis of(Shard shard, Function<NodeEntry, Verdict> verdictOfNode) {
        return of(shard, verdictOfNode, new LastKnown(0, shard.epoch()));
    }

    private static Diagnosis of(
            Shard shard, Function<NodeEntry, Verdict> verdictOfNode, LastKnown lastKnownMasterState) {
        var masterVerdict = verdictOfNode.apply(shard.master());
        if (masterVerdict.isObjectivelyDown()) {
            return ofDownMaster(shard, verdictOfNode, lastKnownMasterState);
        }
        var observation = masterVerdict.freshObservation();
        if (observation == null || masterVerdict.isSubjectivelyDown()) {
            return UNCLEAR;
        }
        long masterEpoch = epochIfMaster(observation.status());
        boolean hasCompetingMaster = shard.replicas().stream()
                .map(verdictOfNode)
                .map(Verdict::freshObservation)
                .anyMatch(seen -> seen != null
                        && (epochIfMaster(seen.status()) > shard.epoch()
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
                .map(verdictOfNode)
                .allMatch(verdict -> verdict.freshObservation() != null || verdict.isSubjectivelyDown());
        if (!haveAllAnswered) {
            return UNCLEAR;
        }
        return mayAbsentReplicaBeNewer(shard, verdictOfNode, observation.status()) ? AWAIT_REPLICA : ELECT;
    }

    private static boolean mayAbsentReplicaBeNewer(
            Shard shard, Function<NodeEntry, Verdict> verdictOfNode, StatusReply masterStatus) {
        var newerReplicaId = masterStatus.getNewerReplica();
        if (!newerReplicaId.isEmpty()
                && shard.node(newerReplicaId)
                        .map(verdictOfNode)
                        .filter(Verdict::isSubjectivelyDown)
                        .isPresent()) {
            return true;
        }
        boolean hasLostData = !masterStatus.getCaughtUp()
                || (masterStatus.getMissedMaster() && dataEpoch(masterStatus) < shard.epoch());
        var possiblyCompleteStatuses = shard.nodes().stream()
                .map(verdictOfNode)
                .map(Verdict::freshObservation)
                .filter(Objects::nonNull)
                .map(Observation::status)
                .filter(Diagnosis::mayHaveAllData)
                .toList();
        return hasLostData
                && haveAllMissedWrites(possiblyCompleteStatuses, shard.epoch())
                && shard.replicas().stream().map(verdictOfNode).anyMatch(Verdict::isSubjectivelyDown);
    }

    /// What to do if an awaited node has not returned in time. It is this diagnosis if that awaits no node.
    public Diagnosis diagnosisAfterWaitTimeout() {
        return switch (this) {
            case AWAIT_MASTER -> FAIL_OVER;
            case AWAIT_REPLICA -> ELECT;
            default -> this;
        };
    }

    private static Diagnosis ofDownMaster(
            Shard shard, Function<NodeEntry, Verdict> verdictOfNode, LastKnown lastKnownMasterState) {
        var replicaStatuses = shard.replicas().stream()
                .map(verdictOfNode)
                .map(Verdict::freshObservation)
                .filter(Objects::nonNull)
                .map(Observation::status)
                .toList();
        if (replicaStatuses.isEmpty()) {
            return UNCLEAR;
        }
        var eligibleStatuses = replicaStatuses.stream()
                .filter(status -> ReplicaPriority.isEligibleForPromotion(status, shard))
                .toList();
        if (eligibleStatuses.isEmpty()) {
            return NO_CANDIDATE;
        }
        var possiblyCompleteStatuses =
                eligibleStatuses.stream().filter(Diagnosis::mayHaveAllData).toList();
        var candidates = possiblyCompleteStatuses.stream()
                .filter(status -> !isStale(status, shard, lastKnownMasterState.masterSilenceMs()))
                .toList();
        if (candidates.isEmpty() && !possiblyCompleteStatuses.isEmpty()) {
            return STALE_REPLICAS;
        }
        return haveAllMissedWrites(candidates, Math.min(shard.epoch(), lastKnownMasterState.dataEpoch()))
                ? AWAIT_MASTER
                : FAIL_OVER;
    }

    private static boolean mayHaveAllData(StatusReply nodeStatus) {
        return nodeStatus.getCaughtUp() || nodeStatus.getInFullSync();
    }

    /// Whether the master of an epoch may have writes that none of these nodes has. A former master does not report
    /// that, because it continues its own epoch after a restart.
    private static boolean haveAllMissedWrites(List<StatusReply> nodeStatuses, long epoch) {
        return !nodeStatuses.isEmpty()
                && nodeStatuses.stream().allMatch(node -> node.getMissedMaster() || dataEpoch(node) < epoch);
    }

    /// Whether a replica lost its link too long before the master's last reply. In strict mode, the election itself
    /// makes sure that the winner has all acknowledged writes.
    private static boolean isStale(StatusReply replicaStatus, Shard shard, long masterSilenceMs) {
        long linkDownMsMax = LINK_DOWN_BASE_ALLOWANCE_MS
                + (long) replicaStatus.getValidityFactor() * shard.directives().downAfterMs();
        return shard.strictReplicaCount() == 0
                && replicaStatus.getValidityFactor() > 0
                && replicaStatus.getLinkDownMs() - masterSilenceMs > linkDownMsMax;
    }

    /// Whether a shard's master is active, according to this sentinel.
    public static boolean hasActiveMaster(Shard shard, Verdict masterVerdict, @Nullable Observation lastObservation) {
        return !masterVerdict.isSubjectivelyDown()
                && lastObservation != null
                && epochIfMaster(lastObservation.status()) >= shard.epoch();
    }

    /// The epoch in which a node is the active master; -1 if it is not one, or claims an impossible epoch.
    public static long epochIfMaster(StatusReply status) {
        return status.getRole() == Role.MASTER ? dataEpoch(status) : -1;
    }

    /// Whether the last observation of a shard's master shows that it has been promoted.
    static boolean wasPromoted(Shard shard, @Nullable Observation lastObservation) {
        return lastObservation != null && epochIfMaster(lastObservation.status()) >= shard.epoch();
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
