package io.redpoll.sentinel.failover;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.sentinel.channel.Leases;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/// The write leases that the group's leader grants to masters whose replicas do not all answer. An [Election] waits
/// for them to expire. docs/replication.md explains why that is safe.
///
/// A lease is granted only after a commit that began after the request. So a leader without a majority grants none,
/// and all leases of earlier leaders were requested before this sentinel began to lead. Safe for any thread.
final class LeaseGrants implements Leases {
    /// A shorter lease could not be renewed in time.
    private static final int LEASE_DURATION_MS_MIN = 500;

    /// A node may lie about its lease, and an operator who shortens a long timeout must get a failover.
    private static final int REPORTED_LEASE_MS_MAX = 60_000;

    // The terms list the other nodes of the shard, so its replicas get them only if it is small.
    private static final int REPLICA_TERMS_NODES_MAX = 100;
    private static final int REPLICA_TERMS_BYTES_MAX = 4 << 10;

    private static final long NO_RAFT_TERM = -1;

    private final ControlGroup group;
    private final Health healthMonitor;
    private final Events events;
    private final MonotonicClock clock;

    /// The ids of the nodes whose request waits for a commit.
    private final Set<String> nodeIdsAwaitingGrantCommit = ConcurrentHashMap.newKeySet();

    /// The ids of the masters whose `cluster-node-timeout` the log has called overridden.
    private final Set<String> mastersWarnedOfTimeoutOverride = ConcurrentHashMap.newKeySet();

    private final ReentrantLock committing = new ReentrantLock();

    /// When the last successful commit began.
    @GuardedBy("committing")
    private long lastCommitStartedAtNs;

    /// When the last lease was granted, by the shard's name.
    @GuardedBy("this")
    private final Map<String, Long> lastGrantAtNsByShard = new HashMap<>();

    @GuardedBy("this")
    private long raftLeaderTerm = NO_RAFT_TERM;

    /// The latest time of a lease that is not in [#lastGrantAtNsByShard], such as one of a former leader.
    @GuardedBy("this")
    private long lastUntrackedGrantAtNs;

    LeaseGrants(ControlGroup group, Health healthMonitor, Events events, MonotonicClock clock) {
        this.group = group;
        this.healthMonitor = healthMonitor;
        this.events = events;
        this.clock = clock;
        this.lastCommitStartedAtNs = clock.nowNs();
    }

    /// Whether this sentinel leads the group. Notes since when it does, so it should be called regularly.
    synchronized boolean refreshAndCheckLeadership() {
        long term = group.term();
        boolean isRaftLeader = group.isLeader() && term == group.term();
        if (isRaftLeader && term != raftLeaderTerm) {
            lastUntrackedGrantAtNs = clock.nowNs();
            lastGrantAtNsByShard.clear();
            events.logNotice("This sentinel is the Raft leader in term " + term);
        }
        raftLeaderTerm = isRaftLeader ? term : NO_RAFT_TERM;
        return isRaftLeader;
    }

    /// Forgets removed nodes and shards, and aliases. A master may be monitored again, so the time of its last
    /// lease then counts for all shards that have none.
    synchronized void forgetRemovedShards() {
        var state = group.state();
        mastersWarnedOfTimeoutOverride.removeIf(id -> state.node(id).isEmpty());
        for (var grants = lastGrantAtNsByShard.entrySet().iterator(); grants.hasNext(); ) {
            var grant = grants.next();
            if (state.shard(grant.getKey()).filter(shard -> !isAlias(shard)).isEmpty()) {
                lastUntrackedGrantAtNs += Math.max(0, grant.getValue() - lastUntrackedGrantAtNs);
                grants.remove();
            }
        }
    }

    @Override
    public Optional<LeaseTerms> termsFor(Shard shard, String nodeId) {
        boolean isMaster = shard.master().getId().equals(nodeId);
        // Outside a cluster, Redis Sentinels may promote a replica, which then could not get a lease.
        boolean areTermsOnlyForMaster = shard.isStandalone() || shard.nodes().size() > REPLICA_TERMS_NODES_MAX;
        if ((areTermsOnlyForMaster && !isMaster) || !couldFailOver(shard)) {
            return Optional.empty();
        }
        return Optional.of(termsOfMaster(shard, nodeId))
                .filter(terms -> isMaster || terms.getSerializedSize() <= REPLICA_TERMS_BYTES_MAX);
    }

    /// The terms for a node that becomes the master, whether or not this sentinel still leads the group.
    LeaseTerms termsOfMaster(Shard shard, String nodeId) {
        if (!needsLease(shard) || !hasEnoughSentinelsForQuorum(shard)) {
            return LeaseTerms.getDefaultInstance();
        }
        logOverriddenTimeout(shard);
        var terms = LeaseTerms.newBuilder().setShardId(shard.id()).setDurationMs(leaseDurationMs(shard));
        shard.nodes().stream()
                .filter(node ->
                        !node.getId().isEmpty() && !node.getId().equals(nodeId) && isPossibleSuccessor(node, shard))
                .forEach(node -> terms.addSuccessors(node.getId()));
        return terms.build();
    }

    /// Whether a master that is cut off stops acknowledging writes, so that it may be replaced while it is only silent.
    /// It may not have heard that its cluster has grown beyond two nodes.
    boolean masterStopsWritesIfIsolated(Shard shard) {
        var lastObservation = healthMonitor.lastObservation(shard.master());
        boolean isMasterWithoutLease = lastObservation != null
                && lastObservation.status().getRole() == Role.MASTER
                && lastObservation.status().getLeaseMs() == 0;
        return shard.isStandalone() || (needsLease(shard) && !isMasterWithoutLease);
    }

    /// Whether the master needs a lease. In a cluster of two nodes, one of them runs the only sentinel, and the other
    /// one could not get a lease whenever that node is down.
    private boolean needsLease(Shard shard) {
        var state = group.state();
        return shard.isStandalone()
                || state.map().getNodesCount() > 2
                || state.sentinels().size() != 1
                || !state.sentinels().getFirst().getInNode();
    }

    private boolean couldFailOver(Shard shard) {
        return group.isLeader()
                && group.state().shard(shard.name()).isPresent()
                && !isAlias(shard)
                && !healthMonitor.isMonitoredClusterNode(shard)
                && hasEnoughSentinelsForQuorum(shard);
    }

    private boolean isAlias(Shard shard) {
        return group.state().aliasedShard(shard).isPresent();
    }

    /// A new sentinel is a majority of its group of one, but must not keep a master that is cut off accepting
    /// writes.
    private boolean hasEnoughSentinelsForQuorum(Shard shard) {
        return !shard.isStandalone()
                || group.memberAddresses().size() >= shard.directives().quorum();
    }

    /// A new, empty node can only be elected after it has copied the data of the master, which then counts it.
    /// Outside a cluster, a replica that is down may be gone for good, because operators rarely tell the sentinels.
    private boolean isPossibleSuccessor(NodeEntry node, Shard shard) {
        var lastObservation = healthMonitor.lastObservation(node);
        boolean hasNeverSynced = lastObservation != null
                && !lastObservation.status().getCaughtUp()
                && lastObservation.status().getPosition().getEpoch() == 0;
        return !hasNeverSynced
                && !(shard.isStandalone()
                        && healthMonitor.verdictFor(node, shard).isSubjectivelyDown());
    }

    private void logOverriddenTimeout(Shard shard) {
        var master = shard.master();
        int nodeTimeoutMs = master.getNodeTimeoutMs();
        if (nodeTimeoutMs != 0
                && nodeTimeoutMs != shard.directives().downAfterMs()
                && mastersWarnedOfTimeoutOverride.add(master.getId())) {
            events.logWarning(
                    "cluster-node-timeout " + nodeTimeoutMs + " of " + master.getHost() + ":" + master.getPort()
                            + " has no effect, because the sentinels have down-after-milliseconds "
                            + shard.directives().downAfterMs() + " for " + shard.name());
        }
    }

    private static int leaseDurationMs(Shard shard) {
        return Math.max(LEASE_DURATION_MS_MIN, shard.directives().downAfterMs());
    }

    @Override
    public boolean tryGrant(String shardName, String nodeId) {
        if (!mayGrant(shardName, nodeId) || !nodeIdsAwaitingGrantCommit.add(nodeId)) {
            return false;
        }
        try {
            requireMajority();
            return tryGrantAfterCommit(shardName, nodeId);
        } catch (IOException noMajority) {
            return false; // the master asks again
        } finally {
            nodeIdsAwaitingGrantCommit.remove(nodeId);
        }
    }

    /// Like [#tryGrant], if this sentinel has applied an entry that was proposed after the request.
    synchronized boolean tryGrantAfterCommit(String shardName, String nodeId) {
        if (!refreshAndCheckLeadership() || !mayGrant(shardName, nodeId)) {
            return false;
        }
        lastGrantAtNsByShard.put(shardName, clock.nowNs());
        return true;
    }

    private boolean mayGrant(String shardName, String nodeId) {
        return group.state()
                .shard(shardName)
                .filter(shard -> shard.master().getId().equals(nodeId) && couldFailOver(shard))
                .isPresent();
    }

    /// Returns when the group has committed an entry that was proposed after this call began. Callers share entries.
    ///
    /// @throws IOException if the group did not answer
    void requireMajority() throws IOException {
        long calledAtNs = clock.nowNs();
        committing.lock();
        try {
            if (lastCommitStartedAtNs - calledAtNs <= 0) {
                long commitStartedAtNs = clock.nowNs();
                group.catchUpWithLeader();
                lastCommitStartedAtNs = commitStartedAtNs;
            }
        } finally {
            committing.unlock();
        }
    }

    /// When all leases of a shard's former masters have expired. Call it after a new master was appointed.
    ///
    /// @param shard the shard before the appointment
    /// @param renewedAtNs when the new master last renewed a lease as a replica
    synchronized long formerLeasesExpiryNs(Shard shard, long renewedAtNs) {
        long nowNs = clock.nowNs();
        // Another leader may have granted a lease until the appointment, and so may this one until it has applied it.
        boolean isLastGrantTimeKnown = refreshAndCheckLeadership()
                && group.state()
                        .shard(shard.name())
                        .filter(now -> now.epoch() > shard.epoch())
                        .isPresent();
        long grantAgeNs = isLastGrantTimeKnown
                ? nowNs - lastGrantAtNsByShard.getOrDefault(shard.name(), lastUntrackedGrantAtNs)
                : 0;
        return nowNs - Math.min(grantAgeNs, nowNs - renewedAtNs) + TimeUnit.MILLISECONDS.toNanos(longestLeaseMs(shard));
    }

    /// A master that is cut off has not heard that the duration was shortened. If the last election was interrupted,
    /// that may be another node than the master in the map.
    private int longestLeaseMs(Shard shard) {
        boolean wasPromoted = Diagnosis.wasPromoted(shard, healthMonitor.lastObservation(shard.master()));
        var possibleMasters = wasPromoted ? List.of(shard.master()) : shard.nodes();
        return possibleMasters.stream()
                .map(healthMonitor::lastObservation)
                .filter(Objects::nonNull)
                .mapToInt(last -> Math.min(last.status().getLeaseMs(), REPORTED_LEASE_MS_MAX))
                .reduce(leaseDurationMs(shard), Math::max);
    }
}
