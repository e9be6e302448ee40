package io.redpoll.lua;

/// Shortens a number with too many digits, so that it still parses to the same double. Scripts can contain such
/// numbers, and Java's parser needs several times the memory of their text.
final class ShortenedNumber {
    /// Numbers up to this length are not shortened.
    static final int UNSHORTENED_LENGTH_MAX = 2000;
    /// More digits than this never change the result, because no midpoint between two doubles has as many.
    private static final int KEPT_DIGITS_MAX = 1100;

    private static final long EXPONENT_MAX = 1_000_000_000_000L;

    private final byte[] bytes;
    private final int endIndex;
    private final StringBuilder digits = new StringBuilder(KEPT_DIGITS_MAX + 32);
    private int position;
    /// Position of the point relative to the first non-zero digit: 2 for `12.5`, −2 for `0.005`.
    private long pointPosition;
    private boolean hasDroppedNonZeroDigit;

    private ShortenedNumber(byte[] bytes, int startIndex, int endIndex) {
        this.bytes = bytes;
        this.position = startIndex;
        this.endIndex = endIndex;
    }

    /// Returns the shortened text of a decimal number, which may have a point and an exponent after `e`.
    static String shortenDecimal(byte[] bytes, int startIndex, int endIndex) {
        var number = new ShortenedNumber(bytes, startIndex, endIndex);
        number.readDigits(10);
        return "0." + number.digits + "e" + (number.pointPosition + number.readExponent());
    }

    /// Returns the shortened text of a hexadecimal number, which may have a point and a binary exponent after `p`.
    static String shortenHexadecimal(byte[] bytes, int startIndex, int endIndex) {
        var number = new ShortenedNumber(bytes, startIndex, endIndex);
        number.readDigits(16);
        return "0x0." + number.digits + "p" + (4 * number.pointPosition + number.readExponent());
    }

    private void readDigits(int radix) {
        boolean isFraction = false;
        for (; position < endIndex; position++) {
            int digit = Character.digit(bytes[position], radix);
            if (bytes[position] == '.') {
                isFraction = true;
            } else if (digit < 0) {
                break;
            } else {
                add(digit, isFraction);
            }
        }
        digits.append(hasDroppedNonZeroDigit ? "1" : "0");
    }

    private void add(int digit, boolean isFraction) {
        if (digit == 0 && digits.isEmpty()) {
            pointPosition -= isFraction ? 1 : 0;
            return;
        }
        pointPosition += isFraction ? 0 : 1;
        if (digits.length() < KEPT_DIGITS_MAX) {
            digits.append((char) bytes[position]);
        } else {
            hasDroppedNonZeroDigit |= digit != 0;
        }
    }

    private long readExponent() {
        if (position == endIndex) {
            return 0;
        }
        position++;
        boolean isNegative = bytes[position] == '-';
        long exponent = 0;
        for (; position < endIndex; position++) {
            if (bytes[position] >= '0' && bytes[position] <= '9') {
                exponent = Math.min(exponent * 10 + bytes[position] - '0', EXPONENT_MAX);
            }
        }
        return isNegative ? -exponent : exponent;
    }
}
