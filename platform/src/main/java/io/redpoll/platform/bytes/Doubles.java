package io.redpoll.platform.bytes;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/// Converts between doubles and text. Parses like C's `strtod`. Writes the fewest digits that parse to the same number,
/// as Redis does for scores since 7.2.
///
/// Numbers with few digits before and after the point are converted with 64-bit and 128-bit integer arithmetic, exactly
/// and without allocation. For all others, `Double.toString` and `Double.parseDouble` are used.
public final class Doubles {
    /// The length of the longest text: a sign, and 17 digits followed by 7 zeros.
    public static final int WRITTEN_BYTES_MAX = 25;

    private static final int SIGNIFICANT_DIGITS = 17;
    private static final int MANTISSA_BITS = 52;
    private static final long MANTISSA_MASK = (1L << MANTISSA_BITS) - 1;

    /// Numbers from this value up to, but not including, 10¹⁷ are written with 128-bit arithmetic, because their
    /// mantissa times a power of ten fits into 128 bits.
    private static final double FAST_WRITE_MIN = 1e-5;

    private static final int FAST_WRITE_EXPONENT_MIN = -5;

    private static final double FAST_WRITE_MAX = 1e17;

    /// Whole numbers up to this value are written as integers.
    private static final double INTEGER_FORMAT_MAX = 1L << 62;

    private static final int DECIMAL_PLACES_MAX = 18;
    private static final int FAST_PARSE_DIGITS_MAX = 18;
    private static final double EXACT_INTEGER_MAX = 1L << 53;

    private static final long[] POWERS_OF_TEN = new long[DECIMAL_PLACES_MAX + 1];

    static {
        POWERS_OF_TEN[0] = 1;
        for (int i = 1; i <= DECIMAL_PLACES_MAX; i++) {
            POWERS_OF_TEN[i] = POWERS_OF_TEN[i - 1] * 10;
        }
    }

    private static final int PARSED_BYTES_MAX = 512;
    private static final Pattern DECIMAL = Pattern.compile("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d+)?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("([+-]?0[xX](?:[0-9a-fA-F]++\\.?[0-9a-fA-F]*|\\.[0-9a-fA-F]+))([pP][+-]?\\d+)?");
    private static final Pattern INFINITY = Pattern.compile("([+-]?)(?i:inf|infinity)");

    private Doubles() {}

    /// Parses all bytes as a number; NaN if they are not a number. As for scores in Redis, numbers that are too
    /// large or too small for a double are not valid (object.c, getDoubleFromObject).
    public static double parse(long address, int length) {
        double quick = parsePlainDecimal(address, length);
        return Double.isNaN(quick) ? parseText(readText(address, length), false) : quick;
    }

    /// Formats a number like `printf("%.*g", digits, value)`. It must not be NaN.
    public static String formatWithDigits(double value, int digits) {
        if (Double.isInfinite(value)) {
            return value < 0 ? "-inf" : "inf";
        }
        if (value == 0) {
            return Double.doubleToRawLongBits(value) == 0 ? "0" : "-0";
        }
        var rounded = new BigDecimal(value)
                .round(new MathContext(digits, RoundingMode.HALF_EVEN))
                .stripTrailingZeros();
        int exponent = rounded.precision() - rounded.scale() - 1;
        return exponent >= -4 && exponent < digits
                ? rounded.toPlainString()
                : "%se%+03d".formatted(rounded.movePointLeft(exponent).toPlainString(), exponent);
    }

    /// Like [#parse(long, int)], but more tolerant, like Redis for the ends of ranges (t_zset.c, zslParseRange): blanks
    /// may precede the number, an empty text is 0, and a number that is too large becomes infinite.
    public static double parseLeniently(long address, int length) {
        int blanks = 0;
        while (blanks < length && isBlank(Memory.getByte(address + blanks))) {
            blanks++;
        }
        if (length == 0) {
            return 0;
        }
        double quick = parsePlainDecimal(address + blanks, length - blanks);
        return Double.isNaN(quick) ? parseText(readText(address + blanks, length - blanks), true) : quick;
    }

    /// Parses a number such as `0x1.8p4`, whose exponent is optional; NaN for any other text.
    public static double parseHexadecimal(String text) {
        var number = HEXADECIMAL.matcher(text);
        return number.matches() ? Double.parseDouble(number.group(2) == null ? text + "p0" : text) : Double.NaN;
    }

    private static boolean isBlank(int value) {
        return value == ' ' || (value >= '\t' && value <= '\r');
    }

    private static String readText(long address, int length) {
        if (length > PARSED_BYTES_MAX) {
            return "";
        }
        var bytes = new byte[length];
        Memory.copy(address, bytes, 0, length);
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static double parseText(String text, boolean allowsOutOfRange) {
        var infinity = INFINITY.matcher(text);
        if (infinity.matches()) {
            return infinity.group(1).equals("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        double value = DECIMAL.matcher(text).matches() ? Double.parseDouble(text) : parseHexadecimal(text);
        boolean fits = !Double.isInfinite(value) && (value != 0 || hasOnlyZeroDigits(text));
        return fits || allowsOutOfRange ? value : Double.NaN;
    }

    /// Whether all digits before the exponent are 0.
    private static boolean hasOnlyZeroDigits(String text) {
        for (int i = 0; i < text.length(); i++) {
            char digit = text.charAt(i);
            if (digit == 'e' || digit == 'E' || digit == 'p' || digit == 'P') {
                return true;
            }
            if (digit != '0' && Character.digit(digit, 16) > 0) {
                return false;
            }
        }
        return true;
    }

    /// Parses a number with up to 18 digits and no exponent; NaN for any other text, whether or not it is a number.
    private static double parsePlainDecimal(long address, int length) {
        int at = 0;
        boolean negative = false;
        if (length > 0) {
            int sign = Memory.getByte(address);
            negative = sign == '-';
            at = negative || sign == '+' ? 1 : 0;
        }
        long digits = 0;
        int significant = 0;
        int places = -1;
        boolean hasDigits = false;
        for (; at < length; at++) {
            int digit = Memory.getByte(address + at) - '0';
            if (digit == '.' - '0' && places < 0) {
                places = 0;
            } else if (digit >= 0 && digit <= 9) {
                hasDigits = true;
                digits = digits * 10 + digit;
                significant += significant > 0 || digit > 0 ? 1 : 0;
                places += places >= 0 ? 1 : 0;
                if (significant > FAST_PARSE_DIGITS_MAX) {
                    return Double.NaN;
                }
            } else {
                return Double.NaN;
            }
        }
        if (!hasDigits || places > DECIMAL_PLACES_MAX) {
            return Double.NaN;
        }
        double value = places <= 0 ? digits : divideByPowerOfTen(digits, places);
        return negative ? -value : value;
    }

    /// `digits / 10^places`, correctly rounded; NaN if this method cannot compute it.
    private static double divideByPowerOfTen(long digits, int places) {
        double candidate = (double) digits / POWERS_OF_TEN[places];
        if (digits <= EXACT_INTEGER_MAX || candidate == 0) {
            return candidate;
        }
        // The error of the candidate m / 2^k is at most two units. The exact error, multiplied by 2^k 10^places, is
        // less than 2^63, so it can be computed from both products modulo 2^64.
        long bits = Double.doubleToRawLongBits(candidate);
        long mantissa = (bits & MANTISSA_MASK) | (1L << MANTISSA_BITS);
        int shift = MANTISSA_BITS - Math.getExponent(candidate);
        boolean isNearEdge = (bits & MANTISSA_MASK) < 4 || (bits & MANTISSA_MASK) > MANTISSA_MASK - 4;
        if (shift <= 0 || isNearEdge) {
            return Double.NaN;
        }
        long power = POWERS_OF_TEN[places];
        long error = (shift < 64 ? digits << shift : 0) - mantissa * power;
        while (2 * error > power || (2 * error == power && (bits & 1) != 0)) {
            bits++;
            error -= power;
        }
        while (2 * error < -power || (2 * error == -power && (bits & 1) != 0)) {
            bits--;
            error += power;
        }
        return Double.longBitsToDouble(bits);
    }

    /// Writes the number and returns its length, at most [#WRITTEN_BYTES_MAX].
    public static int write(long address, double value) {
        double size = Math.abs(value);
        if (value == Math.rint(value) && size <= INTEGER_FORMAT_MAX && !isNegativeZero(value)) {
            return Numbers.write(address, (long) value);
        }
        if (size == 0 || !(size < Double.POSITIVE_INFINITY)) {
            var text = size == 0 ? "-0" : Double.isNaN(value) ? "nan" : value < 0 ? "-inf" : "inf";
            var bytes = text.getBytes(StandardCharsets.ISO_8859_1);
            Memory.copy(bytes, 0, address, bytes.length);
            return bytes.length;
        }
        int sign = value < 0 ? 1 : 0;
        Memory.putByte(address, (byte) '-');
        int length = size >= FAST_WRITE_MIN && size < FAST_WRITE_MAX ? tryWriteUpTo15Digits(address + sign, size) : 0;
        return sign + (length > 0 ? length : writeWithBigDecimal(address + sign, size));
    }

    private static boolean isNegativeZero(double value) {
        return Double.doubleToRawLongBits(value) == Long.MIN_VALUE;
    }

    /// Writes a number that needs at most 15 digits, and returns its length; returns 0 for other numbers. If 15 digits
    /// parse back to the number, removing their trailing zeros gives the shortest form.
    private static int tryWriteUpTo15Digits(long address, double value) {
        int exponent = Math.max(FAST_WRITE_EXPONENT_MIN, (int) Math.floor(Math.log10(value)));
        long digits = significantDigits(value, exponent);
        if (digits >= POWERS_OF_TEN[SIGNIFICANT_DIGITS]) {
            digits = significantDigits(value, ++exponent);
        } else if (digits < POWERS_OF_TEN[SIGNIFICANT_DIGITS - 1]) {
            digits = significantDigits(value, --exponent);
        }
        digits = (digits + 50) / 100;
        int power = exponent - 14;
        while (digits % 10 == 0) {
            digits /= 10;
            power++;
        }
        boolean isExact =
                power <= 0 && -power <= DECIMAL_PLACES_MAX && (double) digits / POWERS_OF_TEN[-power] == value;
        return isExact ? writeDecimal(address, digits, power) : 0;
    }

    private static int writeWithBigDecimal(long address, double value) {
        var shortest = new BigDecimal(Double.toString(value)).stripTrailingZeros();
        return writeDecimal(address, shortest.unscaledValue().longValueExact(), -shortest.scale());
    }

    /// The number divided by `10^(exponent − 16)`, rounded half to even.
    private static long significantDigits(double value, int exponent) {
        long bits = Double.doubleToRawLongBits(value);
        long mantissa = (bits & MANTISSA_MASK) | (1L << MANTISSA_BITS);
        int shift = MANTISSA_BITS - Math.getExponent(value);
        int places = SIGNIFICANT_DIGITS - 1 - exponent;
        if (places > DECIMAL_PLACES_MAX) {
            mantissa *= POWERS_OF_TEN[places - DECIMAL_PLACES_MAX];
            places = DECIMAL_PLACES_MAX;
        }
        long high = Math.multiplyHigh(mantissa, POWERS_OF_TEN[places]);
        long low = mantissa * POWERS_OF_TEN[places];
        long whole;
        int comparedToHalf;
        if (shift < 64) {
            whole = (high << (64 - shift)) | (low >>> shift);
            comparedToHalf = Long.compareUnsigned(low << (64 - shift), Long.MIN_VALUE);
        } else if (shift == 64) {
            whole = high;
            comparedToHalf = Long.compareUnsigned(low, Long.MIN_VALUE);
        } else {
            whole = high >>> (shift - 64);
            comparedToHalf = Long.compareUnsigned(high << (128 - shift), Long.MIN_VALUE);
            comparedToHalf = comparedToHalf == 0 && low != 0 ? 1 : comparedToHalf;
        }
        boolean up = comparedToHalf > 0 || (comparedToHalf == 0 && (whole & 1) != 0);
        return up ? whole + 1 : whole;
    }

    /// Writes `digits · 10^power` in the form that Redis chooses since 7.2 (fpconv_dtoa).
    private static int writeDecimal(long address, long digits, int power) {
        int count = Numbers.write(address, digits);
        int exponent = power + count - 1;
        if (power >= 0 && exponent < count + 7) {
            writeZeros(address + count, power);
            return count + power;
        }
        if (power < 0 && (power > -7 || Math.abs(exponent) < 4)) {
            if (exponent >= 0) {
                insertDecimalPoint(address, exponent + 1, count);
                return count + 1;
            }
            int zeros = -exponent;
            Memory.move(address, address + zeros + 1, count);
            writeZeros(address, zeros + 1);
            Memory.putByte(address + 1, (byte) '.');
            return count + zeros + 1;
        }
        int length = count;
        if (count > 1) {
            insertDecimalPoint(address, 1, count);
            length++;
        }
        Memory.putByte(address + length, (byte) 'e');
        Memory.putByte(address + length + 1, (byte) (exponent < 0 ? '-' : '+'));
        return length + 2 + Numbers.write(address + length + 2, Math.abs(exponent));
    }

    private static void insertDecimalPoint(long address, int at, int count) {
        Memory.move(address + at, address + at + 1, count - at);
        Memory.putByte(address + at, (byte) '.');
    }

    private static void writeZeros(long address, int zeros) {
        for (int i = 0; i < zeros; i++) {
            Memory.putByte(address + i, (byte) '0');
        }
    }
}
