package io.redpoll.node.conversion;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;

/// Chooses the founder: the one node that builds the cluster map and starts the first sentinel.
///
/// The running node with the lowest id votes for itself, the others follow, and it founds the cluster with a majority.
/// If several nodes vote for themselves, all but the lowest give up, and never vote for themselves again. Any other
/// node changes its vote only after it has seen its candidate give up. Votes are on disk before others see them. So two
/// founders would need two majorities without a common node.
///
/// Masters with slots count twice, so that they do not need their replicas. Other nodes that had failed do not count.
final class FounderVote {
    private final MergedFiles files;
    private final ClusterLayout layout;
    private final Map<String, String> votes;

    /// @param votes for each node that answers, including this one, the id that it has voted for; empty for none
    FounderVote(MergedFiles files, Map<String, String> votes) {
        this.files = files;
        this.layout = new ClusterLayout(files);
        this.votes = votes;
    }

    /// The vote that a node has next; empty for none.
    ///
    /// @param mayStand whether the node has waited long enough for the others to become a candidate
    String nextVoteOf(String id, boolean mayStand) {
        var vote = votes.getOrDefault(id, "");
        var lowestCandidate = votes.keySet().stream().filter(this::isCandidate).min(Comparator.naturalOrder());
        if (vote.isEmpty()) {
            return lowestCandidate.orElse(mayStand && id.equals(Collections.min(votes.keySet())) ? id : "");
        }
        boolean hasCandidateGivenUp = !votes.getOrDefault(vote, "").isEmpty() && !isCandidate(vote);
        return vote.equals(id) || hasCandidateGivenUp ? lowestCandidate.orElse(vote) : vote;
    }

    private boolean isCandidate(String id) {
        return id.equals(votes.get(id));
    }

    boolean isElected(String id) {
        return isCandidate(id)
                && isMajority(votes.keySet().stream()
                        .filter(voter -> id.equals(votes.get(voter)))
                        .toList());
    }

    /// Whether enough nodes answer to elect a founder.
    boolean hasQuorum() {
        return isMajority(votes.keySet());
    }

    private boolean isMajority(Collection<String> ids) {
        return 2 * weightOf(ids) > weightOf(files.nodeIds());
    }

    private int weightOf(Collection<String> ids) {
        return ids.stream()
                .mapToInt(id -> layout.hasSlots(id) ? 2 : files.isFailed(id) ? 0 : 1)
                .sum();
    }
}
