package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Strings;

/// Parses expiry times: in seconds or milliseconds, relative or since 1970.
final class ExpiryParser {
    private ExpiryParser() {}

    /// Whether the current option is one of EX, PX, EXAT and PXAT.
    static boolean isExpiryOption(Options options) {
        return options.is("EX") || options.is("PX") || options.is("EXAT") || options.is("PXAT");
    }

    /// Like [#isExpiryOption(Options)], for a command that may repeat its expiry option, but not give two different
    /// ones.
    ///
    /// @param earlierIndex the index of the last expiry option so far; 0 if there is none
    static boolean isFirstOrSameExpiryOption(Call call, Options options, int earlierIndex) {
        return isExpiryOption(options)
                && (earlierIndex == 0 || options.is(call.at(earlierIndex).toString()));
    }

    /// The time given by the current option (EX, PX, EXAT, PXAT) and the argument after it.
    ///
    /// @return milliseconds since 1970
    /// @throws CommandException if it is not a positive number, or does not fit
    static long parseUnixMs(Call call, Options options) {
        var form = ExpiryForm.fromCurrentOption(options);
        return positiveToUnixMs(call, options.nextLong(), form);
    }

    /// Like [#parseUnixMs(Call, Options)], for the option at `index`; returns [Strings#NO_EXPIRY] if `index` is 0.
    /// As in Redis, an invalid time is reported only if everything else in the options is valid.
    static long parseUnixMsAt(Call call, int index) {
        if (index == 0) {
            return Strings.NO_EXPIRY;
        }
        var option = call.optionsFrom(index);
        option.next();
        return parseUnixMs(call, option);
    }

    /// Converts a time to milliseconds since 1970. As for SET, zero and negative numbers are errors (t_string.c,
    /// getExpireMillisecondsOrReply).
    static long positiveToUnixMs(Call call, long timeValue, ExpiryForm form) {
        if (timeValue <= 0) {
            throw CommandException.invalidExpireTime(call.command().name);
        }
        return toUnixMs(call, timeValue, form);
    }

    /// Milliseconds since 1970.
    ///
    /// @throws CommandException if that does not fit 64 bits
    static long toUnixMs(Call call, long timeValue, ExpiryForm form) {
        try {
            long ms = form.isInSeconds() ? Math.multiplyExact(timeValue, 1000L) : timeValue;
            return form.isRelative() ? Math.addExact(ms, call.nowOrWallClockMs()) : ms;
        } catch (ArithmeticException e) {
            throw CommandException.invalidExpireTime(call.command().name);
        }
    }
}
