package io.redpoll.sentinel.discovery;

import io.redpoll.sentinel.raft.Peer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Decides whether a sentinel leaves its group for another one that monitors the same master.
///
/// Both sides come to the same result without talking to each other. The group with a cluster map stays; then the
/// group with a leader; then the larger one; then the one with the lowest Raft id. A group counts only by the reply of
/// its leader, because other members may know outdated members.
///
/// @param ownView the view of this sentinel
/// @param reportedViews the views of all sentinels that have answered. If there is no leader, all members have been
///     asked
record GroupChoice(GroupView ownView, List<GroupView> reportedViews) {
    private static final Comparator<GroupView> BY_GROUP_PREFERENCE = Comparator.<GroupView, Boolean>comparing(
                    view -> view.reply().getHasCluster())
            .thenComparingInt(GroupView::memberCount)
            .thenComparing(GroupChoice::lowestId, Comparator.reverseOrder());

    private static String lowestId(GroupView view) {
        return view.peers().stream()
                .map(Peer::id)
                .min(Comparator.naturalOrder())
                .orElse("");
    }

    /// The group to move to; empty to stay.
    ///
    /// @param others the answers of sentinels in other groups that monitor a common master
    /// @param isElectionOverdue whether this sentinel has had no leader for longer than an election takes
    Optional<GroupView> groupToJoin(List<GroupView> others, boolean isElectionOverdue) {
        return others.stream()
                .filter(other -> other.isLeader() && !ownView.reply().getHasCluster())
                .filter(other ->
                        ownView.reply().hasLeader() ? isOutrankedBy(other) : shouldLeaveFor(other, isElectionOverdue))
                .max(BY_GROUP_PREFERENCE);
    }

    /// A leader that has a member in common with this group is a former leader that has not stepped down yet.
    private boolean isOutrankedBy(GroupView other) {
        return BY_GROUP_PREFERENCE.compare(other, ownView) > 0
                && ownView.peers().stream().noneMatch(other::hasMember);
    }

    /// Whether a sentinel without a leader gives up its group. The group may work on the other side of a network
    /// partition. So, as for a failover in Redis, it takes a majority of all sentinels that are known.
    private boolean shouldLeaveFor(GroupView other, boolean isElectionOverdue) {
        var remaining = ownView.peers().stream()
                .filter(member -> reportedViews.stream().anyMatch(answer -> answer.isReportedBy(member))
                        || reportedViews.stream().noneMatch(answer -> answer.isReplacementOf(member)))
                .toList();
        boolean wasRemoved = ownView.peers().stream().anyMatch(other::hasMember);
        if (wasRemoved || 2 * remaining.size() <= ownView.memberCount()) {
            return true;
        }
        long running = remaining.stream()
                .filter(member -> ownView.isReportedBy(member)
                        || reportedViews.stream().anyMatch(answer -> answer.isReportedBy(member)))
                .count();
        return isElectionOverdue && 2 * (other.memberCount() + running) > other.memberCount() + remaining.size();
    }
}
