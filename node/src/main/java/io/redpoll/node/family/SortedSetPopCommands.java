package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.error.CommandException.COUNT_NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.NUMKEYS_NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.SortedSets;
import io.redpoll.platform.bytes.Slice;
import java.util.concurrent.ThreadLocalRandom;

/// Commands that remove members from either end of a sorted set, and ZRANDMEMBER.
public final class SortedSetPopCommands implements Family {
    /// If more than one in this many members is wanted, iterating over all members is faster than looking up
    /// each wanted one.
    private static final int TOTAL_TO_WANTED_RATIO_MIN = 16;

    /// The cost of replying and removing one member, in steps.
    private static final int STEPS_PER_POPPED_MEMBER = 3;

    @Override
    public Group group() {
        return Group.SORTED_SET;
    }

    final Command zpopmin = writes("zpopmin key [count]", FAST)
            .does("Removes and returns the members with the smallest scores.")
            .since("5.0.0", "O(log(N)*M) where N is the number of members and M that of those removed")
            .keyAccess(KeyAccess.TAKES)
            .by(this::zpopmin);

    /// Replies with an array of members and scores, in pairs if there is a count and the protocol is RESP3; empty if
    /// there is no key.
    void zpopmin(Call call) {
        pop(call, false);
    }

    final Command zpopmax = writes("zpopmax key [count]", FAST)
            .does("Removes and returns the members with the greatest scores.")
            .since("5.0.0", "O(log(N)*M) where N is the number of members and M that of those removed")
            .keyAccess(KeyAccess.TAKES)
            .by(this::zpopmax);

    /// Like [#zpopmin(Call)].
    void zpopmax(Call call) {
        pop(call, true);
    }

    private static void pop(Call call, boolean popsMax) {
        if (call.count() > 3) {
            throw SYNTAX;
        }
        boolean isCounted = call.count() == 3;
        long count = !isCounted ? 1 : call.at(2).isLong() ? call.at(2).toLong() : -1;
        if (count < 0) {
            throw NOT_POSITIVE;
        }
        var set = call.sortedSets();
        set.openForWrite(call.at(1));
        int popCount = (int) Math.min(count, set.count());
        expectPopWorkAndReplySize(call, set, popCount, popsMax);
        boolean repliesInPairs = isCounted && call.reply().protocol() == 3;
        call.reply().array(repliesInPairs ? popCount : 2 * popCount);
        popAndReply(call, set, popCount, popsMax, repliesInPairs);
    }

    static void expectPopWorkAndReplySize(Call call, SortedSets set, int popCount, boolean popsMax) {
        call.expectWork((long) STEPS_PER_POPPED_MEMBER * popCount);
        set.beginIteration(popsMax ? set.count() - 1 : 0, popsMax);
        long replyBytes = 0;
        for (int i = 0; i < popCount && set.next(); i++) {
            replyBytes += set.member().length();
        }
        call.expectReplySize(replyBytes, 2L * popCount);
    }

    /// Replies with members from one end of the opened set, and removes them.
    ///
    /// @param repliesInPairs whether each is an array with its score
    static void popAndReply(Call call, SortedSets set, int popCount, boolean popsMax, boolean repliesInPairs) {
        long memberCount = set.count();
        set.beginIteration(popsMax ? memberCount - 1 : 0, popsMax);
        for (int i = 0; i < popCount && set.next(); i++) {
            if (repliesInPairs) {
                call.reply().array(2);
            }
            call.reply().bulk(set.member());
            call.reply().real(set.score());
        }
        set.removeRange(popsMax ? memberCount - popCount : 0, popCount);
        set.finishChanges(popsMax ? Event.ZPOPMAX : Event.ZPOPMIN);
    }

    final Command zmpop = writes("zmpop numkeys key [key ...] MIN|MAX [COUNT count]")
            .does("Removes and returns members of the first non-empty sorted set.")
            .since("7.0.0", "O(K)+O(M*log(N)) where K is the number of keys, N of members and M of those removed")
            .keyAccess(KeyAccess.TAKES)
            .by(this::zmpop);

    /// Replies with an array of the key and of an array of pairs; nil if there is no key. Journalled as ZPOPMIN or
    /// ZPOPMAX.
    void zmpop(Call call) {
        var popOptions = PopOptions.parse(call, 1);
        for (int i = 0; i < popOptions.keyCount; i++) {
            if (tryPopAndReply(call, call.at(popOptions.firstKeyIndex + i), popOptions)) {
                return;
            }
        }
        call.reply().nilArray();
    }

    /// Removes members of the sorted set at a key and replies with the key and these members; returns false, without a
    /// reply, if there are none.
    static boolean tryPopAndReply(Call call, Slice key, PopOptions options) {
        var set = call.sortedSets();
        if (!set.openForWrite(key)) {
            return false;
        }
        int popCount = (int) Math.min(options.count, set.count());
        expectPopWorkAndReplySize(call, set, popCount, options.popsMax);
        call.reply().array(2);
        call.reply().bulk(key);
        call.reply().array(popCount);
        popAndReply(call, set, popCount, options.popsMax, true);
        var journalRecord = call.journalAs(3);
        journalRecord.bulk(options.popsMax ? JournalKeywords.ZPOPMAX : JournalKeywords.ZPOPMIN);
        journalRecord.bulk(key);
        journalRecord.bulk(popCount);
        return true;
    }

    /// The arguments of ZMPOP and BZMPOP: `numkeys key [key ...] MIN|MAX [COUNT count]`.
    record PopOptions(int firstKeyIndex, int keyCount, boolean popsMax, long count) {
        static PopOptions parse(Call call, int numkeysIndex) {
            var numkeys = call.at(numkeysIndex);
            long keyCount = numkeys.isLong() ? numkeys.toLong() : 0;
            if (keyCount <= 0) {
                throw NUMKEYS_NOT_POSITIVE;
            }
            if (keyCount >= call.count() - numkeysIndex - 1) {
                throw SYNTAX;
            }
            int minOrMaxIndex = numkeysIndex + (int) keyCount + 1;
            var minOrMax = call.at(minOrMaxIndex);
            boolean popsMax = minOrMax.is("MAX");
            if (!popsMax && !minOrMax.is("MIN")) {
                throw SYNTAX;
            }
            return new PopOptions(numkeysIndex + 1, (int) keyCount, popsMax, parseCount(call, minOrMaxIndex + 1));
        }

        private static long parseCount(Call call, int index) {
            long count = -1;
            var options = call.optionsFrom(index);
            while (options.next()) {
                if (count >= 0 || !options.is("COUNT") || !options.hasArgumentsLeft(1)) {
                    throw SYNTAX;
                }
                var value = options.value();
                count = value.isLong() ? value.toLong() : 0;
                if (count <= 0) {
                    throw COUNT_NOT_POSITIVE;
                }
            }
            return count < 0 ? 1 : count;
        }
    }

    final Command zrandmember = reads("zrandmember key [count [WITHSCORES]]")
            .does("Returns random members of a sorted set.")
            .since("6.2.0", "O(M*log(N)) where N is the number of members and M that of those returned")
            .tips("nondeterministic_output")
            .by(this::zrandmember);

    /// Replies with a member, nil if there is no key. With a count, an array of at most that many distinct members;
    /// with a negative count, exactly that many, possibly repeated.
    void zrandmember(Call call) {
        var set = call.sortedSets();
        if (call.count() == 2) {
            if (!set.open(call.at(1))) {
                call.reply().nil();
                return;
            }
            set.beginIteration(ThreadLocalRandom.current().nextLong(set.count()), false);
            set.next();
            call.reply().bulk(set.member());
            return;
        }
        boolean withScores = call.count() > 3;
        long count = RandomCount.parseAt(call, 2, withScores);
        if (call.count() > 4 || (withScores && !call.at(3).is("WITHSCORES"))) {
            throw SYNTAX;
        }
        set.open(call.at(1));
        if (count < 0) {
            replyMembersWithRepeats(call, set, count, withScores);
        } else {
            replyDistinctMembers(call, set, count, withScores);
        }
    }

    private static void replyMembersWithRepeats(Call call, SortedSets set, long count, boolean withScores) {
        int drawCount = set.count() == 0 ? 0 : RandomCount.countWithRepeats(call, count);
        Score.beginMembersReply(call, drawCount, withScores);
        for (long i = 0; i < drawCount; i++) {
            set.beginIteration(ThreadLocalRandom.current().nextLong(set.count()), false);
            set.next();
            Score.replyMember(call, set.member(), set.score(), withScores);
        }
    }

    private static void replyDistinctMembers(Call call, SortedSets set, long count, boolean withScores) {
        call.expectWork(Math.min(count, set.count()));
        var choice = RandomChoice.chooseIndexes(call, set.count(), count);
        Score.beginMembersReply(call, choice.chosenCount(), withScores);
        if (choice.chosenCount() > set.count() / TOTAL_TO_WANTED_RATIO_MIN) {
            set.beginIteration(0, false);
            for (int rank = 0; set.next(); rank++) {
                if (choice.isChosen(rank)) {
                    Score.replyMember(call, set.member(), set.score(), withScores);
                }
            }
            return;
        }
        for (int rank = choice.nextChosenIndex(0); rank >= 0; rank = choice.nextChosenIndex(rank + 1)) {
            set.beginIteration(rank, false);
            set.next();
            Score.replyMember(call, set.member(), set.score(), withScores);
        }
    }
}
