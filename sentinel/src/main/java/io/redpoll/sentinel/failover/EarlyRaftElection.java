package io.redpoll.sentinel.failover;

import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.Member;
import java.io.IOException;
import java.util.List;

/// Replaces the sentinels' Raft leader without waiting for the election timeout, if it has crashed together with a
/// master. This is common if the sentinels run inside nodes.
///
/// Only the first running member starts the election, so that the votes are not split, and it does so once in each
/// term. If it loses, the usual timeout applies. Used by the event loop.
final class EarlyRaftElection {
    private final ControlGroup group;
    private final Health health;
    private final Events events;
    private long triedInTerm = -1;

    EarlyRaftElection(ControlGroup group, Health health, Events events) {
        this.group = group;
        this.health = health;
        this.events = events;
    }

    /// Called while this sentinel does not lead. Never blocks.
    ///
    /// @return whether a failover waits for the next leader, so that the next call should come soon
    boolean tick() {
        if (!health.hasCrashedMaster()) {
            return false;
        }
        long term = group.term();
        var leader = group.leader().orElse(null);
        if (leader == null || leader.equals(group.self())) {
            return true;
        }
        var crashed = health.crashedSentinels().stream()
                .map(sentinel -> new Member(sentinel.getHost(), sentinel.getPort()))
                .toList();
        if (!crashed.contains(leader)) {
            return false;
        }
        if (term != triedInTerm && isFirstExcept(crashed)) {
            triedInTerm = term;
            Thread.ofVirtual().name("election").start(() -> replace(leader));
        }
        return true;
    }

    private boolean isFirstExcept(List<Member> crashed) {
        return group.members().stream()
                .filter(member -> !crashed.contains(member))
                .limit(1)
                .anyMatch(group.self()::equals);
    }

    private void replace(Member leader) {
        events.note("the sentinels' leader " + leader + " has crashed, starting an election");
        try {
            group.startElection(leader);
        } catch (IOException closing) {
            events.note("cannot start an election: " + closing.getMessage());
        }
    }
}
