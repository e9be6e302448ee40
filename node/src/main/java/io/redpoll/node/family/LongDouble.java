package io.redpoll.node.family;

import io.redpoll.platform.bytes.Doubles;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.OptionalLong;

/// C's `long double` on x86: a binary floating-point number with a mantissa of 64 bits. Immutable.
final class LongDouble {
    private static final int MANTISSA_BITS = 64;

    /// All finite numbers are below 2 to this power.
    private static final int MAGNITUDE_BITS_MAX = 16384;

    private static final int SIGNIFICANT_DIGITS = 17;

    // The value is mantissa × 2^exponent, unless the mantissa is 0.
    private final BigInteger mantissa;
    private final int exponent;

    /// The value if the mantissa is 0: a zero with its sign, an infinity or NaN. Otherwise, 1 or −1.
    private final double signOrSpecial;

    private LongDouble(BigInteger mantissa, int exponent, double signOrSpecial) {
        this.mantissa = mantissa;
        this.exponent = exponent;
        this.signOrSpecial = signOrSpecial;
    }

    static LongDouble of(long number) {
        return rounded(BigInteger.valueOf(number), 0);
    }

    static LongDouble of(double number) {
        if (number == 0 || !Double.isFinite(number)) {
            return new LongDouble(BigInteger.ZERO, 0, number);
        }
        int exponent = Math.getExponent(number) - Double.PRECISION;
        return rounded(BigInteger.valueOf((long) Math.scalb(number, -exponent)), exponent);
    }

    /// The nearest number. The time grows with the size of the scale.
    static LongDouble of(BigDecimal number) {
        if (number.scale() <= 0) {
            return rounded(number.toBigInteger(), 0);
        }
        var divisor = BigInteger.TEN.pow(number.scale());
        int shift = divisor.bitLength() + MANTISSA_BITS + 2;
        var division = number.unscaledValue().shiftLeft(shift).divideAndRemainder(divisor);
        // One more bit stands for the remainder, so that an inexact quotient is not taken for a tie.
        return rounded(division[0].shiftLeft(1).add(BigInteger.valueOf(division[1].signum())), -shift - 1);
    }

    /// Rounds half to even.
    private static LongDouble rounded(BigInteger mantissa, int exponent) {
        var magnitude = mantissa.abs();
        int dropped = Math.max(0, magnitude.bitLength() - MANTISSA_BITS);
        var kept = magnitude.shiftRight(dropped);
        boolean isAtLeastHalf = dropped > 0 && magnitude.testBit(dropped - 1);
        if (isAtLeastHalf && (kept.testBit(0) || magnitude.getLowestSetBit() < dropped - 1)) {
            kept = kept.add(BigInteger.ONE);
        }
        int sign = mantissa.signum();
        return kept.bitLength() + exponent + dropped > MAGNITUDE_BITS_MAX
                ? new LongDouble(BigInteger.ZERO, 0, sign * Double.POSITIVE_INFINITY)
                : new LongDouble(sign < 0 ? kept.negate() : kept, exponent + dropped, sign);
    }

    LongDouble plus(LongDouble other) {
        if (!isFinite() || !other.isFinite() || (isSpecial() && other.isSpecial())) {
            return of(signOrSpecial + other.signOrSpecial);
        }
        int common = Math.min(exponent, other.exponent);
        return rounded(mantissaFor(common).add(other.mantissaFor(common)), common);
    }

    boolean isLessThan(LongDouble other) {
        if (isSpecial() || other.isSpecial()) {
            return signOrSpecial < other.signOrSpecial;
        }
        int common = Math.min(exponent, other.exponent);
        return mantissaFor(common).compareTo(other.mantissaFor(common)) < 0;
    }

    /// The number without its fraction; empty if it is outside the range of a `long`.
    OptionalLong truncate() {
        if (!isFinite() || isLessThan(of(Long.MIN_VALUE)) || of(Long.MAX_VALUE).isLessThan(this)) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(mantissa.abs().shiftLeft(exponent).longValue() * mantissa.signum());
    }

    /// The distance of the lowest bit from the binary point, on which the time of an operation depends.
    int extentBits() {
        return Math.abs(exponent);
    }

    private BigInteger mantissaFor(int lowerExponent) {
        return mantissa.shiftLeft(exponent - lowerExponent);
    }

    private boolean isFinite() {
        return Double.isFinite(signOrSpecial);
    }

    private boolean isSpecial() {
        return mantissa.signum() == 0;
    }

    /// Like `printf("%.17Lg")`.
    @Override
    public String toString() {
        if (isSpecial()) {
            return Double.isNaN(signOrSpecial) ? "nan" : Doubles.formatWithDigits(signOrSpecial, SIGNIFICANT_DIGITS);
        }
        var exact = exponent >= 0
                ? new BigDecimal(mantissaFor(0))
                : new BigDecimal(mantissa.multiply(BigInteger.valueOf(5).pow(-exponent)), -exponent);
        return Doubles.formatWithDigits(exact, SIGNIFICANT_DIGITS);
    }
}
