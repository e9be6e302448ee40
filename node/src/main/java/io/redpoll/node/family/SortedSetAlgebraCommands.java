package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.LIMIT_NEGATIVE;
import static io.redpoll.node.error.CommandException.NOT_AN_INTEGER;
import static io.redpoll.node.error.CommandException.SYNTAX;
import static io.redpoll.node.error.CommandException.WEIGHT_NOT_A_FLOAT;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.ScoredResult;
import io.redpoll.node.store.ScoredSources;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import java.util.stream.IntStream;

/// Unions, intersections and differences of sorted sets and sets.
public final class SortedSetAlgebraCommands implements Family {
    private static final int BYTES_HASHED_PER_STEP = 128;

    private static final String OPTIONS_SYNTAX = "[WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]";
    private static final String UNION_DIFF_COMPLEXITY =
            "O(N)+O(M*log(M)) where N is the number of members of all sets and M that of the result";
    private static final String INTER_COMPLEXITY =
            "O(N*K)+O(M*log(M)) where N is the number of members of the smallest of K sets and M that of the result";

    private static final int STEPS_PER_MEMBER = 10;

    private enum Operation {
        UNION,
        INTER,
        DIFF
    }

    private enum Aggregate {
        SUM,
        MIN,
        MAX,

        /// The sum of the weights of the sets that have the member.
        COUNT
    }

    /// A call's sources and options.
    private static final class AlgebraOptions {
        final Operation operation;
        final ScoredSources sources;
        final int[] orderedSourceIndexes;
        double[] weights = {};
        Aggregate aggregate = Aggregate.SUM;
        boolean withScores;
        private final Call call;
        private long processedBytes;

        /// @param numkeysIndex index of the argument with the number of keys
        AlgebraOptions(Call call, Operation operation, int numkeysIndex, boolean storesResult) {
            this.call = call;
            this.operation = operation;
            int keyCount = parseNumkeys(call, numkeysIndex);
            sources = openSources(call, numkeysIndex + 1, keyCount, storesResult);
            var options = call.optionsFrom(numkeysIndex + keyCount + 1);
            while (options.next()) {
                if (operation != Operation.DIFF && options.is("WEIGHTS") && options.hasArgumentsLeft(keyCount)) {
                    weights = parseWeights(options, keyCount);
                } else if (operation != Operation.DIFF && options.is("AGGREGATE") && options.hasArgumentsLeft(1)) {
                    aggregate = parseAggregate(options);
                } else if (!storesResult && options.is("WITHSCORES")) {
                    withScores = true;
                } else {
                    throw SYNTAX;
                }
            }
            var sourceIndexes = IntStream.range(0, keyCount);
            orderedSourceIndexes =
                    operation == Operation.DIFF ? sourceIndexes.toArray() : sortSourcesBySize(sourceIndexes);
            call.expectWork(STEPS_PER_MEMBER * countMembersToVisit());
        }

        /// Orders the sets from the smallest to the largest, as Redis does, because the order of additions changes the
        /// last digits of a sum.
        private int[] sortSourcesBySize(IntStream sourceIndexes) {
            return sourceIndexes
                    .mapToLong(number -> (long) sources.memberCount(number) << Integer.SIZE | number)
                    .sorted()
                    .mapToInt(sized -> (int) sized)
                    .toArray();
        }

        private long countMembersToVisit() {
            return operation == Operation.UNION
                    ? Arrays.stream(orderedSourceIndexes)
                            .mapToLong(sources::memberCount)
                            .sum()
                    : (long) orderedSourceIndexes.length * sources.memberCount(orderedSourceIndexes[0]);
        }

        private static double[] parseWeights(Options options, int keyCount) {
            var weights = new double[keyCount];
            for (int i = 0; i < keyCount; i++) {
                var text = options.value();
                weights[i] = Doubles.parse(text.address(), text.length());
                if (Double.isNaN(weights[i])) {
                    throw WEIGHT_NOT_A_FLOAT;
                }
            }
            return weights;
        }

        private static Aggregate parseAggregate(Options options) {
            options.next();
            if (options.is("SUM")) {
                return Aggregate.SUM;
            } else if (options.is("MIN")) {
                return Aggregate.MIN;
            } else if (options.is("MAX")) {
                return Aggregate.MAX;
            } else if (options.is("COUNT")) {
                return Aggregate.COUNT;
            }
            throw SYNTAX;
        }

        /// Computes the members of the result and their scores.
        void computeInto(ScoredResult result) {
            switch (operation) {
                case UNION -> computeUnion(result);
                case INTER -> computeIntersection(result);
                case DIFF ->
                    sources.visitDifference(call::expectBytesCopied, member -> result.put(member, sources.score()));
            }
            result.sort();
        }

        private void computeUnion(ScoredResult result) {
            for (int sourceIndex : orderedSourceIndexes) {
                sources.beginIteration(sourceIndex);
                while (sources.next()) {
                    var member = currentMember();
                    double score = weightedScore(sourceIndex, sources.score());
                    double scoreSoFar = result.score(member);
                    result.put(member, Double.isNaN(scoreSoFar) ? score : aggregateScores(scoreSoFar, score));
                }
            }
        }

        private void computeIntersection(ScoredResult result) {
            sources.beginIteration(orderedSourceIndexes[0]);
            while (sources.next()) {
                var member = currentMember();
                double score = weightedScore(orderedSourceIndexes[0], sources.score());
                int i = 1;
                for (; i < orderedSourceIndexes.length; i++) {
                    double otherScore = sources.score(orderedSourceIndexes[i], member);
                    if (Double.isNaN(otherScore)) {
                        break;
                    }
                    score = aggregateScores(score, weightedScore(orderedSourceIndexes[i], otherScore));
                }
                if (i == orderedSourceIndexes.length) {
                    result.put(member, score);
                }
            }
        }

        /// The current member of the iteration.
        private Slice currentMember() {
            var member = sources.member();
            processedBytes += (long) orderedSourceIndexes.length * member.length();
            call.expectBytesCopied(processedBytes);
            return member;
        }

        /// Multiplies a score by the weight of its set. Zero times infinity counts as 0.
        private double weightedScore(int sourceIndex, double score) {
            double countedScore = aggregate == Aggregate.COUNT ? 1 : score;
            double weighted = weights.length == 0 ? countedScore : weights[sourceIndex] * countedScore;
            return Double.isNaN(weighted) ? 0 : weighted;
        }

        /// Combines two scores as AGGREGATE asks. Infinity minus infinity counts as 0.
        private double aggregateScores(double one, double other) {
            return switch (aggregate) {
                case SUM, COUNT -> {
                    double sum = one + other;
                    yield Double.isNaN(sum) ? 0 : sum;
                }
                case MIN -> other < one ? other : one;
                case MAX -> other > one ? other : one;
            };
        }
    }

    /// As in Redis: the number of keys is checked first, then the keys, then the options.
    private static int parseNumkeys(Call call, int index) {
        var numkeys = call.at(index);
        if (!numkeys.isLong()) {
            throw NOT_AN_INTEGER;
        }
        long keyCount = numkeys.toLong();
        if (keyCount < 1) {
            throw CommandException.error("at least 1 input key is needed for '" + call.command().name + "' command");
        }
        if (keyCount > call.count() - index - 1) {
            throw SYNTAX;
        }
        return (int) keyCount;
    }

    private static ScoredSources openSources(Call call, int firstKeyIndex, int keyCount, boolean storesResult) {
        var sources = call.sortedSets().beginSources();
        for (int i = 0; i < keyCount; i++) {
            sources.addSource(call.at(firstKeyIndex + i), storesResult);
        }
        return sources;
    }

    private static void computeAndReply(Call call, Operation operation) {
        var algebraOptions = new AlgebraOptions(call, operation, 1, false);
        try (var result = call.sortedSets().beginResult()) {
            algebraOptions.computeInto(result);
            Score.beginMembersReply(call, result.count(), algebraOptions.withScores);
            while (result.next()) {
                Score.replyMember(call, result.member(), result.score(), algebraOptions.withScores);
            }
        }
    }

    private static void computeAndStore(Call call, Operation operation, Event event) {
        var algebraOptions = new AlgebraOptions(call, operation, 2, true);
        try (var result = call.sortedSets().beginResult()) {
            algebraOptions.computeInto(result);
            if (algebraOptions.aggregate == Aggregate.COUNT) { // only Redis 8.8 could replay the command itself
                JournalledElements.journalSortedSet(call, call.at(1), result);
            }
            call.reply().integer(result.storeAt(call.at(1), event));
        }
    }

    @Override
    public Group group() {
        return Group.SORTED_SET;
    }

    final Command zunion = reads("zunion numkeys key [key ...] " + OPTIONS_SYNTAX + " [WITHSCORES]")
            .does("Returns the union of several sorted sets.")
            .since("6.2.0", UNION_DIFF_COMPLEXITY)
            .by(this::zunion);

    /// Replies with an array of members; with WITHSCORES, also their combined scores.
    void zunion(Call call) {
        computeAndReply(call, Operation.UNION);
    }

    final Command zinter = reads("zinter numkeys key [key ...] " + OPTIONS_SYNTAX + " [WITHSCORES]")
            .does("Returns the intersection of several sorted sets.")
            .since("6.2.0", INTER_COMPLEXITY)
            .by(this::zinter);

    /// Like [#zunion(Call)].
    void zinter(Call call) {
        computeAndReply(call, Operation.INTER);
    }

    final Command zdiff = reads("zdiff numkeys key [key ...] [WITHSCORES]")
            .does("Returns the difference of several sorted sets: members that only the first has.")
            .since("6.2.0", UNION_DIFF_COMPLEXITY)
            .by(this::zdiff);

    /// Like [#zunion(Call)], with the scores of the first set.
    void zdiff(Call call) {
        computeAndReply(call, Operation.DIFF);
    }

    final Command zunionstore = writes("zunionstore destination:key numkeys key [key ...] " + OPTIONS_SYNTAX, GROWS)
            .does("Stores the union of several sorted sets.")
            .since("2.0.0", UNION_DIFF_COMPLEXITY)
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::zunionstore);

    /// Replies with how many members were stored; if there are none, the destination is deleted.
    void zunionstore(Call call) {
        computeAndStore(call, Operation.UNION, Event.ZUNIONSTORE);
    }

    final Command zinterstore = writes("zinterstore destination:key numkeys key [key ...] " + OPTIONS_SYNTAX, GROWS)
            .does("Stores the intersection of several sorted sets.")
            .since("2.0.0", INTER_COMPLEXITY)
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::zinterstore);

    /// Like [#zunionstore(Call)].
    void zinterstore(Call call) {
        computeAndStore(call, Operation.INTER, Event.ZINTERSTORE);
    }

    final Command zdiffstore = writes("zdiffstore destination:key numkeys key [key ...]", GROWS)
            .does("Stores the difference of several sorted sets: members that only the first has.")
            .since("6.2.0", UNION_DIFF_COMPLEXITY)
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::zdiffstore);

    /// Like [#zunionstore(Call)].
    void zdiffstore(Call call) {
        computeAndStore(call, Operation.DIFF, Event.ZDIFFSTORE);
    }

    final Command zintercard = reads("zintercard numkeys key [key ...] [LIMIT limit:integer]")
            .does("Returns the size of the intersection of several sorted sets.")
            .since("7.0.0", "O(N*K) where N is the number of members of the smallest of K sets")
            .by(this::zintercard);

    /// Replies with the number of members, at most the limit unless that is 0.
    void zintercard(Call call) {
        int keyCount = parseNumkeys(call, 1);
        var sources = openSources(call, 2, keyCount, false);
        long limit = parseLimit(call, keyCount + 2);
        int smallestSourceIndex = 0;
        for (int i = 1; i < keyCount; i++) {
            smallestSourceIndex =
                    sources.memberCount(i) < sources.memberCount(smallestSourceIndex) ? i : smallestSourceIndex;
        }
        call.expectWork((long) keyCount * sources.memberCount(smallestSourceIndex));
        call.expectWorkOnValue(
                call.at(2 + smallestSourceIndex), Math.max(1, BYTES_HASHED_PER_STEP / keyCount)); // members may be long
        long count = 0;
        sources.beginIteration(smallestSourceIndex);
        while ((limit == 0 || count < limit) && sources.next()) {
            var member = sources.member();
            int i = 0;
            while (i < keyCount && (i == smallestSourceIndex || !Double.isNaN(sources.score(i, member)))) {
                i++;
            }
            count += i == keyCount ? 1 : 0;
        }
        call.reply().integer(count);
    }

    private static long parseLimit(Call call, int index) {
        long limit = 0;
        var options = call.optionsFrom(index);
        while (options.next()) {
            if (!options.is("LIMIT") || !options.hasArgumentsLeft(1)) {
                throw SYNTAX;
            }
            var value = options.value();
            limit = value.isLong() ? value.toLong() : -1;
            if (limit < 0) {
                throw LIMIT_NEGATIVE;
            }
        }
        return limit;
    }
}
