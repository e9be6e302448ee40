package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.family.ArrayCalls.STEPS_PER_LOOKUP;
import static io.redpoll.node.family.ArrayCalls.replyUnsigned;
import static io.redpoll.node.family.ArrayCalls.replyValue;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.array.SparseArray;
import java.util.function.Supplier;

/// Array commands that use the insert position, to append to an array or to use it as a ring buffer.
public final class ArrayInsertCommands implements Family {
    private final Supplier<ArrayConfig> config;

    public ArrayInsertCommands(Supplier<ArrayConfig> config) {
        this.config = config;
    }

    @Override
    public Group group() {
        return Group.ARRAY;
    }

    final Command arinsert = writes("arinsert key value [value ...]", GROWS, FAST)
            .does("Stores values at the insert position of an array, and advances it.")
            .since("8.8.0", "O(log N) for each value")
            .by(this::arinsert);

    /// Replies with the index of the last value.
    void arinsert(Call call) {
        var array = ArrayCalls.findOrCreate(call, config);
        int count = call.count() - 2;
        if (!ArrayCalls.hasRoom(array.nextIndex(), count)) {
            throw CommandException.error("insert index overflow"); // never for a new key
        }
        ArrayCalls.setConsecutive(call, 2, array, array.nextIndex());
        array.setNextIndex(array.nextIndex() + count);
        ArrayCalls.reportChange(call, array, Event.ARINSERT);
        replyUnsigned(call, array.nextIndex() - 1);
    }

    final Command arring = writes("arring key size:integer value [value ...]", GROWS)
            .does("Stores values at the insert position of an array, which wraps around at a size.")
            .since("8.8.0", "O(log N) for each value, and O(N log N) if the size changes")
            .by(this::arring);

    /// Replies with the index of the last value.
    void arring(Call call) {
        if (!call.at(2).isLong()) {
            throw CommandException.error("invalid size");
        }
        long size = call.longAt(2);
        if (size <= 0) {
            throw CommandException.error("size must be positive");
        }
        var array = ArrayCalls.findOrCreate(call, config);
        resizeRing(call, array, size);
        for (int i = 3; i < call.count(); i++) {
            long index = Long.remainderUnsigned(array.nextIndex(), size);
            array.set(index, call.at(i));
            array.setNextIndex(index + 1);
        }
        ArrayCalls.reportChange(call, array, Event.ARRING);
        replyUnsigned(call, array.nextIndex() - 1);
    }

    /// Puts the newest elements in order if the ring shrinks, or if it grows after it has wrapped around. Does nothing
    /// for a new key.
    private static void resizeRing(Call call, SparseArray array, long size) {
        long length = array.length();
        long next = array.nextIndex();
        boolean shrinks = Long.compareUnsigned(size, length) < 0;
        boolean hasWrapped = next != 0 && Long.compareUnsigned(next, length) < 0;
        if (shrinks || (size != length && hasWrapped)) {
            long keptMax = Math.min(size, array.count());
            call.expectWork(array.count() + 3L * STEPS_PER_LOOKUP * keptMax);
            call.memory().reserveOffHeap(keptMax * SparseArray.BYTES_PER_ELEMENT);
            array.unwindRing(next == 0 ? length - 1 : Long.remainderUnsigned(next - 1, length), keptMax);
        }
    }

    final Command arnext = reads("arnext key", FAST)
            .does("Returns the insert position of an array.")
            .since("8.8.0", "O(1)")
            .by(this::arnext);

    /// Replies with 0 if the key does not exist, and with nil if no index is left.
    void arnext(Call call) {
        var array = ArrayCalls.read(call);
        long next = array == null ? 0 : array.nextIndex();
        if (ArrayCalls.hasRoom(next, 1)) {
            replyUnsigned(call, next);
        } else {
            call.reply().nil();
        }
    }

    final Command arseek = writes("arseek key index", FAST)
            .does("Sets the insert position of an array.")
            .since("8.8.0", "O(1)")
            .by(this::arseek);

    /// Replies with 1, or with 0 if the key does not exist.
    void arseek(Call call) {
        long index = ArrayCalls.unsignedAt(call, 2);
        var array = ArrayCalls.findForWrite(call);
        if (array != null) {
            array.setNextIndex(index);
            ArrayCalls.reportChange(call, array, Event.ARSEEK);
        }
        call.reply().integer(array == null ? 0 : 1);
    }

    final Command arlastitems = reads("arlastitems key count [REV]")
            .does("Returns the values before the insert position of an array.")
            .since("8.8.0", "O(log N) for each value")
            .by(this::arlastitems);

    /// Replies with the oldest value first, or with REV the newest; with nil for an empty index. Before index 0 comes
    /// the highest one. The reply is never longer than the array has elements.
    void arlastitems(Call call) {
        if (!call.at(2).isLong()) {
            throw CommandException.error("invalid COUNT");
        }
        if (call.longAt(2) <= 0) {
            call.reply().array(0);
            return;
        }
        if (call.count() > 4) {
            throw ArrayCalls.wrongNumberOfArguments(call);
        }
        boolean isNewestFirst = call.count() == 4;
        if (isNewestFirst && !call.at(3).is("REV")) {
            throw CommandException.SYNTAX;
        }
        var array = ArrayCalls.read(call);
        if (array == null) {
            call.reply().array(0);
            return;
        }
        int count = Math.clamp(Math.min(call.longAt(2), array.count()), 0, Integer.MAX_VALUE);
        call.expectWork((long) STEPS_PER_LOOKUP * count);
        long length = array.length();
        long next = array.nextIndex();
        call.reply().array(count);
        for (int i = 0; i < count; i++) {
            long distance = isNewestFirst ? i + 1 : count - i;
            boolean wraps = Long.compareUnsigned(distance, next) > 0;
            replyValue(call, array.get(next - distance + (wraps ? length : 0)));
        }
    }
}
