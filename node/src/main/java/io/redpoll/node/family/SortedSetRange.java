package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.INVALID_LEX_RANGE;
import static io.redpoll.node.error.CommandException.INVALID_SCORE_RANGE;
import static io.redpoll.node.error.CommandException.NOT_AN_INTEGER;

import io.redpoll.node.store.SortedSets;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;

/// The range of members in a call: parsed and checked by [#parse], and converted to ranks by
/// [#resolveRanks(SortedSets)].
final class SortedSetRange {
    /// What the ends of a range are compared with.
    enum By {
        RANK,
        SCORE,
        LEX
    }

    private final By rangeType;

    // The bounds of the range: ranks, scores or names. A name is null if the range is unbounded at that end.
    private long requestedStartRank;
    private long requestedStopRank;
    private double minScore;
    private double maxScore;
    private final Slice minName = new Slice();
    private final Slice maxName = new Slice();
    private boolean isMinExclusive;
    private boolean isMaxExclusive;
    private boolean hasMinName;
    private boolean hasMaxName;
    private boolean hasInvertedInfiniteBound;

    private long fromRank;
    private long toRank;

    private SortedSetRange(By rangeType) {
        this.rangeType = rangeType;
    }

    /// @throws io.redpoll.node.error.CommandException if an end is not valid
    static SortedSetRange parse(By rangeType, Slice min, Slice max) {
        var range = new SortedSetRange(rangeType);
        switch (rangeType) {
            case RANK -> {
                range.requestedStartRank = parseRank(min);
                range.requestedStopRank = parseRank(max);
            }
            case SCORE -> {
                range.isMinExclusive = isExclusive(min);
                range.minScore = parseScoreBound(min, range.isMinExclusive);
                range.isMaxExclusive = isExclusive(max);
                range.maxScore = parseScoreBound(max, range.isMaxExclusive);
            }
            case LEX -> range.parseLexBounds(min, max);
        }
        return range;
    }

    private static long parseRank(Slice text) {
        if (!text.isLong()) {
            throw NOT_AN_INTEGER;
        }
        return text.toLong();
    }

    private static boolean isExclusive(Slice end) {
        return !end.isEmpty() && end.at(0) == '(';
    }

    private static double parseScoreBound(Slice end, boolean isExclusive) {
        int skipped = isExclusive ? 1 : 0;
        double score = Doubles.parseLeniently(end.address() + skipped, end.length() - skipped);
        if (Double.isNaN(score)) {
            throw INVALID_SCORE_RANGE;
        }
        return score;
    }

    private void parseLexBounds(Slice min, Slice max) {
        hasMinName = isMemberNameBound(min);
        hasMaxName = isMemberNameBound(max);
        hasInvertedInfiniteBound = (!hasMinName && min.at(0) == '+') || (!hasMaxName && max.at(0) == '-');
        isMinExclusive = isExclusive(min);
        isMaxExclusive = isExclusive(max);
        if (hasMinName) {
            minName.point(min.address() + 1, min.length() - 1);
        }
        if (hasMaxName) {
            maxName.point(max.address() + 1, max.length() - 1);
        }
    }

    /// Whether an end is a name; otherwise it is `-` or `+`.
    private static boolean isMemberNameBound(Slice end) {
        int first = end.isEmpty() ? 0 : end.at(0);
        if (first == '(' || first == '[') {
            return true;
        }
        if (end.length() == 1 && (first == '-' || first == '+')) {
            return false;
        }
        throw INVALID_LEX_RANGE;
    }

    /// Finds the ranks of the range in the opened set; then [#fromRank()] and [#count()] return them.
    SortedSetRange resolveRanks(SortedSets set) {
        long count = set.count();
        switch (rangeType) {
            case RANK -> {
                fromRank = Math.max(0, requestedStartRank < 0 ? requestedStartRank + count : requestedStartRank);
                toRank = Math.min(count - 1, requestedStopRank < 0 ? requestedStopRank + count : requestedStopRank);
            }
            case SCORE -> {
                fromRank = set.countScoresBelow(minScore, isMinExclusive);
                toRank = set.countScoresBelow(maxScore, !isMaxExclusive) - 1;
            }
            case LEX -> {
                fromRank = hasMinName ? set.countNamesBefore(minName, isMinExclusive) : 0;
                toRank = (hasMaxName ? set.countNamesBefore(maxName, !isMaxExclusive) : count) - 1;
            }
        }
        if (hasInvertedInfiniteBound || count == 0 || toRank < fromRank) {
            fromRank = 0;
            toRank = -1;
        }
        return this;
    }

    /// Applies LIMIT: skips some members of the range, and limits the number of the others.
    ///
    /// @param offset how many members to skip; a negative offset makes the range empty
    /// @param limit the maximum number of members; negative for all
    /// @param fromEnd whether the last member comes first
    void applyLimit(long offset, long limit, boolean fromEnd) {
        if (offset < 0 || offset >= count()) {
            toRank = fromRank - 1;
            return;
        }
        long wanted = limit < 0 ? count() - offset : Math.min(limit, count() - offset);
        if (fromEnd) {
            toRank -= offset;
            fromRank = toRank - wanted + 1;
        } else {
            fromRank += offset;
            toRank = fromRank + wanted - 1;
        }
    }

    /// Converts ranks that count from the end to ranks that count from the start, in a set of `memberCount`
    /// members.
    void reverseRanks(long memberCount) {
        long first = memberCount - 1 - toRank;
        toRank = memberCount - 1 - fromRank;
        fromRank = first;
    }

    long fromRank() {
        return fromRank;
    }

    long toRank() {
        return toRank;
    }

    long count() {
        return toRank - fromRank + 1;
    }
}
