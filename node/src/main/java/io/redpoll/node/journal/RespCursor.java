package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import java.util.function.IntUnaryOperator;

/// Reads commands from a mapped file: arrays of bulk strings, strictly, nothing else.
///
/// Not thread-safe.
final class RespCursor {
    /// The bytes end within the command.
    static final long INCOMPLETE = -1;

    /// The bytes are not a command; [#errorAt()] says where.
    static final long MALFORMED = -2;

    /// Slices for more arguments than this are not kept for a shorter command.
    private static final int REUSED_MAX = 16_384;

    private final long address;
    private final long limit;
    private final IntUnaryOperator argumentsNeeded;
    private Slice[] arguments = new Slice[8];
    private int count;
    private long errorAt;
    private long number;

    RespCursor(long address, long limit) {
        this(address, limit, count -> count);
    }

    /// @param argumentsNeeded see [CommandSink#argumentsNeeded(int)]
    RespCursor(long address, long limit, IntUnaryOperator argumentsNeeded) {
        this.argumentsNeeded = argumentsNeeded;
        this.address = address;
        this.limit = limit;
        Arrays.setAll(arguments, i -> new Slice());
    }

    /// Reads the command that begins at a byte of the file.
    ///
    /// @return the byte after it, [#INCOMPLETE] or [#MALFORMED]
    long read(long from) {
        long at = header(from, '*');
        if (at < 0) {
            return at;
        }
        if (number < 1 || number > Integer.MAX_VALUE) { // SREM for SPOP has as many arguments as members
            return malformed(from);
        }
        count = (int) number;
        int keptMax = argumentsNeeded.applyAsInt(count);
        if (arguments.length > Math.max(count, REUSED_MAX)) {
            arguments = Arrays.copyOf(arguments, Math.max(count, REUSED_MAX));
        }
        for (int i = 0; i < count; i++) {
            long header = at;
            at = header(at, '$');
            if (at < 0) {
                return at;
            }
            if (number > Integer.MAX_VALUE) {
                return malformed(header);
            }
            if (number + 2 > limit - at) {
                return INCOMPLETE;
            }
            if (i < keptMax) {
                reserve(i + 1); // grown step by step, because the number may be damaged
                arguments[i].point(address + at, (int) number);
            }
            at += number;
            if (byteAt(at) != '\r' || byteAt(at + 1) != '\n') {
                return malformed(at);
            }
            at += 2;
        }
        return at;
    }

    /// Reads a type byte, a whole number that is not negative, and the line's end.
    private long header(long from, char type) {
        if (from >= limit) {
            return INCOMPLETE;
        }
        if (byteAt(from) != type) {
            return malformed(from);
        }
        long at = from + 1;
        long value = 0;
        while (at < limit && byteAt(at) >= '0' && byteAt(at) <= '9') {
            value = value * 10 + (byteAt(at) - '0');
            if (at - from > 10) {
                return malformed(from);
            }
            at++;
        }
        if (at == limit) {
            return INCOMPLETE;
        }
        if (at == from + 1 || byteAt(at) != '\r') {
            return malformed(at);
        }
        if (at + 1 == limit) {
            return INCOMPLETE;
        }
        if (byteAt(at + 1) != '\n') {
            return malformed(at + 1);
        }
        number = value;
        return at + 2;
    }

    private long malformed(long at) {
        errorAt = at;
        return MALFORMED;
    }

    private byte byteAt(long at) {
        return Memory.getByte(address + at);
    }

    private void reserve(int needed) {
        int oldLength = arguments.length;
        if (needed > oldLength) {
            arguments = Arrays.copyOf(arguments, Math.min(count, oldLength * 2));
            for (int i = oldLength; i < arguments.length; i++) {
                arguments[i] = new Slice();
            }
        }
    }

    /// The arguments of the last command; valid until the next.
    Slice[] arguments() {
        return arguments;
    }

    int count() {
        return count;
    }

    long errorAt() {
        return errorAt;
    }

    /// Whether the last command is this one, with this number of arguments including the name.
    boolean is(String name, int arguments) {
        return count == arguments && this.arguments[0].is(name);
    }
}
