package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.GT_LT_NX_CONFLICT;
import static io.redpoll.node.error.CommandException.INCR_NEEDS_SINGLE_PAIR;
import static io.redpoll.node.error.CommandException.NX_XX_CONFLICT;
import static io.redpoll.node.error.CommandException.RESULTING_SCORE_IS_NAN;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.platform.bytes.Slice;

/// Sorted sets: members in the order of their scores. Commands that add, count, remove and look up members.
public final class SortedSetCommands implements Family {
    // The options of ZADD, as bits of one number.
    private static final int FLAG_NX = 1;
    private static final int FLAG_XX = 1 << 1;
    private static final int FLAG_GT = 1 << 2;
    private static final int FLAG_LT = 1 << 3;
    private static final int FLAG_CH = 1 << 4;
    private static final int FLAG_INCR = 1 << 5;

    @Override
    public Group group() {
        return Group.SORTED_SET;
    }

    final Command zadd = writes(
                    "zadd key [NX|XX] [GT|LT] [CH] [INCR] <score:double member> [score:double member ...]", GROWS, FAST)
            .does("Adds members to a sorted set, or changes their scores.")
            .since("1.2.0", "O(log(N)) for each member, where N is the number of members of the sorted set")
            .by(this::zadd);

    /// Replies with the number of new members; with CH, of members that are new or have another score. With INCR, the
    /// new score, or nil if a condition did not hold.
    void zadd(Call call) {
        int flags = 0;
        int firstScoreIndex = 2;
        for (int flag = parseZaddFlag(call, firstScoreIndex); flag != 0; flag = parseZaddFlag(call, firstScoreIndex)) {
            flags |= flag;
            firstScoreIndex++;
        }
        int pairArgumentCount = call.count() - firstScoreIndex;
        if (pairArgumentCount <= 0 || pairArgumentCount % 2 != 0) {
            throw SYNTAX;
        }
        checkZaddFlags(flags, pairArgumentCount);
        if ((flags & FLAG_INCR) != 0) {
            incrementScore(call, flags, Score.parseAt(call, firstScoreIndex), call.at(firstScoreIndex + 1));
            return;
        }
        for (int i = firstScoreIndex; i < call.count(); i += 2) {
            Score.parseAt(call, i);
        }
        addMembers(call, flags, firstScoreIndex);
    }

    private static int parseZaddFlag(Call call, int index) {
        if (index >= call.count()) {
            return 0;
        }
        var word = call.at(index);
        if (word.is("NX")) {
            return FLAG_NX;
        } else if (word.is("XX")) {
            return FLAG_XX;
        } else if (word.is("GT")) {
            return FLAG_GT;
        } else if (word.is("LT")) {
            return FLAG_LT;
        } else if (word.is("CH")) {
            return FLAG_CH;
        }
        return word.is("INCR") ? FLAG_INCR : 0;
    }

    private static void checkZaddFlags(int flags, int argumentCount) {
        if ((flags & FLAG_NX) != 0 && (flags & FLAG_XX) != 0) {
            throw NX_XX_CONFLICT;
        }
        if (Integer.bitCount(flags & (FLAG_GT | FLAG_LT | FLAG_NX)) > 1) {
            throw GT_LT_NX_CONFLICT;
        }
        if ((flags & FLAG_INCR) != 0 && argumentCount > 2) {
            throw INCR_NEEDS_SINGLE_PAIR;
        }
    }

    private static void addMembers(Call call, int flags, int firstScoreIndex) {
        var sortedSet = call.sortedSets();
        sortedSet.openForWrite(call.at(1));
        int addedCount = 0;
        int updatedCount = 0;
        for (int i = firstScoreIndex; i < call.count(); i += 2) {
            double score = Score.parseAt(call, i);
            var member = call.at(i + 1);
            double before = sortedSet.score(member);
            if (!allows(flags, before, score)) {
                continue;
            }
            if (Double.isNaN(before)) {
                addedCount++;
                sortedSet.put(member, score);
            } else if (score != before) {
                updatedCount++;
                sortedSet.put(member, score);
            }
        }
        sortedSet.finishChanges(Event.ZADD);
        call.reply().integer((flags & FLAG_CH) != 0 ? addedCount + updatedCount : addedCount);
    }

    /// Whether the conditions allow a change of a score. The old score is NaN if there is no such member.
    private static boolean allows(int flags, double before, double after) {
        if (Double.isNaN(before)) {
            return (flags & FLAG_XX) == 0;
        }
        return (flags & FLAG_NX) == 0
                && !((flags & FLAG_GT) != 0 && after <= before)
                && !((flags & FLAG_LT) != 0 && after >= before);
    }

    private static void incrementScore(Call call, int flags, double by, Slice member) {
        var sortedSet = call.sortedSets();
        sortedSet.openForWrite(call.at(1));
        double before = sortedSet.score(member);
        double after = Double.isNaN(before) ? by : before + by;
        if (Double.isNaN(after)) {
            throw RESULTING_SCORE_IS_NAN;
        }
        if (!allows(flags, before, after)) {
            call.reply().nil();
            return;
        }
        if (after != before) {
            sortedSet.put(member, after);
        }
        sortedSet.finishChanges(Event.ZINCR);
        call.reply().real(after);
    }

    final Command zincrby = writes("zincrby key increment:integer member", GROWS, FAST)
            .does("Increases the score of a member; a missing member counts as 0.")
            .since("1.2.0", "O(log(N)) where N is the number of members of the sorted set")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::zincrby);

    /// Replies with the new score.
    void zincrby(Call call) {
        incrementScore(call, FLAG_INCR, Score.parseAt(call, 2), call.at(3));
    }

    final Command zrem = writes("zrem key member [member ...]", FAST)
            .does("Removes members of a sorted set.")
            .since("1.2.0", "O(M*log(N)) where M is the number of members to remove and N that of all members")
            .keyAccess(KeyAccess.DELETES)
            .by(this::zrem);

    /// Replies with the number of members that were removed.
    void zrem(Call call) {
        var sortedSet = call.sortedSets();
        sortedSet.openForWrite(call.at(1));
        int removedCount = 0;
        for (int i = 2; i < call.count(); i++) {
            if (sortedSet.remove(call.at(i))) {
                removedCount++;
            }
        }
        sortedSet.finishChanges(Event.ZREM);
        call.reply().integer(removedCount);
    }

    final Command zcard = reads("zcard key", FAST)
            .does("Returns the number of members of a sorted set.")
            .since("1.2.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::zcard);

    /// Replies with the number, 0 if there is no key.
    void zcard(Call call) {
        var sortedSet = call.sortedSets();
        sortedSet.open(call.at(1));
        call.reply().integer(sortedSet.count());
    }

    final Command zscore = reads("zscore key member", FAST)
            .does("Returns the score of a member.")
            .since("1.2.0", "O(1)")
            .by(this::zscore);

    /// Replies with the score, or nil if there is no such member or no key.
    void zscore(Call call) {
        var sortedSet = call.sortedSets();
        sortedSet.open(call.at(1));
        replyScore(call, sortedSet.score(call.at(2)));
    }

    private static void replyScore(Call call, double score) {
        if (Double.isNaN(score)) {
            call.reply().nil();
        } else {
            call.reply().real(score);
        }
    }

    final Command zmscore = reads("zmscore key member [member ...]", FAST)
            .does("Returns the scores of several members.")
            .since("6.2.0", "O(N) where N is the number of members asked for")
            .by(this::zmscore);

    /// Replies with an array: for each member its score or nil.
    void zmscore(Call call) {
        var sortedSet = call.sortedSets();
        sortedSet.open(call.at(1));
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            replyScore(call, sortedSet.score(call.at(i)));
        }
    }

    final Command zrank = reads("zrank key member [WITHSCORE]", FAST)
            .does("Returns the rank of a member, by ascending score.")
            .since("2.0.0", "O(log(N)) where N is the number of members")
            .by(this::zrank);

    /// Replies with the rank from 0, with WITHSCORE an array of rank and score; nil if there is no such member.
    void zrank(Call call) {
        replyRank(call, false);
    }

    final Command zrevrank = reads("zrevrank key member [WITHSCORE]", FAST)
            .does("Returns the rank of a member, by descending score.")
            .since("2.0.0", "O(log(N)) where N is the number of members")
            .by(this::zrevrank);

    /// Like [#zrank(Call)], counted from the greatest score.
    void zrevrank(Call call) {
        replyRank(call, true);
    }

    private static void replyRank(Call call, boolean fromEnd) {
        boolean withScore = call.count() > 3;
        if (call.count() > 4) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        if (withScore && !call.at(3).is("WITHSCORE")) {
            throw SYNTAX;
        }
        var sortedSet = call.sortedSets();
        sortedSet.open(call.at(1));
        long rank = sortedSet.rank(call.at(2));
        if (rank < 0) {
            if (withScore) {
                call.reply().nilArray();
            } else {
                call.reply().nil();
            }
            return;
        }
        if (withScore) {
            call.reply().array(2);
        }
        call.reply().integer(fromEnd ? sortedSet.count() - 1 - rank : rank);
        if (withScore) {
            call.reply().real(sortedSet.score(call.at(2)));
        }
    }

    final Command zscan = reads("zscan key cursor [MATCH pattern] [COUNT count:integer] [NOSCORES]")
            .does("Iterates over the members and scores of a sorted set.")
            .since("2.8.0", "O(1) for each call, O(N) for all members")
            .tips("nondeterministic_output")
            .by(this::zscan);

    /// Replies with the next cursor, 0 at the end, and a flat array of members and scores; with NOSCORES of members
    /// alone.
    void zscan(Call call) {
        var sortedSet = call.sortedSets();
        ScanOptions.parseCursor(call.at(2));
        if (!sortedSet.open(call.at(1))) {
            ElementsReply.replyEmpty(call);
            return;
        }
        var withScores = new boolean[] {true};
        var options = ScanOptions.parse(call, 2, option -> {
            boolean isNoScores = option.is("NOSCORES");
            withScores[0] &= !isNoScores;
            return isNoScores;
        });
        var reply = new ElementsReply(call, options);
        reply.finishWithCursor(sortedSet.scan(options.cursor(), options.count(), (member, score) -> {
            if (withScores[0]) {
                reply.addIfMatches(member, score);
            } else {
                reply.addIfMatches(member);
            }
        }));
    }
}
