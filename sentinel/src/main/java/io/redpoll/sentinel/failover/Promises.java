package io.redpoll.sentinel.failover;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.state.Shard;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The part of an [Election] that asks the nodes to promise one epoch, and keeps their replies.
final class Promises {
    /// How long an election waits for a node that it can do without.
    private static final int USUAL_MS_MAX = 1_000;

    /// How long it waits for a node that it needs, and that is slow but not down.
    private static final int SLOW_MS_MAX = 10_000;

    private final Ballot ballot;
    private final Shard shard;
    private final Ballot.Candidacy candidacy;
    private final Election.Coordinator coordinator;
    private final Election.Transport transport;
    private final Events events;
    private final MonotonicClock clock;

    private final Map<String, PromiseReply> replies = new HashMap<>();
    private final Set<NodeEntry> pending = new HashSet<>();

    /// The nodes whose processes had ended when the election began.
    private final Set<NodeEntry> crashed = new HashSet<>();

    private boolean isMasterAsked;
    private long askedAtNs;

    /// Asks the nodes that are not down, and the node that must win, because it may have started again since the
    /// last heartbeat.
    Promises(
            Ballot ballot,
            Ballot.Candidacy candidacy,
            Election.Coordinator coordinator,
            Election.Transport transport,
            Events events,
            MonotonicClock clock) {
        this.ballot = ballot;
        this.shard = ballot.shard();
        this.candidacy = candidacy;
        this.coordinator = coordinator;
        this.transport = transport;
        this.events = events;
        this.clock = clock;
        shard.nodes().stream().filter(coordinator::hasCrashed).forEach(crashed::add);
        shard.nodes().stream()
                .filter(node -> node.getId().equals(candidacy.node()) || !isDown(node))
                .forEach(node -> ask(node, SLOW_MS_MAX));
    }

    private boolean isDown(NodeEntry node) {
        return coordinator.isDown(node, shard);
    }

    /// Whether the election need not wait for more replies. A master that answers again meanwhile is asked as well, so
    /// that it can stay the master.
    boolean areCollected() {
        if (!pending.isEmpty() && (hasAskedRecently() || needsSlowNode())) {
            return false;
        }
        if (!isMasterAsked && !isDown(shard.master())) {
            ask(shard.master(), SLOW_MS_MAX);
            return false;
        }
        return true;
    }

    private boolean hasAskedRecently() {
        return clock.nowNs() - askedAtNs < TimeUnit.MILLISECONDS.toNanos(USUAL_MS_MAX);
    }

    /// The master is needed because it has the most data. Other nodes are needed if there is no winner without them.
    private boolean needsSlowNode() {
        var winner = ballot.count(replies.values(), candidacy).winner();
        boolean hasWinner = winner != null && !shard.isUnrelated(winner.getShardId());
        return pending.stream()
                .filter(node -> !isDown(node))
                .anyMatch(node -> !hasWinner || (node.equals(shard.master()) && !candidacy.isForced()));
    }

    List<PromiseReply> replies() {
        return List.copyOf(replies.values());
    }

    /// Asks the nodes that have not answered. That makes a master step down, so call it only once another one is
    /// appointed.
    void askTheOthers() {
        shard.nodes().stream().filter(this::isUnasked).forEach(node -> ask(node, USUAL_MS_MAX));
    }

    /// Asks the former masters that have returned since [#askTheOthers()], so that nobody waits for their leases.
    void askReturnedMasters() {
        if (!hasAskedRecently()) {
            possibleMasters().stream()
                    .filter(node -> isUnasked(node) && !isDown(node))
                    .forEach(node -> ask(node, USUAL_MS_MAX));
        }
    }

    private boolean isUnasked(NodeEntry node) {
        return !replies.containsKey(node.getId()) && !pending.contains(node);
    }

    private void ask(NodeEntry node, int timeoutMs) {
        pending.add(node);
        isMasterAsked |= node.equals(shard.master());
        askedAtNs = clock.nowNs();
        transport.promise(shard, node, ballot.promiseRequest(), timeoutMs, reply -> take(node, reply));
    }

    private void take(NodeEntry node, @Nullable PromiseReply reply) {
        pending.remove(node);
        if (reply == null) {
            return;
        }
        if (!reply.getGranted()) {
            events.notice(node.getHost() + ":" + node.getPort() + " does not promise epoch " + ballot.epoch() + ": "
                    + reply.getReason());
        }
        if (reply.getNodeId().equals(node.getId())) {
            replies.put(node.getId(), reply);
        }
    }

    /// Whether each former master has promised or crashed.
    boolean haveMastersStopped() {
        return possibleMasters().stream().allMatch(this::hasStopped);
    }

    /// The nodes that may act as master. If the last election was interrupted, that is not only the master in the map.
    private List<NodeEntry> possibleMasters() {
        boolean wasPromoted = Diagnosis.wasPromoted(shard, coordinator.lastObservation(shard.master()))
                || replies.values().stream()
                        .anyMatch(reply -> reply.getPosition().getEpoch() >= shard.epoch());
        return wasPromoted ? List.of(shard.master()) : shard.nodes();
    }

    private boolean hasStopped(NodeEntry node) {
        var reply = replies.get(node.getId());
        return (reply != null && reply.getPromisedEpoch() >= ballot.epoch())
                || crashed.contains(node)
                || coordinator.hasCrashed(node);
    }
}
