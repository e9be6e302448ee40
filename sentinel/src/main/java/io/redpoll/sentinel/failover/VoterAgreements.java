package io.redpoll.sentinel.failover;

import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.CancelRemoval;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Tells masters in strict mode which replicas they may count, and commits their replies. The state machine decides
/// what a reply changes, and refuses an outdated one. So any sentinel and any thread may do this at any time.
public final class VoterAgreements {
    private static final int REPLY_TIMEOUT_MS = 1_000;
    private static final long RETRY_DELAY_NS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long RETRY_DELAY_NS_MAX = TimeUnit.SECONDS.toNanos(1);

    /// How long a client waits for the removal of a voter.
    private static final long VOTER_REMOVAL_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

    /// The last question to a master.
    ///
    /// @param votersVersion of the voters
    /// @param retryDelayNs how long to wait before asking again with the same version; it doubles each time
    private record Question(long votersVersion, long askedAtNs, long retryDelayNs) {}

    private final ControlGroup group;
    private final RpcChannels channels;
    private final Health healthMonitor;
    private final Events events;
    private final MonotonicClock clock;

    /// By the name of the shard.
    private final Map<String, Question> lastRequestsByShard = new ConcurrentHashMap<>();

    VoterAgreements(
            ControlGroup group, RpcChannels channels, Health healthMonitor, Events events, MonotonicClock clock) {
        this.group = group;
        this.channels = channels;
        this.healthMonitor = healthMonitor;
        this.events = events;
        this.clock = clock;
    }

    /// Whether a master and the sentinels have something to agree on.
    ///
    /// @param masterStatus the master's last status
    public static boolean needsAgreement(Shard shard, StatusReply masterStatus) {
        var entry = shard.entry();
        boolean areVotersChanging = entry.getJoiningCount() > 0
                || entry.getLeavingCount() > 0
                || masterStatus.getVotersVersion() != entry.getVotersVersion();
        return Diagnosis.epochIfMaster(masterStatus) >= shard.epoch()
                && (masterStatus.getStrictWaiting()
                        || masterStatus.getStrictReplicas() != shard.strictReplicaCount()
                        || (shard.strictReplicaCount() > 0 && areVotersChanging));
    }

    /// Whether the shard's master is to be asked now.
    boolean isDue(Shard shard) {
        var observation = healthMonitor.verdictFor(shard.master(), shard).freshObservation();
        if (observation == null || !needsAgreement(shard, observation.status())) {
            lastRequestsByShard.remove(shard.name());
            return false;
        }
        return lastRequest(shard)
                .map(last -> clock.nowNs() - last.askedAtNs() >= last.retryDelayNs())
                .orElse(true);
    }

    /// Whether the shard's master is to be asked again in less than the usual time between two ticks. A replica that
    /// joins needs only milliseconds if there is little data.
    boolean isRetryingQuickly(Shard shard) {
        return lastRequest(shard)
                .filter(last -> last.retryDelayNs() < RETRY_DELAY_NS_MAX)
                .isPresent();
    }

    void forgetRemovedShards(ControlState state) {
        lastRequestsByShard.keySet().removeIf(name -> state.shard(name).isEmpty());
    }

    private Optional<Question> lastRequest(Shard shard) {
        return Optional.ofNullable(lastRequestsByShard.get(shard.name()))
                .filter(last -> last.votersVersion() == shard.entry().getVotersVersion());
    }

    /// Asks the master, and commits its reply if that changes the shard. Blocks until both are done.
    void agreeOnVoters(Shard shard) throws IOException {
        long retryDelayNs = lastRequest(shard)
                .map(last -> Math.min(RETRY_DELAY_NS_MAX, last.retryDelayNs() * 2))
                .orElse(RETRY_DELAY_NS_MIN);
        try {
            askMasterAndCommitVoters(shard);
        } finally {
            lastRequestsByShard.put(
                    shard.name(), new Question(shard.entry().getVotersVersion(), clock.nowNs(), retryDelayNs));
        }
    }

    private void askMasterAndCommitVoters(Shard shard) throws IOException {
        ControlEntry.Builder agreementEntry;
        try {
            agreementEntry = shard.voterAgreementEntry(channels.shardNodeStub(shard, shard.master(), REPLY_TIMEOUT_MS)
                    .agree(shard.voterAgreementRequest()));
        } catch (StatusRuntimeException unanswered) {
            return; // the health checks report a master that does not answer
        }
        if (group.state().isChangedBy(agreementEntry.build())
                && group.commitAndAwaitApplied(agreementEntry).getAccepted()) {
            group.state().shard(shard.name()).ifPresent(now -> logVoterChanges(shard, now));
        }
    }

    private void logVoterChanges(Shard shardBefore, Shard shardAfter) {
        if (shardAfter.strictReplicaCount() == shardBefore.strictReplicaCount()
                && shardAfter.voterIds().equals(shardBefore.voterIds())) {
            return;
        }
        events.logNotice(
                shardAfter.strictReplicaCount() == 0
                        ? shardAfter.name() + " no longer replicates strictly: writes can be lost in a failover"
                        : "%s replicates strictly: %d of its replicas have each acknowledged write, and an election needs %d of its %d voters"
                                .formatted(
                                        shardAfter.name(),
                                        shardAfter.strictReplicaCount(),
                                        shardAfter.votesNeeded(),
                                        shardAfter.voterIds().size()));
    }

    /// Waits until voters that were marked as leaving have left their shard. If that takes too long, it cancels their
    /// removal, because the master may need them to acknowledge writes.
    ///
    /// @param shardBefore the shard when they were marked, or earlier
    /// @return why they have not left; empty if they have
    /// @throws IOException if the group does not answer; the removal then continues
    public Optional<String> awaitVoterRemoval(ShardEntry shardBefore, List<String> leavingNodeIds) throws IOException {
        var shardName = shardBefore.getName();
        long votersVersionBefore = shardBefore.getVotersVersion();
        var refusal = "replication-mode strict: the master of " + shardName + " has not confirmed that the other"
                + " nodes have all acknowledged writes. The replica was not removed. Try again when the master and the"
                + " other replicas are connected and have caught up";
        long startedAtNs = clock.nowNs();
        while (clock.nowNs() - startedAtNs < VOTER_REMOVAL_TIMEOUT_NS) {
            var shard = group.state().shard(shardName).orElse(null);
            if (shard == null) {
                return Optional.empty();
            }
            if (shard.entry().getVotersVersion() > votersVersionBefore
                    && leavingNodeIds.stream().noneMatch(shard::isLeavingVoter)) {
                // Outside a cluster, a replica that is running is found again at once.
                boolean hasLeft =
                        shard.isStandalone() || leavingNodeIds.stream().noneMatch(shard.nodeIds()::contains);
                return hasLeft ? Optional.empty() : Optional.of(refusal);
            }
            askMasterAndCommitVoters(shard);
            clock.parkNs(this, RETRY_DELAY_NS_MIN);
        }
        var cancelRemoval = CancelRemoval.newBuilder().setShard(shardName).addAllNodeIds(leavingNodeIds);
        boolean isCancelled = group.commitAndAwaitApplied(
                        ControlEntry.newBuilder().setCancelRemoval(cancelRemoval))
                .getAccepted();
        return isCancelled ? Optional.of(refusal) : Optional.empty();
    }
}
