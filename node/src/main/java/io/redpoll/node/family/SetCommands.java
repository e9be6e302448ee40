package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.SetBuilder;
import io.redpoll.node.store.Sets;
import io.redpoll.platform.bytes.Slice;
import java.util.function.Supplier;

/// Sets: members without order, each once. Commands that combine several sets are in [SetAlgebraCommands].
public final class SetCommands implements Family {
    /// The cost of choosing a random member, replying, journalling and removing it, in steps.
    private static final int STEPS_PER_POPPED_MEMBER = 6;

    @Override
    public Group group() {
        return Group.SET;
    }

    final Command sadd = writes("sadd key member [member ...]", GROWS, FAST)
            .does("Adds members to a set.")
            .since("1.0.0", "O(N) where N is the number of members to add")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::sadd);

    /// Replies with how many of the members are new.
    void sadd(Call call) {
        var set = call.sets();
        set.openForWrite(call.at(1));
        int addedCount = 0;
        for (int i = 2; i < call.count(); i++) {
            if (set.add(call.at(i))) {
                addedCount++;
            }
        }
        set.finishChanges(Event.SADD);
        call.reply().integer(addedCount);
    }

    final Command srem = writes("srem key member [member ...]", FAST)
            .does("Removes members from a set.")
            .since("1.0.0", "O(N) where N is the number of members to remove")
            .keyAccess(KeyAccess.DELETES)
            .by(this::srem);

    /// Replies with the number of members that were removed.
    void srem(Call call) {
        var set = call.sets();
        set.openForWrite(call.at(1));
        int removedCount = 0;
        for (int i = 2; i < call.count(); i++) {
            if (set.remove(call.at(i))) {
                removedCount++;
            }
        }
        set.finishChanges(Event.SREM);
        call.reply().integer(removedCount);
    }

    final Command scard = reads("scard key", FAST)
            .does("Returns the number of members of a set.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::scard);

    /// Replies with the number of members, 0 if there is no key.
    void scard(Call call) {
        var set = call.sets();
        set.open(call.at(1));
        call.reply().integer(set.count());
    }

    final Command sismember = reads("sismember key member", FAST)
            .does("Checks whether a set has a member.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::sismember);

    /// Replies with 1 or 0.
    void sismember(Call call) {
        var set = call.sets();
        set.open(call.at(1));
        call.reply().integer(set.has(call.at(2)) ? 1 : 0);
    }

    final Command smismember = reads("smismember key member [member ...]", FAST)
            .does("Checks for several members whether a set has them.")
            .since("6.2.0", "O(N) where N is the number of members asked for")
            .by(this::smismember);

    /// Replies with an array: for each member 1 or 0.
    void smismember(Call call) {
        var set = call.sets();
        set.open(call.at(1));
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            call.reply().integer(set.has(call.at(i)) ? 1 : 0);
        }
    }

    final Command smembers = reads("smembers key")
            .does("Returns all members of a set.")
            .since("1.0.0", "O(N) where N is the number of members")
            .tips("nondeterministic_output_order")
            .by(this::smembers);

    /// Replies with a set, empty if there is no key.
    void smembers(Call call) {
        var set = call.sets();
        if (!set.open(call.at(1))) {
            call.reply().set(0);
            return;
        }
        var members = set.elements();
        call.expectWork(members.count());
        call.reply().set(members.count());
        while (members.next()) {
            call.reply().bulk(members.elementName());
        }
    }

    final Command sscan = reads("sscan key cursor [MATCH pattern] [COUNT count:integer]")
            .does("Iterates over the members of a set.")
            .since("2.8.0", "O(1) for each call, O(N) for all members")
            .tips("nondeterministic_output")
            .by(this::sscan);

    /// Replies with the next cursor, 0 at the end, and an array of members. A member that exists during the whole scan
    /// is returned at least once.
    void sscan(Call call) {
        var set = call.sets();
        ScanOptions.parseCursor(call.at(2));
        if (!set.open(call.at(1))) {
            ElementsReply.replyEmpty(call);
            return;
        }
        var options = ScanOptions.parse(call, 2);
        var scanReply = new ElementsReply(call, options);
        scanReply.finishWithCursor(set.scan(options.cursor(), options.count(), scanReply::addIfMatches));
    }

    final Command smove = writes("smove source:key destination:key member", FAST)
            .does("Moves a member from one set to another.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.TAKES, KeyAccess.INSERTS)
            .by(this::smove);

    /// Replies with 1, or 0 if the source does not have the member.
    void smove(Call call) {
        var source = call.sets();
        var target = call.secondSetsView();
        var member = call.at(3);
        boolean isMemberFound = source.open(call.at(1));
        if (isMemberFound) {
            target.open(call.at(2)); // as in Redis, only then it must not hold another type
            isMemberFound = source.has(member);
        }
        if (!isMemberFound) {
            call.reply().integer(0);
            return;
        }
        if (!call.at(1).sameAs(call.at(2))) {
            source.openForWrite(call.at(1));
            source.remove(member);
            source.finishChanges(Event.SREM);
            target.openForWrite(call.at(2));
            target.add(member);
            target.finishChanges(Event.SADD);
        }
        call.reply().integer(1);
    }

    final Command spop = writes("spop key [count]", FAST)
            .does("Removes and returns random members of a set.")
            .since("1.0.0", "O(N) where N is the number of members to remove")
            .tips("nondeterministic_output")
            .keyAccess(KeyAccess.TAKES)
            .by(this::spop);

    /// Replies with the member, nil if there is no key; with a count, a set of at most that many. Journalled as SREM,
    /// or as DEL if nothing is left.
    void spop(Call call) {
        if (call.count() > 3) {
            throw SYNTAX;
        }
        if (call.count() == 3) {
            popAndReplyMembers(call, call.at(1), parseCount(call.at(2)));
            return;
        }
        var set = call.sets();
        if (!set.openForWrite(call.at(1))) {
            call.reply().nil();
            return;
        }
        var member = set.randomMember();
        call.expectReplySize(member.length(), 1);
        call.reply().bulk(member);
        call.journalAs(3).bulk(JournalKeywords.SREM);
        call.journalRecord().bulk(call.at(1));
        call.journalRecord().bulk(member);
        set.remove(member);
        set.finishChanges(Event.SPOP);
    }

    private static long parseCount(Slice argument) {
        if (!argument.isLong() || argument.toLong() < 0) {
            throw CommandException.NOT_POSITIVE;
        }
        return argument.toLong();
    }

    private static void popAndReplyMembers(Call call, Slice key, long count) {
        var set = call.sets();
        if (!set.openForWrite(key) || count == 0) {
            call.reply().set(0);
            return;
        }
        int wantedCount = (int) Math.min(count, set.count());
        call.expectWork((long) STEPS_PER_POPPED_MEMBER * wantedCount);
        if (wantedCount < set.count()) {
            try (var chosenMembers = call.setBuilder().startEmpty()) {
                chooseRandomMembers(call, set, wantedCount, chosenMembers);
                replyPoppedMembers(call, wantedCount, chosenMembers::elements);
                var sremRecords = new JournalledElements(call, JournalKeywords.SREM, key, wantedCount, 1);
                for (var memberIterator = chosenMembers.elements(); memberIterator.next(); ) {
                    sremRecords.beginElement(memberIterator.elementName()).bulk(memberIterator.elementName());
                }
                for (var memberIterator = chosenMembers.elements(); memberIterator.next(); ) {
                    set.remove(memberIterator.elementName());
                }
            }
        } else {
            replyPoppedMembers(call, wantedCount, set::elements);
            set.clear();
            call.journalAs(2).bulk(JournalKeywords.DEL);
            call.journalRecord().bulk(key);
        }
        set.finishChanges(Event.SPOP);
    }

    /// Copies `wantedCount` random members, which must be fewer than the set has. All of them are chosen before
    /// the first is removed, because the reply may still be refused.
    private static void chooseRandomMembers(Call call, Sets set, int wantedCount, SetBuilder chosenMembers) {
        if (wantedCount <= set.count() / 2) {
            var draws = new DistinctDraws(chosenMembers, wantedCount);
            while (draws.shouldDrawAgain()) {
                draws.add(set.randomMember());
            }
            if (draws.isComplete()) {
                return;
            }
            chosenMembers.clear();
            call.expectWork(set.count());
        }
        var choice = RandomChoice.chooseIndexes(call, set.count(), wantedCount);
        var memberIterator = set.elements();
        for (int i = 0; memberIterator.next(); i++) {
            if (choice.isChosen(i)) {
                chosenMembers.add(memberIterator.elementName());
            }
        }
    }

    /// Replies with members that will be removed.
    private static void replyPoppedMembers(Call call, int count, Supplier<ElementIterator> members) {
        long replyBytes = 0;
        for (var memberIterator = members.get(); memberIterator.next(); ) {
            replyBytes += memberIterator.elementName().length();
        }
        call.expectReplySize(replyBytes, count);
        call.reply().set(count);
        for (var memberIterator = members.get(); memberIterator.next(); ) {
            call.reply().bulk(memberIterator.elementName());
        }
    }

    final Command srandmember = reads("srandmember key [count]")
            .does("Returns random members of a set.")
            .since("1.0.0", "O(N) where N is the number of members wanted")
            .tips("nondeterministic_output")
            .by(this::srandmember);

    /// Replies with a member, nil if there is no key. With a count, an array of at most that many distinct members;
    /// with a negative count, exactly that many, possibly repeated.
    void srandmember(Call call) {
        if (call.count() > 3) {
            throw SYNTAX;
        }
        var set = call.sets();
        if (call.count() == 2) {
            if (set.open(call.at(1))) {
                call.reply().bulk(set.randomMember());
            } else {
                call.reply().nil();
            }
            return;
        }
        long count = RandomCount.parseAt(call, 2, false);
        if (!set.open(call.at(1)) || count == 0) {
            call.reply().array(0);
        } else if (count < 0) {
            int drawCount = RandomCount.countWithRepeats(call, count);
            call.reply().array(drawCount);
            for (int i = 0; i < drawCount; i++) {
                call.reply().bulk(set.randomMember());
            }
        } else {
            replyDistinctMembers(call, set, count);
        }
    }

    private static void replyDistinctMembers(Call call, Sets set, long count) {
        if (RandomCount.shouldDrawOneByOne(call, count, set.count())) {
            int replyStartIndex = call.reply().size();
            call.reply().array((int) count);
            try (var drawnMembers = call.setBuilder().startEmpty()) {
                var draws = new DistinctDraws(drawnMembers, count);
                while (draws.shouldDrawAgain()) {
                    var member = set.randomMember();
                    if (draws.add(member)) {
                        call.reply().bulk(member);
                    }
                }
                if (draws.isComplete()) {
                    return;
                }
            }
            call.reply().truncate(replyStartIndex);
            call.expectWork(set.count());
        }
        var choice = RandomChoice.chooseIndexes(call, set.count(), count);
        call.reply().array(choice.chosenCount());
        var memberIterator = set.elements();
        for (int i = 0; memberIterator.next(); i++) {
            if (choice.isChosen(i)) {
                call.reply().bulk(memberIterator.elementName());
            }
        }
    }
}
