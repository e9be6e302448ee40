package io.redpoll.sentinel.failover;

import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The first half of a planned change of the master: writes are paused until the successor has the whole journal. The
/// second half is an election that only the successor can win. One object for each hand-over, used by one thread.
///
/// If it fails, no epoch was promised yet, and the master continues after the pause.
///
/// A forced change does not need the master, and the successor is promoted with the data that it has: see
/// [ForcedMasterSelection].
final class HandOver {
    /// How long to wait until another election or hand-over of the same shard has ended.
    static final int LOCK_WAIT_MS_MAX = 5_000;

    private static final int WRITE_PAUSE_MS = 2_000;
    private static final int CATCH_UP_TIMEOUT_MS = 1_500;
    private static final int REPLY_TIMEOUT_MS = 500;

    /// `replica-priority` decides only among replicas that are at most this many bytes behind the best one.
    private static final long CANDIDATE_LAG_BYTES_MAX = 1 << 20;

    private final Supplier<ControlState> currentState;
    private final RpcChannels channels;
    private final HandOverRequest request;
    private final MonotonicClock clock;

    private @Nullable NodeEntry successor;
    private String failureReason = "";
    private String dataLossWarning = "";

    HandOver(Supplier<ControlState> currentState, RpcChannels channels, HandOverRequest request, MonotonicClock clock) {
        this.currentState = currentState;
        this.channels = channels;
        this.request = request;
        this.clock = clock;
    }

    /// Whether the shard already has the requested master.
    boolean isAlreadyDone(Shard shard) {
        boolean isMaster = shard.master().getId().equals(request.getNodeId());
        return isMaster == isPromotionRequest()
                && (!request.getForce() || isActiveMaster(shard, shard.master(), shard.epoch()));
    }

    /// Whether the master in the map is active. It is not if it cannot win an election; an operator then forces its
    /// promotion.
    private boolean isActiveMaster(Shard shard, NodeEntry master, long epoch) {
        return fetchStatus(shard, master)
                .filter(status -> Diagnosis.epochIfMaster(status) >= epoch)
                .isPresent();
    }

    private boolean isPromotionRequest() {
        return request.getGoal() == HandOverGoal.TO_LEAD;
    }

    boolean tryChooseAndSyncSuccessor(Shard shard) {
        if (request.getForce()) {
            return tryChooseForcedSuccessor(shard);
        }
        if (shard.isStandalone() && hasDivergedReplica(shard)) {
            failureReason = "NOGOODSLAVE a replica has other data after a manual REPLICAOF, try again";
            return false;
        }
        successor = chooseSuccessor(shard).orElse(null);
        if (successor == null) {
            failureReason = "NOGOODSLAVE No suitable replica to promote";
            return false;
        }
        if (shard.strictReplicaCount() > 0 && countCaughtUpVoters(shard) < shard.votesNeeded()) {
            failureReason = "replication-mode strict: too few nodes answer for an election, so the master stays";
            return false;
        }
        ensureFollowsMaster(shard, successor);
        try {
            var pauseReply = channels.shardNodeStub(shard, shard.master(), REPLY_TIMEOUT_MS)
                    .pause(PauseRequest.newBuilder()
                            .setEpoch(shard.epoch())
                            .setMilliseconds(WRITE_PAUSE_MS)
                            .build());
            if (!pauseReply.getPaused()) {
                failureReason = "the master does not pause: " + pauseReply.getReason();
                return false;
            }
            return awaitCatchUp(shard, successor, pauseReply.getPosition());
        } catch (StatusRuntimeException unanswered) {
            failureReason = "the master does not answer: " + PeerErrors.describe(unanswered);
            return false;
        }
    }

    /// Such a replica would win the election by its epoch. The supervisor soon makes it follow the master again.
    private boolean hasDivergedReplica(Shard shard) {
        return shard.epoch() > 0
                && fetchStatuses(shard, shard.replicas().stream()).values().stream()
                        .anyMatch(status -> Diagnosis.dataEpoch(status) > shard.epoch());
    }

    /// Right after a failover, `parallel-syncs` may have kept a replica from following the new master so far.
    private void ensureFollowsMaster(Shard shard, NodeEntry replica) {
        if (fetchStatus(shard, replica)
                .filter(status -> ReplicaReconfiguration.followsMaster(status, shard))
                .isEmpty()) {
            try {
                var ignored = channels.shardNodeStub(shard, replica, REPLY_TIMEOUT_MS)
                        .follow(ReplicaReconfiguration.followRequest(shard));
            } catch (StatusRuntimeException unanswered) {
                // It may follow nevertheless. If not, it does not catch up, which is reported.
            }
        }
    }

    private boolean tryChooseForcedSuccessor(Shard shard) {
        var statusByNodeId = fetchStatuses(shard, shard.nodes().stream());
        var choice =
                ForcedMasterSelection.choose(shard, statusByNodeId, isPromotionRequest() ? request.getNodeId() : null);
        successor = choice.successor();
        if (successor == null) {
            failureReason = choice.refusalOrDataLossWarning();
            return false;
        }
        dataLossWarning = choice.refusalOrDataLossWarning();
        return true;
    }

    /// Chooses the successor. Asks the replicas again, because one that was down may have started since the last
    /// heartbeat.
    private Optional<NodeEntry> chooseSuccessor(Shard shard) {
        var eligibleReplicas = shard.replicas().stream()
                .filter(replica -> !isPromotionRequest() || replica.getId().equals(request.getNodeId()));
        var candidates = fetchStatuses(shard, eligibleReplicas).values().stream()
                .filter(StatusReply::getCaughtUp)
                .filter(status -> !shard.isUnrelatedShardId(status.getShardId()))
                .filter(status -> isPromotionRequest() || ReplicaPriority.isEligibleForPromotion(status, shard))
                .toList();
        return bestCandidate(candidates).flatMap(status -> shard.node(status.getNodeId()));
    }

    /// Chooses the replica to promote. Prefers replicas with a complete append-only file, because the others
    /// could not confirm any write in strict mode. The priority decides only among replicas that can catch up while
    /// the master pauses.
    static Optional<StatusReply> bestCandidate(Collection<StatusReply> candidates) {
        long highestOffset = candidates.stream()
                .mapToLong(status -> status.getPosition().getOffset())
                .max()
                .orElse(0);
        return candidates.stream()
                .max(Comparator.<StatusReply, Boolean>comparing(status -> status.getDurableOffset() > 0)
                        .thenComparing(
                                status -> highestOffset - status.getPosition().getOffset() <= CANDIDATE_LAG_BYTES_MAX)
                        .thenComparingInt(status -> ReplicaPriority.preferenceRank(ReplicaPriority.of(status)))
                        .thenComparingLong(status -> status.getPosition().getOffset()));
    }

    /// The replies by id, in the order of the nodes. Asks all at once, because a failover waits for this hand-over.
    private Map<String, StatusReply> fetchStatuses(Shard shard, Stream<NodeEntry> nodes) {
        var statusFutures = nodes.map(node -> CompletableFuture.supplyAsync(
                        () -> fetchStatus(shard, node)
                                .filter(status -> status.getNodeId().equals(node.getId())),
                        Thread::startVirtualThread))
                .toList();
        var statusByNodeId = new LinkedHashMap<String, StatusReply>();
        statusFutures.forEach(call -> call.join().ifPresent(status -> statusByNodeId.put(status.getNodeId(), status)));
        return statusByNodeId;
    }

    /// Asks no node of a shard that was removed or has shrunk, because it does not count towards the limits any more.
    private Optional<StatusReply> fetchStatus(Shard shard, NodeEntry node) {
        if (currentState
                .get()
                .shard(shard.name())
                .filter(now -> !Elections.isMuchLargerThanCurrent(shard, now))
                .isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    channels.shardNodeStub(shard, node, REPLY_TIMEOUT_MS).status(StatusRequest.getDefaultInstance()));
        } catch (StatusRuntimeException unanswered) {
            return Optional.empty();
        }
    }

    private long countCaughtUpVoters(Shard shard) {
        var voterIds = shard.voterIds();
        return fetchStatuses(shard, shard.nodes().stream().filter(node -> voterIds.contains(node.getId())))
                .values()
                .stream()
                .filter(StatusReply::getCaughtUp)
                .count();
    }

    private boolean awaitCatchUp(Shard shard, NodeEntry node, Position targetPosition) {
        long deadlineNs = clock.nowNs() + TimeUnit.MILLISECONDS.toNanos(CATCH_UP_TIMEOUT_MS);
        long missingBytes = Long.MAX_VALUE;
        while (clock.nowNs() - deadlineNs < 0) {
            var status =
                    channels.shardNodeStub(shard, node, REPLY_TIMEOUT_MS).status(StatusRequest.getDefaultInstance());
            missingBytes = targetPosition.getOffset() - status.getPosition().getOffset();
            if (missingBytes <= 0) {
                return true;
            }
            clock.parkNs(this, TimeUnit.MILLISECONDS.toNanos(2));
        }
        failureReason =
                "NOGOODSLAVE the replica still lacks " + missingBytes + " bytes after " + CATCH_UP_TIMEOUT_MS + " ms";
        return false;
    }

    /// Limits the election to the chosen successor. Call it only after `tryChooseAndSyncSuccessor` has succeeded.
    Ballot.Candidacy candidacy() {
        return Ballot.Candidacy.onlyNode(Objects.requireNonNull(successor).getId(), request.getForce());
    }

    /// Which writes may be lost by a forced change; empty if none.
    String dataLossWarning() {
        return dataLossWarning;
    }

    String failureReasonOr(String fallback) {
        return failureReason.isEmpty() ? fallback : failureReason;
    }
}
