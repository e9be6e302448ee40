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
    private static final double WRITTEN_AS_INTEGER_MAX = 1L << 62;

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
    private static final Pattern DECIMAL_PATTERN = Pattern.compile("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d+)?");
    private static final Pattern HEXADECIMAL_PATTERN =
            Pattern.compile("([+-]?0[xX](?:[0-9a-fA-F]++\\.?[0-9a-fA-F]*|\\.[0-9a-fA-F]+))([pP][+-]?\\d+)?");
    private static final Pattern INFINITY_PATTERN = Pattern.compile("([+-]?)(?i:inf|infinity)");

    private Doubles() {}

    /// Parses all bytes as a number; NaN if they are not a number. As for scores in Redis, numbers that are too
    /// large or too small for a double are not valid (object.c, getDoubleFromObject).
    public static double parse(long address, int length) {
        double fastPathValue = parsePlainDecimal(address, length);
        return Double.isNaN(fastPathValue) ? parseText(readText(address, length), false) : fastPathValue;
    }

    /// Formats a number like `printf("%.*g", digits, value)`. It must not be NaN.
    public static String formatWithDigits(double value, int significantDigits) {
        if (Double.isInfinite(value)) {
            return value < 0 ? "-inf" : "inf";
        }
        if (value == 0) {
            return Double.doubleToRawLongBits(value) == 0 ? "0" : "-0";
        }
        return formatWithDigits(new BigDecimal(value), significantDigits);
    }

    /// Like [#formatWithDigits(double, int)], for a number that is not 0.
    public static String formatWithDigits(BigDecimal value, int significantDigits) {
        var rounded = value.round(new MathContext(significantDigits, RoundingMode.HALF_EVEN))
                .stripTrailingZeros();
        int exponent = rounded.precision() - rounded.scale() - 1;
        return exponent >= -4 && exponent < significantDigits
                ? rounded.toPlainString()
                : "%se%+03d".formatted(rounded.movePointLeft(exponent).toPlainString(), exponent);
    }

    /// Like [#parse(long, int)], but more tolerant, like Redis for the ends of ranges (t_zset.c, zslParseRange): blanks
    /// may precede the number, an empty text is 0, and a number that is too large becomes infinite.
    public static double parseLeniently(long address, int length) {
        int leadingBlankCount = 0;
        while (leadingBlankCount < length && isBlank(Memory.getByte(address + leadingBlankCount))) {
            leadingBlankCount++;
        }
        if (length == 0) {
            return 0;
        }
        double fastPathValue = parsePlainDecimal(address + leadingBlankCount, length - leadingBlankCount);
        return Double.isNaN(fastPathValue)
                ? parseText(readText(address + leadingBlankCount, length - leadingBlankCount), true)
                : fastPathValue;
    }

    /// Parses a number such as `0x1.8p4`, whose exponent is optional; NaN for any other text.
    public static double parseHexadecimal(String text) {
        var matcher = HEXADECIMAL_PATTERN.matcher(text);
        return matcher.matches() ? Double.parseDouble(matcher.group(2) == null ? text + "p0" : text) : Double.NaN;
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
        var infinityMatcher = INFINITY_PATTERN.matcher(text);
        if (infinityMatcher.matches()) {
            return infinityMatcher.group(1).equals("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        double value = DECIMAL_PATTERN.matcher(text).matches() ? Double.parseDouble(text) : parseHexadecimal(text);
        boolean isInRange = !Double.isInfinite(value) && (value != 0 || hasOnlyZeroDigits(text));
        return isInRange || allowsOutOfRange ? value : Double.NaN;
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
        int offset = 0;
        boolean isNegative = false;
        if (length > 0) {
            int sign = Memory.getByte(address);
            isNegative = sign == '-';
            offset = isNegative || sign == '+' ? 1 : 0;
        }
        long unscaledValue = 0;
        int significantDigitCount = 0;
        int decimalPlaces = -1;
        boolean hasDigits = false;
        for (; offset < length; offset++) {
            int digit = Memory.getByte(address + offset) - '0';
            if (digit == '.' - '0' && decimalPlaces < 0) {
                decimalPlaces = 0;
            } else if (digit >= 0 && digit <= 9) {
                hasDigits = true;
                unscaledValue = unscaledValue * 10 + digit;
                significantDigitCount += significantDigitCount > 0 || digit > 0 ? 1 : 0;
                decimalPlaces += decimalPlaces >= 0 ? 1 : 0;
                if (significantDigitCount > FAST_PARSE_DIGITS_MAX) {
                    return Double.NaN;
                }
            } else {
                return Double.NaN;
            }
        }
        if (!hasDigits || decimalPlaces > DECIMAL_PLACES_MAX) {
            return Double.NaN;
        }
        double value = decimalPlaces <= 0 ? unscaledValue : divideByPowerOfTen(unscaledValue, decimalPlaces);
        return isNegative ? -value : value;
    }

    /// `digits / 10^places`, correctly rounded; NaN if this method cannot compute it.
    private static double divideByPowerOfTen(long unscaledValue, int decimalPlaces) {
        double candidate = (double) unscaledValue / POWERS_OF_TEN[decimalPlaces];
        if (unscaledValue <= EXACT_INTEGER_MAX || candidate == 0) {
            return candidate;
        }
        // The error of the candidate m / 2^k is at most two units. The exact error, multiplied by 2^k 10^places, is
        // less than 2^63, so it can be computed from both products modulo 2^64.
        long bits = Double.doubleToRawLongBits(candidate);
        long mantissa = (bits & MANTISSA_MASK) | (1L << MANTISSA_BITS);
        int shift = MANTISSA_BITS - Math.getExponent(candidate);
        boolean isNearPowerOfTwo = (bits & MANTISSA_MASK) < 4 || (bits & MANTISSA_MASK) > MANTISSA_MASK - 4;
        if (shift <= 0 || isNearPowerOfTwo) {
            return Double.NaN;
        }
        long powerOfTen = POWERS_OF_TEN[decimalPlaces];
        long scaledError = (shift < 64 ? unscaledValue << shift : 0) - mantissa * powerOfTen;
        while (2 * scaledError > powerOfTen || (2 * scaledError == powerOfTen && (bits & 1) != 0)) {
            bits++;
            scaledError -= powerOfTen;
        }
        while (2 * scaledError < -powerOfTen || (2 * scaledError == -powerOfTen && (bits & 1) != 0)) {
            bits--;
            scaledError += powerOfTen;
        }
        return Double.longBitsToDouble(bits);
    }

    /// Writes the number and returns its length, at most [#WRITTEN_BYTES_MAX].
    public static int write(long address, double value) {
        double magnitude = Math.abs(value);
        if (value == Math.rint(value) && magnitude <= WRITTEN_AS_INTEGER_MAX && !isNegativeZero(value)) {
            return Numbers.write(address, (long) value);
        }
        if (magnitude == 0 || !(magnitude < Double.POSITIVE_INFINITY)) {
            var text = magnitude == 0 ? "-0" : Double.isNaN(value) ? "nan" : value < 0 ? "-inf" : "inf";
            var bytes = text.getBytes(StandardCharsets.ISO_8859_1);
            Memory.copy(bytes, 0, address, bytes.length);
            return bytes.length;
        }
        int signLength = value < 0 ? 1 : 0;
        Memory.putByte(address, (byte) '-');
        int length = magnitude >= FAST_WRITE_MIN && magnitude < FAST_WRITE_MAX
                ? tryWriteUpTo15Digits(address + signLength, magnitude)
                : 0;
        return signLength + (length > 0 ? length : writeWithBigDecimal(address + signLength, magnitude));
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
        int lastDigitExponent = exponent - 14;
        while (digits % 10 == 0) {
            digits /= 10;
            lastDigitExponent++;
        }
        boolean roundTrips = lastDigitExponent <= 0
                && -lastDigitExponent <= DECIMAL_PLACES_MAX
                && (double) digits / POWERS_OF_TEN[-lastDigitExponent] == value;
        return roundTrips ? writeDecimal(address, digits, lastDigitExponent) : 0;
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
        int decimalPlaces = SIGNIFICANT_DIGITS - 1 - exponent;
        if (decimalPlaces > DECIMAL_PLACES_MAX) {
            mantissa *= POWERS_OF_TEN[decimalPlaces - DECIMAL_PLACES_MAX];
            decimalPlaces = DECIMAL_PLACES_MAX;
        }
        long productHigh = Math.multiplyHigh(mantissa, POWERS_OF_TEN[decimalPlaces]);
        long productLow = mantissa * POWERS_OF_TEN[decimalPlaces];
        long integerPart;
        int fractionComparedToHalf;
        if (shift < 64) {
            integerPart = (productHigh << (64 - shift)) | (productLow >>> shift);
            fractionComparedToHalf = Long.compareUnsigned(productLow << (64 - shift), Long.MIN_VALUE);
        } else if (shift == 64) {
            integerPart = productHigh;
            fractionComparedToHalf = Long.compareUnsigned(productLow, Long.MIN_VALUE);
        } else {
            integerPart = productHigh >>> (shift - 64);
            fractionComparedToHalf = Long.compareUnsigned(productHigh << (128 - shift), Long.MIN_VALUE);
            fractionComparedToHalf = fractionComparedToHalf == 0 && productLow != 0 ? 1 : fractionComparedToHalf;
        }
        boolean roundsUp = fractionComparedToHalf > 0 || (fractionComparedToHalf == 0 && (integerPart & 1) != 0);
        return roundsUp ? integerPart + 1 : integerPart;
    }

    /// Writes `digits · 10^power` in the form that Redis chooses since 7.2 (fpconv_dtoa).
    private static int writeDecimal(long address, long digits, int lastDigitExponent) {
        int digitCount = Numbers.write(address, digits);
        int exponent = lastDigitExponent + digitCount - 1;
        if (lastDigitExponent >= 0 && exponent < digitCount + 7) {
            writeZeros(address + digitCount, lastDigitExponent);
            return digitCount + lastDigitExponent;
        }
        if (lastDigitExponent < 0 && (lastDigitExponent > -7 || Math.abs(exponent) < 4)) {
            if (exponent >= 0) {
                insertDecimalPoint(address, exponent + 1, digitCount);
                return digitCount + 1;
            }
            int leadingZeroCount = -exponent;
            Memory.move(address, address + leadingZeroCount + 1, digitCount);
            writeZeros(address, leadingZeroCount + 1);
            Memory.putByte(address + 1, (byte) '.');
            return digitCount + leadingZeroCount + 1;
        }
        int length = digitCount;
        if (digitCount > 1) {
            insertDecimalPoint(address, 1, digitCount);
            length++;
        }
        Memory.putByte(address + length, (byte) 'e');
        Memory.putByte(address + length + 1, (byte) (exponent < 0 ? '-' : '+'));
        return length + 2 + Numbers.write(address + length + 2, Math.abs(exponent));
    }

    private static void insertDecimalPoint(long address, int pointOffset, int digitCount) {
        Memory.move(address + pointOffset, address + pointOffset + 1, digitCount - pointOffset);
        Memory.putByte(address + pointOffset, (byte) '.');
    }

    private static void writeZeros(long address, int zeroCount) {
        for (int i = 0; i < zeroCount; i++) {
            Memory.putByte(address + i, (byte) '0');
        }
    }
}
