package io.redpoll.node.shard;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.config.StrictConfig.Durability;
import io.redpoll.node.config.StrictConfig.Reads;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.session.ReplyDependencies;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Session;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// With `replication-mode strict`, holds a master's replies until no failover can make them wrong.
///
/// A reply reflects the data at the moment when it is made. It is sent once enough replicas have all writes up to that
/// moment, and have confirmed since then that they follow no newer master. Each acknowledgement reports both facts; if
/// there is no write to acknowledge, the master asks the replicas explicitly. Replies that do not depend on data, like
/// those of PING and INFO, do not wait. In other modes, and on replicas, [JournalGate] decides.
public final class StrictGate implements ReplyGate {
    /// The lease as the master counts it: 1 % shorter, because the master's clock may be slower than the replica's.
    private static final long USABLE_LEASE_NS = TimeUnit.MILLISECONDS.toNanos(Lease.DURATION_MS_MAX) * 99 / 100;

    private static final long WAIT_FOR_EVENT_LOOPS_NS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long POLL_INTERVAL_NS = TimeUnit.MICROSECONDS.toNanos(100);

    /// The condition of a reply that was made before this node stepped down: it is never met, and the reply is
    /// never sent.
    private static final Condition LOST_REPLY_CONDITION = new Condition() {
        @Override
        public boolean isMet() {
            return false;
        }

        @Override
        public void notifyWhenMet(Waiter waiter) {
            waiter.onReplyLost();
        }
    };

    private final Journal journal;
    private final Quorum quorum;
    private final JournalGate journalGate;
    private final StrictAgreement agreement;
    private final ServingState servingState;
    private final MonotonicClock clock;
    private final HeldReplies heldReplies = new HeldReplies(this::isReplySafe);

    private volatile StrictConfig config = StrictConfig.OFF;

    /// Since when replicas have been granting leases.
    private volatile long leasesGrantedSinceNs;

    public StrictGate(
            Journal journal,
            Quorum quorum,
            JournalGate journalGate,
            StrictAgreement agreement,
            ServingState servingState,
            MonotonicClock clock) {
        this.journal = journal;
        this.quorum = quorum;
        this.journalGate = journalGate;
        this.agreement = agreement;
        this.servingState = servingState;
        this.clock = clock;
        journal.file().addDurableListener(position -> releaseSafeReplies());
    }

    public void configure(StrictConfig newConfig) {
        boolean usesReadLeases = newConfig.isStrict() && newConfig.readMode() == Reads.LEASE;
        if (usesReadLeases && quorum.requestedLeaseMs() == 0) {
            quorum.setRequestedLeaseMs(Lease.DURATION_MS_MAX);
            leasesGrantedSinceNs = clock.nowNs();
        } else if (!usesReadLeases) {
            quorum.setRequestedLeaseMs(0);
        }
        quorum.setStrict(newConfig.isStrict());
        config = newConfig;
        agreement.configure(newConfig);
        releaseSafeReplies();
    }

    /// Whether there are replicas, and replies outside of strict mode wait neither for them nor for the disk.
    boolean mayReplyBeforeReplicasReceive() {
        return !quorum.hasNoReplicas() && !journalGate.holdsRepliesForFsync();
    }

    public StrictConfig config() {
        return config;
    }

    @Override
    public @Nullable Condition sendConditionFor(Session session) {
        long masterPeriodOfRead = session.replyDependencies().getAndClearMasterPeriodOfRead();
        boolean hasPushMessages = session.replyDependencies().getAndClearHasPushMessages();
        boolean hasStrictReplies = session.replyDependencies().getAndClearHasStrictReplies();
        var strictConfig = config;
        if (!strictConfig.isStrict() || !hasStrictReplies) {
            return journalGate.sendConditionFor(session);
        }
        if (masterPeriodOfRead == ReplyDependencies.NO_DATA_READ) {
            long masterPeriod = servingState.masterGeneration();
            return hasPushMessages && masterPeriod != 0 ? replicationCondition(strictConfig, masterPeriod) : null;
        }
        return conditionForDataReply(masterPeriodOfRead);
    }

    /// The condition that a reply which depends on data must wait for in strict mode.
    ///
    /// @param masterPeriodOfRead the number of this node's period as master in which the data was read; 0 if it
    ///     was not the master
    public @Nullable Condition conditionForDataReply(long masterPeriodOfRead) {
        if (masterPeriodOfRead == 0) {
            return journalGate.fsyncCondition(); // this node is a replica
        }
        return masterPeriodOfRead == servingState.masterGeneration()
                ? replicationCondition(config, masterPeriodOfRead)
                : LOST_REPLY_CONDITION;
    }

    private @Nullable Condition replicationCondition(StrictConfig strictConfig, long masterPeriod) {
        long replyCreatedAtNs = clock.nowNs();
        long journalEndPosition = journal.end();
        boolean isSafe = isReplySafe(journalEndPosition, replyCreatedAtNs);
        if (!isSafe
                || !quorum.isConfirmedByVoters(
                        replyCreatedAtNs - USABLE_LEASE_NS / 2, strictConfig.requiredReplicas())) {
            quorum.requestConfirmations(replyCreatedAtNs);
        }
        return isSafe ? null : heldReplies.newCondition(masterPeriod, journalEndPosition, replyCreatedAtNs);
    }

    private boolean isReplySafe(long journalPosition, long replyCreatedAtNs) {
        var strictConfig = config;
        return strictConfig.isStrict()
                ? agreement.isAckCountSafeForElections(strictConfig.requiredReplicas())
                        && isReplicated(journalPosition, strictConfig)
                        && isStillMasterAt(replyCreatedAtNs, strictConfig)
                : journalGate.isDurableEnough(journalPosition);
    }

    private boolean isReplicated(long position, StrictConfig strictConfig) {
        boolean isStoredLocally = strictConfig.durability() == Durability.MEMORY
                || (journal.file().hasFile() && position <= journal.file().durable());
        return isStoredLocally
                && quorum.countVotersWithPosition(position, strictConfig.durability())
                        >= strictConfig.requiredReplicas();
    }

    private boolean isStillMasterAt(long replyCreatedAtNs, StrictConfig strictConfig) {
        return quorum.isConfirmedByVoters(replyCreatedAtNs, strictConfig.requiredReplicas())
                || (strictConfig.readMode() == Reads.LEASE && hasLease(strictConfig));
    }

    private boolean hasLease(StrictConfig strictConfig) {
        long leaseStartNs = clock.nowNs() - USABLE_LEASE_NS;
        return quorum.isConfirmedByVoters(
                leaseStartNs - leasesGrantedSinceNs > 0 ? leaseStartNs : leasesGrantedSinceNs,
                strictConfig.requiredReplicas());
    }

    /// Whether all writes up to a position are as safe as the mode requires.
    public boolean areWritesSafeUpTo(long position) {
        var strictConfig = config;
        return strictConfig.isStrict() ? isReplicated(position, strictConfig) : journalGate.isDurableEnough(position);
    }

    /// Called when more of the journal is on disk, or when a replica has answered.
    public void releaseSafeReplies() {
        heldReplies.releaseSafeReplies();
    }

    /// Waits until all earlier replies have been sent, or until a timeout.
    public void awaitHeldReplies(long timeoutNs) {
        long beganNs = clock.nowNs();
        clock.parkNs(this, WAIT_FOR_EVENT_LOOPS_NS); // event loops are about to send some
        while (!heldReplies.isEmpty() && clock.nowNs() - beganNs < timeoutNs) {
            clock.parkNs(this, POLL_INTERVAL_NS);
        }
    }

    /// Called when this node is not the master any more.
    ///
    /// @param masterPeriod the number of the period as master that has ended
    /// @param areWritesReplicated whether a replica has acknowledged all writes of that period
    public void onSteppedDown(long masterPeriod, boolean areWritesReplicated) {
        heldReplies.dropRepliesOfMasterPeriod(masterPeriod);
        if (!config.isStrict() && !areWritesReplicated) {
            journalGate.dropHeldReplies();
        }
    }
}
