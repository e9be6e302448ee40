package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;

/// `bit`: operations on the bits of 32-bit integers, like LuaBitOp.
public final class BitLibrary {
    /// Adding this to a number moves its integer part to the low bits of the sum.
    private static final double DOUBLE_TO_INT_ROUNDING_BIAS = 0x1.8p52;

    private static final int HEX_DIGITS_MAX = 8;

    private BitLibrary() {}

    public static LuaTable createLibraryTable(LuaRun run) {
        return new LibraryTable(run, 12)
                .add("tobit", unaryFunction(a -> a))
                .add("bnot", unaryFunction(a -> ~a))
                .add("band", reducingFunction((a, b) -> a & b))
                .add("bor", reducingFunction((a, b) -> a | b))
                .add("bxor", reducingFunction((a, b) -> a ^ b))
                .add("lshift", shiftFunction((a, n) -> a << n))
                .add("rshift", shiftFunction((a, n) -> a >>> n))
                .add("arshift", shiftFunction((a, n) -> a >> n))
                .add("rol", shiftFunction(Integer::rotateLeft))
                .add("ror", shiftFunction(Integer::rotateRight))
                .add("bswap", unaryFunction(Integer::reverseBytes))
                .add("tohex", BitLibrary::tohex)
                .table();
    }

    private static int int32Argument(HostCall call, int argumentNumber) {
        var value = LuaNumbers.asNumber(call.at(argumentNumber));
        if (value == null) {
            throw call.typeError(argumentNumber, "number");
        }
        return (int) Double.doubleToRawLongBits(value + DOUBLE_TO_INT_ROUNDING_BIAS);
    }

    private static HostFunction.Body unaryFunction(IntUnaryOperator operator) {
        return call -> call.push((double) operator.applyAsInt(int32Argument(call, 1)));
    }

    private static HostFunction.Body reducingFunction(IntBinaryOperator operator) {
        return call -> {
            int result = int32Argument(call, 1);
            for (int i = call.argumentCount(); i > 1; i--) {
                result = operator.applyAsInt(result, int32Argument(call, i));
            }
            call.push((double) result);
        };
    }

    private static HostFunction.Body shiftFunction(IntBinaryOperator operator) {
        return call -> {
            int value = int32Argument(call, 1);
            call.push((double) operator.applyAsInt(value, int32Argument(call, 2) & 31));
        };
    }

    private static void tohex(HostCall call) {
        int value = int32Argument(call, 1);
        int requestedDigits = call.isArgumentAbsent(2) ? HEX_DIGITS_MAX : int32Argument(call, 2);
        int digitCount = (int) Math.min(Math.abs((long) requestedDigits), HEX_DIGITS_MAX);
        String hexAlphabet = requestedDigits < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
        byte[] text = new byte[digitCount];
        for (int i = 0; i < digitCount; i++) {
            text[i] = (byte) hexAlphabet.charAt((value >>> (4 * (digitCount - 1 - i))) & 0xf);
        }
        call.push(text.length == 0 ? LuaString.EMPTY : call.run().newString(text));
    }
}
