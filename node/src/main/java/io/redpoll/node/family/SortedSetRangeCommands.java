package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.LIMIT_NEEDS_BYSCORE_OR_BYLEX;
import static io.redpoll.node.error.CommandException.SYNTAX;
import static io.redpoll.node.error.CommandException.WITHSCORES_WITH_BYLEX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.family.SortedSetRange.By;
import io.redpoll.node.store.Event;
import org.jspecify.annotations.Nullable;

/// Ranges of sorted sets by rank, by score and, if all scores are equal, by name: commands that return, count, store
/// and remove them.
public final class SortedSetRangeCommands implements Family {
    private static final String RANGE_COMPLEXITY =
            "O(log(N)+M) where N is the number of members and M that of those in the range";

    private static final int STEPS_PER_STORED_MEMBER = 10;

    @Override
    public Group group() {
        return Group.SORTED_SET;
    }

    /// The arguments of one of the many commands that return a range.
    private static final class RangeOptions {
        By rangeType;
        boolean isReversed;
        boolean withScores;
        long limitOffset;
        long limitCount = -1;
        boolean isLimited;

        RangeOptions(By rangeType, boolean isReversed) {
            this.rangeType = rangeType;
            this.isReversed = isReversed;
        }

        /// Reads the options from an index on.
        ///
        /// @param allowsByAndRev whether BYSCORE, BYLEX and REV are allowed
        static RangeOptions parse(
                Call call, int index, RangeOptions rangeOptions, boolean allowsByAndRev, boolean allowsWithScores) {
            var options = call.optionsFrom(index);
            while (options.next()) {
                if (allowsWithScores && options.is("WITHSCORES")) {
                    rangeOptions.withScores = true;
                } else if (options.is("LIMIT") && options.hasArgumentsLeft(2)) {
                    rangeOptions.limitOffset = options.nextLong();
                    rangeOptions.limitCount = options.nextLong();
                    rangeOptions.isLimited = true;
                } else if (allowsByAndRev && options.is("REV")) {
                    rangeOptions.isReversed = true;
                } else if (allowsByAndRev && options.is("BYLEX")) {
                    rangeOptions.rangeType = By.LEX;
                } else if (allowsByAndRev && options.is("BYSCORE")) {
                    rangeOptions.rangeType = By.SCORE;
                } else {
                    throw SYNTAX;
                }
            }
            if (rangeOptions.rangeType == By.RANK && rangeOptions.limitCount != -1) {
                throw LIMIT_NEEDS_BYSCORE_OR_BYLEX;
            }
            rangeOptions.isLimited &= rangeOptions.rangeType != By.RANK;
            if (rangeOptions.withScores && rangeOptions.rangeType == By.LEX) {
                throw WITHSCORES_WITH_BYLEX;
            }
            return rangeOptions;
        }

        /// The range whose ends are the arguments at an index and after it.
        SortedSetRange parseRangeAt(Call call, int index) {
            boolean isMaxBeforeMin = isReversed && rangeType != By.RANK;
            return SortedSetRange.parse(
                    rangeType,
                    call.at(isMaxBeforeMin ? index + 1 : index),
                    call.at(isMaxBeforeMin ? index : index + 1));
        }

        /// Finds the range in the opened set and applies the limit.
        void resolveAndLimit(Call call, SortedSetRange range) {
            var set = call.sortedSets();
            range.resolveRanks(set);
            if (rangeType == By.RANK && isReversed) {
                range.reverseRanks(set.count());
            } else if (isLimited) {
                range.applyLimit(limitOffset, limitCount, isReversed);
            }
        }
    }

    private static void replyRange(Call call, @Nullable RangeOptions presetOptions) {
        boolean allowsByAndRev = presetOptions == null;
        var rangeOptions = RangeOptions.parse(
                call,
                4,
                presetOptions == null ? new RangeOptions(By.RANK, false) : presetOptions,
                allowsByAndRev,
                true);
        var range = rangeOptions.parseRangeAt(call, 2);
        var set = call.sortedSets();
        set.open(call.at(1));
        rangeOptions.resolveAndLimit(call, range);
        call.expectWork(range.count());
        Score.beginMembersReply(call, range.count(), rangeOptions.withScores);
        set.beginIteration(rangeOptions.isReversed ? range.toRank() : range.fromRank(), rangeOptions.isReversed);
        for (long remainingCount = range.count(); remainingCount > 0 && set.next(); remainingCount--) {
            Score.replyCurrentMember(call, set, rangeOptions.withScores);
        }
    }

    final Command zrange = reads(
                    "zrange key start:string stop:string [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]")
            .does("Returns the members of a range of ranks, scores or names.")
            .since("1.2.0", RANGE_COMPLEXITY)
            .by(this::zrange);

    /// Replies with an array of members, with WITHSCORES also their scores; empty if there are none.
    void zrange(Call call) {
        replyRange(call, null);
    }

    final Command zrevrange = reads("zrevrange key start stop [WITHSCORES]")
            .does("Returns the members of a range of ranks, by descending score.")
            .since("1.2.0", RANGE_COMPLEXITY)
            .by(this::zrevrange);

    /// Like [#zrange(Call)], the greatest score first.
    void zrevrange(Call call) {
        replyRange(call, new RangeOptions(By.RANK, true));
    }

    final Command zrangebyscore = reads("zrangebyscore key min:double max:double [WITHSCORES] [LIMIT offset count]")
            .does("Returns the members of a range of scores.")
            .since("1.0.5", RANGE_COMPLEXITY)
            .by(this::zrangebyscore);

    /// Like [#zrange(Call)].
    void zrangebyscore(Call call) {
        replyRange(call, new RangeOptions(By.SCORE, false));
    }

    final Command zrevrangebyscore = reads(
                    "zrevrangebyscore key max:double min:double [WITHSCORES] [LIMIT offset count]")
            .does("Returns the members of a range of scores, in descending order.")
            .since("2.2.0", RANGE_COMPLEXITY)
            .by(this::zrevrangebyscore);

    /// Like [#zrange(Call)], the greatest score first.
    void zrevrangebyscore(Call call) {
        replyRange(call, new RangeOptions(By.SCORE, true));
    }

    final Command zrangebylex = reads("zrangebylex key min max [LIMIT offset count]")
            .does("Returns the members of a range of names, if all scores are equal.")
            .since("2.8.9", RANGE_COMPLEXITY)
            .by(this::zrangebylex);

    /// Replies with an array of members; empty if there are none.
    void zrangebylex(Call call) {
        replyRange(call, new RangeOptions(By.LEX, false));
    }

    final Command zrevrangebylex = reads("zrevrangebylex key max min [LIMIT offset count]")
            .does("Returns the members of a range of names in descending order, if all scores are equal.")
            .since("2.8.9", RANGE_COMPLEXITY)
            .by(this::zrevrangebylex);

    /// Like [#zrangebylex(Call)].
    void zrevrangebylex(Call call) {
        replyRange(call, new RangeOptions(By.LEX, true));
    }

    final Command zrangestore = writes(
                    "zrangestore dst:key src:key min max [BYSCORE|BYLEX] [REV] [LIMIT offset count]", GROWS)
            .does("Stores the members of a range at another key.")
            .since("6.2.0", "O(log(N)+M*log(M)) where N is the number of members and M that of those in the range")
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::zrangestore);

    /// Replies with how many members were stored; if there are none, the destination is deleted.
    void zrangestore(Call call) {
        var rangeOptions = RangeOptions.parse(call, 5, new RangeOptions(By.RANK, false), true, false);
        var range = rangeOptions.parseRangeAt(call, 3);
        var set = call.sortedSets();
        set.openForWrite(call.at(2));
        rangeOptions.resolveAndLimit(call, range);
        call.expectWork(STEPS_PER_STORED_MEMBER * range.count());
        journalLexRangeAsRanksIfNeeded(call, "ZRANGESTORE", 2, rangeOptions.rangeType, range);
        try (var result = set.beginResult()) {
            set.beginIteration(range.fromRank(), false);
            long copiedBytes = 0;
            for (long remainingCount = range.count(); remainingCount > 0 && set.next(); remainingCount--) {
                copiedBytes += set.member().length();
                call.expectBytesCopied(copiedBytes);
                result.put(set.member(), set.score());
            }
            result.sort();
            call.reply().integer(result.storeAt(call.at(1), Event.ZRANGESTORE));
        }
    }

    final Command zcount = reads("zcount key min:double max:double", FAST)
            .does("Counts the members of a range of scores.")
            .since("2.0.0", "O(log(N)) where N is the number of members")
            .by(this::zcount);

    /// Replies with the number, 0 if there is no key.
    void zcount(Call call) {
        replyRangeCount(call, By.SCORE);
    }

    final Command zlexcount = reads("zlexcount key min max", FAST)
            .does("Counts the members of a range of names, if all scores are equal.")
            .since("2.8.9", "O(log(N)) where N is the number of members")
            .by(this::zlexcount);

    /// Replies with the number, 0 if there is no key.
    void zlexcount(Call call) {
        replyRangeCount(call, By.LEX);
    }

    private static void replyRangeCount(Call call, By rangeType) {
        var range = SortedSetRange.parse(rangeType, call.at(2), call.at(3));
        var set = call.sortedSets();
        set.open(call.at(1));
        call.reply().integer(range.resolveRanks(set).count());
    }

    final Command zremrangebyrank = writes("zremrangebyrank key start stop")
            .does("Removes the members of a range of ranks.")
            .since("2.0.0", RANGE_COMPLEXITY)
            .keyAccess(KeyAccess.DELETES)
            .by(this::zremrangebyrank);

    /// Replies with how many members were removed.
    void zremrangebyrank(Call call) {
        removeRange(call, By.RANK, Event.ZREMRANGEBYRANK);
    }

    final Command zremrangebyscore = writes("zremrangebyscore key min:double max:double")
            .does("Removes the members of a range of scores.")
            .since("1.2.0", RANGE_COMPLEXITY)
            .keyAccess(KeyAccess.DELETES)
            .by(this::zremrangebyscore);

    /// Replies with how many members were removed.
    void zremrangebyscore(Call call) {
        removeRange(call, By.SCORE, Event.ZREMRANGEBYSCORE);
    }

    final Command zremrangebylex = writes("zremrangebylex key min max")
            .does("Removes the members of a range of names, if all scores are equal.")
            .since("2.8.9", RANGE_COMPLEXITY)
            .keyAccess(KeyAccess.DELETES)
            .by(this::zremrangebylex);

    /// Replies with how many members were removed.
    void zremrangebylex(Call call) {
        removeRange(call, By.LEX, Event.ZREMRANGEBYLEX);
    }

    private static void removeRange(Call call, By rangeType, Event event) {
        var range = SortedSetRange.parse(rangeType, call.at(2), call.at(3));
        var set = call.sortedSets();
        set.openForWrite(call.at(1));
        range.resolveRanks(set);
        call.expectWork(range.count());
        journalLexRangeAsRanksIfNeeded(call, "ZREMRANGEBYRANK", 1, rangeType, range);
        set.removeRange(range.fromRank(), range.count());
        set.finishChanges(event);
        call.reply().integer(range.count());
    }

    /// Journals a range of names as ranks if the scores of the opened set differ. The range then depends on the
    /// encoding, which may be another one on a replica or after a restart.
    private static void journalLexRangeAsRanksIfNeeded(
            Call call, String command, int keyCount, By rangeType, SortedSetRange range) {
        var set = call.sortedSets();
        set.beginIteration(0, false);
        if (rangeType != By.LEX || !set.next() || set.countScoresBelow(set.score(), true) == set.count()) {
            return;
        }
        var journalRecord = call.journalAs(keyCount + 3);
        journalRecord.bulk(command);
        for (int i = 1; i <= keyCount; i++) {
            journalRecord.bulk(call.at(i));
        }
        journalRecord.bulk(range.count() == 0 ? set.count() : range.fromRank());
        journalRecord.bulk(range.toRank());
    }
}
