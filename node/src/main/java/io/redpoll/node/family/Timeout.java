package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.NEGATIVE_TIMEOUT;
import static io.redpoll.node.error.CommandException.TIMEOUT_NOT_A_FLOAT;
import static io.redpoll.node.error.CommandException.TIMEOUT_OUT_OF_RANGE;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Doubles;
import java.util.regex.Pattern;

/// The timeout of a blocking command.
final class Timeout {
    private static final int TEXT_LENGTH_MAX = 256;

    private static final Pattern DECIMAL_PATTERN = Pattern.compile("[-+]?([0-9]+\\.?[0-9]*|\\.[0-9]+)(e[-+]?[0-9]+)?");
    private static final Pattern INFINITY_PATTERN = Pattern.compile("[-+]?inf(inity)?");

    private Timeout() {}

    /// The argument at `index`, a number of seconds, converted to milliseconds, rounded up; 0 for no timeout.
    ///
    /// @throws CommandException if it is not a number, negative or too large
    static long parseSecondsToMs(Call call, int index) {
        double timeoutMs = parseDouble(call.at(index).toString()) * 1000;
        if (timeoutMs < 0) {
            throw NEGATIVE_TIMEOUT;
        }
        if (timeoutMs > Long.MAX_VALUE - call.nowMs()) {
            throw TIMEOUT_OUT_OF_RANGE;
        }
        return (long) Math.ceil(timeoutMs);
    }

    /// Accepts the numbers that C's strtold does.
    private static double parseDouble(String text) {
        var lowerCaseText = Ascii.toLowerCase(text);
        if (lowerCaseText.length() > TEXT_LENGTH_MAX) {
            throw TIMEOUT_NOT_A_FLOAT;
        }
        if (DECIMAL_PATTERN.matcher(lowerCaseText).matches()) {
            return Double.parseDouble(lowerCaseText);
        }
        if (INFINITY_PATTERN.matcher(lowerCaseText).matches()) {
            return lowerCaseText.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        double hexadecimal = Doubles.parseHexadecimal(lowerCaseText);
        if (Double.isNaN(hexadecimal)) {
            throw TIMEOUT_NOT_A_FLOAT;
        }
        return hexadecimal;
    }
}
