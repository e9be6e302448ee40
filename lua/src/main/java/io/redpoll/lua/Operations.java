package io.redpoll.lua;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The less common cases of instructions: metamethods, conversions, errors.
///
/// A `register` parameter is the register of the operand, for error messages; -1 for none.
final class Operations {
    /// The maximum number of handlers that are followed in a chain of tables.
    private static final int HANDLER_CHAIN_MAX = 100;
    private static final int NO_REGISTER = -1;

    private Operations() {}

    static @Nullable Object index(LuaRun run, @Nullable Object value, @Nullable Object key, int register) {
        Object at = value;
        for (int i = 0; i < HANDLER_CHAIN_MAX; i++) {
            Object handler;
            if (at instanceof LuaTable table) {
                var found = table.get(key);
                if (found != null || table.metatable == null) {
                    return found;
                }
                handler = Metamethod.INDEX.handlerIn(table.metatable);
                if (handler == null) {
                    return null;
                }
            } else {
                handler = Metamethod.INDEX.handlerFor(run, at);
                if (handler == null) {
                    throw typeError(run, at, i == 0 ? register : NO_REGISTER, "index");
                }
            }
            if (handler instanceof LuaFunction) {
                return callHandler(run, handler, at, key);
            }
            run.checkpoint(); // a long key takes long to compare
            at = handler;
        }
        throw run.error("loop in gettable");
    }

    static void setIndex(
            LuaRun run, @Nullable Object value, @Nullable Object key, @Nullable Object newValue, int register) {
        Object at = value;
        for (int i = 0; i < HANDLER_CHAIN_MAX; i++) {
            Object handler;
            if (at instanceof LuaTable table) {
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
                handler = Metamethod.NEWINDEX.handlerFor(run, at);
                if (handler == null) {
                    throw typeError(run, at, i == 0 ? register : NO_REGISTER, "index");
                }
            }
            if (handler instanceof LuaFunction) {
                callHandler(run, handler, at, key, newValue);
                return;
            }
            run.checkpoint(); // a long key takes long to compare
            at = handler;
        }
        throw run.error("loop in settable");
    }

    /// The operands also stay on the stack below the call. The caller's Java variables may keep them alive, so their
    /// memory must count even if the handler clears its parameters.
    static @Nullable Object callHandler(LuaRun run, Object handler, @Nullable Object a, @Nullable Object b) {
        var coroutine = run.currentCoroutine;
        int at = coroutine.top;
        coroutine.reserveStack(5);
        var stack = coroutine.stack;
        stack[at] = a;
        stack[at + 1] = b;
        stack[at + 2] = handler;
        stack[at + 3] = a;
        stack[at + 4] = b;
        coroutine.top = at + 5;
        Interpreter.call(run, coroutine, at + 2, 1);
        coroutine.top = at;
        return coroutine.stack[at + 2];
    }

    static @Nullable Object callHandler(LuaRun run, Object handler, @Nullable Object a) {
        var coroutine = run.currentCoroutine;
        int at = coroutine.top;
        coroutine.push(a);
        coroutine.push(handler);
        coroutine.push(a);
        Interpreter.call(run, coroutine, at + 1, 1);
        coroutine.top = at;
        return coroutine.stack[at + 1];
    }

    private static void callHandler(
            LuaRun run, Object handler, @Nullable Object a, @Nullable Object b, @Nullable Object c) {
        var coroutine = run.currentCoroutine;
        int at = coroutine.top;
        coroutine.reserveStack(7);
        var stack = coroutine.stack;
        stack[at] = a;
        stack[at + 1] = b;
        stack[at + 2] = c;
        stack[at + 3] = handler;
        System.arraycopy(stack, at, stack, at + 4, 3);
        coroutine.top = at + 7;
        Interpreter.call(run, coroutine, at + 3, 0);
        coroutine.top = at;
    }

    /// The result of an arithmetic operation on two values that are not both numbers; -a for UNM.
    static @Nullable Object arithmetic(
            LuaRun run, int operation, @Nullable Object a, @Nullable Object b, int registerA, int registerB) {
        run.checkpoint(); // a long string takes long to convert
        var x = LuaNumbers.asNumber(a);
        var y = x == null ? null : LuaNumbers.asNumber(b);
        if (x != null && y != null) {
            return Arithmetic.compute(operation, x, y, run.isRepeatable());
        }
        var event = metamethodOf(operation);
        var handler = event.handlerFor(run, a);
        if (handler == null) {
            handler = event.handlerFor(run, b);
        }
        if (handler != null) {
            return callHandler(run, handler, a, b);
        }
        throw x == null
                ? typeError(run, a, registerA, "perform arithmetic on")
                : typeError(run, b, registerB, "perform arithmetic on");
    }

    private static Metamethod metamethodOf(int operation) {
        return switch (operation) {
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
    static boolean equals(LuaRun run, @Nullable Object a, @Nullable Object b) {
        if (!(a instanceof LuaTable x) || !(b instanceof LuaTable y) || a == b) {
            return LuaValues.rawEquals(a, b);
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
        return LuaValues.isTrue(callHandler(run, handler, a, b));
    }

    static boolean isLess(LuaRun run, @Nullable Object a, @Nullable Object b) {
        if (a instanceof Double x && b instanceof Double y) {
            return x < y;
        }
        if (a instanceof LuaString x && b instanceof LuaString y) {
            return x.compareTo(y) < 0;
        }
        var result = compareByHandler(run, Metamethod.LT, a, b);
        if (result == null) {
            throw comparisonError(run, a, b);
        }
        return result;
    }

    static boolean isLessOrEqual(LuaRun run, @Nullable Object a, @Nullable Object b) {
        if (a instanceof Double x && b instanceof Double y) {
            return x <= y;
        }
        if (a instanceof LuaString x && b instanceof LuaString y) {
            return x.compareTo(y) <= 0;
        }
        var result = compareByHandler(run, Metamethod.LE, a, b);
        if (result != null) {
            return result;
        }
        result = compareByHandler(run, Metamethod.LT, b, a);
        if (result == null) {
            throw comparisonError(run, a, b);
        }
        return !result;
    }

    /// Null if the values have no handler in common.
    private static @Nullable Boolean compareByHandler(
            LuaRun run, Metamethod event, @Nullable Object a, @Nullable Object b) {
        if (!LuaValues.typeName(a).equals(LuaValues.typeName(b))) {
            return null;
        }
        var handler = event.handlerFor(run, a);
        if (handler == null || !LuaValues.rawEquals(handler, event.handlerFor(run, b))) {
            return null;
        }
        return LuaValues.isTrue(callHandler(run, handler, a, b));
    }

    private static LuaError comparisonError(LuaRun run, @Nullable Object a, @Nullable Object b) {
        String x = LuaValues.typeName(a);
        String y = LuaValues.typeName(b);
        return run.error(
                x.equals(y) ? "attempt to compare two " + x + " values" : "attempt to compare " + x + " with " + y);
    }

    /// Concatenates the values in some registers, from the right; the result replaces the first one.
    static void concat(LuaRun run, Coroutine coroutine, int base, int from, int to) {
        int last = to;
        while (last > from) {
            var stack = coroutine.stack;
            var left = stack[last - 1];
            var right = stack[last];
            if (isStringOrNumber(left) && isStringOrNumber(right)) {
                int first = last - 1;
                while (first > from && isStringOrNumber(stack[first - 1])) {
                    first--;
                }
                stack[first] = joinStrings(run, stack, first, last);
                last = first;
            } else {
                var handler = Metamethod.CONCAT.handlerFor(run, left);
                if (handler == null) {
                    handler = Metamethod.CONCAT.handlerFor(run, right);
                }
                if (handler == null) {
                    boolean isLeftText = isStringOrNumber(left);
                    throw typeError(
                            run, isLeftText ? right : left, (isLeftText ? last : last - 1) - base, "concatenate");
                }
                var result = callHandler(run, handler, left, right);
                coroutine.stack[--last] = result;
            }
        }
    }

    private static boolean isStringOrNumber(@Nullable Object value) {
        return value instanceof LuaString || value instanceof Double;
    }

    private static LuaString joinStrings(LuaRun run, @Nullable Object[] stack, int first, int last) {
        long length = 0;
        for (int i = first; i <= last; i++) {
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
        int at = 0;
        for (int i = first; i <= last; i++) {
            var text = (LuaString) Objects.requireNonNull(stack[i]);
            text.copyTo(bytes, at);
            at += text.length();
        }
        return LuaString.wrap(bytes);
    }

    /// Converts the start, limit and step of a numeric loop to numbers, and moves the start back by one step.
    static void prepareLoop(LuaRun run, @Nullable Object[] stack, int at) {
        stack[at] = toLoopNumber(run, stack[at], "initial value");
        stack[at + 1] = toLoopNumber(run, stack[at + 1], "limit");
        Double step = toLoopNumber(run, stack[at + 2], "step");
        stack[at + 2] = step;
        stack[at] = (Double) Objects.requireNonNull(stack[at]) - step;
    }

    private static Double toLoopNumber(LuaRun run, @Nullable Object value, String what) {
        if (value instanceof Double number) {
            return number;
        }
        run.checkpoint(); // a long string takes long to convert
        var number = LuaNumbers.asNumber(value);
        if (number == null) {
            throw run.error("'for' " + what + " must be a number");
        }
        return number;
    }

    /// An error for a value whose type does not allow an operation.
    static LuaError typeError(LuaRun run, @Nullable Object value, int register, String operation) {
        var frame = run.currentCoroutine.currentFrame();
        var name = register < 0 ? null : frame.variableName(register);
        String type = "a " + LuaValues.typeName(value) + " value";
        String operand = name == null ? type : name.kind() + " '" + name.excerpt() + "' (" + type + ")";
        return new LuaError(DebugInfo.fromLatin1(frame.sourcePosition() + "attempt to " + operation + " " + operand));
    }
}
