package io.redpoll.sentinel.failover;

import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.EndLeaseRequest;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.MarkNode;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.channel.Leases;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/// The tasks of the group's leader: a [ShardSupervisor] for each shard, a [ReplicaDiscovery] for each monitored
/// master, and marking nodes as down in the state. While another sentinel leads, only [EarlyRaftElection] runs.
public final class ShardSupervisors {
    /// For how many masters nodes are looked for at once, in each queue. Each search has one connection at a time.
    private static final int PARALLEL_DISCOVERIES_MAX = 8;

    private static final long MAINTENANCE_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int END_LEASE_TIMEOUT_MS = 5_000;

    private final ControlGroup group;
    private final RpcChannels channels;
    private final Health healthMonitor;
    private final Events events;
    private final MonotonicClock clock;
    private final LeaseGrants leaseGrants;
    private final Elections elections;
    private final EarlyRaftElection earlyRaftElection;
    private final ReplicaDiscovery replicaDiscovery;
    private final VoterAgreements voterAgreements;
    private final FailoverCounts failoverCounts;
    private final Function<Shard, Authority> authorityByShard;
    private final Map<String, ShardSupervisor> supervisorsByShardName = new ConcurrentHashMap<>();
    /// The names of the masters whose nodes are being looked for, or wait for that.
    private final Set<String> mastersInDiscovery = ConcurrentHashMap.newKeySet();

    /// The masters whose last search was slow. They have their own queue, so that they do not delay the others.
    private final Set<String> mastersWithSlowDiscovery = ConcurrentHashMap.newKeySet();

    private final Semaphore discoveryPermits = new Semaphore(PARALLEL_DISCOVERIES_MAX, true);
    private final Semaphore slowDiscoveryPermits = new Semaphore(PARALLEL_DISCOVERIES_MAX, true);
    private final AtomicBoolean isMaintenanceRunning = new AtomicBoolean();
    private final Semaphore endLeasePermits = new Semaphore(StateLimits.PROCESS_WIDE.nodesMax() / 4);
    private long lastMaintenanceAtNs;
    private volatile long stateChangedAtNs;

    /// The hash code of the addresses at which the last round has looked for nodes. A master may list many.
    private int lastCandidateAddressesHash;

    public ShardSupervisors(
            ControlGroup group,
            RpcChannels channels,
            Health healthMonitor,
            Events events,
            FailoverCounts failoverCounts,
            Function<Shard, Authority> authorityByShard,
            MonotonicClock clock,
            String ownSentinelId) {
        this.authorityByShard =
                shard -> healthMonitor.isMonitoredClusterNode(shard) ? Authority.NONE : authorityByShard.apply(shard);
        this.group = group;
        this.channels = channels;
        this.healthMonitor = healthMonitor;
        this.events = events;
        this.failoverCounts = failoverCounts;
        this.clock = clock;
        this.lastMaintenanceAtNs = clock.nowNs();
        this.stateChangedAtNs = lastMaintenanceAtNs;
        this.leaseGrants = new LeaseGrants(group, healthMonitor, events, clock);
        this.elections = new Elections(group, channels, healthMonitor, leaseGrants, events, clock, ownSentinelId);
        this.earlyRaftElection = new EarlyRaftElection(group, healthMonitor, events, clock);
        this.voterAgreements = new VoterAgreements(group, channels, healthMonitor, events, clock);
        this.replicaDiscovery = new ReplicaDiscovery(group, channels, healthMonitor, events, authorityByShard, clock);
        group.addListener((before, after, entry) -> {
            stateChangedAtNs = clock.nowNs();
            failoverCounts.forgetRemovedShards(after);
            voterAgreements.forgetRemovedShards(after);
            if (entry.hasUnmonitor()) {
                before.shard(entry.getUnmonitor().getName())
                        .filter(_ -> endLeasePermits.tryAcquire())
                        .ifPresent(
                                shard -> Thread.ofVirtual().name("end of lease").start(() -> endLease(shard)));
            }
        });
    }

    /// Called after each tick of [Health], by the same thread. Never blocks.
    ///
    /// @return whether a shard needs attention, so that the next call should come soon
    public boolean tick() {
        if (!leaseGrants.refreshAndCheckLeadership()) {
            supervisorsByShardName.clear();
            healthMonitor.watchClosely(Set.of());
            return earlyRaftElection.electIfLeaderCrashed();
        }
        earlyRaftElection.resignIfCutOff();
        var state = group.state();
        var objectivelyDownNodeIds = healthMonitor.objectivelyDown();
        var shardsToWatchClosely = new HashSet<String>();
        boolean needsMaintenance = false;
        for (var shard : state.shards()) {
            boolean isHealthy = findOrCreateSupervisor(shard.name()).supervise(shard);
            boolean isMaintenanceDue =
                    hasOutdatedFailingFlag(shard, objectivelyDownNodeIds) || isVoterAgreementDue(shard);
            needsMaintenance |= isMaintenanceDue;
            if (!isHealthy || isMaintenanceDue || voterAgreements.isRetryingQuickly(shard)) {
                shardsToWatchClosely.add(shard.name());
            }
        }
        leaseGrants.forgetRemovedShards();
        supervisorsByShardName.keySet().removeIf(name -> state.shard(name).isEmpty());
        mastersWithSlowDiscovery.removeIf(name -> state.shard(name).isEmpty());
        var standaloneShards =
                state.shards().stream().filter(Shard::isStandalone).toList();
        int candidateAddressesHash = standaloneShards.stream()
                .mapToInt(replicaDiscovery::hashOfCandidateAddresses)
                .reduce(0, (hash, next) -> 31 * hash + next);
        if (candidateAddressesHash != lastCandidateAddressesHash) {
            needsMaintenance = true;
            standaloneShards.forEach(shard -> shardsToWatchClosely.add(shard.name()));
        }
        boolean isDiscoveryDue =
                clock.nowNs() - lastMaintenanceAtNs >= MAINTENANCE_INTERVAL_NS && !standaloneShards.isEmpty();
        if ((needsMaintenance || isDiscoveryDue) && isMaintenanceRunning.compareAndSet(false, true)) {
            lastMaintenanceAtNs = clock.nowNs();
            lastCandidateAddressesHash = candidateAddressesHash;
            Thread.ofVirtual().name("round").start(() -> runMaintenanceRound(state));
        }
        healthMonitor.watchClosely(shardsToWatchClosely);
        return needsMaintenance || !shardsToWatchClosely.isEmpty();
    }

    /// Tells a master that it needs no lease, unless it is monitored again or under another name.
    private void endLease(Shard shard) {
        try {
            if (group.isLeader()
                    && group.state().shardOfNode(shard.master().getId()).isEmpty()) {
                var ignored = channels.shardNodeStub(shard, shard.master(), END_LEASE_TIMEOUT_MS)
                        .endLease(EndLeaseRequest.getDefaultInstance());
            }
        } catch (StatusRuntimeException unanswered) {
            // After a while, the master notices that its sentinels are silent.
        } finally {
            endLeasePermits.release();
        }
    }

    private static boolean hasOutdatedFailingFlag(Shard shard, Set<String> objectivelyDownNodeIds) {
        return !shard.isStandalone()
                && shard.nodes().stream()
                        .anyMatch(node -> node.getFailing() != objectivelyDownNodeIds.contains(node.getId()));
    }

    /// A master that has agreed on its voters with another group must not get others from a group that cannot replace
    /// it.
    private boolean isVoterAgreementDue(Shard shard) {
        if (!voterAgreements.isDue(shard)
                || authorityByShard.apply(shard) == Authority.NONE
                || group.state().aliasedShard(shard).isPresent()) {
            return false;
        }
        var masterObservation = healthMonitor.lastObservation(shard.master());
        return shard.strictReplicaCount() > 0
                || group.memberAddresses().size() >= shard.directives().quorum()
                || !shard.isStandalone()
                || (masterObservation != null && masterObservation.status().getStrictWaiting());
    }

    /// Why the nodes of a shard would not take part in a failover; empty if they would. May ask a node, and block.
    public Optional<String> failoverRefusal(Shard shard) {
        return replicaDiscovery.refusalReason(shard);
    }

    public Leases leaseGrants() {
        return leaseGrants;
    }

    public VoterAgreements voterAgreements() {
        return voterAgreements;
    }

    public FailoverCounts failoverCounts() {
        return failoverCounts;
    }

    private ShardSupervisor findOrCreateSupervisor(String shardName) {
        return supervisorsByShardName.computeIfAbsent(
                shardName,
                added -> new ShardSupervisor(
                        added,
                        group,
                        healthMonitor,
                        events,
                        elections,
                        new ReplicaReconfiguration(channels, events, clock),
                        failoverCounts,
                        authorityByShard,
                        clock,
                        stateChangedAtNs));
    }

    private void runMaintenanceRound(ControlState state) {
        try {
            updateFailingFlags(state, true);
            updateFailingFlags(state, false);
            for (var shard : state.shards()) {
                if (isVoterAgreementDue(shard)) {
                    voterAgreements.agreeOnVoters(shard);
                }
                if (shard.isStandalone() && mastersInDiscovery.add(shard.name())) {
                    Thread.ofVirtual().name("discovery").start(() -> discoverNodes(shard.name()));
                }
            }
        } catch (IOException consensusFailure) {
            events.logNotice("could not record what was found: " + consensusFailure.getMessage());
        } finally {
            isMaintenanceRunning.set(false);
        }
    }

    /// Each master has its own thread, because silent replicas delay it.
    private void discoverNodes(String shardName) {
        boolean didLastRunTimeOut = mastersWithSlowDiscovery.remove(shardName);
        var permits = didLastRunTimeOut ? slowDiscoveryPermits : discoveryPermits;
        permits.acquireUninterruptibly();
        try {
            var shard = group.state().shard(shardName).orElse(null);
            if (shard != null && replicaDiscovery.discoverNodes(shard, didLastRunTimeOut)) {
                mastersWithSlowDiscovery.add(shardName);
            }
        } catch (IOException consensusFailure) {
            events.logNotice("could not record what was found: " + consensusFailure.getMessage());
        } finally {
            permits.release();
            mastersInDiscovery.remove(shardName);
        }
    }

    /// Marks all nodes that are down, or all that are up again, with one entry.
    private void updateFailingFlags(ControlState state, boolean isFailing) throws IOException {
        var objectivelyDownNodeIds = healthMonitor.objectivelyDown();
        var nodeIdsToMark = state.map().getNodesList().stream()
                .filter(node ->
                        node.getFailing() != isFailing && objectivelyDownNodeIds.contains(node.getId()) == isFailing)
                .map(NodeEntry::getId)
                .toList();
        if (!nodeIdsToMark.isEmpty()) {
            group.commitAndAwaitApplied(ControlEntry.newBuilder()
                    .setMark(MarkNode.newBuilder()
                            .setNodeId(nodeIdsToMark.getFirst())
                            .addAllMoreNodeIds(nodeIdsToMark.subList(1, nodeIdsToMark.size()))
                            .setFailing(isFailing)));
        }
    }

    /// Resolves the goal `BY_ROLE` of a request: a master should step down, and a replica should be promoted.
    public HandOverRequest withResolvedGoal(HandOverRequest request) {
        if (request.getGoal() != HandOverGoal.BY_ROLE) {
            return request;
        }
        boolean isMaster = group.state()
                .shardOfNode(request.getNodeId())
                .filter(shard -> shard.master().getId().equals(request.getNodeId()))
                .isPresent();
        return request.toBuilder()
                .setGoal(isMaster ? HandOverGoal.TO_GO : HandOverGoal.TO_LEAD)
                .build();
    }

    /// Runs a hand-over on this sentinel, which must be the leader. Returns when the new master is active.
    ///
    /// @param request a request whose goal was resolved by [#withResolvedGoal(HandOverRequest)]
    public HandOverReply handOver(HandOverRequest request) {
        if (!group.isLeader()) {
            return HandOverReply.newBuilder()
                    .setNotLeading(true)
                    .setReason("this sentinel does not lead the group")
                    .build();
        }
        var shard = group.state().shardOfNode(request.getNodeId());
        if (shard.isEmpty()) {
            return refusalReply("Unknown node " + request.getNodeId());
        }
        if (healthMonitor.isMonitoredClusterNode(shard.get())) {
            return refusalReply("the master is in cluster mode, use CLUSTER FAILOVER");
        }
        var shardName = shard.get().name();
        try {
            var handOver = new HandOver(group::state, channels, request, clock);
            var failureReason = findOrCreateSupervisor(shardName).handOver(handOver);
            failoverCounts.recordHandOver(failureReason.isEmpty());
            if (failureReason.isEmpty() && !handOver.dataLossWarning().isEmpty()) {
                events.logNotice(shardName + ": forced failover: " + handOver.dataLossWarning());
            }
            var shardAfterHandOver = group.state().shard(shardName);
            if (shardAfterHandOver.isEmpty()) {
                return refusalReply("the master was removed meanwhile");
            }
            var masterId = shardAfterHandOver.get().master().getId();
            return HandOverReply.newBuilder()
                    .setDone(failureReason.isEmpty())
                    .setReason(failureReason)
                    .setMaster(masterId)
                    .setLoss(handOver.dataLossWarning())
                    .build();
        } catch (IOException failed) {
            return refusalReply(String.valueOf(failed.getMessage()));
        } catch (InterruptedException interrupted) {
            return refusalReply("this sentinel is shutting down");
        }
    }

    private static HandOverReply refusalReply(String reason) {
        return HandOverReply.newBuilder().setReason(reason).build();
    }
}
