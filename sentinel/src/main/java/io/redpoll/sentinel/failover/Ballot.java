package io.redpoll.sentinel.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.proto.cluster.Epochs;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.sentinel.state.Shard;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// One attempt to elect a master: builds the requests to the nodes and evaluates their answers. Does not send anything
/// itself.
///
/// @param shard the shard by whose voters the answers are counted
/// @param epoch the epoch that the nodes are asked to promise
/// @param coordinatorId identifies the process that runs the election
public record Ballot(Shard shard, long epoch, String coordinatorId) {
    /// Which nodes can win the election.
    ///
    /// @param requiredNodeId the id of the only node that may win; null to choose the best node
    /// @param isForced whether that node wins regardless of its data
    /// @param dataEpochMax nodes with records of a newer epoch than this are ignored, unless only they form a
    ///     quorum in strict mode
    public record Candidacy(@Nullable String requiredNodeId, boolean isForced, long dataEpochMax) {
        public static final Candidacy ANY_NODE = new Candidacy(null, false, Long.MAX_VALUE);

        static Candidacy onlyNode(String nodeId, boolean isForced) {
            return new Candidacy(nodeId, isForced, Long.MAX_VALUE);
        }

        /// Limits the election to the nodes that have the current master's data. This excludes a replica that began a
        /// newer epoch by itself, because its data has diverged.
        static Candidacy withDataEpochAtMost(long epoch) {
            return new Candidacy(null, false, epoch);
        }
    }

    /// The result of the election.
    ///
    /// @param winner the winner's reply; null if there is no winner
    /// @param failureReason why there is no winner
    public record Outcome(@Nullable PromiseReply winner, String failureReason) {}

    /// Creates the ballot for an election that a sentinel runs.
    ///
    /// @param sentinelId the sentinel's id
    public static Ballot forSentinel(String sentinelId, Shard shard, long epoch) {
        return new Ballot(shard, epoch, sentinelId + "/" + uniqueShardName(shard));
    }

    /// A sentinel may begin the same epoch in two shards, and a node that moves between them must not mistake their
    /// journals for the same history. Outside a cluster, one node can have two names, and a name can be used again
    /// for other nodes.
    private static String uniqueShardName(Shard shard) {
        var nameAndMaster = shard.name() + " " + shard.master().getId();
        return shard.isStandalone()
                ? UUID.nameUUIDFromBytes(nameAndMaster.getBytes(UTF_8)).toString()
                : shard.id();
    }

    public PromiseRequest buildPromiseRequest() {
        return PromiseRequest.newBuilder()
                .setShardId(shard.id())
                .setEpoch(epoch)
                .setCoordinator(coordinatorId)
                .build();
    }

    /// The epoch for the next attempt if a node has refused because it already promised this epoch or a newer one;
    /// otherwise 0.
    public long retryEpochOrZero(Collection<PromiseReply> replies) {
        long highestPromisedEpoch = replies.stream()
                .filter(reply -> !reply.getGranted())
                .mapToLong(PromiseReply::getPromisedEpoch)
                .filter(Epochs::isPlausible)
                .max()
                .orElse(0);
        return highestPromisedEpoch < epoch ? 0 : highestPromisedEpoch + 1;
    }

    /// Counts the answers.
    public Outcome countVotes(Collection<PromiseReply> allReplies, Candidacy candidacy) {
        var memberReplies = disregardOtherShardsData(allReplies.stream()
                .filter(reply -> shard.node(reply.getNodeId()).isPresent())
                .map(reply -> !candidacy.isForced() && isStillInFormerShard(reply) ? asEmptyNodeReply(reply) : reply)
                .toList());
        var eligibleReplies = eligibleReplies(memberReplies, candidacy);
        var requiredNodeId = candidacy.requiredNodeId();
        if (candidacy.isForced()) {
            return eligibleReplies.stream()
                    .filter(reply -> reply.getGranted() && reply.getNodeId().equals(requiredNodeId))
                    .findFirst()
                    .map(reply -> new Outcome(reply, ""))
                    .orElse(new Outcome(null, "the node did not promise epoch " + epoch));
        }
        var electorate = electorate(requiredNodeId, eligibleReplies);
        if (!MasterSelection.isQuorum(repliesOfVoters(eligibleReplies), electorate)) {
            return new Outcome(
                    null,
                    (shard.strictReplicaCount() > 0 ? "replication-mode strict: " : "") + "an election needs "
                            + shard.votesNeeded() + " of "
                            + shard.voterIds().size()
                            + " nodes with all their data, or acknowledged writes could be lost"
                            + (eligibleReplies.size() == memberReplies.size()
                                    ? ""
                                    : ". An operator has made a replica a master, and it has other data;"
                                            + " cluster-cli failover --force NODE chooses which data is kept"));
        }
        var bestCandidate =
                MasterSelection.chooseNewMaster(eligibleReplies, electorate).orElse(null);
        if (bestCandidate == null) {
            return new Outcome(
                    null,
                    "no node that answers is known to have all data, or only replicas with replica-priority 0;"
                            + " cluster-cli failover --force NODE makes one lead with the data that it has");
        }
        if (requiredNodeId != null && !requiredNodeId.equals(bestCandidate.getNodeId())) {
            var node = shard.node(bestCandidate.getNodeId()).orElseThrow();
            return new Outcome(null, node.getHost() + ":" + node.getPort() + " has newer writes");
        }
        return new Outcome(bestCandidate, "");
    }

    /// A replica that moves here in a cluster promises nothing until it has this shard's data. That needs a master, so
    /// an election that waits for all nodes must not wait for it.
    private boolean isStillInFormerShard(PromiseReply reply) {
        return !shard.isStandalone()
                && !reply.getShardId().isEmpty()
                && !reply.getShardId().equals(shard.id())
                && (shard.epoch() > 0
                        || !reply.getNodeId().equals(shard.master().getId()));
    }

    private static PromiseReply asEmptyNodeReply(PromiseReply reply) {
        return PromiseReply.newBuilder()
                .setNodeId(reply.getNodeId())
                .setGranted(true)
                .build();
    }

    /// Counts nodes with unrelated data as empty. Outside strict mode, they can still win if no node with the
    /// shard's data answers, because all nodes may have been replaced.
    private List<PromiseReply> disregardOtherShardsData(List<PromiseReply> memberReplies) {
        boolean hasData = memberReplies.stream()
                .anyMatch(reply ->
                        (reply.getCaughtUp() || reply.getKeys() > 0) && !shard.isUnrelatedShardId(reply.getShardId()));
        if (!hasData && shard.strictReplicaCount() == 0) {
            return memberReplies;
        }
        return memberReplies.stream()
                .map(reply -> shard.isUnrelatedShardId(reply.getShardId())
                        ? reply.toBuilder()
                                .setCaughtUp(false)
                                .clearFilePosition()
                                .clearKeys()
                                .build()
                        : reply)
                .toList();
    }

    /// The answers that count: those of nodes without records of a newer epoch than the candidacy allows.
    ///
    /// There is one exception in strict mode. A replica that was made a master may have so many replicas that the
    /// former master cannot have acknowledged any write since then, while that replica may have. In that case all
    /// answers count.
    private Collection<PromiseReply> eligibleReplies(Collection<PromiseReply> memberReplies, Candidacy candidacy) {
        var repliesWithinEpochMax = memberReplies.stream()
                .filter(reply -> reply.getPosition().getEpoch() <= candidacy.dataEpochMax())
                .toList();
        var repliesBeyondEpochMax = memberReplies.stream()
                .filter(reply -> !repliesWithinEpochMax.contains(reply))
                .toList();
        boolean hasQuorumOnlyInNewerEpoch = shard.strictReplicaCount() > 0
                && countCaughtUpVotes(repliesWithinEpochMax) < shard.votesNeeded()
                && countCaughtUpVotes(repliesBeyondEpochMax) >= shard.votesNeeded();
        return hasQuorumOnlyInNewerEpoch ? memberReplies : repliesWithinEpochMax;
    }

    private List<PromiseReply> repliesOfVoters(Collection<PromiseReply> replies) {
        var voterIds = shard.voterIds();
        return replies.stream()
                .filter(reply -> voterIds.contains(reply.getNodeId()))
                .toList();
    }

    private long countCaughtUpVotes(Collection<PromiseReply> replies) {
        return repliesOfVoters(replies).stream()
                .filter(reply -> reply.getGranted() && reply.getCaughtUp())
                .count();
    }

    private MasterSelection.Electorate electorate(@Nullable String requiredNodeId, Collection<PromiseReply> replies) {
        // Sentinels that have lost their state learn the mode only from an active master.
        boolean isStrict = shard.strictReplicaCount() > 0
                || (shard.epoch() == 0 && replies.stream().anyMatch(PromiseReply::getStrict));
        return new MasterSelection.Electorate(
                shard.voterIds().size(),
                shard.votesNeeded(),
                requiredNodeId == null ? shard.master().getId() : requiredNodeId,
                shard.epoch() > 0,
                requiredNodeId == null && !isStrict);
    }

    /// The entry that makes the winner the master. In strict mode, it is refused if the voters have changed, because
    /// the former master may have acknowledged writes that none of the counted nodes has.
    public ControlEntry.Builder buildAppointmentEntry(PromiseReply winner) {
        return ControlEntry.newBuilder()
                .setAppoint(Appoint.newBuilder()
                        .setShard(shard.name())
                        .setEpoch(epoch)
                        .setMaster(winner.getNodeId())
                        .setAfter(shard.epoch())
                        .setCoordinator(coordinatorId)
                        .setVotersVersion(shard.entry().getVotersVersion()));
    }

    /// Builds the request that promotes the winner.
    ///
    /// @param shardAfterAppointment the shard after the appointment
    public LeadRequest.Builder buildPromotionRequest(PromiseReply winner, Shard shardAfterAppointment) {
        var voterAgreement = shardAfterAppointment.voterAgreementRequest();
        return LeadRequest.newBuilder()
                .setShardId(shard.id())
                .setEpoch(epoch)
                .setCoordinator(coordinatorId)
                .setIncarnation(winner.getIncarnation())
                .setPosition(winner.getPosition())
                .setStrictReplicas(voterAgreement.getStrictReplicas())
                .addAllNodes(voterAgreement.getNodesList())
                .setVotersVersion(voterAgreement.getVotersVersion());
    }
}
