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
    private static final long LEASE_NS = TimeUnit.MILLISECONDS.toNanos(Lease.MS) * 99 / 100;

    private static final long LOOP_NS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long POLL_NS = TimeUnit.MICROSECONDS.toNanos(100);

    /// The condition of a reply that was made before this node stepped down: it is never met, and the reply is
    /// never sent.
    private static final Condition LOST = new Condition() {
        @Override
        public boolean isMet() {
            return false;
        }

        @Override
        public void notifyWhenMet(Waiter waiter) {
            waiter.replyLost();
        }
    };

    private final Journal journal;
    private final Quorum quorum;
    private final JournalGate journalGate;
    private final StrictAgreement agreement;
    private final ServingState state;
    private final MonotonicClock clock;
    private final HeldReplies held = new HeldReplies(this::isSafe);

    private volatile StrictConfig config = StrictConfig.OFF;

    /// Since when replicas have been granting leases.
    private volatile long leasesSinceNs;

    public StrictGate(
            Journal journal,
            Quorum quorum,
            JournalGate journalGate,
            StrictAgreement agreement,
            ServingState state,
            MonotonicClock clock) {
        this.journal = journal;
        this.quorum = quorum;
        this.journalGate = journalGate;
        this.agreement = agreement;
        this.state = state;
        this.clock = clock;
        journal.file().addDurableListener(position -> release());
    }

    public void configure(StrictConfig next) {
        boolean givesLeases = next.isStrict() && next.readMode() == Reads.LEASE;
        if (givesLeases && quorum.leaseMs() == 0) {
            quorum.leaseMs(Lease.MS);
            leasesSinceNs = clock.nowNs();
        } else if (!givesLeases) {
            quorum.leaseMs(0);
        }
        quorum.strict(next.isStrict());
        config = next;
        agreement.configure(next);
        release();
    }

    /// Whether there are replicas, and replies outside of strict mode wait neither for them nor for the disk.
    boolean repliesBeforeReplication() {
        return !quorum.isEmpty() && !journalGate.isHolding();
    }

    public StrictConfig config() {
        return config;
    }

    @Override
    public @Nullable Condition sendConditionFor(Session session) {
        long readInPeriod = session.replyDependencies().takeReadMasterPeriod();
        boolean hasMessages = session.replyDependencies().takeHasPushMessages();
        boolean isStrict = session.replyDependencies().takeHasStrictReplies();
        var settings = config;
        if (!settings.isStrict() || !isStrict) {
            return journalGate.sendConditionFor(session);
        }
        if (readInPeriod == ReplyDependencies.NO_DATA_READ) {
            long masterPeriod = state.masterPeriod();
            return hasMessages && masterPeriod != 0 ? condition(settings, masterPeriod) : null;
        }
        return conditionOfData(readInPeriod);
    }

    /// The condition that a reply which depends on data must wait for in strict mode.
    ///
    /// @param readInPeriod the number of this node's period as master in which the data was read; 0 if it was not
    ///     the master
    public @Nullable Condition conditionOfData(long readInPeriod) {
        if (readInPeriod == 0) {
            return journalGate.condition(); // this node is a replica
        }
        return readInPeriod == state.masterPeriod() ? condition(config, readInPeriod) : LOST;
    }

    private @Nullable Condition condition(StrictConfig settings, long masterPeriod) {
        long madeAtNs = clock.nowNs();
        long position = journal.end();
        boolean isSafe = isSafe(position, madeAtNs);
        if (!isSafe || !quorum.isConfirmed(madeAtNs - LEASE_NS / 2, settings.requiredReplicas())) {
            quorum.confirm(madeAtNs);
        }
        return isSafe ? null : held.reply(masterPeriod, position, madeAtNs);
    }

    private boolean isSafe(long position, long madeAtNs) {
        var settings = config;
        return settings.isStrict()
                ? agreement.isEnough(settings.requiredReplicas())
                        && isReplicated(position, settings)
                        && isConfirmed(madeAtNs, settings)
                : journalGate.isSafe(position);
    }

    private boolean isReplicated(long position, StrictConfig settings) {
        boolean isStoredLocally = settings.durability() == Durability.MEMORY
                || (journal.file().hasFile() && position <= journal.file().durable());
        return isStoredLocally && quorum.holders(position, settings.durability()) >= settings.requiredReplicas();
    }

    private boolean isConfirmed(long madeAtNs, StrictConfig settings) {
        return quorum.isConfirmed(madeAtNs, settings.requiredReplicas())
                || (settings.readMode() == Reads.LEASE && hasLease(settings));
    }

    private boolean hasLease(StrictConfig settings) {
        long sinceNs = clock.nowNs() - LEASE_NS;
        return quorum.isConfirmed(sinceNs - leasesSinceNs > 0 ? sinceNs : leasesSinceNs, settings.requiredReplicas());
    }

    /// Whether all writes up to a position are as safe as the mode requires.
    public boolean isSafe(long position) {
        var settings = config;
        return settings.isStrict() ? isReplicated(position, settings) : journalGate.isSafe(position);
    }

    /// Called when more of the journal is on disk, or when a replica has answered.
    public void release() {
        held.release();
    }

    /// Waits until all earlier replies have been sent, or until a timeout.
    public void awaitReplies(long nanos) {
        long beganNs = clock.nowNs();
        clock.parkNs(this, LOOP_NS); // event loops are about to send some
        while (!held.isEmpty() && clock.nowNs() - beganNs < nanos) {
            clock.parkNs(this, POLL_NS);
        }
    }

    /// Called when this node is not the master any more.
    ///
    /// @param masterPeriod the number of the period as master that has ended
    /// @param isReplicated whether a replica has acknowledged all writes of that period
    public void steppedDown(long masterPeriod, boolean isReplicated) {
        held.loseAll(masterPeriod);
        if (!config.isStrict() && !isReplicated) {
            journalGate.loseAll();
        }
    }
}
