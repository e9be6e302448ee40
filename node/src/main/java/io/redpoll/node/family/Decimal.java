package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.NOT_A_FLOAT;
import static io.redpoll.node.error.CommandException.RESULT_NAN_OR_INFINITY;

import com.google.common.base.Ascii;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;
import java.math.BigDecimal;
import java.math.RoundingMode;

/// Decimal numbers of INCRBYFLOAT: added exactly and written with at most 17 places, as Redis writes its long doubles
/// (util.c, ld2string in its human-friendly mode).
final class Decimal {
    private static final int DECIMAL_PLACES_MAX = 17;

    /// The range of a long double on x86, apart from 0. Smaller numbers round to 0, which Redis refuses.
    private static final BigDecimal MAGNITUDE_MIN = new BigDecimal("1.8226e-4951");

    static final BigDecimal MAGNITUDE_MAX = new BigDecimal("1.189731495357231765e4932");

    /// Stands for `inf`. It stays out of range if any finite number is added.
    private static final BigDecimal INFINITY = MAGNITUDE_MAX.scaleByPowerOfTen(1);

    /// As in Redis. Every sum is shorter.
    private static final int TEXT_LENGTH_MAX = 5119;

    private Decimal() {}

    /// An argument or a value as text.
    ///
    /// @throws CommandException if it is too long to be a number
    static String text(Slice number) {
        if (number.length() > TEXT_LENGTH_MAX) {
            throw NOT_A_FLOAT;
        }
        return number.toString();
    }

    /// Adds two numbers, and returns the sum in its shortest text form.
    ///
    /// @throws CommandException if one of them is not a number, or the sum is too large
    static String sum(String left, String right) {
        return sum(parse(left), parse(right));
    }

    /// Like [#sum(String, String)], of numbers that were parsed before.
    static String sum(BigDecimal left, BigDecimal right) {
        var sum = left.add(right);
        if (isInfinite(left) || isInfinite(right) || isInfinite(sum)) {
            throw RESULT_NAN_OR_INFINITY;
        }
        return format(sum);
    }

    /// The shortest text form of a finite number.
    static String format(BigDecimal number) {
        var rounded =
                number.setScale(DECIMAL_PLACES_MAX, RoundingMode.HALF_EVEN).stripTrailingZeros();
        return rounded.signum() == 0 ? "0" : rounded.toPlainString();
    }

    /// Whether the number is beyond the range of a long double.
    static boolean isInfinite(BigDecimal number) {
        return number.abs().compareTo(MAGNITUDE_MAX) > 0;
    }

    /// Whether the text names an infinite number, as C's strtold reads it.
    private static boolean namesInfinity(String text) {
        return switch (Ascii.toLowerCase(text)) {
            case "inf", "+inf", "-inf", "infinity", "+infinity", "-infinity" -> true;
            default -> false;
        };
    }

    /// Like [#parse(String)], with another error.
    static BigDecimal parse(Slice number, CommandException errorIfInvalid) {
        try {
            return parse(text(number));
        } catch (CommandException e) {
            throw errorIfInvalid;
        }
    }

    /// Parses a number, which may be [infinite][#isInfinite(BigDecimal)].
    ///
    /// @throws CommandException if it is not a number
    static BigDecimal parse(String text) {
        if (namesInfinity(text)) {
            return text.startsWith("-") ? INFINITY.negate() : INFINITY;
        }
        if (text.chars().anyMatch(c -> c > 0x7F)) {
            throw NOT_A_FLOAT; // BigDecimal accepts the digits of all scripts
        }
        var number = parseWithoutRangeCheck(text);
        if (number.signum() == 0) {
            return BigDecimal.ZERO; // its exponent must not size the sum
        }
        if (number.abs().compareTo(MAGNITUDE_MAX) > 0 || number.abs().compareTo(MAGNITUDE_MIN) < 0) {
            throw NOT_A_FLOAT;
        }
        return number;
    }

    /// A hexadecimal number has only the precision of a double.
    private static BigDecimal parseWithoutRangeCheck(String text) {
        try {
            double hexadecimal = Doubles.parseHexadecimal(text);
            return Double.isFinite(hexadecimal) ? new BigDecimal(hexadecimal) : new BigDecimal(text);
        } catch (NumberFormatException e) {
            throw NOT_A_FLOAT;
        }
    }
}
