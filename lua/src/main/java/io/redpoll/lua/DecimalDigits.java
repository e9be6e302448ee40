package io.redpoll.lua;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;

/// The digits of a finite number without its sign, rounded from its exact value, half to even, as C prints them.
///
/// The value is 0.d1d2d3… × 10^point, without zeros at the end. Zero has no digits.
///
/// Up to 15 digits can be computed from the shortest decimal that parses to the same number: it is so close that both
/// are rounded in the same way, unless the removed part is exactly a 5. Everything else is computed exactly.
public final class DecimalDigits {
    private static final int FAST_PATH_DIGITS_MAX = 15;
    /// Numbers with a smaller decimal exponent may be subnormal, and so have less precision.
    private static final int NORMAL_EXPONENT_MIN = -300;
    private static final long FAST_PATH_INTEGER_MAX = 1_000_000_000_000_000L;

    private byte[] digits;
    private int significantCount;
    private int pointPosition;

    private DecimalDigits(byte[] digits, int significantCount, int pointPosition) {
        this.digits = digits;
        this.significantCount = significantCount;
        this.pointPosition = pointPosition;
        dropTrailingZeros();
    }

    /// Rounds to at most this many digits, at least one.
    public static DecimalDigits roundToSignificant(double magnitude, int digitCount) {
        if (magnitude == 0) {
            return new DecimalDigits(new byte[0], 0, 1);
        }
        if (digitCount <= FAST_PATH_DIGITS_MAX) {
            var shortest = shortestDigits(magnitude);
            if (shortest.tryRound(digitCount, isWhole(magnitude))) {
                return shortest;
            }
        }
        return of(new BigDecimal(magnitude).round(new MathContext(digitCount, RoundingMode.HALF_EVEN)));
    }

    /// Rounds to this many decimal places.
    public static DecimalDigits roundToPlaces(double magnitude, int decimalPlaces) {
        if (magnitude == 0) {
            return new DecimalDigits(new byte[0], 0, 1);
        }
        var shortest = shortestDigits(magnitude);
        int digitCount = shortest.pointPosition + decimalPlaces;
        boolean isWhole = isWhole(magnitude);
        if ((isWhole || digitCount <= FAST_PATH_DIGITS_MAX) && shortest.tryRound(digitCount, isWhole)) {
            return shortest;
        }
        return of(new BigDecimal(magnitude).setScale(decimalPlaces, RoundingMode.HALF_EVEN));
    }

    private static boolean isWhole(double magnitude) {
        return magnitude < FAST_PATH_INTEGER_MAX && magnitude == (long) magnitude;
    }

    private static DecimalDigits of(BigDecimal value) {
        if (value.signum() == 0) {
            return new DecimalDigits(new byte[0], 0, 1);
        }
        byte[] digits = value.unscaledValue().toString().getBytes(StandardCharsets.ISO_8859_1);
        return new DecimalDigits(digits, digits.length, digits.length - value.scale());
    }

    /// All digits of a whole number. For other numbers, the shortest digits that parse to the same number.
    private static DecimalDigits shortestDigits(double magnitude) {
        String text = isWhole(magnitude) ? Long.toString((long) magnitude) : Double.toString(magnitude);
        byte[] digits = new byte[text.length()];
        int count = 0;
        int pointIndex = -1;
        int exponent = 0;
        int leadingZeros = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '.') {
                pointIndex = count + leadingZeros;
            } else if (c == 'E') {
                exponent = Integer.parseInt(text, i + 1, text.length(), 10);
                break;
            } else if (count == 0 && c == '0') {
                leadingZeros++;
            } else {
                digits[count++] = (byte) c;
            }
        }
        if (pointIndex < 0) {
            pointIndex = count + leadingZeros;
        }
        return new DecimalDigits(digits, count, pointIndex - leadingZeros + exponent);
    }

    /// Rounds to this many digits. Returns false if the available digits are not enough to decide how to round.
    private boolean tryRound(int digitCount, boolean isExact) {
        if (!isExact && pointPosition < NORMAL_EXPONENT_MIN) {
            return false;
        }
        if (digitCount >= significantCount) {
            return true;
        }
        if (digitCount < 0) {
            significantCount = 0;
            return true;
        }
        byte firstDroppedDigit = digits[digitCount];
        boolean isTie = firstDroppedDigit == '5' && digitCount + 1 == significantCount;
        if (isTie && !isExact) {
            return false;
        }
        boolean roundsUp = isTie ? digitCount > 0 && (digits[digitCount - 1] & 1) == 1 : firstDroppedDigit >= '5';
        significantCount = digitCount;
        if (roundsUp) {
            incrementLastDigit();
        }
        dropTrailingZeros();
        return true;
    }

    private void incrementLastDigit() {
        for (int i = significantCount - 1; i >= 0; i--) {
            if (digits[i] != '9') {
                digits[i]++;
                significantCount = i + 1;
                return;
            }
        }
        digits[0] = '1';
        significantCount = 1;
        pointPosition++;
    }

    private void dropTrailingZeros() {
        while (significantCount > 0 && digits[significantCount - 1] == '0') {
            significantCount--;
        }
    }

    public int significantCount() {
        return significantCount;
    }

    /// Number of digits before the point; zero or negative if zeros follow the point.
    public int pointPosition() {
        return pointPosition;
    }

    /// The digit at a zero-based index, as an ASCII character; `'0'` if there is no digit at this index.
    public byte digitAt(int index) {
        return index >= 0 && index < significantCount ? digits[index] : (byte) '0';
    }
}
