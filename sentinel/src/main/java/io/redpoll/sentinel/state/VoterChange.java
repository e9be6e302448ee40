package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.LeavingVoter;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StrictReplicas;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Changes the voters of a shard in strict mode, and the number `k` of replicas that have each acknowledged write.
///
/// An election hears all voters except `k`, and at least one. So this invariant must hold after every change: **each
/// acknowledged write is on `k + 1` voters, or on all of them.** It also covers writes that a master acknowledges later
/// because it has not heard of the change.
///
/// A change has two steps. First, a replica is marked as joining or leaving. That changes nothing for elections, and
/// gives the voters a new version. The master is told to count only the voters that are not leaving. It replies with
/// the *holders*: the nodes that have all writes from before that moment. The second step commits this reply, if the
/// epoch and the version are still the same, and makes each change that keeps the invariant. An election is committed
/// only under the version by which its votes were counted.
record VoterChange(ShardEntry.Builder shard) {
    boolean hasAnyNodeOf(List<String> candidateNodeIds) {
        return candidateNodeIds.stream().anyMatch(nodeIds(shard)::contains);
    }

    /// Whether a replica is a voter in strict mode, which can leave only in two steps.
    boolean isVoter(String replicaId) {
        return shard.getStrictReplicas() > 0
                && shard.getReplicasList().contains(replicaId)
                && !shard.getJoiningList().contains(replicaId);
    }

    /// The first step of a removal.
    ///
    /// @param nextShardId see [LeavingVoter]
    void markLeaving(String voterId, String nextShardId) {
        var leavingVoter = LeavingVoter.newBuilder()
                .setNodeId(voterId)
                .setNextShardId(nextShardId)
                .build();
        if (!shard.getLeavingList().contains(leavingVoter)) {
            cancelRemoval(List.of(voterId));
            shard.addLeaving(leavingVoter);
        }
    }

    /// The first step of a removal that an operator waits for.
    ///
    /// A voter that is down can be removed even if the shard needs others that are down, too. These stay in the
    /// shard, and vote again when they have caught up.
    ///
    /// @throws ChangeRefusedException if the voter is up and the shard needs it, because others are down
    void requestRemoval(String voterId, String nextShardId, Predicate<String> isDown) {
        markLeaving(voterId, nextShardId);
        var downNodeIds = stayingNodeIds().stream().filter(isDown).toList();
        var upNodeIds = stayingNodeIds().stream().filter(isDown.negate()).collect(Collectors.toSet());
        var nextVoterIds = new HashSet<>(upNodeIds);
        downNodeIds.stream().filter(this::isVoter).forEach(nextVoterIds::add);
        if (doEnoughVotersHoldWrites(nextVoterIds, upNodeIds, shard.getStrictReplicas())) {
            return;
        }
        if (!isDown.test(voterId)) {
            throw new ChangeRefusedException("replication-mode strict: this node may be the only replica with the last"
                    + " writes of " + shard.getName() + ", because another one is down. Try again when that one is"
                    + " back, or remove it first");
        }
        downNodeIds.stream().filter(this::isVoter).forEach(other -> markLeaving(other, shard.getId()));
    }

    void cancelRemoval(Collection<String> voterIds) {
        var cancelled = new HashSet<>(voterIds);
        retainLeavingVoters(mark -> !cancelled.contains(mark.getNodeId()));
    }

    private void retainLeavingVoters(Predicate<LeavingVoter> shouldKeep) {
        var kept = shard.getLeavingList().stream().filter(shouldKeep).toList();
        shard.clearLeaving().addAllLeaving(kept);
    }

    /// The second step of every change.
    ///
    /// @return the nodes that are no longer voters; the caller must remove those that do not stay in this shard
    /// @throws ChangeRefusedException if the report is outdated
    List<LeavingVoter> applyMasterReport(StrictReplicas report) {
        if (shard.getEpoch() != report.getEpoch()) {
            throw new ChangeRefusedException("epoch " + shard.getEpoch() + " has begun");
        }
        requireVotersVersion(report.getVotersVersion());
        if (report.getNextVersion() > 0) {
            shard.setVotersVersion(Math.max(shard.getVotersVersion() + 1, report.getNextVersion()));
            return List.of();
        }
        var writeHolderIds = new HashSet<>(report.getHoldersList()); // Set.copyOf is slow for equal hash codes
        if (!writeHolderIds.contains(shard.getMaster())) {
            return List.of();
        }
        int reportedStrictReplicas = report.getReplicas();
        if (shard.getStrictReplicas() == 0) {
            // The master may have acknowledged writes before it had sentinels, so every replica must catch up first.
            shard.addAllJoining(shard.getReplicasList()).setStrictReplicas(reportedStrictReplicas);
        } else if (reportedStrictReplicas > 0 && reportedStrictReplicas < shard.getStrictReplicas()) {
            shard.setStrictReplicas(reportedStrictReplicas);
        }
        retainJoiningReplicas(replica -> !writeHolderIds.contains(replica));
        var departedVoters = removeLeavingVoters(writeHolderIds);
        if (reportedStrictReplicas == 0
                ? writeHolderIds.containsAll(remainingNodeIds(departedVoters))
                : doEnoughVotersHoldWrites(voterIds(), writeHolderIds, reportedStrictReplicas)) {
            shard.setStrictReplicas(reportedStrictReplicas);
        }
        return departedVoters;
    }

    /// Makes the leaving voters joining replicas, if the other voters have all acknowledged writes.
    private List<LeavingVoter> removeLeavingVoters(Set<String> writeHolderIds) {
        var nextVoterIds = voterIds();
        nextVoterIds.retainAll(new HashSet<>(stayingNodeIds()));
        if (!doEnoughVotersHoldWrites(nextVoterIds, writeHolderIds, shard.getStrictReplicas())) {
            return List.of();
        }
        var departedVoters = List.copyOf(shard.getLeavingList());
        departedVoters.forEach(mark -> shard.addJoining(mark.getNodeId()));
        shard.clearLeaving();
        return departedVoters;
    }

    /// Whether the invariant holds for writes that the holders have.
    private static boolean doEnoughVotersHoldWrites(
            Set<String> voterIds, Set<String> writeHolderIds, int strictReplicaCount) {
        return voterIds.stream().filter(writeHolderIds::contains).count()
                >= Math.min(strictReplicaCount + 1, voterIds.size());
    }

    /// @throws ChangeRefusedException if the voters have another version
    void requireVotersVersion(long version) {
        if (shard.getVotersVersion() != version) {
            throw new ChangeRefusedException("the voters of " + shard.getName() + " have changed meanwhile");
        }
    }

    /// Completes any change of the shard: new replicas are joining, and the version shows whether the voters have
    /// changed.
    ///
    /// @param shardBefore the shard before the change
    void reconcileVotersAfterChange(ShardEntry shardBefore) {
        var formerNodeIds = nodeIds(shardBefore.toBuilder());
        var joiningIds = new HashSet<>(shard.getJoiningList());
        shard.getReplicasList().stream()
                .filter(id -> !formerNodeIds.contains(id) && joiningIds.add(id))
                .forEach(shard::addJoining);
        Set<String> strictReplicaIds =
                shard.getStrictReplicas() > 0 ? new HashSet<>(shard.getReplicasList()) : Set.of();
        retainJoiningReplicas(strictReplicaIds::contains);
        retainLeavingVoters(
                mark -> strictReplicaIds.contains(mark.getNodeId()) && !joiningIds.contains(mark.getNodeId()));
        if (shard.getLeavingList().stream().allMatch(this::staysInShard)) {
            shard.clearLeaving(); // the removal for which they stopped voting was cancelled
        }
        boolean hasChanged = !formerNodeIds.equals(nodeIds(shard))
                || shardBefore.getStrictReplicas() != shard.getStrictReplicas()
                || !shardBefore.getJoiningList().equals(List.copyOf(shard.getJoiningList()))
                || !shardBefore.getLeavingList().equals(shard.getLeavingList());
        if (hasChanged) {
            shard.setVotersVersion(shardBefore.getVotersVersion() + 1);
        }
    }

    boolean staysInShard(LeavingVoter leavingVoter) {
        return !leavingVoter.getNextShardId().isEmpty()
                && leavingVoter.getNextShardId().equals(shard.getId());
    }

    private void retainJoiningReplicas(Predicate<String> shouldKeep) {
        var kept = shard.getJoiningList().stream().filter(shouldKeep).toList();
        shard.clearJoining().addAllJoining(kept);
    }

    private Set<String> voterIds() {
        var voters = new HashSet<>(nodeIds(shard));
        shard.getJoiningList().forEach(voters::remove);
        return voters;
    }

    /// The nodes that are not leaving, in the shard's order.
    private List<String> stayingNodeIds() {
        var ids = new ArrayList<>(shard.getReplicasList());
        ids.addFirst(shard.getMaster());
        ids.removeAll(
                shard.getLeavingList().stream().map(LeavingVoter::getNodeId).collect(Collectors.toSet()));
        return ids;
    }

    /// The nodes that are in the shard after the caller has removed those that have left it.
    private Set<String> remainingNodeIds(List<LeavingVoter> departedVoters) {
        var ids = nodeIds(shard);
        departedVoters.stream().filter(mark -> !staysInShard(mark)).forEach(mark -> ids.remove(mark.getNodeId()));
        return ids;
    }

    private static Set<String> nodeIds(ShardEntry.Builder shard) {
        var ids = new HashSet<>(shard.getReplicasList());
        ids.add(shard.getMaster());
        return ids;
    }
}
