package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.ScoredSources;
import io.redpoll.node.store.SetBuilder;
import io.redpoll.platform.bytes.Slice;

/// Intersections, unions and differences of sets.
public final class SetAlgebraCommands implements Family {
    private static final int STEPS_PER_UNION_MEMBER = 5;

    /// Receives the members of a result; returns false to stop.
    @FunctionalInterface
    private interface Members {
        boolean visit(Slice member);
    }

    @Override
    public Group group() {
        return Group.SET;
    }

    final Command sinter = reads("sinter key [key ...]")
            .does("Returns the intersection of several sets.")
            .since("1.0.0", "O(N*M) where N is the size of the smallest set and M the number of sets")
            .tips("nondeterministic_output_order")
            .by(this::sinter);

    /// Replies with a set.
    void sinter(Call call) {
        int replyStartIndex = call.reply().size();
        int[] count = {0};
        visitIntersection(call, 1, call.count() - 1, member -> {
            call.reply().bulk(member);
            count[0]++;
            return true;
        });
        call.reply().insertSetHeader(replyStartIndex, count[0]);
    }

    final Command sinterstore = writes("sinterstore destination:key key [key ...]", GROWS)
            .does("Stores the intersection of several sets.")
            .since("1.0.0", "O(N*M) where N is the size of the smallest set and M the number of sets")
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::sinterstore);

    /// Replies with how many members were stored.
    void sinterstore(Call call) {
        try (var result = call.setBuilder().startEmpty()) {
            visitIntersection(call, 2, call.count() - 2, result::addAndContinue);
            storeResult(call, result, Event.SINTERSTORE);
        }
    }

    final Command sintercard = reads("sintercard numkeys key [key ...] [LIMIT limit:integer]")
            .does("Returns the size of the intersection of several sets.")
            .since("7.0.0", "O(N*M) where N is the size of the smallest set and M the number of sets")
            .by(this::sintercard);

    /// Replies with the number of members, at most the limit unless that is 0.
    void sintercard(Call call) {
        var numkeys = call.at(1);
        if (!numkeys.isLong() || numkeys.toLong() <= 0) {
            throw CommandException.NUMKEYS_NOT_POSITIVE;
        }
        if (numkeys.toLong() > call.count() - 2) {
            throw CommandException.NUMKEYS_EXCEEDS_ARGUMENTS;
        }
        int keyCount = (int) numkeys.toLong();
        long limit = 0;
        var options = call.optionsFrom(2 + keyCount);
        while (options.next()) {
            if (!options.is("LIMIT") || !options.hasArgumentsLeft(1)) {
                throw SYNTAX;
            }
            var value = options.value();
            if (!value.isLong() || value.toLong() < 0) {
                throw CommandException.LIMIT_NEGATIVE;
            }
            limit = value.toLong();
        }
        long countMax = limit == 0 ? Long.MAX_VALUE : limit;
        long[] count = {0};
        visitIntersection(call, 2, keyCount, member -> ++count[0] < countMax);
        call.reply().integer(count[0]);
    }

    final Command sunion = reads("sunion key [key ...]")
            .does("Returns the union of several sets.")
            .since("1.0.0", "O(N) where N is the number of members of all sets")
            .tips("nondeterministic_output_order")
            .by(this::sunion);

    /// Replies with a set.
    void sunion(Call call) {
        try (var result = call.setBuilder().startEmpty()) {
            computeUnion(call, 1, result);
            call.reply().set(result.count());
            for (var members = result.elements(); members.next(); ) {
                call.reply().bulk(members.elementName());
            }
        }
    }

    final Command sunionstore = writes("sunionstore destination:key key [key ...]", GROWS)
            .does("Stores the union of several sets.")
            .since("1.0.0", "O(N) where N is the number of members of all sets")
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::sunionstore);

    /// Replies with how many members were stored.
    void sunionstore(Call call) {
        try (var result = call.setBuilder().startEmpty()) {
            computeUnion(call, 2, result);
            storeResult(call, result, Event.SUNIONSTORE);
        }
    }

    final Command sdiff = reads("sdiff key [key ...]")
            .does("Returns the difference of several sets: members that only the first has.")
            .since("1.0.0", "O(N) where N is the number of members of all sets")
            .tips("nondeterministic_output_order")
            .by(this::sdiff);

    /// Replies with a set.
    void sdiff(Call call) {
        int replyStartIndex = call.reply().size();
        int[] count = {0};
        visitDifference(call, 1, member -> {
            call.reply().bulk(member);
            count[0]++;
            return true;
        });
        call.reply().insertSetHeader(replyStartIndex, count[0]);
    }

    final Command sdiffstore = writes("sdiffstore destination:key key [key ...]", GROWS)
            .does("Stores the difference of several sets: members that only the first has.")
            .since("1.0.0", "O(N) where N is the number of members of all sets")
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::sdiffstore);

    /// Replies with how many members were stored.
    void sdiffstore(Call call) {
        try (var result = call.setBuilder().startEmpty()) {
            visitDifference(call, 2, result::addAndContinue);
            storeResult(call, result, Event.SDIFFSTORE);
        }
    }

    private static void storeResult(Call call, SetBuilder result, Event event) {
        int count = result.count();
        result.storeAt(call.at(1), event);
        call.reply().integer(count);
    }

    /// Opens the sets at the given keys. A key of another type causes an error before any reply is written.
    private static ScoredSources openSets(Call call, int firstKeyIndex, int keyCount) {
        var sets = call.sortedSets().beginSources();
        for (int i = 0; i < keyCount; i++) {
            sets.addSetSource(call.at(firstKeyIndex + i), call.command().isWrite);
        }
        return sets;
    }

    private static void visitIntersection(Call call, int firstKeyIndex, int keyCount, Members memberVisitor) {
        var sets = openSets(call, firstKeyIndex, keyCount);
        int smallestSetIndex = 0;
        for (int i = 1; i < keyCount; i++) {
            smallestSetIndex = sets.memberCount(i) < sets.memberCount(smallestSetIndex) ? i : smallestSetIndex;
        }
        call.expectWork((long) keyCount * sets.memberCount(smallestSetIndex));
        sets.beginIteration(smallestSetIndex);
        long processedBytes = 0;
        while (sets.next()) {
            var member = sets.member();
            processedBytes += (long) keyCount * member.length(); // each set hashes and compares it
            call.expectBytesCopied(processedBytes);
            boolean isInAllSets = true;
            for (int i = 0; i < keyCount && isInAllSets; i++) {
                isInAllSets = i == smallestSetIndex || sets.has(i, member);
            }
            if (isInAllSets && !memberVisitor.visit(member)) {
                return;
            }
        }
    }

    private static void computeUnion(Call call, int firstKeyIndex, SetBuilder result) {
        var sets = openSets(call, firstKeyIndex, call.count() - firstKeyIndex);
        long totalMemberCount = 0;
        for (int i = 0; i < sets.sourceCount(); i++) {
            totalMemberCount += sets.memberCount(i);
        }
        call.expectWork(STEPS_PER_UNION_MEMBER * totalMemberCount);
        long processedBytes = 0;
        for (int i = 0; i < sets.sourceCount(); i++) {
            sets.beginIteration(i);
            while (sets.next()) {
                var member = sets.member();
                processedBytes += member.length();
                call.expectBytesCopied(processedBytes);
                result.add(member);
            }
        }
    }

    private static void visitDifference(Call call, int firstKeyIndex, Members memberVisitor) {
        var sets = openSets(call, firstKeyIndex, call.count() - firstKeyIndex);
        call.expectWork((long) sets.sourceCount() * sets.memberCount(0));
        sets.visitDifference(call::expectBytesCopied, memberVisitor::visit);
    }
}
