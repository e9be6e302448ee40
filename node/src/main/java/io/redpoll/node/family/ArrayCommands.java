package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.family.ArrayCalls.STEPS_PER_LOOKUP;
import static io.redpoll.node.family.ArrayCalls.indexAt;
import static io.redpoll.node.family.ArrayCalls.replyUnsigned;
import static io.redpoll.node.family.ArrayCalls.replyValue;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import java.util.function.Supplier;

/// Array commands that read and write by index. An array is sparse: any index may be empty.
public final class ArrayCommands implements Family {
    /// The longest range of ARGETRANGE, whose reply has a nil for each empty index.
    private static final int RANGE_LENGTH_MAX = 1_000_000;

    private final Supplier<ArrayConfig> config;

    public ArrayCommands(Supplier<ArrayConfig> config) {
        this.config = config;
    }

    @Override
    public Group group() {
        return Group.ARRAY;
    }

    final Command arset = writes("arset key index value [value ...]", GROWS, FAST)
            .does("Stores values in an array, from an index on.")
            .since("8.8.0", "O(log N) for each value")
            .by(this::arset);

    /// Replies with the number of indexes that were empty.
    void arset(Call call) {
        long firstIndex = indexAt(call, 2);
        if (!ArrayCalls.hasRoom(firstIndex, call.count() - 3)) {
            throw CommandException.error("array index overflow");
        }
        var array = ArrayCalls.findOrCreate(call, config);
        long before = array.count();
        ArrayCalls.setConsecutive(call, 3, array, firstIndex);
        ArrayCalls.reportChange(call, array, Event.ARSET);
        call.reply().integer(array.count() - before);
    }

    final Command armset = writes("armset key index value [index value ...]", GROWS, FAST)
            .does("Stores values in an array, each at its own index.")
            .since("8.8.0", "O(log N) for each value")
            .by(this::armset);

    /// Replies with the number of indexes that were empty.
    void armset(Call call) {
        requirePairs(call);
        ArrayCalls.requireIndexes(call, 2);
        var array = ArrayCalls.findOrCreate(call, config);
        long before = array.count();
        for (int i = 2; i < call.count(); i += 2) {
            array.set(indexAt(call, i), call.at(i + 1));
        }
        ArrayCalls.reportChange(call, array, Event.ARMSET);
        call.reply().integer(array.count() - before);
    }

    private static void requirePairs(Call call) {
        if (call.count() % 2 != 0) {
            throw ArrayCalls.wrongNumberOfArguments(call);
        }
    }

    final Command arget = reads("arget key index", FAST)
            .does("Returns the value at an index of an array.")
            .since("8.8.0", "O(log N)")
            .by(this::arget);

    /// Replies with the value, or nil.
    void arget(Call call) {
        var array = ArrayCalls.read(call);
        long index = indexAt(call, 2);
        replyValue(call, array == null ? null : array.get(index));
    }

    final Command armget = reads("armget key index [index ...]", FAST)
            .does("Returns the values at several indexes of an array.")
            .since("8.8.0", "O(log N) for each index")
            .by(this::armget);

    /// Replies with a value or nil for each index.
    void armget(Call call) {
        call.expectWork((long) STEPS_PER_LOOKUP * call.count());
        var array = ArrayCalls.read(call);
        ArrayCalls.requireIndexes(call, 1);
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            replyValue(call, array == null ? null : array.get(indexAt(call, i)));
        }
    }

    final Command argetrange = reads("argetrange key start end")
            .does("Returns the values in a range of indexes of an array, with nil for an empty index.")
            .since("8.8.0", "O(log N + M) where M is the length of the range")
            .by(this::argetrange);

    /// Replies in descending order if the start is higher than the end.
    void argetrange(Call call) {
        long start = indexAt(call, 2);
        long end = indexAt(call, 3);
        var array = ArrayCalls.read(call);
        int step = Long.compareUnsigned(start, end) > 0 ? -1 : 1;
        long length = (end - start) * step + 1;
        if (Long.compareUnsigned(length, RANGE_LENGTH_MAX) > 0) {
            throw CommandException.error("range exceeds maximum of " + RANGE_LENGTH_MAX + " items");
        }
        call.expectWork(length);
        call.reply().array((int) length);
        var elements = array == null ? null : array.elements(start, end);
        boolean hasElement = elements != null && elements.next();
        for (long i = 0; i < length; i++) {
            if (elements != null && hasElement && elements.index() == start + i * step) {
                replyValue(call, elements.value());
                hasElement = elements.next();
            } else {
                call.reply().nil();
            }
        }
    }

    final Command ardel = writes("ardel key index [index ...]", FAST)
            .does("Empties indexes of an array, and deletes the key if no element is left.")
            .since("8.8.0", "O(log N) for each index")
            .keyAccess(KeyAccess.DELETES)
            .by(this::ardel);

    /// Replies with the number of elements that were removed.
    void ardel(Call call) {
        removeRanges(call, 1, Event.ARDEL);
    }

    final Command ardelrange = writes("ardelrange key start end [start end ...]")
            .does("Empties ranges of indexes of an array, and deletes the key if no element is left.")
            .since("8.8.0", "O(log N + M) for each range, where M is the number of elements in it")
            .keyAccess(KeyAccess.DELETES)
            .by(this::ardelrange);

    /// Replies with the number of elements that were removed.
    void ardelrange(Call call) {
        requirePairs(call);
        removeRanges(call, 2, Event.ARDELRANGE);
    }

    /// @param argumentsPerRange 1 if each index is both start and end
    private static void removeRanges(Call call, int argumentsPerRange, Event event) {
        ArrayCalls.requireIndexes(call, 1);
        var array = ArrayCalls.findForWrite(call);
        if (array == null) {
            call.reply().integer(0);
            return;
        }
        long elements = 0;
        for (int i = 2; i < call.count(); i += argumentsPerRange) {
            elements += array.countBetween(indexAt(call, i), indexAt(call, i + argumentsPerRange - 1));
        }
        long before = array.count();
        call.expectWork(Math.min(elements, before) + 3L * STEPS_PER_LOOKUP * call.count());
        for (int i = 2; i < call.count(); i += argumentsPerRange) {
            array.removeBetween(indexAt(call, i), indexAt(call, i + argumentsPerRange - 1));
        }
        long removed = before - array.count();
        if (removed > 0) {
            ArrayCalls.reportChange(call, array, event);
        }
        call.reply().integer(removed);
    }

    final Command arlen = reads("arlen key", FAST)
            .does("Returns the highest index of an array, plus 1.")
            .since("8.8.0", "O(log N)")
            .by(this::arlen);

    /// Replies with 0 if the key does not exist.
    void arlen(Call call) {
        var array = ArrayCalls.read(call);
        replyUnsigned(call, array == null ? 0 : array.length());
    }

    final Command arcount = reads("arcount key", FAST)
            .does("Returns the number of elements in an array.")
            .since("8.8.0", "O(1)")
            .by(this::arcount);

    /// Replies with 0 if the key does not exist.
    void arcount(Call call) {
        var array = ArrayCalls.read(call);
        call.reply().integer(array == null ? 0 : array.count());
    }

    final Command arinfo = reads("arinfo key [FULL]")
            .does("Returns the size of an array, and how its elements are distributed.")
            .since("8.8.0", "O(log N) for each slice")
            .by(this::arinfo);

    /// Replies with a map.
    void arinfo(Call call) {
        boolean isFull = call.count() == 3 && call.at(2).is("FULL");
        if (call.count() > 2 && !isFull) {
            throw CommandException.SYNTAX;
        }
        var array = ArrayCalls.read(call);
        if (array == null) {
            throw CommandException.NO_SUCH_KEY;
        }
        var slices = new ArraySlices(call, array, config.get());
        call.reply().map(isFull ? 12 : 7);
        replyField(call, "count", array.count());
        replyField(call, "len", array.length());
        replyField(call, "next-insert-index", ArrayCalls.hasRoom(array.nextIndex(), 1) ? array.nextIndex() : 0);
        replyField(call, "slices", slices.denseCount() + slices.sparseCount());
        replyField(call, "directory-size", slices.directorySize());
        replyField(call, "super-dir-entries", slices.superDirectoryEntries());
        replyField(call, "slice-size", slices.sliceSize());
        if (isFull) {
            replyField(call, "dense-slices", slices.denseCount());
            replyField(call, "sparse-slices", slices.sparseCount());
            replyRatio(call, "avg-dense-size", slices.denseCapacity(), slices.denseCount());
            replyRatio(call, "avg-dense-fill", slices.denseElements(), slices.denseCapacity());
            replyRatio(call, "avg-sparse-size", slices.sparseCapacity(), slices.sparseCount());
        }
    }

    private static void replyField(Call call, String name, long value) {
        call.reply().bulk(name);
        replyUnsigned(call, value);
    }

    private static void replyRatio(Call call, String name, long dividend, long divisor) {
        call.reply().bulk(name);
        call.reply().real(divisor == 0 ? 0 : (double) dividend / divisor);
    }
}
