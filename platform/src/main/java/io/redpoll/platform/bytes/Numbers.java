package io.redpoll.platform.bytes;

/// Decimal whole numbers in bytes, parsed and written like in Redis (util.c, string2ll and ll2string).
public final class Numbers {
    /// The longest text: a minus sign and 19 digits.
    public static final int LONG_TEXT_BYTES_MAX = 20;

    private Numbers() {}

    /// Whether the bytes are exactly the text that [#write(long, long)] writes for some number.
    public static boolean isLong(long address, int length) {
        if (length == 0 || length > LONG_TEXT_BYTES_MAX) {
            return false;
        }
        int firstByte = Memory.getByte(address);
        boolean isNegative = firstByte == '-';
        int offset = isNegative ? 1 : 0;
        int digitCount = length - offset;
        if (digitCount == 0 || digitCount > 19) {
            return false;
        }
        int leadingDigit = Memory.getByte(address + offset);
        if (leadingDigit == '0') {
            return length == 1;
        }
        long value = 0;
        for (; offset < length; offset++) {
            int digit = Memory.getByte(address + offset) - '0';
            if (digit < 0 || digit > 9) {
                return false;
            }
            value = value * 10 + digit;
        }
        // 19 digits can overflow at most once, which makes the value negative.
        return value >= 0 || (isNegative && value == Long.MIN_VALUE);
    }

    /// Parses the number. Requires that [#isLong(long, int)] is true.
    public static long toLong(long address, int length) {
        boolean isNegative = Memory.getByte(address) == '-';
        long value = 0;
        for (int at = isNegative ? 1 : 0; at < length; at++) {
            value = value * 10 + (Memory.getByte(address + at) - '0');
        }
        return isNegative ? -value : value;
    }

    /// The length of the text that [#write(long, long)] writes: 1 to 20.
    public static int decimalLength(long value) {
        if (value == Long.MIN_VALUE) {
            return LONG_TEXT_BYTES_MAX;
        }
        int signLength = value < 0 ? 1 : 0;
        long magnitude = Math.abs(value);
        int digitCount = 1;
        for (long bound = 10; digitCount < 19 && magnitude >= bound; bound *= 10) {
            digitCount++;
        }
        return signLength + digitCount;
    }

    /// Writes the number and returns the length of its text.
    public static int write(long address, long value) {
        int length = decimalLength(value);
        long digitAddress = address + length - 1;
        long negatedRest = value < 0 ? value : -value;
        do {
            long quotient = negatedRest / 10;
            Memory.putByte(digitAddress--, (byte) ('0' + (quotient * 10 - negatedRest)));
            negatedRest = quotient;
        } while (negatedRest != 0);
        if (value < 0) {
            Memory.putByte(address, (byte) '-');
        }
        return length;
    }
}
