package io.redpoll.lua.library;

import io.redpoll.lua.Arithmetic;
import io.redpoll.lua.HostCall;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaTable;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;

/// `math`, with the random numbers of Redis.
public final class MathLibrary {
    private static final double RADIANS_PER_DEGREE = Math.PI / 180.0;

    private final RandomSequence randomSequence;

    private MathLibrary(RandomSequence randomSequence) {
        this.randomSequence = randomSequence;
    }

    public static LuaTable createLibraryTable(LuaRun run, RandomSequence random) {
        var library = new MathLibrary(random);
        var fmod = new HostFunction(MathLibrary::fmod);
        return new LibraryTable(run, 28)
                .add("abs", call -> call.push(Math.abs(call.numberArgument(1))))
                .add("acos", unaryFunction(Math::acos, LuaNumbers.POSITIVE_NAN))
                .add("asin", unaryFunction(Math::asin, LuaNumbers.POSITIVE_NAN))
                .add("atan2", MathLibrary::atan2)
                .add("atan", unaryFunction(Math::atan))
                .add("ceil", unaryFunction(Math::ceil))
                .add("cosh", unaryFunction(Math::cosh))
                .add("cos", unaryFunction(Math::cos))
                .add("deg", unaryFunction(x -> x / RADIANS_PER_DEGREE))
                .add("exp", unaryFunction(Math::exp))
                .add("floor", unaryFunction(Math::floor))
                .add("fmod", fmod)
                .add("frexp", MathLibrary::frexp)
                .add("ldexp", MathLibrary::ldexp)
                .add("log10", unaryFunction(StrictMath::log10, LuaNumbers.POSITIVE_NAN))
                .add("log", unaryFunction(Math::log))
                .add("max", MathLibrary::max)
                .add("min", MathLibrary::min)
                .add("modf", MathLibrary::modf)
                .add("pow", MathLibrary::pow)
                .add("rad", unaryFunction(x -> x * RADIANS_PER_DEGREE))
                .add("random", library::random)
                .add("randomseed", call -> random.seed(call.int32Argument(1)))
                .add("sinh", unaryFunction(Math::sinh))
                .add("sin", unaryFunction(Math::sin))
                .add("sqrt", unaryFunction(Math::sqrt))
                .add("tanh", unaryFunction(StrictMath::tanh))
                .add("tan", unaryFunction(Math::tan))
                .add("pi", Double.valueOf(Math.PI))
                .add("huge", Double.valueOf(Double.POSITIVE_INFINITY))
                .add("mod", fmod)
                .table();
    }

    private static HostFunction.Body unaryFunction(DoubleUnaryOperator operator) {
        return unaryFunction(operator, LuaNumbers.NEGATIVE_NAN);
    }

    /// @param resultOutsideDomain the NaN that the C library returns for an argument outside the function's
    ///     domain. Its sign matters, because scripts can print it
    private static HostFunction.Body unaryFunction(DoubleUnaryOperator operator, double resultOutsideDomain) {
        return call -> {
            double x = call.numberArgument(1);
            double result = operator.applyAsDouble(x);
            call.push(Double.isNaN(result) ? (Double.isNaN(x) ? x : resultOutsideDomain) : result);
        };
    }

    private static void atan2(HostCall call) {
        applyBinary(call, (y, x) -> Double.isNaN(y) ? y : Double.isNaN(x) ? x : Math.atan2(y, x));
    }

    private static void fmod(HostCall call) {
        applyBinary(call, MathLibrary::remainder);
    }

    private static double remainder(double x, double y) {
        double result = x % y;
        if (Double.isNaN(result)) {
            return Double.isNaN(x) ? x : Double.isNaN(y) ? y : LuaNumbers.NEGATIVE_NAN;
        }
        return result;
    }

    private static void pow(HostCall call) {
        applyBinary(call, Arithmetic::power);
    }

    /// Checks the second argument first, like the compiled C code.
    private static void applyBinary(HostCall call, DoubleBinaryOperator operator) {
        double y = call.numberArgument(2);
        call.push(operator.applyAsDouble(call.numberArgument(1), y));
    }

    private static void frexp(HostCall call) {
        double x = call.numberArgument(1);
        if (x == 0 || !Double.isFinite(x)) {
            call.push(x);
            call.push(0.0);
            return;
        }
        int exponent = Math.getExponent(x) + 1;
        if (Math.abs(x) < Double.MIN_NORMAL) {
            exponent = Math.getExponent(x * 0x1p54) + 1 - 54;
        }
        call.push(Math.scalb(Math.scalb(x, -exponent / 2), -exponent - -exponent / 2));
        call.push((double) exponent);
    }

    private static void ldexp(HostCall call) {
        int exponent = call.int32Argument(2);
        call.push(Math.scalb(call.numberArgument(1), exponent));
    }

    private static void max(HostCall call) {
        double max = call.numberArgument(1);
        for (int i = 2; i <= call.argumentCount(); i++) {
            double x = call.numberArgument(i);
            max = x > max ? x : max;
        }
        call.push(max);
    }

    private static void min(HostCall call) {
        double min = call.numberArgument(1);
        for (int i = 2; i <= call.argumentCount(); i++) {
            double x = call.numberArgument(i);
            min = x < min ? x : min;
        }
        call.push(min);
    }

    private static void modf(HostCall call) {
        double x = call.numberArgument(1);
        double integerPart = x < 0 ? Math.ceil(x) : Math.floor(x);
        call.push(integerPart);
        call.push(
                Double.isInfinite(x) ? Math.copySign(0.0, x) : Double.isNaN(x) ? x : Math.copySign(x - integerPart, x));
    }

    private void random(HostCall call) {
        double fraction = randomSequence.next();
        switch (call.argumentCount()) {
            case 0 -> call.push(fraction);
            case 1 -> {
                int max = call.int32Argument(1);
                if (max < 1) {
                    throw call.argumentError(1, "interval is empty");
                }
                call.push(Math.floor(fraction * max) + 1);
            }
            case 2 -> {
                int min = call.int32Argument(1);
                int max = call.int32Argument(2);
                if (min > max) {
                    throw call.argumentError(2, "interval is empty");
                }
                call.push(Math.floor(fraction * (max - min + 1)) + min);
            }
            default -> throw call.error("wrong number of arguments");
        }
    }
}
