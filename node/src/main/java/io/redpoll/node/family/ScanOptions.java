package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.INVALID_CURSOR;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.NamePattern;
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// The options of SCAN, HSCAN, SSCAN and ZSCAN: where to continue, which names to return, and about how many at a time.
///
/// @param pattern null for all names
record ScanOptions(long cursor, @Nullable NamePattern pattern, int count) {
    private static final int DEFAULT_COUNT = 10;

    /// Reads the options that only one of these commands has, such as TYPE or NOVALUES.
    @FunctionalInterface
    interface Others {
        /// Reads the current option with its arguments; false if it is not one of these.
        boolean tryParseOption(Options options);
    }

    /// Reads the cursor at an index and the options after it.
    static ScanOptions parse(Call call, int cursorIndex) {
        return parse(call, cursorIndex, options -> false);
    }

    static ScanOptions parse(Call call, int cursorIndex, Others extraOptions) {
        return parse(call, parseCursor(call.at(cursorIndex)), cursorIndex + 1, extraOptions);
    }

    /// Reads only the options, from an index on. For a command whose cursor has another format.
    static ScanOptions parseAfterCursor(Call call, int index, Others extraOptions) {
        return parse(call, 0, index, extraOptions);
    }

    private static ScanOptions parse(Call call, long cursor, int index, Others extraOptions) {
        NamePattern pattern = null;
        int count = DEFAULT_COUNT;
        var options = call.optionsFrom(index);
        while (options.next()) {
            if (options.is("MATCH") && options.hasArgumentsLeft(1)) {
                pattern = new NamePattern(call, options.value(), false);
            } else if (options.is("COUNT") && options.hasArgumentsLeft(1)) {
                long number = options.nextLong();
                if (number < 1) {
                    throw SYNTAX;
                }
                count = (int) Math.min(number, Integer.MAX_VALUE);
            } else if (!extraOptions.tryParseOption(options)) {
                throw unknownOptionError(options);
            }
        }
        call.expectWork(count);
        return new ScanOptions(cursor, pattern, count);
    }

    private static CommandException unknownOptionError(Options options) {
        if (options.is("NOVALUES")) {
            return CommandException.error("NOVALUES option can only be used in HSCAN");
        }
        return options.is("NOSCORES") ? CommandException.error("NOSCORES option can only be used in ZSCAN") : SYNTAX;
    }

    /// Parses a cursor, which is an unsigned 64-bit number, as in Redis.
    ///
    /// @throws CommandException if the text is not a cursor
    static long parseCursor(Slice text) {
        try {
            return Long.parseUnsignedLong(text.toString());
        } catch (NumberFormatException e) {
            throw INVALID_CURSOR;
        }
    }

    boolean matchesPattern(Slice name) {
        return pattern == null || pattern.matches(name);
    }
}
