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
    boolean hasAnyNodeOf(List<String> ids) {
        return ids.stream().anyMatch(nodeIds(shard)::contains);
    }

    /// Whether a replica is a voter in strict mode, which can leave only in two steps.
    boolean isVoter(String replica) {
        return shard.getStrictReplicas() > 0
                && shard.getReplicasList().contains(replica)
                && !shard.getJoiningList().contains(replica);
    }

    /// The first step of a removal.
    ///
    /// @param nextShardId see [LeavingVoter]
    void markLeaving(String voter, String nextShardId) {
        var mark = LeavingVoter.newBuilder()
                .setNodeId(voter)
                .setNextShardId(nextShardId)
                .build();
        if (!shard.getLeavingList().contains(mark)) {
            cancelRemoval(List.of(voter));
            shard.addLeaving(mark);
        }
    }

    /// The first step of a removal that an operator waits for.
    ///
    /// A voter that is down can be removed even if the shard needs others that are down, too. These stay in the
    /// shard, and vote again when they have caught up.
    ///
    /// @throws ChangeRefusedException if the voter is up and the shard needs it, because others are down
    void requestRemoval(String voter, String nextShardId, Predicate<String> isDown) {
        markLeaving(voter, nextShardId);
        var down = stayingNodeIds().stream().filter(isDown).toList();
        var up = stayingNodeIds().stream().filter(isDown.negate()).collect(Collectors.toSet());
        var next = new HashSet<>(up);
        down.stream().filter(this::isVoter).forEach(next::add);
        if (doEnoughVotersHoldWrites(next, up, shard.getStrictReplicas())) {
            return;
        }
        if (!isDown.test(voter)) {
            throw new ChangeRefusedException("replication-mode strict: this node may be the only replica with the last"
                    + " writes of " + shard.getName() + ", because another one is down. Try again when that one is"
                    + " back, or remove it first");
        }
        down.stream().filter(this::isVoter).forEach(other -> markLeaving(other, shard.getId()));
    }

    void cancelRemoval(Collection<String> voters) {
        var cancelled = new HashSet<>(voters);
        retainLeavingVoters(mark -> !cancelled.contains(mark.getNodeId()));
    }

    private void retainLeavingVoters(Predicate<LeavingVoter> rule) {
        var kept = shard.getLeavingList().stream().filter(rule).toList();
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
        var holders = new HashSet<>(report.getHoldersList()); // Set.copyOf is slow for equal hash codes
        if (!holders.contains(shard.getMaster())) {
            return List.of();
        }
        int wanted = report.getReplicas();
        if (shard.getStrictReplicas() == 0) {
            // The master may have acknowledged writes before it had sentinels, so every replica must catch up first.
            shard.addAllJoining(shard.getReplicasList()).setStrictReplicas(wanted);
        } else if (wanted > 0 && wanted < shard.getStrictReplicas()) {
            shard.setStrictReplicas(wanted);
        }
        retainJoiningReplicas(replica -> !holders.contains(replica));
        var left = removeLeavingVoters(holders);
        if (wanted == 0
                ? holders.containsAll(remainingNodeIds(left))
                : doEnoughVotersHoldWrites(voters(), holders, wanted)) {
            shard.setStrictReplicas(wanted);
        }
        return left;
    }

    /// Makes the leaving voters joining replicas, if the other voters have all acknowledged writes.
    private List<LeavingVoter> removeLeavingVoters(Set<String> holders) {
        var next = voters();
        next.retainAll(new HashSet<>(stayingNodeIds()));
        if (!doEnoughVotersHoldWrites(next, holders, shard.getStrictReplicas())) {
            return List.of();
        }
        var left = List.copyOf(shard.getLeavingList());
        left.forEach(mark -> shard.addJoining(mark.getNodeId()));
        shard.clearLeaving();
        return left;
    }

    /// Whether the invariant holds for writes that the holders have.
    private static boolean doEnoughVotersHoldWrites(Set<String> voters, Set<String> holders, int replicas) {
        return voters.stream().filter(holders::contains).count() >= Math.min(replicas + 1, voters.size());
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
    /// @param before the shard before the change
    void finishShardChange(ShardEntry before) {
        var former = nodeIds(before.toBuilder());
        var joining = new HashSet<>(shard.getJoiningList());
        shard.getReplicasList().stream()
                .filter(id -> !former.contains(id) && joining.add(id))
                .forEach(shard::addJoining);
        Set<String> strictReplicas = shard.getStrictReplicas() > 0 ? new HashSet<>(shard.getReplicasList()) : Set.of();
        retainJoiningReplicas(strictReplicas::contains);
        retainLeavingVoters(mark -> strictReplicas.contains(mark.getNodeId()) && !joining.contains(mark.getNodeId()));
        if (shard.getLeavingList().stream().allMatch(this::staysInShard)) {
            shard.clearLeaving(); // the removal for which they stopped voting was cancelled
        }
        boolean hasChanged = !former.equals(nodeIds(shard))
                || before.getStrictReplicas() != shard.getStrictReplicas()
                || !before.getJoiningList().equals(List.copyOf(shard.getJoiningList()))
                || !before.getLeavingList().equals(shard.getLeavingList());
        if (hasChanged) {
            shard.setVotersVersion(before.getVotersVersion() + 1);
        }
    }

    boolean staysInShard(LeavingVoter mark) {
        return !mark.getNextShardId().isEmpty() && mark.getNextShardId().equals(shard.getId());
    }

    private void retainJoiningReplicas(Predicate<String> rule) {
        var kept = shard.getJoiningList().stream().filter(rule).toList();
        shard.clearJoining().addAllJoining(kept);
    }

    private Set<String> voters() {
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
    private Set<String> remainingNodeIds(List<LeavingVoter> left) {
        var ids = nodeIds(shard);
        left.stream().filter(mark -> !staysInShard(mark)).forEach(mark -> ids.remove(mark.getNodeId()));
        return ids;
    }

    private static Set<String> nodeIds(ShardEntry.Builder shard) {
        var ids = new HashSet<>(shard.getReplicasList());
        ids.add(shard.getMaster());
        return ids;
    }
}
