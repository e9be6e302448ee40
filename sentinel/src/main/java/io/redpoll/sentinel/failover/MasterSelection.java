package io.redpoll.sentinel.failover;

import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/// Chooses the new master among the nodes that have promised the new epoch.
///
/// It chooses the node with the longest journal, compared by (epoch, offset): a longer journal of an older epoch
/// holds records that the newer epoch never had. If several are equal: the present master, so that a restart of
/// all nodes changes no master; then the lowest `replica-priority`; then the lowest id, so that the choice does
/// not depend on who answered first.
///
/// A replica with priority 0 does not replace a master that is down, even if that leaves the shard without one. It
/// wins only if the master is back without its data, and no other node has all of it.
///
/// A node that has not caught up cannot win, because it may be empty or have only a part of a snapshot. There are
/// three exceptions. A node that has started from an old or edited file, or is shutting down, is chosen if it has more
/// than all nodes that have caught up. In the first election of a new shard no node has data, and the master in the
/// map is chosen. And if all nodes of the shard have promised but none has caught up, there is no better node to wait
/// for: all were restarted without a journal on disk, or a file was edited. Then the node with the most data is
/// chosen. An empty one is chosen only if all are empty, or if its file is known to be newer.
public final class MasterSelection {
    static final Comparator<Position> BY_POSITION =
            Comparator.comparingLong(Position::getEpoch).thenComparingLong(Position::getOffset);

    private MasterSelection() {}

    /// The facts about a shard that an election needs.
    ///
    /// @param nodes the number of voters
    /// @param votesNeeded how many nodes must answer, so that every acknowledged write is on at least one of them
    /// @param masterId the id of the master in the map
    /// @param hadMaster whether the shard has ever had a master
    /// @param excludesPriorityZero whether replicas with priority 0 are left out; false in strict mode, see
    ///     [ReplicaPriority]
    public record Electorate(
            int nodes, int votesNeeded, String masterId, boolean hadMaster, boolean excludesPriorityZero) {
        private boolean isEligible(PromiseReply reply) {
            return !excludesPriorityZero || ReplicaPriority.of(reply) > 0 || isMaster(reply);
        }

        private boolean isMaster(PromiseReply reply) {
            return reply.getNodeId().equals(masterId);
        }
    }

    /// Whether enough nodes have promised, so that every acknowledged write is on one of them. A node that has not
    /// caught up may have lost writes, so it does not count unless all nodes have answered.
    ///
    /// @param replies of voters only
    public static boolean isQuorum(Collection<PromiseReply> replies, Electorate electorate) {
        var granted = replies.stream().filter(PromiseReply::getGranted).toList();
        return !electorate.hadMaster
                || granted.size() == electorate.nodes
                || granted.stream().filter(PromiseReply::getCaughtUp).count() >= electorate.votesNeeded;
    }

    private static Position positionOfData(PromiseReply reply) {
        return reply.hasFilePosition() ? reply.getFilePosition() : reply.getPosition();
    }

    /// The reply of the chosen node; empty if none of them can be the master.
    public static Optional<PromiseReply> chooseNewMaster(Collection<PromiseReply> replies, Electorate electorate) {
        var granted = replies.stream().filter(PromiseReply::getGranted).toList();
        var candidatePreference = Comparator.comparing(MasterSelection::positionOfData, BY_POSITION)
                .thenComparing(electorate::isMaster)
                .thenComparingInt(reply -> ReplicaPriority.preferenceRank(ReplicaPriority.of(reply)))
                .thenComparing(PromiseReply::getNodeId, Comparator.reverseOrder());
        var caughtUpPromises =
                granted.stream().filter(PromiseReply::getCaughtUp).toList();
        if (!caughtUpPromises.isEmpty()) {
            var highestCaughtUpPosition = caughtUpPromises.stream()
                    .map(MasterSelection::positionOfData)
                    .max(BY_POSITION)
                    .orElseThrow();
            var bestCandidate = granted.stream()
                    .filter(reply -> reply.getCaughtUp()
                            || BY_POSITION.compare(reply.getFilePosition(), highestCaughtUpPosition) > 0)
                    .filter(electorate::isEligible)
                    .max(candidatePreference);
            boolean hasMasterPromised = granted.stream().anyMatch(electorate::isMaster);
            return bestCandidate.isEmpty() && hasMasterPromised
                    ? caughtUpPromises.stream().max(candidatePreference)
                    : bestCandidate;
        }
        if (!electorate.hadMaster) {
            return granted.stream().filter(electorate::isMaster).findFirst();
        }
        if (granted.size() < electorate.nodes) {
            return Optional.empty();
        }
        boolean arePositionsKnown = granted.stream().allMatch(reply -> reply.getKeys() == 0 || reply.hasFilePosition());
        Predicate<PromiseReply> hasData =
                reply -> reply.getKeys() > 0 || (arePositionsKnown && reply.hasFilePosition());
        return granted.stream().max(Comparator.comparing(hasData::test).thenComparing(candidatePreference));
    }
}
