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
            .thenComparing(GroupChoice::lowestMemberId, Comparator.reverseOrder());

    private static String lowestMemberId(GroupView view) {
        return view.members().stream()
                .map(Peer::id)
                .min(Comparator.naturalOrder())
                .orElse("");
    }

    /// The group to move to; empty to stay.
    ///
    /// @param otherGroups the answers of sentinels in other groups that monitor a common master
    /// @param isElectionOverdue whether this sentinel has had no leader for longer than an election takes
    Optional<GroupView> groupToJoin(List<GroupView> otherGroups, boolean isElectionOverdue) {
        return otherGroups.stream()
                .filter(other -> other.isReportedByLeader() && !ownView.reply().getHasCluster())
                .filter(other ->
                        ownView.reply().hasLeader() ? isOutrankedBy(other) : shouldLeaveFor(other, isElectionOverdue))
                .max(BY_GROUP_PREFERENCE);
    }

    /// A leader that has a member in common with this group is a former leader that has not stepped down yet.
    private boolean isOutrankedBy(GroupView otherGroup) {
        return BY_GROUP_PREFERENCE.compare(otherGroup, ownView) > 0
                && ownView.members().stream().noneMatch(otherGroup::hasMember);
    }

    /// Whether a sentinel without a leader gives up its group. The group may work on the other side of a network
    /// partition. So, as for a failover in Redis, it takes a majority of all sentinels that are known.
    private boolean shouldLeaveFor(GroupView otherGroup, boolean isElectionOverdue) {
        var unreplacedMembers = ownView.members().stream()
                .filter(member -> reportedViews.stream().anyMatch(answer -> answer.isReportedBy(member))
                        || reportedViews.stream().noneMatch(answer -> answer.isReplacementOf(member)))
                .toList();
        boolean hasSharedMember = ownView.members().stream().anyMatch(otherGroup::hasMember);
        if (hasSharedMember || 2 * unreplacedMembers.size() <= ownView.memberCount()) {
            return true;
        }
        long respondingMemberCount = unreplacedMembers.stream()
                .filter(member -> ownView.isReportedBy(member)
                        || reportedViews.stream().anyMatch(answer -> answer.isReportedBy(member)))
                .count();
        return isElectionOverdue
                && 2 * (otherGroup.memberCount() + respondingMemberCount)
                        > otherGroup.memberCount() + unreplacedMembers.size();
    }
}
