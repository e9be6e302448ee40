package io.redpoll.lua;

/// Arithmetic that returns the same results as C.
public final class Arithmetic {
    private Arithmetic() {}

    /// @param isRepeatable whether the result must be the same on all processors
    static double compute(int opcode, double left, double right, boolean isRepeatable) {
        return switch (opcode) {
            case Op.ADD -> left + right;
            case Op.SUB -> left - right;
            case Op.MUL -> left * right;
            case Op.DIV -> left / right;
            case Op.MOD -> modulo(left, right);
            case Op.POW -> power(left, right, isRepeatable);
            default -> -left;
        };
    }

    static double modulo(double dividend, double divisor) {
        return dividend - Math.floor(dividend / divisor) * divisor;
    }

    /// Like `pow` in C, which returns 1 for 1 to any power and for -1 to an infinite power. A NaN result has the same
    /// sign as in glibc, because scripts can print the sign.
    public static double power(double base, double exponent) {
        return power(base, exponent, false);
    }

    /// The last bit of [Math#pow] depends on the processor, but is closer to glibc than that of [StrictMath#pow].
    private static double power(double base, double exponent, boolean isRepeatable) {
        if (base == 1 || (base == -1 && Double.isInfinite(exponent))) {
            return 1;
        }
        if (exponent == 2) {
            return base * base;
        }
        if (Double.isNaN(base) && exponent != 0) {
            return LuaNumbers.hasSignBit(base) && Math.abs(exponent % 2) == 1 ? -base : base;
        }
        double result = isRepeatable ? StrictMath.pow(base, exponent) : Math.pow(base, exponent);
        return Double.isNaN(result) ? (Double.isNaN(exponent) ? exponent : LuaNumbers.NEGATIVE_NAN) : result;
    }
}
