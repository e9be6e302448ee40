package io.redpoll.chaos.simulation;

import io.redpoll.node.journal.EpochTable;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.MarkNode;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.failover.Ballot;
import io.redpoll.sentinel.failover.Diagnosis;
import io.redpoll.sentinel.failover.ReplicaReconfiguration;
import io.redpoll.sentinel.failover.VoterAgreements;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.health.Verdict;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A sentinel that monitors the shard and runs elections. Two sentinels can do so at the same time, if the former
/// leader of the group does not know yet that it was replaced.
final class SimulatedSentinel {
    /// The first sentinel's index in the [Network]. The other sentinels have the following indexes.
    static final int PLACE = 8;

    private static final long FRESH_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long DOWN_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long ANSWER_NS_MAX = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long RETURN_NS_MAX = TimeUnit.SECONDS.toNanos(2);
    private static final long AGREE_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int ATTEMPTS = 3;

    /// The probability that a request to change the voters, or the commit of its reply, is delayed for long.
    private static final double LATE = 0.1;

    private final World world;
    private final Network network;
    private final Cluster cluster;
    private final Interference interference;
    private final int place;
    private final String id;
    private final Map<String, Observation> seen = new HashMap<>();
    private boolean isActive;
    private boolean isElecting;
    private boolean isChanging;
    private long activeSinceNs;
    private long actedAtNs;
    private @Nullable Long awaitingSinceNs;

    SimulatedSentinel(int number, World world, Network network, Cluster cluster, Interference interference) {
        this.world = world;
        this.network = network;
        this.cluster = cluster;
        this.interference = interference;
        this.place = PLACE + number;
        this.id = "sentinel-" + number;
        world.after(world.milliseconds(1, 50), this::tick);
        world.after(world.milliseconds(1, 50), this::agreeRegularly);
    }

    int place() {
        return place;
    }

    /// Sets whether this sentinel believes that it leads the group.
    void active(boolean is) {
        isActive = is;
        activeSinceNs = world.nowNs();
    }

    private void tick() {
        if (isActive) {
            var shard = cluster.shard();
            supervise(shard);
            if (!isChanging) {
                replaceLostNodes(shard);
            }
            shard.nodes().forEach(this::ask);
            cluster.sendMaps();
        }
        world.after(Cluster.TICK_NS, this::tick);
    }

    /// Sends a request to a node, and passes the reply to `then`, unless a message is lost.
    private <A> void call(NodeEntry node, Call<A> call, Consumer<A> then) {
        var machine = cluster.machine(node);
        network.send(
                place,
                machine.place,
                0,
                () -> machine.arrive(() -> {
                    var process = machine.process();
                    if (process != null) {
                        var answer = call.on(process);
                        machine.send(place, () -> then.accept(answer));
                    }
                }));
    }

    private interface Call<A> {
        A on(SimulatedNode process) throws IOException;
    }

    private void ask(NodeEntry node) {
        long askedAtNs = world.nowNs();
        call(node, SimulatedNode::status, (StatusReply status) -> {
            if (status.getNodeId().equals(node.getId())) {
                seen.put(node.getId(), new Observation(status, askedAtNs));
            }
        });
    }

    private Verdict verdict(NodeEntry node) {
        var last = seen.get(node.getId());
        long heardAtNs = Math.max(activeSinceNs, last == null ? 0 : last.askedAtNs());
        boolean isDown = world.nowNs() - heardAtNs > DOWN_NS;
        boolean isFresh = last != null && last.askedAtNs() >= actedAtNs && world.nowNs() - last.askedAtNs() < FRESH_NS;
        return new Verdict(isFresh ? last : null, isDown, isDown);
    }

    private void supervise(Shard shard) {
        if (isElecting) {
            return;
        }
        var diagnosis = Diagnosis.of(shard, this::verdict);
        if (diagnosis != Diagnosis.AWAIT_MASTER) {
            awaitingSinceNs = null;
        } else if (awaitingSinceNs == null) {
            awaitingSinceNs = world.nowNs();
        }
        var sinceNs = awaitingSinceNs;
        boolean isAwaitedInVain = sinceNs != null && world.nowNs() - sinceNs > RETURN_NS_MAX;
        if (diagnosis == Diagnosis.WELL) {
            settle(shard);
        }
        if (diagnosis == Diagnosis.ELECT || diagnosis == Diagnosis.FAIL_OVER || isAwaitedInVain) {
            isElecting = true;
            long known = shard.epoch();
            for (var last : seen.values()) {
                known = Math.max(known, last.status().getPromisedEpoch());
                known = Math.max(known, last.status().getPosition().getEpoch());
            }
            new Election(Ballot.by(id, interference.electing(shard), known + 1), ATTEMPTS).begin();
        }
    }

    /// Tells the replicas which master to follow.
    private void settle(Shard shard) {
        for (var replica : shard.replicas()) {
            var last = verdict(replica).observation();
            if (last != null && !ReplicaReconfiguration.follows(last.status(), shard)) {
                call(replica, process -> process.follow(ReplicaReconfiguration.request(shard)), reply -> {});
            }
        }
    }

    private void endElection() {
        isElecting = false;
        actedAtNs = world.nowNs();
    }

    private final class Election {
        private final Ballot ballot;
        private final int attempts;
        private final Map<String, PromiseReply> replies = new HashMap<>();
        private final Map<String, EpochTable> histories = new HashMap<>();
        private boolean isOver;

        Election(Ballot ballot, int attempts) {
            this.ballot = ballot;
            this.attempts = attempts;
        }

        void begin() {
            for (var node : ballot.shard().nodes()) {
                call(node, this::promise, reply -> replied(node, reply));
            }
            world.after(ANSWER_NS_MAX, this::conclude);
        }

        private PromiseReply promise(SimulatedNode process) throws IOException {
            var reply = process.promise(ballot.promiseRequest());
            histories.put(reply.getNodeId(), process.journal().epochs());
            return reply;
        }

        private void replied(NodeEntry node, PromiseReply reply) {
            if (reply.getNodeId().equals(node.getId())) {
                replies.put(node.getId(), reply);
            }
            boolean isComplete = ballot.shard().nodes().stream()
                    .allMatch(each ->
                            replies.containsKey(each.getId()) || verdict(each).down());
            if (isComplete) {
                conclude();
            }
        }

        private void conclude() {
            if (isOver) {
                return;
            }
            isOver = true;
            long next = ballot.nextEpoch(replies.values());
            if (next > 0 && attempts > 1) {
                new Election(new Ballot(ballot.shard(), next, ballot.coordinator()), attempts - 1).begin();
                return;
            }
            var counted = replies.values().stream()
                    .map(reply -> interference.promise(reply, Objects.requireNonNull(histories.get(reply.getNodeId()))))
                    .toList();
            var winner = next > 0
                    ? null
                    : ballot.count(counted, Ballot.Candidacy.OPEN).winner();
            if (winner == null) {
                endElection();
                return;
            }
            appoint(Objects.requireNonNull(replies.get(winner.getNodeId())));
        }

        private void appoint(PromiseReply winner) {
            var shard = ballot.shard();
            cluster.propose(ballot.appointment(winner).build(), outcome -> {
                if (outcome.getAccepted()) {
                    var request = ballot.leadRequest(winner, cluster.shard())
                            .setMap(cluster.map())
                            .build();
                    var chosen = shard.node(winner.getNodeId()).orElseThrow();
                    call(chosen, process -> process.lead(request), reply -> {});
                    world.after(ANSWER_NS_MAX, SimulatedSentinel.this::endElection);
                } else {
                    endElection();
                }
            });
        }
    }

    private void agreeRegularly() {
        if (isActive) {
            agree(cluster.shard());
        }
        world.after(AGREE_NS, this::agreeRegularly);
    }

    /// Tells the master which replicas it may count, and commits its reply.
    private void agree(Shard shard) {
        var assumed = interference.assumedReply(shard);
        if (assumed != null) {
            commit(shard, assumed);
            return;
        }
        var last = verdict(shard.master()).observation();
        if (last != null && VoterAgreements.isOpen(shard, last.status())) {
            soonOrLate(() -> call(
                    shard.master(),
                    process -> process.agree(shard.agreeRequest()),
                    reply -> commit(shard, interference.agree(reply, shard))));
        }
    }

    private void commit(Shard shard, AgreeReply reply) {
        soonOrLate(() -> cluster.propose(shard.report(reply).build(), outcome -> {}));
    }

    private void soonOrLate(Runnable step) {
        world.after(world.happens(LATE) ? world.milliseconds(1, 600) : 0, step);
    }

    /// Adds a node that has returned without its data as a replica, as soon as the old node at its address counts
    /// as down.
    private void replaceLostNodes(Shard shard) {
        for (var node : shard.nodes()) {
            boolean isDown = verdict(node).down();
            var running = cluster.machine(node).process();
            boolean isNew =
                    running != null && shard.node(running.entry().getId()).isEmpty();
            if (isDown != node.getFailing()) {
                change(ControlEntry.newBuilder()
                        .setMark(MarkNode.newBuilder().setNodeId(node.getId()).setFailing(isDown)));
            } else if (running != null && isNew && isDown) {
                change(ControlEntry.newBuilder().setAdmit(running.entry()));
            }
        }
    }

    private void change(ControlEntry.Builder entry) {
        isChanging = true;
        cluster.propose(entry.build(), outcome -> isChanging = false);
    }
}
