package io.redpoll.sentinel.failover;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.Epochs;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.Installed;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Gives a shard a master in a new epoch, as a state machine. The caller makes sure that only one election of a shard
/// runs in this process. Another coordinator may run one at the same time; then one of the two fails.
///
/// First, the nodes that answer promise the new epoch: after that, no master of an older epoch can get replicas,
/// and an old master among them has stepped down. Then the group commits the appointment as a compare-and-set of
/// the epoch, so that one of two coordinators fails here. The chosen node is promoted once the old master has
/// stopped or its write lease has expired. If a coordinator crashes in between, the epoch has no master; the next
/// coordinator sees an inactive master, and starts another election.
///
/// The caller calls [#tick()] after each reply and every [#TICK_INTERVAL_NS], until there is a [result][#result()]. It
/// makes all calls one at a time.
public final class Election {
    public static final long TICK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final int PROMISE_ROUNDS_MAX = 3;

    /// What the coordinator knows. No method waits.
    public interface Coordinator {
        String sentinelId();

        ControlState controlState();

        boolean isDown(NodeEntry node, Shard shard);

        /// Whether the node's process has ended, and no other one has answered since.
        boolean hasCrashed(NodeEntry node);

        @Nullable
        Observation lastObservation(NodeEntry node);

        /// When all write leases of a shard's former masters have expired. Called after the appointment.
        ///
        /// @param shardBeforeAppointment the shard before the appointment
        /// @param leaseRenewedAtNs when the new master last renewed a lease as a replica
        long formerLeasesExpiryNs(Shard shardBeforeAppointment, long leaseRenewedAtNs);

        LeaseTerms leaseTerms(Shard shard, String masterId);

        /// Whether a node that was just appointed gets its first lease.
        boolean tryGrantFirstLease(Shard shard, String masterId);
    }

    /// Sends requests. Each reply is passed on later, not during the call.
    public interface Transport {
        /// Asks a node to promise an epoch.
        ///
        /// @param callback gets null if the node does not answer in time
        void requestPromise(
                Shard shard,
                NodeEntry node,
                PromiseRequest request,
                int timeoutMs,
                Consumer<@Nullable PromiseReply> callback);

        /// Promotes a node. If it does not answer, that is reported like a refusal.
        void promote(Shard shard, NodeEntry node, LeadRequest request, Consumer<LeadReply> callback);

        /// Commits an entry and applies it to [Coordinator#controlState()]. If the group does not answer, the
        /// caller gives up the election.
        void propose(ControlEntry.Builder entry, Consumer<ControlOutcome> callback);
    }

    /// The result of an election.
    ///
    /// @param master null if there is none
    /// @param replicas nodes that have promised the epoch, without the master
    /// @param failureReason why there is no master
    public record Result(@Nullable NodeEntry master, long epoch, List<NodeEntry> replicas, String failureReason) {}

    private enum Phase {
        PROMISING,
        /// Waits for the reply of the group, or of the new master.
        REQUESTING,
        /// Waits until no former master can acknowledge a write.
        FENCING,
        OVER
    }

    private final Coordinator coordinator;
    private final Transport transport;
    private final Events events;
    private final MonotonicClock clock;
    private final Ballot.Candidacy candidacy;

    private Phase phase = Phase.PROMISING;
    private int promiseRoundCount;
    private Ballot ballot;
    private Promises promiseRound;
    private List<PromiseReply> promiseReplies = List.of();
    private PromiseReply winnerPromise = PromiseReply.getDefaultInstance();

    /// The shard after the appointment.
    private Shard shardAfterAppointment;

    private long formerLeasesExpiryNs;
    private @Nullable Result result;

    /// Begins the election.
    public Election(
            Coordinator coordinator,
            Transport transport,
            Events events,
            MonotonicClock clock,
            Shard shard,
            Ballot.Candidacy candidacy) {
        this.coordinator = coordinator;
        this.transport = transport;
        this.events = events;
        this.clock = clock;
        this.candidacy = candidacy;
        this.shardAfterAppointment = shard;
        this.ballot = Ballot.forSentinel(coordinator.sentinelId(), shard, 1 + highestEpoch(shard, coordinator));
        this.promiseRound = askForPromises();
    }

    private static long highestEpoch(Shard shard, Coordinator coordinator) {
        return shard.nodes().stream()
                .map(coordinator::lastObservation)
                .filter(Objects::nonNull)
                .map(Observation::status)
                .mapToLong(status ->
                        Math.max(status.getPromisedEpoch(), status.getPosition().getEpoch()))
                .filter(Epochs::isPlausible)
                .reduce(shard.epoch(), Math::max);
    }

    private Promises askForPromises() {
        promiseRoundCount++;
        events.publish("+new-epoch", ballot.epoch() + " " + ballot.shard().name());
        return new Promises(ballot, candidacy, coordinator, transport, events, clock);
    }

    /// The epoch of the current attempt.
    long epoch() {
        return ballot.epoch();
    }

    /// The versions of the shard that this election keeps on the heap.
    List<Shard> retainedShardVersions() {
        return List.of(ballot.shard(), shardAfterAppointment);
    }

    /// Null until the election is over.
    public @Nullable Result result() {
        return result;
    }

    /// Takes the next step, if it is due.
    public void tick() {
        if (phase == Phase.PROMISING && promiseRound.hasEnoughReplies()) {
            evaluatePromises();
        }
        if (phase == Phase.FENCING
                && (candidacy.isForced()
                        || clock.nowNs() - formerLeasesExpiryNs >= 0
                        || promiseRound.haveAllPossibleMastersStopped())) {
            promoteWinner();
        }
        if (phase == Phase.FENCING) {
            promiseRound.askReachablePossibleMasters();
        }
    }

    private void evaluatePromises() {
        promiseReplies = promiseRound.replies();
        long retryEpoch = ballot.retryEpochOrZero(promiseReplies);
        if (retryEpoch == 0) {
            proposeAppointment();
        } else if (promiseRoundCount < PROMISE_ROUNDS_MAX) {
            ballot = new Ballot(ballot.shard(), retryEpoch, ballot.coordinatorId());
            promiseRound = askForPromises();
        } else {
            fail("another coordinator runs an election of this shard at the same time");
        }
    }

    private void proposeAppointment() {
        var outcome = ballot.countVotes(promiseReplies, candidacy);
        if (outcome.winner() == null) {
            fail(outcome.failureReason());
            return;
        }
        winnerPromise = outcome.winner();
        if (!winnerNode().equals(ballot.shard().master())) {
            events.publish("+selected-slave", ballot.shard(), winnerNode());
        }
        long leaseRenewedAtNs = clock.nowNs() - TimeUnit.MILLISECONDS.toNanos(winnerPromise.getMasterSilenceMs());
        phase = Phase.REQUESTING;
        transport.propose(
                ballot.buildAppointmentEntry(winnerPromise),
                appointment -> onAppointmentOutcome(appointment, leaseRenewedAtNs));
    }

    private NodeEntry winnerNode() {
        return ballot.shard().node(winnerPromise.getNodeId()).orElseThrow();
    }

    private void onAppointmentOutcome(ControlOutcome appointmentOutcome, long leaseRenewedAtNs) {
        var shardBeforeAppointment = ballot.shard();
        shardAfterAppointment =
                coordinator.controlState().shard(shardBeforeAppointment.name()).orElse(shardBeforeAppointment);
        if (appointmentOutcome.getAccepted()) {
            promiseRound.askRemainingNodes();
            formerLeasesExpiryNs = coordinator.formerLeasesExpiryNs(shardBeforeAppointment, leaseRenewedAtNs);
            phase = Phase.FENCING;
        } else if (shardAfterAppointment.epoch() == shardBeforeAppointment.epoch()
                && shardAfterAppointment.entry().getVotersVersion()
                        != shardBeforeAppointment.entry().getVotersVersion()) {
            // The promises still hold, and may be enough for the new voters, too.
            ballot = new Ballot(shardAfterAppointment, ballot.epoch(), ballot.coordinatorId());
            proposeAppointment();
        } else {
            fail("the group refused the new master: " + appointmentOutcome.getReason());
        }
    }

    private void promoteWinner() {
        var winnerId = winnerPromise.getNodeId();
        var request = ballot.buildPromotionRequest(winnerPromise, shardAfterAppointment)
                .setLeaseTerms(coordinator.leaseTerms(shardAfterAppointment, winnerId));
        if (shardAfterAppointment.epoch() == ballot.epoch()
                && coordinator.tryGrantFirstLease(shardAfterAppointment, winnerId)) {
            request.setLease(winnerPromise.getLease());
        }
        if (!shardAfterAppointment.isStandalone()) {
            request.setMap(coordinator.controlState().map());
        }
        phase = Phase.REQUESTING;
        transport.promote(ballot.shard(), winnerNode(), request.build(), this::onPromotionReply);
    }

    /// Clients are notified when the new master is active, not when it is appointed.
    private void onPromotionReply(LeadReply reply) {
        if (!reply.getPromoted()) {
            fail("not led: " + reply.getReason());
            return;
        }
        var promisingReplicas = promiseReplies.stream()
                .filter(PromiseReply::getGranted)
                .flatMap(granted -> ballot.shard().node(granted.getNodeId()).stream())
                .filter(node -> !node.equals(winnerNode()))
                .toList();
        var installedChange =
                Installed.newBuilder().setShard(shardAfterAppointment.name()).setEpoch(ballot.epoch());
        transport.propose(
                ControlEntry.newBuilder().setInstalled(installedChange),
                _ -> finish(new Result(winnerNode(), ballot.epoch(), promisingReplicas, "")));
    }

    private void fail(String reason) {
        finish(new Result(null, 0, List.of(), reason));
    }

    private void finish(Result finalResult) {
        phase = Phase.OVER;
        result = finalResult;
    }
}
