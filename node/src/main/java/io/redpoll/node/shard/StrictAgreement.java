package io.redpoll.node.shard;

import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.config.StrictConfig.Durability;
import io.redpoll.node.journal.Journal;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The master's side of its agreement with the sentinels in strict mode: which replicas it may count, and how many of
/// them, `k`, must have a write before it is acknowledged. Safe for any thread.
///
/// An election hears all voters except `k`, so every acknowledged write must be on `k + 1` voters. Before the sentinels
/// change the voters or `k`, they need to know that this stays true. For future writes, the master obeys their newest
/// request and never returns to an older one. For earlier writes, it reports which nodes have them all.
///
/// Nothing here is on disk, because a master that restarts needs an election, which tells it the current voters.
public final class StrictAgreement {
    /// Stands for a `k` of 0, with which a single node can win an election. No number of replicas is enough for that.
    private static final int UNLIMITED_ACK_COUNT = Integer.MAX_VALUE;

    /// The end of the journal at some time after the last change of the request or of the configuration.
    private record Barrier(long journalPosition, long createdAtNs) {}

    private final Quorum quorum;
    private final Journal journal;
    private final BooleanSupplier hasSentinels;
    private final MonotonicClock clock;

    private volatile StrictConfig config = StrictConfig.OFF;

    /// The request that this master obeys. It has no nodes until a sentinel has sent one.
    private volatile AgreeRequest appliedRequest = AgreeRequest.getDefaultInstance();

    private volatile Set<String> countedReplicaIds = Set.of();

    /// The highest `k` that elections may rely on: the stored one, or one that this master has reported since. The
    /// sentinels can commit a report at any time until the version changes.
    private volatile int ackCountAssumedByElections = UNLIMITED_ACK_COUNT;

    private @Nullable Barrier agreementBarrier;

    /// @param hasSentinels whether there are sentinels, which could elect another master even if they do not reach this
    ///     node
    public StrictAgreement(Quorum quorum, Journal journal, BooleanSupplier hasSentinels, MonotonicClock clock) {
        this.quorum = quorum;
        this.journal = journal;
        this.hasSentinels = hasSentinels;
        this.clock = clock;
    }

    /// The configured `k`; 0 if replies do not wait for replicas.
    public int configuredAckCount() {
        var strictConfig = config;
        return strictConfig.isStrict() ? strictConfig.requiredReplicas() : 0;
    }

    /// The version of the voters that this master obeys.
    public long votersVersion() {
        return appliedRequest.getVotersVersion();
    }

    /// Whether replies need not wait for the sentinels.
    public boolean isAgreementReached() {
        int ackCount = configuredAckCount();
        return ackCount == 0 || isAckCountSafeForElections(ackCount);
    }

    /// Whether every election finds a write that this many counted replicas have.
    boolean isAckCountSafeForElections(int ackCount) {
        return ackCount >= ackCountAssumedByElections || !hasSentinels.getAsBoolean();
    }

    /// Whether the acknowledgements of a replica count.
    public boolean countsAcksFrom(String nodeId) {
        var replicaIds = countedReplicaIds;
        return replicaIds.isEmpty() || replicaIds.contains(nodeId) || !hasSentinels.getAsBoolean();
    }

    /// Applies the configuration. Called by [StrictGate], once it holds replies by that configuration.
    synchronized void configure(StrictConfig newConfig) {
        if (!newConfig.equals(config)) {
            config = newConfig;
            agreementBarrier = null;
        }
    }

    /// Obeys a request, whatever its version. Called before this node becomes the master.
    ///
    /// @param request the default instance if no sentinel has elected this node
    synchronized void applyRequest(AgreeRequest request) {
        appliedRequest = request;
        countedReplicaIds = new HashSet<>(request.getNodesList()); // Set.copyOf is slow for equal hash codes
        ackCountAssumedByElections = unlimitedIfZero(request.getStrictReplicas());
        agreementBarrier = null;
    }

    private static int unlimitedIfZero(int ackCount) {
        return ackCount == 0 ? UNLIMITED_ACK_COUNT : ackCount;
    }

    /// Obeys a request unless it is outdated, and reports what the sentinels need for their next step.
    ///
    /// @param ownNodeId the id of this node, which must be the master
    synchronized AgreeReply.Builder applyRequestAndReply(AgreeRequest request, String ownNodeId) {
        if (appliedRequest.getNodesCount() == 0 || request.getVotersVersion() > votersVersion()) {
            applyRequest(request);
        }
        int ackCount = configuredAckCount();
        var reply = AgreeReply.newBuilder().setStrictReplicas(ackCount).setVotersVersion(votersVersion());
        boolean hasReportedHigherAckCount = ackCountAssumedByElections
                > Math.max(unlimitedIfZero(ackCount), unlimitedIfZero(appliedRequest.getStrictReplicas()));
        if (hasReportedHigherAckCount || !request.equals(appliedRequest)) {
            return reply.setNeedsNewVersion(true);
        }
        ackCountAssumedByElections = Math.max(ackCountAssumedByElections, unlimitedIfZero(ackCount));
        var requestedBarrier = requestBarrierConfirmation();
        var durability = config.isAppendOnly() ? config.durability() : Durability.MEMORY;
        if (!config.requiresDiskDurability()
                || (journal.file().hasFile() && journal.file().durable() >= requestedBarrier.journalPosition())) {
            reply.addHolders(ownNodeId);
        }
        return reply.addAllHolders(quorum.replicasThatAckedSince(
                requestedBarrier.createdAtNs(), requestedBarrier.journalPosition(), durability));
    }

    private Barrier requestBarrierConfirmation() {
        var currentBarrier = agreementBarrier;
        if (currentBarrier == null) {
            currentBarrier = new Barrier(journal.end(), clock.nowNs());
            agreementBarrier = currentBarrier;
        }
        quorum.requestConfirmations(currentBarrier.createdAtNs());
        return currentBarrier;
    }
}
