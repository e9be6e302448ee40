package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.array.ArrayType;
import io.redpoll.node.store.array.SparseArray;
import io.redpoll.platform.bytes.Slice;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The steps that the commands on arrays share. The key is the first argument, and indexes are unsigned.
@SuppressWarnings("StaticAssignmentOfThrowable") // without a stack trace, one instance is enough
final class ArrayCalls {
    /// The work of finding, adding or removing one element, for [Call#expectWork(long)].
    static final int STEPS_PER_LOOKUP = 3;

    private static final CommandException INVALID_INDEX = CommandException.error("invalid array index");

    /// Only blanks and zeros can make an index longer than 21 bytes.
    private static final int INDEX_BYTES_MAX = 256;

    private ArrayCalls() {}

    /// The array, which must not be changed; null if the key does not exist.
    static @Nullable SparseArray read(Call call) {
        var values = call.dataAccess().moduleValues();
        long root = values.read(call.at(1), ArrayType.INSTANCE);
        return root == 0 ? null : new SparseArray(values.cache(), root);
    }

    /// The array, which may be changed; null if the key does not exist. Declares the work for the arguments.
    static @Nullable SparseArray findForWrite(Call call) {
        call.expectWork((long) STEPS_PER_LOOKUP * call.count());
        call.expectBytesCopied(call.argumentBytesFrom(2));
        var values = call.dataAccess().moduleValues();
        long root = values.findForWrite(call.at(1), ArrayType.INSTANCE);
        return root == 0 ? null : new SparseArray(values.cache(), root);
    }

    /// Like [#findForWrite(Call)], but creates a missing key. The caller must then add an element.
    static SparseArray findOrCreate(Call call, Supplier<ArrayConfig> config) {
        var array = findForWrite(call);
        if (array == null) {
            var values = call.dataAccess().moduleValues();
            array = SparseArray.create(values.cache(), config.get().sliceSize());
            values.createKey(call.at(1), ArrayType.INSTANCE, array.rootAddress());
        }
        return array;
    }

    /// Reports a write, and removes the key if no element is left.
    static void reportChange(Call call, SparseArray array, Event event) {
        var values = call.dataAccess().moduleValues();
        values.reportChange(call.at(1), event);
        if (array.count() == 0) {
            values.removeEmptyKey(call.at(1));
        }
    }

    /// Stores the arguments from `position` on at consecutive indexes.
    static void setConsecutive(Call call, int position, SparseArray array, long firstIndex) {
        for (int i = position; i < call.count(); i++) {
            array.set(firstIndex + (i - position), call.at(i));
        }
    }

    /// Whether this many consecutive indexes, at least 1, are all valid.
    static boolean hasRoom(long firstIndex, int count) {
        return Long.compareUnsigned(firstIndex, SparseArray.INDEX_MAX - (count - 1)) <= 0;
    }

    /// The argument at a position as the index of an element.
    static long indexAt(Call call, int position) {
        long index = unsignedAt(call, position);
        if (!hasRoom(index, 1)) {
            throw INVALID_INDEX;
        }
        return index;
    }

    /// Checks every `step`th argument after the key.
    static void requireIndexes(Call call, int step) {
        for (int i = 2; i < call.count(); i += step) {
            indexAt(call, i);
        }
    }

    /// Like [#indexAt(Call, int)], but also accepts 2⁶⁴ − 1.
    static long unsignedAt(Call call, int position) {
        var text = call.at(position);
        if (text.isLong() ? text.toLong() < 0 : text.length() > INDEX_BYTES_MAX) {
            throw INVALID_INDEX;
        }
        return text.isLong() ? text.toLong() : parseLikeStrtoull(text);
    }

    /// Accepts blanks and a sign before the digits, and ignores everything from a zero byte on.
    private static long parseLikeStrtoull(Slice text) {
        int at = 0;
        while (at < text.length() && (text.at(at) == ' ' || (text.at(at) >= '\t' && text.at(at) <= '\r'))) {
            at++;
        }
        boolean isNegated = at < text.length() && text.at(at) == '-';
        if (isNegated || (at < text.length() && text.at(at) == '+')) {
            at++;
        }
        var digits = new StringBuilder();
        for (; at < text.length() && text.at(at) != 0; at++) {
            if (text.at(at) < '0' || text.at(at) > '9') {
                throw INVALID_INDEX;
            }
            digits.append((char) text.at(at));
        }
        try {
            long number = Long.parseUnsignedLong(digits.toString());
            return isNegated ? -number : number;
        } catch (NumberFormatException e) {
            throw INVALID_INDEX;
        }
    }

    /// The argument after LIMIT.
    static long limitAt(Call call, int position) {
        long limit = call.longAt(position);
        if (limit <= 0) {
            throw CommandException.error("LIMIT must be positive");
        }
        return limit;
    }

    /// Replies with an integer or, from 2⁶³ on, with a big number.
    static void replyUnsigned(Call call, long number) {
        if (number >= 0) {
            call.reply().integer(number);
        } else {
            call.reply().bigNumber(Long.toUnsignedString(number));
        }
    }

    /// Replies with a value, or with nil. Only for reads.
    static void replyValue(Call call, @Nullable Slice value) {
        if (value == null) {
            call.reply().nil();
        } else {
            call.expectBytesCopied(value.length());
            call.reply().bulk(value);
        }
    }

    static CommandException wrongNumberOfArguments(Call call) {
        return CommandException.wrongNumberOfArguments(call.command().name);
    }
}
