package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.array.ArrayCursor;
import io.redpoll.node.store.array.ArrayDoubles;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// The numeric operations of AROP. They skip elements that are not numbers, and reply with nil if none is left.
enum ArrayAggregation {
    SUM,
    MIN,
    MAX,

    /// The bitwise operations drop fractions, and skip numbers that do not fit into 64 bits.
    AND,
    OR,
    XOR;

    private static final int STEPS_PER_INTEGER = 2;
    private static final int STEPS_PER_TEXT = 40;
    private static final int BITS_PER_STEP = 16;

    static ArrayAggregation parse(Slice name) {
        for (var operation : values()) {
            if (name.is(operation.name())) {
                return operation;
            }
        }
        throw CommandException.error("unknown operation");
    }

    /// Replies with text for SUM, MIN and MAX, and with an integer for the others.
    void reply(Call call, ArrayCursor elements) {
        var scratch = call.toScratchSlice(new byte[ArrayDoubles.TEXT_BYTES_MAX]);
        boolean isBitwise = this == AND || this == OR || this == XOR;
        LongDouble result = null;
        long steps = 0;
        while (elements.next()) {
            var text = elements.value();
            steps += text.isLong() ? STEPS_PER_INTEGER : STEPS_PER_TEXT + text.length();
            call.expectWork(steps);
            var number = parseNumber(text, scratch);
            if (number != null && (!isBitwise || number.truncate().isPresent())) {
                result = result == null ? number : combine(result, number);
                steps += (number.extentBits() + result.extentBits()) / BITS_PER_STEP;
            }
        }
        if (result == null) {
            call.reply().nil();
        } else if (isBitwise) {
            call.reply().integer(bitsOf(result));
        } else {
            call.reply().bulk(result.toString());
        }
    }

    private LongDouble combine(LongDouble result, LongDouble number) {
        return switch (this) {
            case SUM -> result.plus(number);
            case MIN -> number.isLessThan(result) ? number : result;
            case MAX -> result.isLessThan(number) ? number : result;
            case AND -> LongDouble.of(bitsOf(result) & bitsOf(number));
            case OR -> LongDouble.of(bitsOf(result) | bitsOf(number));
            case XOR -> LongDouble.of(bitsOf(result) ^ bitsOf(number));
        };
    }

    private static long bitsOf(LongDouble number) {
        return number.truncate().orElseThrow();
    }

    private static @Nullable LongDouble parseNumber(Slice text, Slice scratch) {
        if (text.isLong()) {
            return LongDouble.of(text.toLong());
        }
        if (text.isEmpty() || "+-.0123456789iI".indexOf(text.at(0)) < 0) {
            return null;
        }
        double stored = ArrayDoubles.parse(text, scratch);
        if (!Double.isNaN(stored)) {
            return LongDouble.of(stored);
        }
        double sign = text.at(0) == '-' ? -1 : 1;
        try {
            var number = Decimal.parse(Decimal.text(text));
            if (Decimal.isInfinite(number)) {
                return LongDouble.of(sign * Double.POSITIVE_INFINITY);
            }

            return number.signum() == 0 ? LongDouble.of(Math.copySign(0, sign)) : LongDouble.of(number);
        } catch (CommandException notANumber) {
            return null;
        }
    }
}
