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
    private final Slice minLexBound = new Slice();
    private final Slice maxLexBound = new Slice();
    private boolean isMinExclusive;
    private boolean isMaxExclusive;
    private boolean hasMinLexBound;
    private boolean hasMaxLexBound;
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

    private static boolean isExclusive(Slice bound) {
        return !bound.isEmpty() && bound.at(0) == '(';
    }

    private static double parseScoreBound(Slice bound, boolean isExclusive) {
        int prefixLength = isExclusive ? 1 : 0;
        double score = Doubles.parseLeniently(bound.address() + prefixLength, bound.length() - prefixLength);
        if (Double.isNaN(score)) {
            throw INVALID_SCORE_RANGE;
        }
        return score;
    }

    private void parseLexBounds(Slice min, Slice max) {
        hasMinLexBound = isMemberNameBound(min);
        hasMaxLexBound = isMemberNameBound(max);
        hasInvertedInfiniteBound = (!hasMinLexBound && min.at(0) == '+') || (!hasMaxLexBound && max.at(0) == '-');
        isMinExclusive = isExclusive(min);
        isMaxExclusive = isExclusive(max);
        if (hasMinLexBound) {
            minLexBound.point(min.address() + 1, min.length() - 1);
        }
        if (hasMaxLexBound) {
            maxLexBound.point(max.address() + 1, max.length() - 1);
        }
    }

    /// Whether an end is a name; otherwise it is `-` or `+`.
    private static boolean isMemberNameBound(Slice bound) {
        int firstByte = bound.isEmpty() ? 0 : bound.at(0);
        if (firstByte == '(' || firstByte == '[') {
            return true;
        }
        if (bound.length() == 1 && (firstByte == '-' || firstByte == '+')) {
            return false;
        }
        throw INVALID_LEX_RANGE;
    }

    /// Finds the ranks of the range in the opened set; then [#fromRank()] and [#count()] return them.
    SortedSetRange resolveRanks(SortedSets set) {
        long memberCount = set.count();
        switch (rangeType) {
            case RANK -> {
                fromRank = Math.max(0, requestedStartRank < 0 ? requestedStartRank + memberCount : requestedStartRank);
                toRank = Math.min(
                        memberCount - 1, requestedStopRank < 0 ? requestedStopRank + memberCount : requestedStopRank);
            }
            case SCORE -> {
                fromRank = set.countScoresBelow(minScore, isMinExclusive);
                toRank = set.countScoresBelow(maxScore, !isMaxExclusive) - 1;
            }
            case LEX -> {
                fromRank = hasMinLexBound ? set.countNamesBefore(minLexBound, isMinExclusive) : 0;
                toRank = (hasMaxLexBound ? set.countNamesBefore(maxLexBound, !isMaxExclusive) : memberCount) - 1;
            }
        }
        if (hasInvertedInfiniteBound || memberCount == 0 || toRank < fromRank) {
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
        long limitedCount = limit < 0 ? count() - offset : Math.min(limit, count() - offset);
        if (fromEnd) {
            toRank -= offset;
            fromRank = toRank - limitedCount + 1;
        } else {
            fromRank += offset;
            toRank = fromRank + limitedCount - 1;
        }
    }

    /// Converts ranks that count from the end to ranks that count from the start, in a set of `memberCount`
    /// members.
    void reverseRanks(long memberCount) {
        long reversedFromRank = memberCount - 1 - toRank;
        toRank = memberCount - 1 - fromRank;
        fromRank = reversedFromRank;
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
