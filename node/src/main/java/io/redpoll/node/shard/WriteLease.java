package io.redpoll.node.shard;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.LeaseTerms;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The time during which a master may acknowledge writes, because no other node can have replaced it yet.
///
/// The lease counts from the moment at which the master sent a message, by its own clock. It is renewed when all
/// *successors* (the nodes that could be elected) have acknowledged that message, or when the sentinels' leader has
/// granted it. A new master starts only after both kinds of lease have expired. docs/replication.md explains why
/// that is safe.
///
/// The sentinels send the duration and the successors. A master without either needs no lease. If the lease expires,
/// [LeaseGate] holds the replies to writes. If it is not renewed soon, the master is *cut off*, and refuses writes.
///
/// Safe for any thread. Never waits for the disk or the network.
public final class WriteLease {
    private static final Logger LOG = Logger.getLogger(WriteLease.class.getName());

    /// How long replies wait for a renewal. It is long enough for the sentinels to elect a new leader on a busy
    /// machine.
    static final long RENEWAL_WAIT_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    /// How long a master outside a cluster waits for its sentinels after a restart. They connect once a second.
    static final long SENTINEL_WAIT_AFTER_RESTART_NS = TimeUnit.SECONDS.toNanos(2);

    /// Outside a cluster, nobody tells a master that its sentinels were stopped. It assumes that if they are silent
    /// for two leases plus this time, while its replicas still follow: sentinels that were only unreachable would
    /// have promoted one of them by then.
    static final long SENTINEL_ABSENCE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private static final long RENEWAL_RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /// If two ticks are further apart, this process was suspended, and could not ask for a renewal.
    private static final long TICK_GAP_NS_MAX = TimeUnit.SECONDS.toNanos(1);

    /// Subtracted from the current time to get a time that is older than any lease.
    private static final long AGE_MEANING_NEVER_NS = Long.MAX_VALUE / 4;

    /// More than can be connected. So many cannot all confirm the lease, and further ones make no difference.
    private static final int FAILOVER_CANDIDATES_MAX = 1024;

    /// Those who renew the lease. No method blocks.
    public interface Grantors {
        /// For each connected replica by its id: when the last message that it has acknowledged was sent.
        Map<String, Long> confirmedAtNsByReplica();

        void askReplicasToRenew(long nowNs);

        void askSentinelsToRenew(long nowNs);
    }

    private final ServingState servingState;
    private final Supplier<String> shardId;
    private final Grantors leaseGrantors;
    private final MonotonicClock clock;

    private volatile boolean isLeaseRequired;
    private volatile long expiresAtNs;
    private volatile @Nullable LeaseTerms terms;

    @GuardedBy("this")
    private boolean isEnabled = true;

    /// Those in the terms, and the replicas that have been connected since the terms arrived.
    @GuardedBy("this")
    private final Set<String> failoverCandidateIds = new HashSet<>();

    @GuardedBy("this")
    private long termsReceivedAtNs;

    @GuardedBy("this")
    private long waitForTermsUntilNs;

    @GuardedBy("this")
    private long renewedAtNs;

    /// The time up to which all successors have acknowledged this master's messages.
    @GuardedBy("this")
    private long confirmedByAllCandidatesAtNs;

    @GuardedBy("this")
    private long renewalRequestedAtNs;

    @GuardedBy("this")
    private long lastTickAtNs;

    /// For how long this master has tried in vain to renew an expired lease; -1 if it is not trying.
    @GuardedBy("this")
    private long timeAwaitingRenewalNs = -1;

    public WriteLease(
            ServingState servingState, Supplier<String> shardId, Grantors leaseGrantors, MonotonicClock clock) {
        this.servingState = servingState;
        this.shardId = shardId;
        this.leaseGrantors = leaseGrantors;
        this.clock = clock;
        lastTickAtNs = clock.nowNs();
        waitForTermsUntilNs = lastTickAtNs;
        renewalRequestedAtNs = lastTickAtNs - RENEWAL_RETRY_NS;
        renewedAtNs = lastTickAtNs - AGE_MEANING_NEVER_NS;
    }

    boolean isLeaseRequired() {
        return isLeaseRequired;
    }

    /// Whether a write may be acknowledged now. While the lease is valid, this reads the clock once and takes no
    /// lock. Otherwise it asks for a renewal.
    boolean mayAcknowledgeWrite() {
        return isValid() || tryRenewNow();
    }

    private boolean isValid() {
        return !isLeaseRequired || clock.nowNs() - expiresAtNs < 0;
    }

    private synchronized boolean tryRenewNow() {
        recomputeLease();
        if (isValid()) {
            return true;
        }
        if (mayRequestRenewal()) {
            askSentinelsToRenew();
            askReplicasToRenew();
        }
        return false;
    }

    /// The duration that the sentinels have set; 0 if there is none.
    public int durationMs() {
        var currentTerms = terms;
        return currentTerms == null ? 0 : currentTerms.getDurationMs();
    }

    private long durationNs() {
        return TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(durationMs()));
    }

    /// Sets whether replies need the lease.
    ///
    /// @param isRequired false for `cluster-node-timeout 0`: the master then accepts writes that may be lost
    public synchronized void setEnabled(boolean isRequired) {
        isEnabled = isRequired;
        recomputeLease();
    }

    /// Applies the terms that the sentinels' leader has sent. Terms without a duration mean that no lease is needed.
    public synchronized void applyTerms(LeaseTerms newTerms) {
        terms = newTerms.getDurationMs() == 0 ? null : newTerms;
        termsReceivedAtNs = clock.nowNs();
        waitForTermsUntilNs = termsReceivedAtNs;
        failoverCandidateIds.clear();
        failoverCandidateIds.addAll(newTerms.getSuccessorsList());
        recomputeLease();
    }

    /// Holds replies for a short time, until the sentinels send their terms. They may have replaced this master
    /// while it was restarted.
    public synchronized void holdRepliesUntilTermsArrive() {
        waitForTermsUntilNs = clock.nowNs() + SENTINEL_WAIT_AFTER_RESTART_NS;
        recomputeLease();
    }

    /// Acknowledges writes without a lease, until sentinels send their terms again.
    public synchronized void forgetTerms() {
        terms = null;
        waitForTermsUntilNs = clock.nowNs();
        recomputeLease();
    }

    /// Called when the sentinels' leader has granted a request.
    ///
    /// @param leaseStartNs the time in the request. One in the future comes from an earlier process at this
    ///     address
    public synchronized void onGranted(long leaseStartNs) {
        if (clock.nowNs() - leaseStartNs >= 0) {
            renew(leaseStartNs);
            recomputeLease();
        }
    }

    /// Called when a replica has acknowledged a message.
    public void onReplicaAck() {
        if (!isValid()) {
            recomputeLease();
        }
    }

    /// Ends the lease early, because the next master need not wait for one that has stepped down.
    public synchronized void expireEarly() {
        renewedAtNs = clock.nowNs() - AGE_MEANING_NEVER_NS;
        recomputeLease();
    }

    /// Renews the lease in time. Called about once a second, or more often.
    ///
    /// @return false if replies should no longer wait for a renewal
    synchronized boolean renewAndCheckRepliesMayWait() {
        long nowNs = clock.nowNs();
        long timeSinceLastTickNs = Math.min(nowNs - lastTickAtNs, TICK_GAP_NS_MAX);
        lastTickAtNs = nowNs;
        recomputeLease();
        if (areSentinelsPresumedGone(nowNs)) {
            forgetTerms();
        }
        if (isLeaseRequired && nowNs - renewedAtNs > durationNs() / 2 && mayRequestRenewal()) {
            if (confirmedByAllCandidatesAtNs - renewalRequestedAtNs
                    < 0) { // a successor has not answered the last request
                askSentinelsToRenew();
            }
            askReplicasToRenew();
        }
        if (isValid()) {
            return true;
        }
        if (!isMaster()) {
            return false;
        }
        timeAwaitingRenewalNs = timeAwaitingRenewalNs < 0 ? 0 : timeAwaitingRenewalNs + timeSinceLastTickNs;
        if (timeAwaitingRenewalNs >= RENEWAL_WAIT_NS_MAX && !servingState.hasRestriction(ServingState.LEASE_EXPIRED)) {
            servingState.addRestrictions(ServingState.LEASE_EXPIRED);
            LOG.warning("No contact with the sentinels' leader and with a replica: this master accepts no writes,"
                    + " because that replica may be the master now. CONFIG SET cluster-node-timeout 0 allows them,"
                    + " but they may be lost");
        }
        return timeAwaitingRenewalNs < RENEWAL_WAIT_NS_MAX;
    }

    @GuardedBy("this")
    private boolean areSentinelsPresumedGone(long nowNs) {
        return terms != null
                && !servingState.isClusterEnabled()
                && timeAwaitingRenewalNs < 0
                && nowNs - termsReceivedAtNs > 2 * durationNs() + SENTINEL_ABSENCE_TIMEOUT_NS;
    }

    private boolean isMaster() {
        return servingState.masterGeneration() != 0;
    }

    @GuardedBy("this")
    private boolean mayRequestRenewal() {
        return isMaster() && clock.nowNs() - renewalRequestedAtNs >= RENEWAL_RETRY_NS;
    }

    private void askSentinelsToRenew() {
        leaseGrantors.askSentinelsToRenew(clock.nowNs());
    }

    @GuardedBy("this")
    private void askReplicasToRenew() {
        renewalRequestedAtNs = clock.nowNs();
        leaseGrantors.askReplicasToRenew(renewalRequestedAtNs);
    }

    private synchronized void recomputeLease() {
        long nowNs = clock.nowNs();
        if (isMaster()) {
            renewFromConfirmations(nowNs);
        }
        // The lease is 1 % shorter here, because this machine's clock may be slower than that of the sentinel.
        expiresAtNs = renewedAtNs + durationNs() / 100 * 99;
        isLeaseRequired = isEnabled && (hasTerms() ? !failoverCandidateIds.isEmpty() : nowNs - waitForTermsUntilNs < 0);
        if (isValid() || !isMaster()) {
            timeAwaitingRenewalNs = -1;
            resumeAcceptingWrites();
        }
    }

    /// Terms of another shard are from before a CLUSTER RESET.
    private boolean hasTerms() {
        var currentTerms = terms;
        return currentTerms != null
                && (currentTerms.getShardId().isEmpty()
                        || currentTerms.getShardId().equals(shardId.get()));
    }

    @GuardedBy("this")
    private void renewFromConfirmations(long nowNs) {
        if (terms == null) {
            return;
        }
        var confirmedAtNsByReplica = leaseGrantors.confirmedAtNsByReplica();
        if (failoverCandidateIds.size() < FAILOVER_CANDIDATES_MAX) {
            failoverCandidateIds.addAll(confirmedAtNsByReplica.keySet());
        }
        confirmedByAllCandidatesAtNs = nowNs
                - failoverCandidateIds.stream()
                        .mapToLong(id -> nowNs - confirmedAtNsByReplica.getOrDefault(id, nowNs - AGE_MEANING_NEVER_NS))
                        .max()
                        .orElse(AGE_MEANING_NEVER_NS);
        renew(confirmedByAllCandidatesAtNs);
    }

    @GuardedBy("this")
    private void renew(long leaseStartNs) {
        if (leaseStartNs - renewedAtNs > 0) {
            renewedAtNs = leaseStartNs;
        }
    }

    private void resumeAcceptingWrites() {
        if (servingState.hasRestriction(ServingState.LEASE_EXPIRED)) {
            servingState.liftRestrictions(ServingState.LEASE_EXPIRED);
            if (isMaster()) {
                LOG.log(Level.INFO, "This master is no longer cut off, and accepts writes again");
            }
        }
    }
}
