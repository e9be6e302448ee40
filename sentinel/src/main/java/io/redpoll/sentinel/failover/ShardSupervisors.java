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

    private static final long ROUND_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int END_LEASE_TIMEOUT_MS = 5_000;

    private final ControlGroup group;
    private final RpcChannels channels;
    private final Health health;
    private final Events events;
    private final MonotonicClock clock;
    private final LeaseGrants leases;
    private final Elections elections;
    private final EarlyRaftElection earlyRaftElection;
    private final ReplicaDiscovery replicaDiscovery;
    private final VoterAgreements voterAgreements;
    private final FailoverCounts failoverCounts;
    private final Function<Shard, Authority> authorityByShard;
    private final Map<String, ShardSupervisor> supervisors = new ConcurrentHashMap<>();
    /// The names of the masters whose nodes are being looked for, or wait for that.
    private final Set<String> mastersInDiscovery = ConcurrentHashMap.newKeySet();

    /// The masters whose last search was slow. They have their own queue, so that they do not delay the others.
    private final Set<String> mastersWithSlowDiscovery = ConcurrentHashMap.newKeySet();

    private final Semaphore discoveryPermits = new Semaphore(PARALLEL_DISCOVERIES_MAX, true);
    private final Semaphore slowDiscoveryPermits = new Semaphore(PARALLEL_DISCOVERIES_MAX, true);
    private final AtomicBoolean isRoundRunning = new AtomicBoolean();
    private final Semaphore endLeasePermits = new Semaphore(StateLimits.PROCESS_WIDE.nodesMax() / 4);
    private long lastRoundAtNs;
    private volatile long stateChangedAtNs;

    /// The hash code of the addresses at which the last round has looked for nodes. A master may list many.
    private int lastCandidateAddressesHash;

    public ShardSupervisors(
            ControlGroup group,
            RpcChannels channels,
            Health health,
            Events events,
            FailoverCounts failoverCounts,
            Function<Shard, Authority> authorityByShard,
            MonotonicClock clock,
            String ownId) {
        this.authorityByShard =
                shard -> health.isMonitoredClusterNode(shard) ? Authority.NONE : authorityByShard.apply(shard);
        this.group = group;
        this.channels = channels;
        this.health = health;
        this.events = events;
        this.failoverCounts = failoverCounts;
        this.clock = clock;
        this.lastRoundAtNs = clock.nowNs();
        this.stateChangedAtNs = lastRoundAtNs;
        this.leases = new LeaseGrants(group, health, events, clock);
        this.elections = new Elections(group, channels, health, leases, events, clock, ownId);
        this.earlyRaftElection = new EarlyRaftElection(group, health, events, clock);
        this.voterAgreements = new VoterAgreements(group, channels, health, events, clock);
        this.replicaDiscovery = new ReplicaDiscovery(group, channels, health, events, authorityByShard, clock);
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
        if (!leases.refreshAndCheckLeadership()) {
            supervisors.clear();
            health.watchClosely(Set.of());
            return earlyRaftElection.electIfLeaderCrashed();
        }
        earlyRaftElection.resignIfCutOff();
        var state = group.state();
        var down = health.objectivelyDown();
        var unhealthy = new HashSet<String>();
        boolean needsRound = false;
        for (var shard : state.shards()) {
            boolean isHealthy = supervisor(shard.name()).supervise(shard);
            boolean isDue = hasOutdatedFailingFlag(shard, down) || isVoterAgreementDue(shard);
            needsRound |= isDue;
            if (!isHealthy || isDue || voterAgreements.isDueSoon(shard)) {
                unhealthy.add(shard.name());
            }
        }
        leases.forgetRemovedShards();
        supervisors.keySet().removeIf(name -> state.shard(name).isEmpty());
        mastersWithSlowDiscovery.removeIf(name -> state.shard(name).isEmpty());
        var plain = state.shards().stream().filter(Shard::isStandalone).toList();
        int candidates = plain.stream()
                .mapToInt(replicaDiscovery::hashOfCandidateAddresses)
                .reduce(0, (hash, next) -> 31 * hash + next);
        if (candidates != lastCandidateAddressesHash) {
            needsRound = true;
            plain.forEach(shard -> unhealthy.add(shard.name()));
        }
        boolean isDiscoveryDue = clock.nowNs() - lastRoundAtNs >= ROUND_INTERVAL_NS && !plain.isEmpty();
        if ((needsRound || isDiscoveryDue) && isRoundRunning.compareAndSet(false, true)) {
            lastRoundAtNs = clock.nowNs();
            lastCandidateAddressesHash = candidates;
            Thread.ofVirtual().name("round").start(() -> runMaintenanceRound(state));
        }
        health.watchClosely(unhealthy);
        return needsRound || !unhealthy.isEmpty();
    }

    /// Tells a master that it needs no lease, unless it is monitored again or under another name.
    private void endLease(Shard shard) {
        try {
            if (group.isLeader()
                    && group.state().shardOf(shard.master().getId()).isEmpty()) {
                var ignored = channels.nodeStub(shard, shard.master(), END_LEASE_TIMEOUT_MS)
                        .endLease(EndLeaseRequest.getDefaultInstance());
            }
        } catch (StatusRuntimeException unanswered) {
            // After a while, the master notices that its sentinels are silent.
        } finally {
            endLeasePermits.release();
        }
    }

    private static boolean hasOutdatedFailingFlag(Shard shard, Set<String> down) {
        return !shard.isStandalone()
                && shard.nodes().stream().anyMatch(node -> node.getFailing() != down.contains(node.getId()));
    }

    /// A master that has agreed on its voters with another group must not get others from a group that cannot replace
    /// it.
    private boolean isVoterAgreementDue(Shard shard) {
        if (!voterAgreements.isDue(shard)
                || authorityByShard.apply(shard) == Authority.NONE
                || group.state().aliasTarget(shard).isPresent()) {
            return false;
        }
        var master = health.lastObservation(shard.master());
        return shard.strictReplicaCount() > 0
                || group.memberAddresses().size() >= shard.directives().quorum()
                || !shard.isStandalone()
                || (master != null && master.status().getStrictWaiting());
    }

    /// Why the nodes of a shard would not take part in a failover; empty if they would. May ask a node, and block.
    public Optional<String> failoverRefusal(Shard shard) {
        return replicaDiscovery.refusalReason(shard);
    }

    public Leases leases() {
        return leases;
    }

    public VoterAgreements voterAgreements() {
        return voterAgreements;
    }

    public FailoverCounts failoverCounts() {
        return failoverCounts;
    }

    private ShardSupervisor supervisor(String name) {
        return supervisors.computeIfAbsent(
                name,
                added -> new ShardSupervisor(
                        added,
                        group,
                        health,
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
        } catch (IOException noAgreement) {
            events.logNotice("could not record what was found: " + noAgreement.getMessage());
        } finally {
            isRoundRunning.set(false);
        }
    }

    /// Each master has its own thread, because silent replicas delay it.
    private void discoverNodes(String name) {
        boolean wasSlow = mastersWithSlowDiscovery.remove(name);
        var permits = wasSlow ? slowDiscoveryPermits : discoveryPermits;
        permits.acquireUninterruptibly();
        try {
            var shard = group.state().shard(name).orElse(null);
            if (shard != null && replicaDiscovery.discoverNodes(shard, wasSlow)) {
                mastersWithSlowDiscovery.add(name);
            }
        } catch (IOException noAgreement) {
            events.logNotice("could not record what was found: " + noAgreement.getMessage());
        } finally {
            permits.release();
            mastersInDiscovery.remove(name);
        }
    }

    /// Marks all nodes that are down, or all that are up again, with one entry.
    private void updateFailingFlags(ControlState state, boolean failing) throws IOException {
        var down = health.objectivelyDown();
        var ids = state.map().getNodesList().stream()
                .filter(node -> node.getFailing() != failing && down.contains(node.getId()) == failing)
                .map(NodeEntry::getId)
                .toList();
        if (!ids.isEmpty()) {
            group.commitAndAwaitApplied(ControlEntry.newBuilder()
                    .setMark(MarkNode.newBuilder()
                            .setNodeId(ids.getFirst())
                            .addAllMoreNodeIds(ids.subList(1, ids.size()))
                            .setFailing(failing)));
        }
    }

    /// Resolves the goal `BY_ROLE` of a request: a master should step down, and a replica should be promoted.
    public HandOverRequest withResolvedGoal(HandOverRequest request) {
        if (request.getGoal() != HandOverGoal.BY_ROLE) {
            return request;
        }
        boolean isMaster = group.state()
                .shardOf(request.getNodeId())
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
        var shard = group.state().shardOf(request.getNodeId());
        if (shard.isEmpty()) {
            return refusalReply("Unknown node " + request.getNodeId());
        }
        if (health.isMonitoredClusterNode(shard.get())) {
            return refusalReply("the master is in cluster mode, use CLUSTER FAILOVER");
        }
        var name = shard.get().name();
        try {
            var handOver = new HandOver(group::state, channels, request, clock);
            var reason = supervisor(name).handOver(handOver);
            failoverCounts.recordHandOver(reason.isEmpty());
            if (reason.isEmpty() && !handOver.dataLossWarning().isEmpty()) {
                events.logNotice(name + ": forced failover: " + handOver.dataLossWarning());
            }
            var after = group.state().shard(name);
            if (after.isEmpty()) {
                return refusalReply("the master was removed meanwhile");
            }
            var master = after.get().master().getId();
            return HandOverReply.newBuilder()
                    .setDone(reason.isEmpty())
                    .setReason(reason)
                    .setMaster(master)
                    .setLoss(handOver.dataLossWarning())
                    .build();
        } catch (IOException failed) {
            return refusalReply(String.valueOf(failed.getMessage()));
        } catch (InterruptedException end) {
            return refusalReply("this sentinel is shutting down");
        }
    }

    private static HandOverReply refusalReply(String reason) {
        return HandOverReply.newBuilder().setReason(reason).build();
    }
}
