package io.redpoll.chaos.simulation;

import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.MarkNode;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.event.EventLogger;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.failover.Ballot;
import io.redpoll.sentinel.failover.Diagnosis;
import io.redpoll.sentinel.failover.Election;
import io.redpoll.sentinel.failover.ReplicaReconfiguration;
import io.redpoll.sentinel.failover.VoterAgreements;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.health.Verdict;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A sentinel that monitors the shard and runs elections. Two sentinels can do so at the same time, if the former
/// leader of the group does not know yet that it was replaced.
final class SimulatedSentinel implements Election.Coordinator, Election.Transport {
    /// The first sentinel's index in the [Network]. The other sentinels have the following indexes.
    static final int PLACE = 8;

    private static final long FRESH_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long DOWN_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long ANSWER_NS_MAX = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long RETURN_NS_MAX = TimeUnit.SECONDS.toNanos(2);
    private static final long AGREE_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final Logger LOG = Logger.getLogger(SimulatedSentinel.class.getName());

    private static final Events EVENTS = new Events(new EventLogger() {
        @Override
        public void warning(String text) {
            LOG.warning(text);
        }

        @Override
        public void notice(String text) {
            LOG.info(text);
        }
    });

    /// The probability that a request to change the voters, or the commit of its reply, is delayed for long.
    private static final double LATE = 0.1;

    private final World world;
    private final Network network;
    private final Cluster cluster;
    private final Interference interference;
    private final int place;
    private final String id;
    private final Map<String, Observation> seen = new HashMap<>();
    /// The position in each promise, by node id and epoch, before any [Interference].
    private final Map<String, Position> promised = new HashMap<>();

    private boolean isActive;
    private @Nullable Election election;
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
        long heardAtNs = Math.max(activeSinceNs, last == null ? 0 : last.requestedAtNs());
        boolean isDown = world.nowNs() - heardAtNs > DOWN_NS;
        boolean isFresh =
                last != null && last.requestedAtNs() >= actedAtNs && world.nowNs() - last.requestedAtNs() < FRESH_NS;
        return new Verdict(isFresh ? last : null, isDown, isDown);
    }

    private void supervise(Shard shard) {
        if (election != null) {
            return;
        }
        var diagnosis = Diagnosis.of(shard, this::verdict);
        if (diagnosis.diagnosisAfterWaitTimeout() == diagnosis) {
            awaitingSinceNs = null;
        } else if (awaitingSinceNs == null) {
            awaitingSinceNs = world.nowNs();
        }
        var sinceNs = awaitingSinceNs;
        boolean hasWaitTimedOut = sinceNs != null && world.nowNs() - sinceNs > RETURN_NS_MAX;
        if (diagnosis == Diagnosis.HEALTHY) {
            settle(shard);
        }
        if (diagnosis == Diagnosis.ELECT || diagnosis == Diagnosis.FAIL_OVER || hasWaitTimedOut) {
            election = new Election(
                    this, this, EVENTS, world::nowNs, interference.electing(shard), Ballot.Candidacy.ANY_NODE);
            tickRegularly(election);
        }
    }

    /// Tells the replicas which master to follow.
    private void settle(Shard shard) {
        for (var replica : shard.replicas()) {
            var last = verdict(replica).freshObservation();
            if (last != null && !ReplicaReconfiguration.followsMaster(last.status(), shard)) {
                call(replica, process -> process.follow(ReplicaReconfiguration.followRequest(shard)), reply -> {});
            }
        }
    }

    private void tickRegularly(Election running) {
        if (election == running) {
            tickElection();
            world.after(Election.TICK_INTERVAL_NS, () -> tickRegularly(running));
        }
    }

    private void tickElection() {
        var running = election;
        if (running != null) {
            running.tick();
            if (running.result() != null) {
                election = null;
                actedAtNs = world.nowNs();
            }
        }
    }

    @Override
    public String sentinelId() {
        return id;
    }

    @Override
    public ControlState controlState() {
        return cluster.state();
    }

    @Override
    public boolean isDown(NodeEntry node, Shard shard) {
        return verdict(node).isSubjectivelyDown();
    }

    @Override
    public boolean hasCrashed(NodeEntry node) {
        return false;
    }

    @Override
    public @Nullable Observation lastObservation(NodeEntry node) {
        return seen.get(node.getId());
    }

    /// Strict mode must be safe without write leases, so the election does not wait for them.
    @Override
    public long formerLeasesExpiryNs(Shard before, long renewedAtNs) {
        return world.nowNs();
    }

    @Override
    public LeaseTerms leaseTerms(Shard shard, String masterId) {
        return LeaseTerms.getDefaultInstance();
    }

    @Override
    public boolean tryGrantFirstLease(Shard shard, String masterId) {
        return false;
    }

    @Override
    public void requestPromise(
            Shard shard, NodeEntry node, PromiseRequest request, int timeoutMs, Consumer<@Nullable PromiseReply> then) {
        Call<PromiseReply> promise = process -> {
            var reply = process.promise(request);
            promised.put(reply.getNodeId() + request.getEpoch(), reply.getPosition());
            return interference.promise(reply, process.journal().epochHistory());
        };
        request(node, promise, reply -> then.accept(reply), () -> then.accept(null));
    }

    @Override
    public void promote(Shard shard, NodeEntry node, LeadRequest request, Consumer<LeadReply> then) {
        var sent = request.toBuilder()
                .setPosition(promised.getOrDefault(node.getId() + request.getEpoch(), request.getPosition()))
                .build();
        request(node, process -> process.becomeMaster(sent), then, () -> then.accept(LeadReply.getDefaultInstance()));
    }

    /// Like [#call], for a request of an election, which gets either the reply or a timeout.
    private <A> void request(NodeEntry node, Call<A> call, Consumer<A> then, Runnable onTimeout) {
        var isOver = new AtomicBoolean();
        Consumer<Runnable> end = outcome -> {
            if (!isOver.getAndSet(true)) {
                outcome.run();
                tickElection();
            }
        };
        call(node, call, reply -> end.accept(() -> then.accept(reply)));
        world.after(ANSWER_NS_MAX, () -> end.accept(onTimeout));
    }

    @Override
    public void propose(ControlEntry.Builder entry, Consumer<ControlOutcome> then) {
        cluster.propose(entry.build(), outcome -> {
            then.accept(outcome);
            tickElection();
        });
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
        var last = verdict(shard.master()).freshObservation();
        if (last != null && VoterAgreements.needsAgreement(shard, last.status())) {
            afterRandomDelay(() -> call(
                    shard.master(),
                    process -> process.agree(shard.voterAgreementRequest()),
                    reply -> commit(shard, interference.agree(reply, shard))));
        }
    }

    private void commit(Shard shard, AgreeReply reply) {
        afterRandomDelay(() -> cluster.propose(shard.voterAgreementEntry(reply).build(), outcome -> {}));
    }

    private void afterRandomDelay(Runnable step) {
        world.after(world.happens(LATE) ? world.milliseconds(1, 600) : 0, step);
    }

    /// Adds a node that has returned without its data as a replica, as soon as the old node at its address counts
    /// as down.
    private void replaceLostNodes(Shard shard) {
        for (var node : shard.nodes()) {
            boolean isDown = verdict(node).isSubjectivelyDown();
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
