package io.redpoll.sentinel.failover;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Replaces the sentinels' Raft leader without waiting for the election timeout, if it has crashed. It often does so
/// together with a master, because the sentinels run inside nodes or on their machines.
///
/// Only the first running member starts the election, so that the votes are not split, and it does so once in each
/// term. If the election fails, the usual timeout applies.
///
/// The leader also replaces itself if it does not reach a node that the others reach, because it could neither give
/// that node a lease nor promote it. Used by the event loop.
final class EarlyRaftElection {
    /// Each sentinel may be cut off from another node.
    private static final long RESIGNATION_INTERVAL_NS_MIN = TimeUnit.MINUTES.toNanos(1);

    private final ControlGroup group;
    private final Health healthMonitor;
    private final Events events;
    private final MonotonicClock clock;
    private long lastResignedAtNs;
    private long lastElectionAttemptTerm = -1;

    /// The last term whose leader did not count as crashed. A sentinel that was restarted may be elected before this
    /// one knows that it runs again.
    private long lastTermWithLiveLeader = -1;

    EarlyRaftElection(ControlGroup group, Health healthMonitor, Events events, MonotonicClock clock) {
        this.group = group;
        this.healthMonitor = healthMonitor;
        this.events = events;
        this.clock = clock;
        this.lastResignedAtNs = clock.nowNs() - RESIGNATION_INTERVAL_NS_MIN;
    }

    /// Called while this sentinel leads. Never blocks.
    void resignIfCutOff() {
        if (clock.nowNs() - lastResignedAtNs < RESIGNATION_INTERVAL_NS_MIN) {
            return;
        }
        healthMonitor.nodeReachableOnlyByOthers().ifPresent(node -> {
            lastResignedAtNs = clock.nowNs();
            var sentinelsReachingNode = addresses(healthMonitor.sentinelsReaching(node));
            replaceLeader(
                    group.selfAddress(),
                    sentinelsReachingNode::contains,
                    "does not reach " + node.getHost() + ":" + node.getPort());
        });
    }

    /// Called while this sentinel does not lead. Never blocks.
    ///
    /// @return whether a failover waits for the next leader, so that the next call should come soon
    boolean electIfLeaderCrashed() {
        boolean hasCrashedMaster = healthMonitor.hasCrashedMaster();
        long term = group.term();
        var leader = group.leaderAddress().orElse(null);
        if (leader == null || leader.equals(group.selfAddress())) {
            return hasCrashedMaster;
        }
        var crashedSentinels = addresses(healthMonitor.crashedSentinels());
        if (!crashedSentinels.contains(leader)) {
            lastTermWithLiveLeader = term;
            return false;
        }
        if ((hasCrashedMaster || term == lastTermWithLiveLeader)
                && term != lastElectionAttemptTerm
                && isSelfFirstRunningMember(crashedSentinels)) {
            lastElectionAttemptTerm = term;
            replaceLeader(leader, _ -> true, "has crashed");
        }
        return hasCrashedMaster;
    }

    private static List<HostAndPort> addresses(List<SentinelEntry> sentinels) {
        return sentinels.stream()
                .map(sentinel -> new HostAndPort(sentinel.getHost(), sentinel.getPort()))
                .toList();
    }

    private boolean isSelfFirstRunningMember(List<HostAndPort> crashedSentinels) {
        return group.memberAddresses().stream()
                .filter(member -> !crashedSentinels.contains(member))
                .limit(1)
                .anyMatch(group.selfAddress()::equals);
    }

    private void replaceLeader(HostAndPort leader, Predicate<HostAndPort> isSuitableSuccessor, String reason) {
        Thread.ofVirtual().name("election").start(() -> {
            try {
                group.startElection(leader, isSuitableSuccessor)
                        .ifPresent(candidate -> events.logNotice(
                                "the sentinels' leader " + leader + " " + reason + ", electing " + candidate));
            } catch (IOException electionFailure) {
                events.logNotice("cannot start an election: " + electionFailure.getMessage());
            }
        });
    }
}
