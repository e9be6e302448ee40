package io.redpoll.sentinel.failover;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.health.Observation;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs each [Election] on the caller's thread, with the state and the connections of this sentinel. Safe for any
/// thread.
final class Elections implements Election.Coordinator {
    private static final int PROMOTE_TIMEOUT_MS = 3_000;
    private static final int SHARD_SIZE_SLACK_BYTES = 1 << 10;

    private final ControlGroup group;
    private final RpcChannels channels;
    private final Health healthMonitor;
    private final LeaseGrants leaseGrants;
    private final Events events;
    private final MonotonicClock clock;
    private final String coordinatorId;

    /// The unanswered requests for promises, by shard, node id and address. A later one cancels the earlier one,
    /// so that they cannot pile up for a node that does not answer.
    private final Map<List<String>, Context.CancellableContext> pendingPromiseCalls = new ConcurrentHashMap<>();

    Elections(
            ControlGroup group,
            RpcChannels channels,
            Health healthMonitor,
            LeaseGrants leaseGrants,
            Events events,
            MonotonicClock clock,
            String coordinatorId) {
        this.group = group;
        this.channels = channels;
        this.healthMonitor = healthMonitor;
        this.leaseGrants = leaseGrants;
        this.events = events;
        this.clock = clock;
        this.coordinatorId = coordinatorId;
    }

    /// Returns when the group has shown that it can commit an appointment. Call it before an election that would
    /// take a running master or its replicas out of service.
    ///
    /// @throws IOException if the group did not answer
    void requireMajority() throws IOException {
        leaseGrants.requireMajority();
    }

    /// Why the nodes that answer could not replace a silent master, by their last status; empty if they could.
    Optional<String> reasonFailoverWouldFail(Shard shard) {
        if (!leaseGrants.masterStopsWritesIfIsolated(shard)) {
            return Optional.of("its master is silent, and in a cluster of two nodes it may still accept writes;"
                    + " cluster-cli failover --force NODE makes the replica lead");
        }
        var expectedPromises = shard.nodes().stream()
                .map(node -> healthMonitor.verdictFor(node, shard))
                .filter(verdict -> !verdict.isSubjectivelyDown())
                .flatMap(verdict -> Stream.ofNullable(verdict.freshObservation()))
                .map(observation -> expectedPromise(observation.status()))
                .toList();
        var outcome = Ballot.forSentinel(coordinatorId, shard, shard.epoch() + 1)
                .countVotes(expectedPromises, Ballot.Candidacy.ANY_NODE);
        return outcome.winner() == null ? Optional.of(outcome.failureReason()) : Optional.empty();
    }

    private static PromiseReply expectedPromise(StatusReply status) {
        return PromiseReply.newBuilder()
                .setGranted(true)
                .setNodeId(status.getNodeId())
                .setShardId(status.getShardId())
                .setPosition(status.getPosition())
                .setCaughtUp(status.getCaughtUp())
                .setReplicaPriority(ReplicaPriority.of(status))
                .setStrict(status.getStrict())
                .build();
    }

    /// Runs an election to its end.
    ///
    /// @throws IOException if the group did not answer
    Election.Result runElection(Shard shard, Ballot.Candidacy candidacy) throws IOException {
        var transport = new Requests();
        var election = new Election(this, transport, events, clock, shard, candidacy);
        for (election.tick(); election.result() == null; election.tick()) {
            if (group.isClosed()) {
                throw new IOException("this sentinel is shutting down");
            }
            var currentShard = group.state().shard(shard.name()).orElse(null);
            if (currentShard == null
                    || isElectionObsolete(shard, election.retainedShardVersions(), election.epoch(), currentShard)) {
                throw new IOException("the master was removed or has changed during the election");
            }
            transport.runNextCallbackOrWait();
        }
        return Objects.requireNonNull(election.result());
    }

    /// Whether to give up an election. A master can claim a lease of weeks, so elections would pile up, each with
    /// nodes that no longer count towards the limits of the state.
    static boolean isElectionObsolete(
            Shard shardAtStart, List<Shard> retainedVersions, long electionEpoch, Shard currentShard) {
        return currentShard.epoch() < shardAtStart.epoch()
                || currentShard.epoch() > electionEpoch
                || isMuchLargerThanCurrent(shardAtStart, currentShard)
                || retainedVersions.stream().anyMatch(later -> isMuchLargerThanCurrent(later, currentShard));
    }

    static boolean isMuchLargerThanCurrent(Shard retainedShard, Shard currentShard) {
        return retainedShard.nodes().size() > 2 * currentShard.nodes().size() + 1
                || retainedShard.entry().getSerializedSize()
                        > 2 * currentShard.entry().getSerializedSize() + SHARD_SIZE_SLACK_BYTES;
    }

    @Override
    public String sentinelId() {
        return coordinatorId;
    }

    @Override
    public ControlState controlState() {
        return group.state();
    }

    @Override
    public boolean isDown(NodeEntry node, Shard shard) {
        return healthMonitor.verdictFor(node, shard).isSubjectivelyDown();
    }

    @Override
    public boolean hasCrashed(NodeEntry node) {
        return healthMonitor.hasCrashed(node);
    }

    @Override
    public @Nullable Observation lastObservation(NodeEntry node) {
        return healthMonitor.lastObservation(node);
    }

    @Override
    public long formerLeasesExpiryNs(Shard shardBeforeAppointment, long renewedAtNs) {
        return leaseGrants.formerLeasesExpiryNs(shardBeforeAppointment, renewedAtNs);
    }

    @Override
    public LeaseTerms leaseTerms(Shard shard, String masterId) {
        return leaseGrants.termsOfMaster(shard, masterId);
    }

    @Override
    public boolean tryGrantFirstLease(Shard shard, String masterId) {
        return leaseGrants.tryGrantAfterCommit(shard.name(), masterId);
    }

    @FunctionalInterface
    private interface Step {
        void run() throws IOException;
    }

    /// The requests of one election. Only promises are requested in parallel.
    private final class Requests implements Election.Transport {
        private final Thread electionThread = Thread.currentThread();
        private final Queue<Step> pendingCallbacks = new ConcurrentLinkedQueue<>();

        /// Passes on the next reply, if there is one within a tick.
        void runNextCallbackOrWait() throws IOException {
            if (pendingCallbacks.isEmpty()) {
                clock.parkNs(this, Election.TICK_INTERVAL_NS);
            }
            var nextCallback = pendingCallbacks.poll();
            if (nextCallback != null) {
                nextCallback.run();
            }
        }

        @Override
        public void requestPromise(
                Shard shard,
                NodeEntry node,
                PromiseRequest request,
                int timeoutMs,
                Consumer<@Nullable PromiseReply> callback) {
            var recipientKey = List.of(shard.name(), node.getId(), node.getHost() + ":" + node.getPort());
            var call = Context.ROOT.withCancellation();
            var supersededCall = pendingPromiseCalls.put(recipientKey, call);
            if (supersededCall != null) {
                supersededCall.close();
            }
            Thread.ofVirtual().name("promise of " + node.getId()).start(call.wrap(() -> {
                Step resultCallback = () -> callback.accept(null);
                try {
                    var reply = channels.shardNodeStub(shard, node, timeoutMs).promise(request);
                    resultCallback = () -> callback.accept(reply);
                } catch (StatusRuntimeException unanswered) {
                    // The election does without this node, or fails.
                } finally {
                    pendingPromiseCalls.remove(recipientKey, call);
                    pendingCallbacks.add(resultCallback);
                    LockSupport.unpark(electionThread);
                }
            }));
        }

        @Override
        public void promote(Shard shard, NodeEntry node, LeadRequest request, Consumer<LeadReply> callback) {
            pendingCallbacks.add(() -> callback.accept(sendPromotionRequest(shard, node, request)));
        }

        private LeadReply sendPromotionRequest(Shard shard, NodeEntry node, LeadRequest request) {
            try {
                return channels.shardNodeStub(shard, node, PROMOTE_TIMEOUT_MS).lead(request);
            } catch (StatusRuntimeException unanswered) {
                return LeadReply.newBuilder()
                        .setReason(PeerErrors.describe(unanswered))
                        .build();
            }
        }

        @Override
        public void propose(ControlEntry.Builder entry, Consumer<ControlOutcome> callback) {
            pendingCallbacks.add(() -> callback.accept(group.commitAndAwaitApplied(entry)));
        }
    }
}
