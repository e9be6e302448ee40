package io.redpoll.lua;

/// Parses the number at the start of some bytes, like C's `strtod`: spaces, a sign, then decimal or hexadecimal digits
/// with a fraction and an exponent, or `inf`, `infinity`, `nan`, `nan(…)` in any case.
public final class NumberScan {
    private final byte[] bytes;
    private final int limit;
    private int position;
    private boolean hasNumber;
    private double value;

    public NumberScan(byte[] bytes, int from, int limit) {
        this.bytes = bytes;
        this.limit = limit;
        this.position = from;
        scan(from);
    }

    /// Whether there is a number.
    public boolean hasNumber() {
        return hasNumber;
    }

    public double value() {
        return value;
    }

    /// The index after the number; the start index if there is none.
    public int end() {
        return position;
    }

    private void scan(int from) {
        while (position < limit && LuaNumbers.isSpace(bytes[position])) {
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
            position = from;
        } else if (isNegative) {
            value = Double.isNaN(value) ? LuaNumbers.NEGATIVE_NAN : -value;
        }
    }

    /// The byte at this distance from the current one, 0 if there is none.
    private int peek(int ahead) {
        return position + ahead < limit ? bytes[position + ahead] : 0;
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }

    private boolean hasHexDigitsAt(int from) {
        int digits = from < limit && bytes[from] == '.' ? from + 1 : from;
        return digits < limit && Character.digit(bytes[digits], 16) >= 0;
    }

    private void parseDecimal() {
        int from = position;
        long whole = 0;
        while (isDigit(peek(0))) {
            whole = whole * 10 + (peek(0) - '0');
            position++;
        }
        boolean isWhole = position - from < 16;
        if (peek(0) == '.') {
            isWhole = false;
            position++;
            while (isDigit(peek(0))) {
                position++;
            }
        }
        if ((peek(0) | 0x20) == 'e' && skipExponent()) {
            isWhole = false;
        }
        value = isWhole ? whole : Double.parseDouble(decimalText(from));
        hasNumber = true;
    }

    private String decimalText(int from) {
        return position - from > ShortenedNumber.UNSHORTENED_LENGTH_MAX
                ? ShortenedNumber.shortenDecimal(bytes, from, position)
                : LuaNumbers.latin1Text(bytes, from, position);
    }

    private boolean skipExponent() {
        int sign = peek(1) == '-' || peek(1) == '+' ? 1 : 0;
        if (!isDigit(peek(1 + sign))) {
            return false;
        }
        position += 1 + sign;
        while (isDigit(peek(0))) {
            position++;
        }
        return true;
    }

    private void parseHexadecimal() {
        int from = position;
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
        value = Double.parseDouble(hexadecimalText(from, hasExponent));
        hasNumber = true;
    }

    private String hexadecimalText(int from, boolean hasExponent) {
        if (position - from > ShortenedNumber.UNSHORTENED_LENGTH_MAX) {
            return ShortenedNumber.shortenHexadecimal(bytes, from, position);
        }
        return "0x" + LuaNumbers.latin1Text(bytes, from, position) + (hasExponent ? "" : "p0");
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
        int end = 1;
        while (Character.isLetterOrDigit(peek(end)) || peek(end) == '_') {
            end++;
        }
        if (peek(end) == ')') {
            position += end + 1;
        }
    }
}
