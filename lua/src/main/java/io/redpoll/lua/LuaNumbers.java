package io.redpoll.lua;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Converts numbers to text and back, like Lua 5.1 with `%.14g` and `strtod`.
public final class LuaNumbers {
    /// The digits that `%.14g` prints.
    private static final int DEFAULT_PRECISION = 14;
    /// Whole numbers below this limit have at most `DEFAULT_PRECISION` digits.
    private static final long PLAIN_INTEGER_MAX = 100_000_000_000_000L;

    /// NaN with its sign bit, which is the processor's result of an undefined operation.
    public static final double NEGATIVE_NAN = Double.longBitsToDouble(0xfff8_0000_0000_0000L);
    public static final double POSITIVE_NAN = Double.longBitsToDouble(0x7ff8_0000_0000_0000L);

    private LuaNumbers() {}

    /// The text of a string or number, null for other values.
    public static @Nullable LuaString asString(@Nullable Object value) {
        if (value instanceof LuaString string) {
            return string;
        }
        return value instanceof Double number ? LuaString.of(format(number)) : null;
    }

    /// Formats a number with `%.14g`.
    public static String format(double number) {
        return format(number, DEFAULT_PRECISION);
    }

    /// Formats a number with `%g` and this many digits, from 1 to 99.
    public static String format(double number, int precision) {
        long integerPart = (long) number;
        if (integerPart == number
                && precision == DEFAULT_PRECISION
                && -PLAIN_INTEGER_MAX < integerPart
                && integerPart < PLAIN_INTEGER_MAX
                && !isMinusZero(number)) {
            return Long.toString(integerPart);
        }
        if (Double.isNaN(number)) {
            return hasSignBit(number) ? "-nan" : "nan";
        }
        if (Double.isInfinite(number)) {
            return number > 0 ? "inf" : "-inf";
        }
        var digits = DecimalDigits.roundToSignificant(Math.abs(number), precision);
        var text = new StringBuilder(24);
        if (hasSignBit(number)) {
            text.append('-');
        }
        int exponent = digits.pointPosition() - 1;
        if (exponent >= -4 && exponent < precision) {
            appendPlain(text, digits);
        } else {
            appendScientific(text, digits, exponent);
        }
        return text.toString();
    }

    private static boolean isMinusZero(double number) {
        return number == 0 && hasSignBit(number);
    }

    /// Whether the sign bit is set, also for zero and NaN.
    public static boolean hasSignBit(double number) {
        return Double.doubleToRawLongBits(number) < 0;
    }

    private static void appendPlain(StringBuilder text, DecimalDigits digits) {
        if (digits.pointPosition() <= 0) {
            text.append('0');
        }
        for (int i = 0; i < digits.pointPosition(); i++) {
            text.append((char) digits.digitAt(i));
        }
        if (digits.significantCount() > digits.pointPosition()) {
            text.append('.');
            for (int i = digits.pointPosition(); i < digits.significantCount(); i++) {
                text.append((char) digits.digitAt(i));
            }
        }
    }

    private static void appendScientific(StringBuilder text, DecimalDigits digits, int exponent) {
        text.append((char) digits.digitAt(0));
        if (digits.significantCount() > 1) {
            text.append('.');
            for (int i = 1; i < digits.significantCount(); i++) {
                text.append((char) digits.digitAt(i));
            }
        }
        text.append(exponent < 0 ? "e-" : "e+");
        if (Math.abs(exponent) < 10) {
            text.append('0');
        }
        text.append(Math.abs(exponent));
    }

    /// The value of a number, or of a string that contains one; null for other values.
    public static @Nullable Double asNumber(@Nullable Object value) {
        if (value instanceof Double number) {
            return number;
        }
        return value instanceof LuaString string ? parse(string) : null;
    }

    /// Parses the whole string up to its first zero byte like `strtod`, with optional spaces around the number. Null if
    /// it is not a number.
    public static @Nullable Double parse(LuaString string) {
        byte[] bytes = string.bytes();
        var scan = new NumberScan(bytes, 0, bytes.length);
        if (!scan.hasNumber()) {
            return null;
        }
        int endIndex = skipSpaces(bytes, scan.indexAfterNumber());
        return endIndex == bytes.length || bytes[endIndex] == 0 ? Double.valueOf(scan.value()) : null;
    }

    /// Parses the whole string up to its first zero byte like `strtoul`, with optional spaces around the number. Null
    /// if it is not a number.
    static @Nullable Double parseInteger(LuaString string, int radix) {
        byte[] bytes = string.bytes();
        int index = skipSpaces(bytes, 0);
        boolean isNegative = index < bytes.length && bytes[index] == '-';
        if (isNegative || (index < bytes.length && bytes[index] == '+')) {
            index++;
        }
        if (radix == 16
                && index + 2 < bytes.length
                && bytes[index] == '0'
                && (bytes[index + 1] | 0x20) == 'x'
                && Character.digit(bytes[index + 2], radix) >= 0) {
            index += 2;
        }
        int firstDigitIndex = index;
        long value = 0;
        boolean isTooLarge = false;
        for (; index < bytes.length && Character.digit(bytes[index], radix) >= 0; index++) {
            int digit = Character.digit(bytes[index], radix);
            isTooLarge |= Long.compareUnsigned(value, Long.divideUnsigned(-1 - digit, radix)) > 0;
            value = value * radix + digit;
        }
        int endIndex = skipSpaces(bytes, index);
        if (index == firstDigitIndex || (endIndex < bytes.length && bytes[endIndex] != 0)) {
            return null;
        }
        return isTooLarge ? 0x1p64 : unsignedToDouble(isNegative ? -value : value);
    }

    private static int skipSpaces(byte[] bytes, int startIndex) {
        int index = startIndex;
        while (index < bytes.length && isSpace(bytes[index])) {
            index++;
        }
        return index;
    }

    /// Converts an unsigned number of 64 bits.
    public static double unsignedToDouble(long unsigned) {
        return unsigned >= 0 ? unsigned : (double) ((unsigned >>> 1) | (unsigned & 1)) * 2.0;
    }

    /// Whether C's `isspace` holds for a byte.
    public static boolean isSpace(byte c) {
        return c == ' ' || (c >= '\t' && c <= '\r');
    }

    static String latin1Text(byte[] bytes, int from, int to) {
        return new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
    }
}
