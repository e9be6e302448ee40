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
    private static final int OPTIONAL_NODE_WAIT_MS = 1_000;

    /// How long it waits for a node that it needs, and that is slow but not down.
    private static final int REQUIRED_NODE_WAIT_MS = 10_000;

    private final Ballot ballot;
    private final Shard shard;
    private final Ballot.Candidacy candidacy;
    private final Election.Coordinator coordinator;
    private final Election.Transport transport;
    private final Events events;
    private final MonotonicClock clock;

    private final Map<String, PromiseReply> repliesByNodeId = new HashMap<>();
    private final Set<NodeEntry> nodesAwaitingReply = new HashSet<>();

    /// The nodes whose processes had ended when the election began.
    private final Set<NodeEntry> crashedNodes = new HashSet<>();

    private boolean wasMasterAsked;
    private long lastRequestAtNs;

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
        shard.nodes().stream().filter(coordinator::hasCrashed).forEach(crashedNodes::add);
        shard.nodes().stream()
                .filter(node -> node.getId().equals(candidacy.requiredNodeId()) || !isDown(node))
                .forEach(node -> requestPromise(node, REQUIRED_NODE_WAIT_MS));
    }

    private boolean isDown(NodeEntry node) {
        return coordinator.isDown(node, shard);
    }

    /// Whether the election need not wait for more replies. A master that answers again meanwhile is asked as well, so
    /// that it can stay the master.
    boolean hasEnoughReplies() {
        if (!nodesAwaitingReply.isEmpty() && (hasAskedRecently() || mustWaitForPendingNode())) {
            return false;
        }
        if (!wasMasterAsked && !isDown(shard.master())) {
            requestPromise(shard.master(), REQUIRED_NODE_WAIT_MS);
            return false;
        }
        return true;
    }

    private boolean hasAskedRecently() {
        return clock.nowNs() - lastRequestAtNs < TimeUnit.MILLISECONDS.toNanos(OPTIONAL_NODE_WAIT_MS);
    }

    /// The master is needed because it has the most data. Other nodes are needed if there is no winner without them.
    private boolean mustWaitForPendingNode() {
        var winner = ballot.countVotes(repliesByNodeId.values(), candidacy).winner();
        boolean hasWinner = winner != null && !shard.isUnrelatedShardId(winner.getShardId());
        return nodesAwaitingReply.stream()
                .filter(node -> !isDown(node))
                .anyMatch(node -> !hasWinner || (node.equals(shard.master()) && !candidacy.isForced()));
    }

    List<PromiseReply> replies() {
        return List.copyOf(repliesByNodeId.values());
    }

    /// Asks the nodes that have not answered. That makes a master step down, so call it only once another one is
    /// appointed.
    void askRemainingNodes() {
        shard.nodes().stream()
                .filter(this::hasNoReplyOrPendingRequest)
                .forEach(node -> requestPromise(node, OPTIONAL_NODE_WAIT_MS));
    }

    /// Asks the former masters that have returned since [#askRemainingNodes()], so that nobody waits for their
    /// leases.
    void askReachablePossibleMasters() {
        if (!hasAskedRecently()) {
            possibleMasters().stream()
                    .filter(node -> hasNoReplyOrPendingRequest(node) && !isDown(node))
                    .forEach(node -> requestPromise(node, OPTIONAL_NODE_WAIT_MS));
        }
    }

    private boolean hasNoReplyOrPendingRequest(NodeEntry node) {
        return !repliesByNodeId.containsKey(node.getId()) && !nodesAwaitingReply.contains(node);
    }

    private void requestPromise(NodeEntry node, int timeoutMs) {
        nodesAwaitingReply.add(node);
        wasMasterAsked |= node.equals(shard.master());
        lastRequestAtNs = clock.nowNs();
        transport.requestPromise(shard, node, ballot.buildPromiseRequest(), timeoutMs, reply -> onReply(node, reply));
    }

    private void onReply(NodeEntry node, @Nullable PromiseReply reply) {
        nodesAwaitingReply.remove(node);
        if (reply == null) {
            return;
        }
        if (!reply.getGranted()) {
            events.logNotice(node.getHost() + ":" + node.getPort() + " does not promise epoch " + ballot.epoch() + ": "
                    + reply.getReason());
        }
        if (reply.getNodeId().equals(node.getId())) {
            repliesByNodeId.put(node.getId(), reply);
        }
    }

    /// Whether each former master has promised or crashed.
    boolean haveAllPossibleMastersStopped() {
        return possibleMasters().stream().allMatch(this::hasPromisedOrCrashed);
    }

    /// The nodes that may act as master. If the last election was interrupted, that is not only the master in the map.
    private List<NodeEntry> possibleMasters() {
        boolean wasPromoted = Diagnosis.wasPromoted(shard, coordinator.lastObservation(shard.master()))
                || repliesByNodeId.values().stream()
                        .anyMatch(reply -> reply.getPosition().getEpoch() >= shard.epoch());
        return wasPromoted ? List.of(shard.master()) : shard.nodes();
    }

    private boolean hasPromisedOrCrashed(NodeEntry node) {
        var reply = repliesByNodeId.get(node.getId());
        return (reply != null && reply.getPromisedEpoch() >= ballot.epoch())
                || crashedNodes.contains(node)
                || coordinator.hasCrashed(node);
    }
}
