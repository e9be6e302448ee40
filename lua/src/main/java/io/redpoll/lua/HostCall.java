package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// The call of a host function: its arguments, numbered from 1, and its results. Valid until the function returns.
///
/// Results are pushed in order. If the function throws or pushes none, the caller gets none.
public final class HostCall {
    private final LuaRun run;
    private Coroutine coroutine;
    private int base;
    private int count;
    private int firstResult;

    HostCall(LuaRun run) {
        this.run = run;
        this.coroutine = run.current;
    }

    void begin(Coroutine on, int argumentsAt, int argumentCount) {
        coroutine = on;
        base = argumentsAt;
        count = argumentCount;
        firstResult = argumentsAt + argumentCount;
    }

    public LuaRun run() {
        return run;
    }

    Coroutine coroutine() {
        return coroutine;
    }

    /// Index of the first argument in the coroutine's stack.
    int base() {
        return base;
    }

    int firstResult() {
        return firstResult;
    }

    /// Uses the values from a stack index up to the top as the results.
    void resultsFrom(int index) {
        firstResult = index;
    }

    /// Number of arguments.
    public int count() {
        return count;
    }

    /// An argument, null if it is nil or absent.
    public @Nullable Object at(int number) {
        run().checkpoint(); // thousands of arguments can be the same long string
        return number <= count ? coroutine.stack[base + number - 1] : null;
    }

    public boolean isAbsent(int number) {
        return number > count;
    }

    /// An argument that may be nil but not absent.
    public @Nullable Object any(int number) {
        if (number > count) {
            throw argumentError(number, "value expected");
        }
        return at(number);
    }

    public double number(int number) {
        var value = at(number);
        if (value instanceof Double direct) {
            return direct;
        }
        var converted = LuaNumbers.asNumber(value);
        if (converted == null) {
            throw typeError(number, "number");
        }
        return converted;
    }

    /// A number without its fraction, converted as in C.
    public long integer(int number) {
        return toInteger(number(number));
    }

    public long integer(int number, long otherwise) {
        return at(number) == null ? otherwise : integer(number);
    }

    /// Converts a double to a 64-bit integer as in C: a value that does not fit becomes `Long.MIN_VALUE`.
    public static long toInteger(double value) {
        return value >= 0x1p63 || Double.isNaN(value) ? Long.MIN_VALUE : (long) value;
    }

    /// The low 32 bits of an integer, as for a cast in C.
    public int int32(int number) {
        return (int) integer(number);
    }

    public int int32(int number, int otherwise) {
        return at(number) == null ? otherwise : int32(number);
    }

    /// A string; a number is converted to one.
    public LuaString string(int number) {
        var value = at(number);
        if (value instanceof LuaString direct) {
            return direct;
        }
        var converted = run().asString(value);
        if (converted == null) {
            throw typeError(number, "string");
        }
        run().chargeString(converted.length());
        return converted;
    }

    public LuaString string(int number, LuaString otherwise) {
        return at(number) == null ? otherwise : string(number);
    }

    public LuaTable table(int number) {
        if (at(number) instanceof LuaTable table) {
            return table;
        }
        throw typeError(number, "table");
    }

    public LuaFunction function(int number) {
        if (at(number) instanceof LuaFunction function) {
            return function;
        }
        throw typeError(number, "function");
    }

    public void push(@Nullable Object value) {
        coroutine.push(value);
    }

    public void push(double value) {
        coroutine.push(Double.valueOf(value));
    }

    public void push(boolean value) {
        coroutine.push(Boolean.valueOf(value));
    }

    /// Inserts a result before those pushed so far.
    public void pushFirst(@Nullable Object value) {
        coroutine.push(null);
        System.arraycopy(
                coroutine.stack, firstResult, coroutine.stack, firstResult + 1, coroutine.top - 1 - firstResult);
        coroutine.stack[firstResult] = value;
    }

    /// Removes the last result and returns it; null if there is none.
    public @Nullable Object pop() {
        return coroutine.top > firstResult ? coroutine.stack[--coroutine.top] : null;
    }

    /// Number of results that have been pushed.
    public int resultCount() {
        return coroutine.top - firstResult;
    }

    /// Makes room for this many results. Returns false if that is more than a C function in Lua 5.1 could return.
    public boolean reserve(int resultCount) {
        if (resultCount > LuaRun.HOST_STACK_MAX || coroutine.top - base + resultCount > LuaRun.HOST_STACK_MAX) {
            return false;
        }
        coroutine.reserve(resultCount);
        return true;
    }

    /// An error with the position of the call: `user_script:1: message`.
    public LuaError error(String message) {
        return new LuaError(DebugInfo.where(coroutine, 1) + message);
    }

    public LuaError error(LuaString message) {
        run.charge(message.length());
        return new LuaError(LuaText.concat(LuaString.of(DebugInfo.where(coroutine, 1)), message));
    }

    /// An error such as `bad argument #1 to 'rep' (…)`, with the name by which the script called this function.
    public LuaError argumentError(int number, String message) {
        return DebugInfo.argumentError(coroutine, number, message);
    }

    /// An error such as `… (string expected, got nil)`.
    public LuaError typeError(int number, String expected) {
        String actual = isAbsent(number) ? "no value" : LuaValues.typeName(at(number));
        return argumentError(number, expected + " expected, got " + actual);
    }

    /// Calls a function, or a value with a `__call` handler, and returns the first result. A coroutine cannot yield
    /// during this call.
    public @Nullable Object call(@Nullable Object function) {
        coroutine.push(function);
        return called(coroutine.top - 1);
    }

    public @Nullable Object call(@Nullable Object function, @Nullable Object a) {
        coroutine.push(function);
        coroutine.push(a);
        return called(coroutine.top - 2);
    }

    public @Nullable Object call(@Nullable Object function, @Nullable Object a, @Nullable Object b) {
        coroutine.push(function);
        coroutine.push(a);
        coroutine.push(b);
        return called(coroutine.top - 3);
    }

    public @Nullable Object call(@Nullable Object function, @Nullable Object[] arguments) {
        int at = coroutine.top;
        coroutine.reserve(arguments.length + 1);
        coroutine.push(function);
        for (var argument : arguments) {
            coroutine.push(argument);
        }
        return called(at);
    }

    private @Nullable Object called(int at) {
        Interpreter.call(run, coroutine, at, 1);
        coroutine.top = at;
        return coroutine.stack[at];
    }

    /// The value at a key, using metamethods.
    public @Nullable Object index(@Nullable Object container, @Nullable Object key) {
        return Operations.index(run, container, key, -1);
    }

    /// Whether one value is less than another, using metamethods.
    public boolean isLess(@Nullable Object a, @Nullable Object b) {
        return Operations.isLess(run, a, b);
    }
}
