package io.redpoll.lua;

/// Parses the number at the start of some bytes, like C's `strtod`: spaces, a sign, then decimal or hexadecimal digits
/// with a fraction and an exponent, or `inf`, `infinity`, `nan`, `nan(…)` in any case.
public final class NumberScan {
    private final byte[] bytes;
    private final int endIndex;
    private int position;
    private boolean hasNumber;
    private double value;

    public NumberScan(byte[] bytes, int startIndex, int endIndex) {
        this.bytes = bytes;
        this.endIndex = endIndex;
        this.position = startIndex;
        scan(startIndex);
    }

    /// Whether there is a number.
    public boolean hasNumber() {
        return hasNumber;
    }

    public double value() {
        return value;
    }

    /// The index after the number; the start index if there is none.
    public int indexAfterNumber() {
        return position;
    }

    private void scan(int startIndex) {
        while (position < endIndex && LuaNumbers.isSpace(bytes[position])) {
            position++;
        }
        boolean isNegative = peek(0) == '-';
        if (isNegative || peek(0) == '+') {
            position++;
        }
        if (peek(0) == '0' && (peek(1) | 0x20) == 'x' && hasHexDigitsAt(position + 2)) {
            position += 2;
            parseHexadecimal();
        } else if (isDigit(peek(0)) || (peek(0) == '.' && isDigit(peek(1)))) {
            parseDecimal();
        } else {
            parseInfOrNan();
        }
        if (!hasNumber) {
            position = startIndex;
        } else if (isNegative) {
            value = Double.isNaN(value) ? LuaNumbers.NEGATIVE_NAN : -value;
        }
    }

    /// The byte at this distance from the current one, 0 if there is none.
    private int peek(int offset) {
        return position + offset < endIndex ? bytes[position + offset] : 0;
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }

    private boolean hasHexDigitsAt(int startIndex) {
        int firstDigitIndex = startIndex < endIndex && bytes[startIndex] == '.' ? startIndex + 1 : startIndex;
        return firstDigitIndex < endIndex && Character.digit(bytes[firstDigitIndex], 16) >= 0;
    }

    private void parseDecimal() {
        int startIndex = position;
        long integerPart = 0;
        while (isDigit(peek(0))) {
            integerPart = integerPart * 10 + (peek(0) - '0');
            position++;
        }
        boolean isExactInteger = position - startIndex < 16;
        if (peek(0) == '.') {
            isExactInteger = false;
            position++;
            while (isDigit(peek(0))) {
                position++;
            }
        }
        if ((peek(0) | 0x20) == 'e' && skipExponent()) {
            isExactInteger = false;
        }
        value = isExactInteger ? integerPart : Double.parseDouble(decimalText(startIndex));
        hasNumber = true;
    }

    private String decimalText(int startIndex) {
        return position - startIndex > ShortenedNumber.UNSHORTENED_LENGTH_MAX
                ? ShortenedNumber.shortenDecimal(bytes, startIndex, position)
                : LuaNumbers.latin1Text(bytes, startIndex, position);
    }

    private boolean skipExponent() {
        int signLength = peek(1) == '-' || peek(1) == '+' ? 1 : 0;
        if (!isDigit(peek(1 + signLength))) {
            return false;
        }
        position += 1 + signLength;
        while (isDigit(peek(0))) {
            position++;
        }
        return true;
    }

    private void parseHexadecimal() {
        int startIndex = position;
        while (Character.digit(peek(0), 16) >= 0) {
            position++;
        }
        if (peek(0) == '.') {
            position++;
            while (Character.digit(peek(0), 16) >= 0) {
                position++;
            }
        }
        boolean hasExponent = (peek(0) | 0x20) == 'p' && skipExponent();
        value = Double.parseDouble(hexadecimalText(startIndex, hasExponent));
        hasNumber = true;
    }

    private String hexadecimalText(int startIndex, boolean hasExponent) {
        if (position - startIndex > ShortenedNumber.UNSHORTENED_LENGTH_MAX) {
            return ShortenedNumber.shortenHexadecimal(bytes, startIndex, position);
        }
        return "0x" + LuaNumbers.latin1Text(bytes, startIndex, position) + (hasExponent ? "" : "p0");
    }

    private void parseInfOrNan() {
        if (nextBytesSpell("nan")) {
            position += 3;
            value = LuaNumbers.POSITIVE_NAN;
            hasNumber = true;
            skipNanPayload();
        } else if (nextBytesSpell("inf")) {
            position += nextBytesSpell("infinity") ? 8 : 3;
            value = Double.POSITIVE_INFINITY;
            hasNumber = true;
        }
    }

    private boolean nextBytesSpell(String word) {
        for (int i = 0; i < word.length(); i++) {
            if ((peek(i) | 0x20) != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private void skipNanPayload() {
        if (peek(0) != '(') {
            return;
        }
        int closingOffset = 1;
        while (Character.isLetterOrDigit(peek(closingOffset)) || peek(closingOffset) == '_') {
            closingOffset++;
        }
        if (peek(closingOffset) == ')') {
            position += closingOffset + 1;
        }
    }
}
