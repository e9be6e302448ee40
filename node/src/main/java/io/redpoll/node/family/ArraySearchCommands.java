package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.family.ArrayCalls.indexAt;
import static io.redpoll.node.family.ArrayCalls.replyUnsigned;
import static io.redpoll.node.family.ArrayCalls.replyValue;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.array.ArrayCursor;
import io.redpoll.platform.bytes.Slice;

/// Array commands that visit the elements in a range. They skip empty indexes, so the range may be of any length. If
/// the start is higher than the end, the order is descending.
public final class ArraySearchCommands implements Family {
    @Override
    public Group group() {
        return Group.ARRAY;
    }

    final Command arscan = reads("arscan key start end [LIMIT limit:integer]")
            .does("Returns the elements in a range of an array, with their indexes.")
            .since("8.8.0", "O(log N + M) where M is the number of elements returned")
            .by(this::arscan);

    /// Replies with a pair of index and value for each element.
    void arscan(Call call) {
        long start = indexAt(call, 2);
        long end = indexAt(call, 3);
        if (call.count() != 4 && call.count() != 6) {
            throw ArrayCalls.wrongNumberOfArguments(call);
        }
        if (call.count() == 6 && !call.at(4).is("LIMIT")) {
            throw CommandException.SYNTAX;
        }
        long limit = call.count() == 6 ? ArrayCalls.limitAt(call, 5) : Long.MAX_VALUE;
        var array = ArrayCalls.read(call);
        if (array == null) {
            call.reply().array(0);
            return;
        }
        int count = Math.clamp(Math.min(limit, array.countBetween(start, end)), 0, Integer.MAX_VALUE);
        call.expectWork(2L * count);
        call.reply().array(count);
        var elements = array.elements(start, end);
        for (int i = 0; i < count && elements.next(); i++) {
            replyPair(call, elements);
        }
    }

    private static void replyPair(Call call, ArrayCursor element) {
        call.reply().array(2);
        replyUnsigned(call, element.index());
        replyValue(call, element.value());
    }

    final Command argrep = reads("argrep key start:string end:string"
                    + " <EXACT string|MATCH string|GLOB pattern:string|RE pattern:string>"
                    + " [EXACT string|MATCH string|GLOB pattern:string|RE pattern:string ...]"
                    + " [AND|OR|LIMIT limit:integer|WITHVALUES|NOCASE ...]")
            .does("Returns the indexes of the elements in a range of an array that match texts or patterns.")
            .since("8.8.0", "O(log N + M) where M is the size of the elements in the range, for each predicate")
            .by(this::argrep);

    /// Replies with the indexes or, with WITHVALUES, like ARSCAN. `-` stands for 0, and `+` for the highest index.
    void argrep(Call call) {
        boundAt(call, 2, 0);
        boundAt(call, 3, 0);
        var query = new ArrayQuery(call, 4);
        var array = ArrayCalls.read(call);
        if (array == null) {
            call.reply().array(0);
            return;
        }
        long highestIndex = array.length() - 1;
        var elements = array.elements(boundAt(call, 2, highestIndex), boundAt(call, 3, highestIndex));
        int mark = call.reply().size();
        int count = 0;
        while (count < query.limit() && elements.next()) {
            if (query.matches(elements.value())) {
                count++;
                if (query.returnsValues()) {
                    replyPair(call, elements);
                } else {
                    replyUnsigned(call, elements.index());
                }
            }
        }
        call.reply().insertArrayHeader(mark, count);
    }

    private static long boundAt(Call call, int position, long highestIndex) {
        var bound = call.at(position);
        return bound.is("-") ? 0 : bound.is("+") ? highestIndex : indexAt(call, position);
    }

    final Command arop = reads("arop key start end <SUM|MIN|MAX|AND|OR|XOR|MATCH value|USED>")
            .does("Computes a number from the elements in a range of an array.")
            .since("8.8.0", "O(log N + M) where M is the number of elements in the range")
            .by(this::arop);

    /// MATCH counts the elements with a value, and USED all. The others are those of [ArrayAggregation].
    void arop(Call call) {
        long start = indexAt(call, 2);
        long end = indexAt(call, 3);
        boolean isMatch = call.at(4).is("MATCH");
        var aggregation = isMatch || call.at(4).is("USED") ? null : ArrayAggregation.parse(call.at(4));
        if (call.count() != (isMatch ? 6 : 5)) {
            throw isMatch
                    ? CommandException.error("MATCH requires a value argument")
                    : ArrayCalls.wrongNumberOfArguments(call);
        }
        var array = ArrayCalls.read(call);
        if (array == null && aggregation == null) {
            call.reply().integer(0);
        } else if (array == null) {
            call.reply().nil();
        } else if (isMatch) {
            call.reply().integer(countEqual(call, array.elements(start, end), call.at(5)));
        } else if (aggregation == null) {
            call.reply().integer(array.countBetween(start, end));
        } else {
            call.expectWork(array.countBetween(start, end));
            aggregation.reply(call, array.elements(start, end));
        }
    }

    private static long countEqual(Call call, ArrayCursor elements, Slice value) {
        var work = new SearchWork(call);
        long count = 0;
        while (elements.next()) {
            work.beginText(Math.min(value.length(), elements.value().length()));
            count += elements.value().sameAs(value) ? 1 : 0;
        }
        return count;
    }
}
