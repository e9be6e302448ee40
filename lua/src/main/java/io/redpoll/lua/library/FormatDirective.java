package io.redpoll.lua.library;

import io.redpoll.lua.DecimalDigits;
import io.redpoll.lua.LuaNumbers;

/// One directive of `string.format`, from its flags to its letter. Formats values like C's `printf`.
final class FormatDirective {
    private static final int FLAGS_MAX = 5;
    private static final int DEFAULT_PRECISION = 6;

    private final byte[] format;
    private int parseOffset;
    private boolean isLeftAligned;
    private boolean hasPlusFlag;
    private boolean hasSpaceFlag;
    private boolean isAlternateForm;
    private boolean isZeroPadded;
    private int width;
    /// -1 if there is none.
    private int precision = -1;

    /// Thrown for an invalid directive.
    static final class Malformed extends Exception {
        final String errorMessage;

        Malformed(String errorMessage) {
            super(errorMessage, null, false, false);
            this.errorMessage = errorMessage;
        }
    }

    /// @param flagsOffset the index after the percent sign
    FormatDirective(byte[] format, int flagsOffset) throws Malformed {
        this.format = format;
        this.parseOffset = flagsOffset;
        while (tryParseFlag()) {}
        if (parseOffset - flagsOffset > FLAGS_MAX) {
            throw new Malformed("invalid format (repeated flags)");
        }
        width = parseTwoDigits();
        if (peekByte() == '.') {
            parseOffset++;
            precision = parseTwoDigits();
        }
        if (isAtDigit()) {
            throw new Malformed("invalid format (width or precision too long)");
        }
    }

    private boolean tryParseFlag() {
        switch (peekByte()) {
            case '-' -> isLeftAligned = true;
            case '+' -> hasPlusFlag = true;
            case ' ' -> hasSpaceFlag = true;
            case '#' -> isAlternateForm = true;
            case '0' -> isZeroPadded = true;
            default -> {
                return false;
            }
        }
        parseOffset++;
        return true;
    }

    private int peekByte() {
        return parseOffset < format.length ? format[parseOffset] : 0;
    }

    private boolean isAtDigit() {
        return peekByte() >= '0' && peekByte() <= '9';
    }

    /// Parses a number of at most two digits.
    private int parseTwoDigits() {
        int value = 0;
        for (int i = 0; i < 2 && isAtDigit(); i++) {
            value = 10 * value + peekByte() - '0';
            parseOffset++;
        }
        return value;
    }

    /// The letter of the directive, 0 if the format ends before it.
    int conversionLetter() {
        return peekByte() & 0xff;
    }

    /// The index after the letter.
    int endOffset() {
        return parseOffset + 1;
    }

    boolean hasPrecision() {
        return precision >= 0;
    }

    /// Formats `%c`. A zero byte ends the text, as in any C string.
    void writeCharacter(ByteText out, int value) {
        int padding = Math.max(width - 1, 0);
        if (!isLeftAligned) {
            out.addRepeated(' ', padding);
        }
        if (value != 0) {
            out.add(value);
            if (isLeftAligned) {
                out.addRepeated(' ', padding);
            }
        }
    }

    /// Formats `%s`, up to the first zero byte.
    void writeString(ByteText out, byte[] value) {
        int lengthMax = hasPrecision() ? Math.min(precision, value.length) : value.length;
        int length = 0;
        while (length < lengthMax && value[length] != 0) {
            length++;
        }
        int padding = width - length;
        if (!isLeftAligned) {
            out.addRepeated(' ', padding);
        }
        out.add(value, 0, length);
        if (isLeftAligned) {
            out.addRepeated(' ', padding);
        }
    }

    /// Formats `%d`.
    void writeSigned(ByteText out, long value) {
        String digits = Long.toString(value);
        writePaddedInteger(out, signPrefix(value < 0), value < 0 ? digits.substring(1) : digits);
    }

    /// Formats `%o %u %x %X`.
    void writeUnsigned(ByteText out, long value) {
        int radix = switch (conversionLetter()) {
            case 'o' -> 8;
            case 'u' -> 10;
            default -> 16;
        };
        String digits = Long.toUnsignedString(value, radix);
        String prefix = "";
        if (conversionLetter() == 'X') {
            digits = digits.toUpperCase(java.util.Locale.ROOT);
        }
        if (isAlternateForm && value != 0) {
            switch (conversionLetter()) {
                case 'x' -> prefix = "0x";
                case 'X' -> prefix = "0X";
                case 'o' -> digits = "0".repeat(digits.length() >= precision ? 1 : 0) + digits;
                default -> {}
            }
        }
        if (precision == 0 && value == 0 && isAlternateForm && radix == 8) {
            precision = 1;
        }
        writePaddedInteger(out, prefix, digits);
    }

    private String signPrefix(boolean isNegative) {
        return isNegative ? "-" : hasPlusFlag ? "+" : hasSpaceFlag ? " " : "";
    }

    private void writePaddedInteger(ByteText out, String prefix, String digits) {
        String shownDigits = precision == 0 && digits.equals("0") ? "" : digits;
        int leadingZeroCount = Math.max(precision - shownDigits.length(), 0);
        if (isZeroPadded && !isLeftAligned && !hasPrecision()) {
            leadingZeroCount = width - prefix.length() - shownDigits.length();
        }
        int padding = width - prefix.length() - Math.max(leadingZeroCount, 0) - shownDigits.length();
        if (!isLeftAligned) {
            out.addRepeated(' ', padding);
        }
        out.add(prefix).addRepeated('0', leadingZeroCount).add(shownDigits);
        if (isLeftAligned) {
            out.addRepeated(' ', padding);
        }
    }

    /// Formats `%e %E %f %g %G`.
    void writeFloat(ByteText out, double value) {
        String sign = signPrefix(LuaNumbers.hasSignBit(value));
        boolean isFinite = Double.isFinite(value);
        String digits = isFinite ? formatMagnitude(Math.abs(value)) : Double.isNaN(value) ? "nan" : "inf";
        if (conversionLetter() == 'E' || conversionLetter() == 'G') {
            digits = digits.toUpperCase(java.util.Locale.ROOT);
        }
        int padding = width - sign.length() - digits.length();
        if (isLeftAligned) {
            out.add(sign).add(digits).addRepeated(' ', padding);
        } else if (isZeroPadded && isFinite) {
            out.add(sign).addRepeated('0', padding).add(digits);
        } else {
            out.addRepeated(' ', padding).add(sign).add(digits);
        }
    }

    private String formatMagnitude(double magnitude) {
        int decimalPlaces = hasPrecision() ? precision : DEFAULT_PRECISION;
        return switch (conversionLetter()) {
            case 'f' -> formatFixedPoint(DecimalDigits.roundToPlaces(magnitude, decimalPlaces), decimalPlaces);
            case 'e', 'E' ->
                formatScientific(DecimalDigits.roundToSignificant(magnitude, decimalPlaces + 1), decimalPlaces);
            default -> formatGeneral(magnitude, Math.max(decimalPlaces, 1));
        };
    }

    private String formatGeneral(double magnitude, int digitCount) {
        var digits = DecimalDigits.roundToSignificant(magnitude, digitCount);
        int exponent = digits.pointPosition() - 1;
        if (exponent >= -4 && exponent < digitCount) {
            int places = digitCount - 1 - exponent;
            return formatFixedPoint(
                    digits,
                    isAlternateForm
                            ? places
                            : Math.clamp(digits.significantCount() - digits.pointPosition(), 0, places));
        }
        // As in glibc: if only rounding makes the number too large for fixed-point notation, it is written with a point
        // but without decimal places.
        boolean roundsUpToPowerOfTen = exponent == digitCount && magnitude < StrictMath.pow(10, digitCount);
        return formatScientific(
                digits,
                isAlternateForm && !roundsUpToPowerOfTen ? digitCount - 1 : Math.max(digits.significantCount() - 1, 0));
    }

    private String formatFixedPoint(DecimalDigits digits, int places) {
        var text = new StringBuilder();
        if (digits.pointPosition() <= 0) {
            text.append('0');
        }
        for (int i = 0; i < digits.pointPosition(); i++) {
            text.append((char) digits.digitAt(i));
        }
        appendDecimalPlaces(text, digits, digits.pointPosition(), places);
        return text.toString();
    }

    private String formatScientific(DecimalDigits digits, int places) {
        var text = new StringBuilder().append((char) digits.digitAt(0));
        appendDecimalPlaces(text, digits, 1, places);
        int exponent = digits.pointPosition() - 1;
        text.append(exponent < 0 ? "e-" : "e+");
        if (Math.abs(exponent) < 10) {
            text.append('0');
        }
        return text.append(Math.abs(exponent)).toString();
    }

    private void appendDecimalPlaces(StringBuilder text, DecimalDigits digits, int firstDigitIndex, int places) {
        if (places > 0 || isAlternateForm) {
            text.append('.');
        }
        for (int i = firstDigitIndex; i < firstDigitIndex + places; i++) {
            text.append((char) digits.digitAt(i));
        }
    }
}
