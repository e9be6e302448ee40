package io.redpoll.lua;

/// Arithmetic that returns the same results as C.
public final class Arithmetic {
    private Arithmetic() {}

    /// @param isRepeatable whether the result must be the same on all processors
    static double compute(int operation, double a, double b, boolean isRepeatable) {
        return switch (operation) {
            case Op.ADD -> a + b;
            case Op.SUB -> a - b;
            case Op.MUL -> a * b;
            case Op.DIV -> a / b;
            case Op.MOD -> modulo(a, b);
            case Op.POW -> power(a, b, isRepeatable);
            default -> -a;
        };
    }

    static double modulo(double a, double b) {
        return a - Math.floor(a / b) * b;
    }

    /// Like `pow` in C, which returns 1 for 1 to any power and for -1 to an infinite power. A NaN result has the same
    /// sign as in glibc, because scripts can print the sign.
    public static double power(double a, double b) {
        return power(a, b, false);
    }

    /// The last bit of [Math#pow] depends on the processor, but is closer to glibc than that of [StrictMath#pow].
    private static double power(double a, double b, boolean isRepeatable) {
        if (a == 1 || (a == -1 && Double.isInfinite(b))) {
            return 1;
        }
        if (b == 2) {
            return a * a;
        }
        if (Double.isNaN(a) && b != 0) {
            return LuaNumbers.hasSignBit(a) && Math.abs(b % 2) == 1 ? -a : a;
        }
        double result = isRepeatable ? StrictMath.pow(a, b) : Math.pow(a, b);
        return Double.isNaN(result) ? (Double.isNaN(b) ? b : LuaNumbers.NEGATIVE_NAN) : result;
    }
}
