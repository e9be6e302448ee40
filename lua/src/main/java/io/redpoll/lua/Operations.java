package io.redpoll.lua;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The less common cases of instructions: metamethods, conversions, errors.
///
/// A `register` parameter is the register of the operand, for error messages; -1 for none.
final class Operations {
    /// The maximum number of handlers that are followed in a chain of tables.
    private static final int METAMETHOD_CHAIN_LENGTH_MAX = 100;
    private static final int NO_REGISTER = -1;

    private Operations() {}

    static @Nullable Object index(LuaRun run, @Nullable Object container, @Nullable Object key, int containerRegister) {
        Object currentContainer = container;
        for (int i = 0; i < METAMETHOD_CHAIN_LENGTH_MAX; i++) {
            Object handler;
            if (currentContainer instanceof LuaTable table) {
                var found = table.get(key);
                if (found != null || table.metatable == null) {
                    return found;
                }
                handler = Metamethod.INDEX.handlerIn(table.metatable);
                if (handler == null) {
                    return null;
                }
            } else {
                handler = Metamethod.INDEX.handlerFor(run, currentContainer);
                if (handler == null) {
                    throw typeError(run, currentContainer, i == 0 ? containerRegister : NO_REGISTER, "index");
                }
            }
            if (handler instanceof LuaFunction) {
                return callHandler(run, handler, currentContainer, key);
            }
            run.checkpoint(); // a long key takes long to compare
            currentContainer = handler;
        }
        throw run.error("loop in gettable");
    }

    static void setIndex(
            LuaRun run,
            @Nullable Object container,
            @Nullable Object key,
            @Nullable Object newValue,
            int containerRegister) {
        Object currentContainer = container;
        for (int i = 0; i < METAMETHOD_CHAIN_LENGTH_MAX; i++) {
            Object handler;
            if (currentContainer instanceof LuaTable table) {
                // As in the reference implementation, the key is added before the search for a handler
                int slot = table.findOrAddSlot(run, key);
                handler = table.metatable == null || table.valueAt(slot) != null
                        ? null
                        : Metamethod.NEWINDEX.handlerIn(table.metatable);
                if (handler == null) {
                    table.setSlot(slot, newValue);
                    return;
                }
            } else {
                handler = Metamethod.NEWINDEX.handlerFor(run, currentContainer);
                if (handler == null) {
                    throw typeError(run, currentContainer, i == 0 ? containerRegister : NO_REGISTER, "index");
                }
            }
            if (handler instanceof LuaFunction) {
                callHandler(run, handler, currentContainer, key, newValue);
                return;
            }
            run.checkpoint(); // a long key takes long to compare
            currentContainer = handler;
        }
        throw run.error("loop in settable");
    }

    /// The operands also stay on the stack below the call. The caller's Java variables may keep them alive, so their
    /// memory must count even if the handler clears its parameters.
    static @Nullable Object callHandler(
            LuaRun run, Object handler, @Nullable Object firstArgument, @Nullable Object secondArgument) {
        var coroutine = run.currentCoroutine;
        int savedTop = coroutine.top;
        coroutine.reserveStack(5);
        var stack = coroutine.stack;
        stack[savedTop] = firstArgument;
        stack[savedTop + 1] = secondArgument;
        stack[savedTop + 2] = handler;
        stack[savedTop + 3] = firstArgument;
        stack[savedTop + 4] = secondArgument;
        coroutine.top = savedTop + 5;
        Interpreter.call(run, coroutine, savedTop + 2, 1);
        coroutine.top = savedTop;
        return coroutine.stack[savedTop + 2];
    }

    static @Nullable Object callHandler(LuaRun run, Object handler, @Nullable Object argument) {
        var coroutine = run.currentCoroutine;
        int savedTop = coroutine.top;
        coroutine.push(argument);
        coroutine.push(handler);
        coroutine.push(argument);
        Interpreter.call(run, coroutine, savedTop + 1, 1);
        coroutine.top = savedTop;
        return coroutine.stack[savedTop + 1];
    }

    private static void callHandler(
            LuaRun run,
            Object handler,
            @Nullable Object firstArgument,
            @Nullable Object secondArgument,
            @Nullable Object thirdArgument) {
        var coroutine = run.currentCoroutine;
        int savedTop = coroutine.top;
        coroutine.reserveStack(7);
        var stack = coroutine.stack;
        stack[savedTop] = firstArgument;
        stack[savedTop + 1] = secondArgument;
        stack[savedTop + 2] = thirdArgument;
        stack[savedTop + 3] = handler;
        System.arraycopy(stack, savedTop, stack, savedTop + 4, 3);
        coroutine.top = savedTop + 7;
        Interpreter.call(run, coroutine, savedTop + 3, 0);
        coroutine.top = savedTop;
    }

    /// The result of an arithmetic operation on two values that are not both numbers; -a for UNM.
    static @Nullable Object arithmetic(
            LuaRun run,
            int opcode,
            @Nullable Object left,
            @Nullable Object right,
            int leftRegister,
            int rightRegister) {
        run.checkpoint(); // a long string takes long to convert
        var leftNumber = LuaNumbers.asNumber(left);
        var rightNumber = leftNumber == null ? null : LuaNumbers.asNumber(right);
        if (leftNumber != null && rightNumber != null) {
            return Arithmetic.compute(opcode, leftNumber, rightNumber, run.isRepeatable());
        }
        var metamethod = metamethodOf(opcode);
        var handler = metamethod.handlerFor(run, left);
        if (handler == null) {
            handler = metamethod.handlerFor(run, right);
        }
        if (handler != null) {
            return callHandler(run, handler, left, right);
        }
        throw leftNumber == null
                ? typeError(run, left, leftRegister, "perform arithmetic on")
                : typeError(run, right, rightRegister, "perform arithmetic on");
    }

    private static Metamethod metamethodOf(int opcode) {
        return switch (opcode) {
            case Op.ADD -> Metamethod.ADD;
            case Op.SUB -> Metamethod.SUB;
            case Op.MUL -> Metamethod.MUL;
            case Op.DIV -> Metamethod.DIV;
            case Op.MOD -> Metamethod.MOD;
            case Op.POW -> Metamethod.POW;
            default -> Metamethod.UNM;
        };
    }

    static @Nullable Object length(LuaRun run, @Nullable Object value, int register) {
        if (value instanceof LuaTable table) {
            return (double) table.length();
        }
        if (value instanceof LuaString string) {
            return (double) string.length();
        }
        var handler = Metamethod.LEN.handlerFor(run, value);
        if (handler == null) {
            throw typeError(run, value, register, "get length of");
        }
        return callHandler(run, handler, value, null);
    }

    @SuppressWarnings("ReferenceEquality") // a table equals itself without a metamethod
    static boolean equals(LuaRun run, @Nullable Object left, @Nullable Object right) {
        if (!(left instanceof LuaTable x) || !(right instanceof LuaTable y) || left == right) {
            return LuaValues.rawEquals(left, right);
        }
        if (x.metatable == null || y.metatable == null) {
            return false;
        }
        var handler = Metamethod.EQ.handlerIn(x.metatable);
        if (handler == null) {
            return false;
        }
        if (x.metatable != y.metatable && !LuaValues.rawEquals(handler, Metamethod.EQ.handlerIn(y.metatable))) {
            return false;
        }
        return LuaValues.isTrue(callHandler(run, handler, left, right));
    }

    static boolean isLess(LuaRun run, @Nullable Object left, @Nullable Object right) {
        if (left instanceof Double x && right instanceof Double y) {
            return x < y;
        }
        if (left instanceof LuaString x && right instanceof LuaString y) {
            return x.compareTo(y) < 0;
        }
        var result = compareByHandler(run, Metamethod.LT, left, right);
        if (result == null) {
            throw comparisonError(run, left, right);
        }
        return result;
    }

    static boolean isLessOrEqual(LuaRun run, @Nullable Object left, @Nullable Object right) {
        if (left instanceof Double x && right instanceof Double y) {
            return x <= y;
        }
        if (left instanceof LuaString x && right instanceof LuaString y) {
            return x.compareTo(y) <= 0;
        }
        var result = compareByHandler(run, Metamethod.LE, left, right);
        if (result != null) {
            return result;
        }
        result = compareByHandler(run, Metamethod.LT, right, left);
        if (result == null) {
            throw comparisonError(run, left, right);
        }
        return !result;
    }

    /// Null if the values have no handler in common.
    private static @Nullable Boolean compareByHandler(
            LuaRun run, Metamethod metamethod, @Nullable Object left, @Nullable Object right) {
        if (!LuaValues.typeName(left).equals(LuaValues.typeName(right))) {
            return null;
        }
        var handler = metamethod.handlerFor(run, left);
        if (handler == null || !LuaValues.rawEquals(handler, metamethod.handlerFor(run, right))) {
            return null;
        }
        return LuaValues.isTrue(callHandler(run, handler, left, right));
    }

    private static LuaError comparisonError(LuaRun run, @Nullable Object left, @Nullable Object right) {
        String leftType = LuaValues.typeName(left);
        String rightType = LuaValues.typeName(right);
        return run.error(
                leftType.equals(rightType)
                        ? "attempt to compare two " + leftType + " values"
                        : "attempt to compare " + leftType + " with " + rightType);
    }

    /// Concatenates the values in some registers, from the right; the result replaces the first one.
    static void concat(LuaRun run, Coroutine coroutine, int base, int firstIndex, int lastIndex) {
        int lastUnjoinedIndex = lastIndex;
        while (lastUnjoinedIndex > firstIndex) {
            var stack = coroutine.stack;
            var left = stack[lastUnjoinedIndex - 1];
            var right = stack[lastUnjoinedIndex];
            if (isStringOrNumber(left) && isStringOrNumber(right)) {
                int firstJoinedIndex = lastUnjoinedIndex - 1;
                while (firstJoinedIndex > firstIndex && isStringOrNumber(stack[firstJoinedIndex - 1])) {
                    firstJoinedIndex--;
                }
                stack[firstJoinedIndex] = joinStrings(run, stack, firstJoinedIndex, lastUnjoinedIndex);
                lastUnjoinedIndex = firstJoinedIndex;
            } else {
                var handler = Metamethod.CONCAT.handlerFor(run, left);
                if (handler == null) {
                    handler = Metamethod.CONCAT.handlerFor(run, right);
                }
                if (handler == null) {
                    boolean isLeftText = isStringOrNumber(left);
                    throw typeError(
                            run,
                            isLeftText ? right : left,
                            (isLeftText ? lastUnjoinedIndex : lastUnjoinedIndex - 1) - base,
                            "concatenate");
                }
                var result = callHandler(run, handler, left, right);
                coroutine.stack[--lastUnjoinedIndex] = result;
            }
        }
    }

    private static boolean isStringOrNumber(@Nullable Object value) {
        return value instanceof LuaString || value instanceof Double;
    }

    private static LuaString joinStrings(LuaRun run, @Nullable Object[] stack, int firstIndex, int lastIndex) {
        long length = 0;
        for (int i = firstIndex; i <= lastIndex; i++) {
            var text = Objects.requireNonNull(run.asString(stack[i]));
            if (stack[i] instanceof Double) {
                run.chargeString(text.length()); // it stays in its register, also after an error
            }
            stack[i] = text;
            length += text.length();
        }
        if (length > Integer.MAX_VALUE - 64) {
            throw run.error("string length overflow");
        }
        run.chargeString(length);
        byte[] bytes = new byte[(int) length];
        int writeOffset = 0;
        for (int i = firstIndex; i <= lastIndex; i++) {
            var text = (LuaString) Objects.requireNonNull(stack[i]);
            text.copyTo(bytes, writeOffset);
            writeOffset += text.length();
        }
        return LuaString.wrap(bytes);
    }

    /// Converts the start, limit and step of a numeric loop to numbers, and moves the start back by one step.
    static void prepareLoop(LuaRun run, @Nullable Object[] stack, int counterIndex) {
        stack[counterIndex] = toLoopNumber(run, stack[counterIndex], "initial value");
        stack[counterIndex + 1] = toLoopNumber(run, stack[counterIndex + 1], "limit");
        Double step = toLoopNumber(run, stack[counterIndex + 2], "step");
        stack[counterIndex + 2] = step;
        stack[counterIndex] = (Double) Objects.requireNonNull(stack[counterIndex]) - step;
    }

    private static Double toLoopNumber(LuaRun run, @Nullable Object value, String roleInLoop) {
        if (value instanceof Double number) {
            return number;
        }
        run.checkpoint(); // a long string takes long to convert
        var number = LuaNumbers.asNumber(value);
        if (number == null) {
            throw run.error("'for' " + roleInLoop + " must be a number");
        }
        return number;
    }

    /// An error for a value whose type does not allow an operation.
    static LuaError typeError(LuaRun run, @Nullable Object value, int register, String attemptedAction) {
        var frame = run.currentCoroutine.currentFrame();
        var variableName = register < 0 ? null : frame.variableName(register);
        String typeText = "a " + LuaValues.typeName(value) + " value";
        String operandText = variableName == null
                ? typeText
                : variableName.variableKind() + " '" + variableName.excerpt() + "' (" + typeText + ")";
        return new LuaError(
                DebugInfo.fromLatin1(frame.sourcePosition() + "attempt to " + attemptedAction + " " + operandText));
    }
}
