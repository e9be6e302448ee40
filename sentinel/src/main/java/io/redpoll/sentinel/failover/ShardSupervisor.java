package io.redpoll.sentinel.failover;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.IdentifyShard;
import io.redpoll.proto.rpc.Installed;
import io.redpoll.proto.rpc.KeepData;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.health.Verdict;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Monitors one shard while this sentinel leads the group, and runs one election or hand-over at a time.
final class ShardSupervisor {
    private static final Logger LOG = Logger.getLogger(ShardSupervisor.class.getName());
    private static final long RETRY_DELAY_NS_MIN = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long RETRY_DELAY_NS_MAX = TimeUnit.SECONDS.toNanos(2);

    /// After a failure of a whole shard, how long it waits for the nodes that may have the last writes.
    private static final long NODE_RETURN_WAIT_NS_MAX = TimeUnit.SECONDS.toNanos(30);

    /// How long a caller waits for the election of a hand-over. Few callers can wait, and a lease can last weeks.
    private static final long HAND_OVER_TIMEOUT_SECONDS = 60;

    private final String shardName;
    private final ControlGroup group;
    private final Health healthMonitor;
    private final Events events;
    private final Elections elections;
    private final ReplicaReconfiguration replicaReconfiguration;
    private final FailoverCounts failoverCounts;
    private final Function<Shard, Authority> authorityByShard;
    private final MonotonicClock clock;

    /// Not a lock, because a hand-over passes it to the thread of its election.
    private final Semaphore correctiveActionPermit = new Semaphore(1);

    private final AtomicBoolean isCorrectiveActionStarting = new AtomicBoolean();

    /// The time of our last action. Older results of heartbeats do not show its effect.
    private volatile long lastMasterChangeAttemptAtNs;

    private volatile long retryAtNs;
    private volatile long retryDelayNs = RETRY_DELAY_NS_MIN;
    private volatile String lastWarning = "";

    /// The last epoch that has got a master from this supervisor, which may fail before its next heartbeat.
    private volatile long lastElectedEpoch;

    /// When the supervisor began to wait for a node's return; null if it is not waiting.
    private volatile @Nullable Long awaitingDownNodeSinceNs;

    /// @param stateChangedAtNs when the group last changed its state, possibly for an action of the former leader
    ShardSupervisor(
            String shardName,
            ControlGroup group,
            Health healthMonitor,
            Events events,
            Elections elections,
            ReplicaReconfiguration replicaReconfiguration,
            FailoverCounts failoverCounts,
            Function<Shard, Authority> authorityByShard,
            MonotonicClock clock,
            long stateChangedAtNs) {
        this.authorityByShard = authorityByShard;
        this.shardName = shardName;
        this.group = group;
        this.healthMonitor = healthMonitor;
        this.events = events;
        this.elections = elections;
        this.replicaReconfiguration = replicaReconfiguration;
        this.failoverCounts = failoverCounts;
        this.clock = clock;
        this.lastMasterChangeAttemptAtNs = stateChangedAtNs;
        this.retryAtNs = lastMasterChangeAttemptAtNs;
    }

    /// Checks the state of the shard, and starts any necessary action on another thread.
    ///
    /// @return whether the shard needs no attention
    boolean supervise(Shard shard) {
        if (correctiveActionPermit.availablePermits() == 0) {
            return false;
        }
        var aliasedShard = group.state().aliasedShard(shard);
        if (aliasedShard.isPresent()) {
            if (canCopyMasterToAlias(shard, aliasedShard.get()) && clock.nowNs() - retryAtNs >= 0) {
                startCorrectiveAction();
            }
            return aliasedShard.get().epoch() == shard.epoch();
        }
        switch (diagnose(shard)) {
            case HEALTHY -> {
                lastWarning = "";
                retryDelayNs = RETRY_DELAY_NS_MIN;
                if (authorityByShard.apply(shard) != Authority.NONE) {
                    replicaReconfiguration.reconfigureStrayReplicas(shard, node -> verdictSinceLastAction(shard, node));
                }
                if (isPreservedEpochSuperseded(shard)
                        || unrecordedShardId(shard).isPresent()) {
                    startCorrectiveAction();
                }
                return true;
            }
            case UNCLEAR, AWAIT_MASTER, AWAIT_REPLICA -> {}
            case NO_CANDIDATE ->
                warnIfNewReason("its master is down, and the replicas that answer have replica-priority 0;"
                        + " cluster-cli failover --force NODE makes one lead");
            case STALE_REPLICAS ->
                warnIfNewReason("its master is down, and its replicas had lost their link to it long before"
                        + " (cluster-replica-validity-factor). The shard waits for its master;"
                        + " cluster-cli failover --force NODE makes a replica lead with its old data");
            case ADOPT, ELECT, KEEP_MASTER, FAIL_OVER -> {
                if (clock.nowNs() - retryAtNs >= 0) {
                    startCorrectiveAction();
                }
            }
        }
        return false;
    }

    private Diagnosis diagnose(Shard shard) {
        var diagnosis = Diagnosis.of(
                shard,
                node -> verdictSinceLastAction(shard, node),
                lastKnownMasterState(shard),
                authorityByShard.apply(shard));
        if (diagnosis == Diagnosis.HEALTHY
                || shard.nodes().stream()
                        .allMatch(node -> healthMonitor.verdictFor(node, shard).isSubjectivelyDown())) {
            awaitingDownNodeSinceNs = null;
        }
        if (diagnosis.diagnosisAfterWaitTimeout() == diagnosis) {
            return diagnosis;
        }
        var waitingSinceNs = awaitingDownNodeSinceNs;
        if (waitingSinceNs == null) {
            awaitingDownNodeSinceNs = clock.nowNs();
            var awaitedDescription = diagnosis == Diagnosis.AWAIT_MASTER
                    ? "master " + shard.master().getHost() + ":"
                            + shard.master().getPort()
                    : "replicas that are down";
            events.logNotice(shardName + " waits for its " + awaitedDescription + ", for "
                    + TimeUnit.NANOSECONDS.toSeconds(NODE_RETURN_WAIT_NS_MAX)
                    + " s at most: the other nodes were down at the same time, and may lack the last writes");
            return diagnosis;
        }
        return clock.nowNs() - waitingSinceNs < NODE_RETURN_WAIT_NS_MAX
                ? diagnosis
                : diagnosis.diagnosisAfterWaitTimeout();
    }

    /// A master that this sentinel has never heard may have been active, and may have failed long ago.
    private Diagnosis.LastKnown lastKnownMasterState(Shard shard) {
        var lastObservation = healthMonitor.lastObservation(shard.master());
        return lastObservation == null
                ? new Diagnosis.LastKnown(Long.MAX_VALUE, shard.epoch())
                : new Diagnosis.LastKnown(
                        TimeUnit.NANOSECONDS.toMillis(clock.nowNs() - lastObservation.requestedAtNs()),
                        Math.max(lastElectedEpoch, Diagnosis.dataEpoch(lastObservation.status())));
    }

    private Verdict verdictSinceLastAction(Shard shard, NodeEntry node) {
        var verdict = healthMonitor.verdictFor(node, shard);
        var observation = verdict.freshObservation();
        return observation != null && observation.requestedAtNs() - lastMasterChangeAttemptAtNs < 0
                ? new Verdict(null, verdict.isSubjectivelyDown(), verdict.isObjectivelyDown())
                : verdict;
    }

    /// Starts no second thread while the first one waits for a processor.
    private void startCorrectiveAction() {
        if (isCorrectiveActionStarting.compareAndSet(false, true)) {
            try {
                Thread.ofVirtual().name("supervisor of " + shardName).start(this::runCorrectiveAction);
            } catch (RuntimeException | Error failure) {
                isCorrectiveActionStarting.set(false); // the next check must try again
                throw failure;
            }
        }
    }

    private void runCorrectiveAction() {
        isCorrectiveActionStarting.set(false);
        if (!correctiveActionPermit.tryAcquire()) {
            return;
        }
        try {
            var shard = group.state().shard(shardName);
            if (shard.isEmpty() || !group.isLeader()) {
                return;
            }
            var aliasedShard = group.state().aliasedShard(shard.get());
            if (aliasedShard.isPresent()) {
                copyMasterToAlias(shard.get(), aliasedShard.get());
                return;
            }
            switch (diagnose(shard.get())) {
                case ADOPT -> adoptActiveMaster(shard.get());
                case ELECT -> {
                    if (confirmLeadershipAndEpoch(shard.get()) && diagnose(shard.get()) == Diagnosis.ELECT) {
                        tryElectMaster(shard.get(), candidacyPreservingData(shard.get()));
                    }
                }
                case KEEP_MASTER -> revertManualPromotion(shard.get());
                case FAIL_OVER -> failOver(shard.get());
                case HEALTHY -> {
                    if (isPreservedEpochSuperseded(shard.get())) {
                        commitEpochToPreserve(KeepData.newBuilder());
                    }
                    recordShardId(shard.get());
                }
                case UNCLEAR, AWAIT_MASTER, AWAIT_REPLICA, NO_CANDIDATE, STALE_REPLICAS -> {}
            }
        } catch (IOException failed) {
            scheduleRetry(String.valueOf(failed.getMessage()));
        } finally {
            correctiveActionPermit.release();
        }
    }

    private boolean canCopyMasterToAlias(Shard alias, Shard aliasedShard) {
        var masterVerdict = healthMonitor.verdictFor(aliasedShard.master(), aliasedShard);
        return aliasedShard.epoch() > alias.epoch()
                && Diagnosis.hasActiveMaster(aliasedShard, masterVerdict, masterVerdict.freshObservation());
    }

    /// Gives an alias the result of an election. Its own elections would compete with those of the other name.
    private void copyMasterToAlias(Shard alias, Shard aliasedShard) throws IOException {
        if (!canCopyMasterToAlias(alias, aliasedShard)) {
            return;
        }
        retryAtNs = clock.nowNs() + RETRY_DELAY_NS_MIN; // in case the group refuses
        for (var node : aliasedShard.nodes()) {
            if (alias.node(node.getId()).isEmpty()) {
                group.commitAndAwaitApplied(ControlEntry.newBuilder()
                        .setLearn(Learn.newBuilder().setShard(shardName).setNode(node)));
            }
        }
        lastMasterChangeAttemptAtNs = clock.nowNs();
        adoptMaster(alias, aliasedShard.master(), aliasedShard.epoch());
    }

    private void adoptActiveMaster(Shard shard) throws IOException {
        var newMaster = Diagnosis.promotedReplica(shard, node -> verdictSinceLastAction(shard, node))
                .orElse(shard.master());
        var observation = healthMonitor.verdictFor(newMaster, shard).freshObservation();
        if (observation != null) {
            adoptMaster(shard, newMaster, observation.status().getPosition().getEpoch());
        }
    }

    private void adoptMaster(Shard shard, NodeEntry newMaster, long epoch) throws IOException {
        group.commitAndAwaitApplied(ControlEntry.newBuilder()
                .setAppoint(Appoint.newBuilder()
                        .setShard(shardName)
                        .setEpoch(epoch)
                        .setMaster(newMaster.getId())
                        .setAfter(shard.epoch())
                        .setVotersVersion(shard.entry().getVotersVersion())));
        if (!newMaster.getId().equals(shard.master().getId())) {
            group.commitAndAwaitApplied(ControlEntry.newBuilder()
                    .setInstalled(Installed.newBuilder().setShard(shardName).setEpoch(epoch)));
        }
        events.logNotice(
                shardName + " is led by " + newMaster.getHost() + ":" + newMaster.getPort() + " since epoch " + epoch);
    }

    /// The shard id that a monitored master reports while it is active, if the group's state has another one.
    private Optional<String> unrecordedShardId(Shard shard) {
        if (!shard.isStandalone() || clock.nowNs() - retryAtNs < 0) {
            return Optional.empty();
        }
        return Optional.ofNullable(verdictSinceLastAction(shard, shard.master()).freshObservation())
                .map(Observation::status)
                .filter(status -> Diagnosis.epochIfMaster(status) == shard.epoch())
                .map(StatusReply::getShardId)
                .filter(id -> !id.equals(shard.entry().getReportedId()));
    }

    private void recordShardId(Shard shard) throws IOException {
        var newShardId = unrecordedShardId(shard);
        if (newShardId.isEmpty()) {
            return;
        }
        var identifyChange = IdentifyShard.newBuilder()
                .setShard(shardName)
                .setEpoch(shard.epoch())
                .setId(newShardId.get());
        if (group.commitAndAwaitApplied(ControlEntry.newBuilder().setIdentify(identifyChange))
                .getAccepted()) {
            events.logNotice(shardName + " has the shard id " + newShardId.get());
        } else {
            retryAtNs = clock.nowNs() + RETRY_DELAY_NS_MAX;
        }
    }

    /// Makes a replica that promoted itself follow the master again, by beginning an epoch newer than the
    /// replica's. First records in the group's state which data must be kept: if the election fails, the master may
    /// have stepped down, and another sentinel may run the next election.
    private void revertManualPromotion(Shard shard) throws IOException {
        var observation = healthMonitor.verdictFor(shard.master(), shard).freshObservation();
        if (observation == null) {
            return;
        }
        long epoch = observation.status().getPosition().getEpoch();
        commitEpochToPreserve(KeepData.newBuilder().setEpoch(epoch));
        if (tryElectMaster(shard, Ballot.Candidacy.withDataEpochAtMost(epoch))) {
            events.logNotice(
                    shardName + ": a replica had been made a master, for instance by REPLICAOF NO ONE, and becomes a"
                            + " replica again");
        }
    }

    private void commitEpochToPreserve(KeepData.Builder keepDataChange) throws IOException {
        var outcome =
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setKeep(keepDataChange.setShard(shardName)));
        if (!outcome.getAccepted()) {
            throw new IOException("the group refused to keep the master's data: " + outcome.getReason());
        }
    }

    /// Which nodes can win an election while the master answers. If the state records data that must be kept, only
    /// nodes with that data can win. Any node can win if the master no longer has that data, for instance because
    /// it was restarted without an append-only file.
    private Ballot.Candidacy candidacyPreservingData(Shard shard) {
        var observation = healthMonitor.lastObservation(shard.master());
        if (observation == null) {
            return Ballot.Candidacy.ANY_NODE;
        }
        long epoch = observation.status().getPosition().getEpoch();
        boolean shouldPreserveMasterData = shard.entry().hasKeptEpoch()
                ? epoch == shard.entry().getKeptEpoch()
                : hasSteppedDownWithoutSuccessor(shard, observation.status());
        return shouldPreserveMasterData ? Ballot.Candidacy.withDataEpochAtMost(epoch) : Ballot.Candidacy.ANY_NODE;
    }

    /// A monitored master steps down when a replica shows it a newer epoch, even if that comes from a manual promotion
    /// that was undone since.
    private boolean hasSteppedDownWithoutSuccessor(Shard shard, StatusReply masterStatus) {
        return shard.isStandalone()
                && shard.strictReplicaCount() == 0
                && authorityByShard.apply(shard) == Authority.FULL
                && Diagnosis.isOrWasMaster(masterStatus)
                && !masterStatus.getMissedMaster()
                && Diagnosis.dataEpoch(masterStatus) == shard.epoch()
                && Diagnosis.promotedReplica(shard, node -> verdictSinceLastAction(shard, node))
                        .isEmpty();
    }

    /// Whether the data that was recorded to be kept is safe now, because the shard has a master in a newer epoch.
    ///
    /// @param shard a shard that needs no action
    private static boolean isPreservedEpochSuperseded(Shard shard) {
        return shard.entry().hasKeptEpoch() && shard.epoch() > shard.entry().getKeptEpoch();
    }

    private void failOver(Shard shard) throws IOException {
        events.publish("+try-failover", shard, shard.master());
        if (!(healthMonitor.hasCrashed(shard.master())
                ? mayReplaceCrashedMaster(shard)
                : mayReplaceSilentMaster(shard))) {
            return;
        }
        events.publish("+elected-leader", shard, shard.master());
        if (tryElectMaster(shard, Ballot.Candidacy.ANY_NODE)) {
            events.publish("+failover-end", shard, shard.master());
        } else {
            events.publish("-failover-abort-no-good-slave", shard, shard.master());
        }
    }

    /// Saves the time of a commit, unless the election would stop a replica that was promoted by hand.
    private boolean mayReplaceCrashedMaster(Shard shard) throws IOException {
        return Diagnosis.promotedReplica(shard, node -> verdictSinceLastAction(shard, node))
                        .isEmpty()
                || confirmLeadershipAndEpoch(shard);
    }

    /// A master that is silent may only be slow. Once a replica has promised a new epoch, the master needs an
    /// election to stay. So no node is asked unless an election can have a winner and can be committed.
    private boolean mayReplaceSilentMaster(Shard shard) throws IOException {
        var failureReason = elections.reasonFailoverWouldFail(shard);
        if (failureReason.isPresent()) {
            scheduleRetry(failureReason.get());
            events.publish("-failover-abort-no-good-slave", shard, shard.master());
            return false;
        }
        if (!confirmLeadershipAndEpoch(shard)) {
            return false;
        }
        if (!healthMonitor.verdictFor(shard.master(), shard).isObjectivelyDown()) {
            events.publish("-failover-abort-master-is-back", shard, shard.master());
            return false;
        }
        return true;
    }

    /// Whether this sentinel could commit the result of an election. If it cannot, its election would leave the
    /// shard without a master. A Raft leader notices only after a timeout that it has lost its majority.
    private boolean confirmLeadershipAndEpoch(Shard shard) throws IOException {
        elections.requireMajority();
        // The commit may have taken long, and another sentinel may have replaced the master meanwhile.
        return group.isLeader()
                && group.state()
                        .shard(shardName)
                        .filter(now -> now.epoch() == shard.epoch())
                        .isPresent();
    }

    private boolean tryElectMaster(Shard shard, Ballot.Candidacy candidacy) throws IOException {
        Election.Result result;
        try {
            result = elections.runElection(shard, candidacy);
        } finally {
            lastMasterChangeAttemptAtNs = clock.nowNs();
        }
        var newMaster = result.master();
        if (newMaster == null) {
            scheduleRetry(result.failureReason());
            return false;
        }
        retryDelayNs = RETRY_DELAY_NS_MIN;
        lastElectedEpoch = result.epoch();
        if (!newMaster.equals(shard.master())) {
            events.publish("+promoted-slave", shard, newMaster);
            if (candidacy.equals(Ballot.Candidacy.ANY_NODE)) {
                failoverCounts.recordFailover(shardName);
            }
        }
        events.logNotice(shardName + " is led by " + newMaster.getHost() + ":" + newMaster.getPort() + " in epoch "
                + result.epoch());
        group.state()
                .shard(shardName)
                .ifPresent(
                        now -> replicaReconfiguration.reconfigureAfterElection(now, result.replicas(), shard.master()));
        return true;
    }

    private void scheduleRetry(String reason) {
        retryAtNs = clock.nowNs() + retryDelayNs;
        retryDelayNs = Math.min(RETRY_DELAY_NS_MAX, retryDelayNs * 2);
        warnIfNewReason(reason);
    }

    /// Logs a reason, unless it is the same as the last one.
    private void warnIfNewReason(String reason) {
        if (!lastWarning.equals(reason)) {
            lastWarning = reason;
            events.logNotice(shardName + " has no master yet: " + reason);
        }
    }

    /// Changes the master on request of an operator. Waits until other changes of the shard are complete.
    ///
    /// @return the reason if it was not done; empty on success
    String handOver(HandOver handOver) throws IOException, InterruptedException {
        if (!correctiveActionPermit.tryAcquire(HandOver.LOCK_WAIT_MS_MAX, TimeUnit.MILLISECONDS)) {
            return "INPROG Failover already in progress";
        }
        Future<Boolean> electionResult = null;
        try {
            elections.requireMajority();
            var shard = group.state().shard(shardName);
            if (shard.isEmpty()) {
                return "No such master with that name";
            }
            if (handOver.isAlreadyDone(shard.get())) {
                return "";
            }
            if (!handOver.tryChooseAndSyncSuccessor(shard.get())) {
                return handOver.failureReasonOr(lastWarning);
            }
            electionResult = startElection(shard.get(), handOver.candidacy());
            return electionResult.get(HAND_OVER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    ? ""
                    : handOver.failureReasonOr(lastWarning);
        } catch (TimeoutException timeout) {
            return "the election has not ended yet, and continues";
        } catch (ExecutionException failed) {
            throw new IOException(ErrorText.of(failed), failed);
        } finally {
            if (electionResult == null) {
                correctiveActionPermit.release();
            }
        }
    }

    /// Runs an election on its own thread, which releases [#correctiveActionPermit] afterwards.
    private Future<Boolean> startElection(Shard shard, Ballot.Candidacy candidacy) {
        var electionTask = new FutureTask<>(() -> {
            try {
                return tryElectMaster(shard, candidacy);
            } catch (RuntimeException bug) {
                LOG.log(Level.SEVERE, "Internal error in an election of " + shardName, bug); // the caller may have left
                throw bug;
            } finally {
                correctiveActionPermit.release();
            }
        });
        Thread.ofVirtual().name("hand-over of " + shardName).start(electionTask);
        return electionTask;
    }
}
