package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// The call of a host function: its arguments, numbered from 1, and its results. Valid until the function returns.
///
/// Results are pushed in order. If the function throws or pushes none, the caller gets none. [LuaCalls] lets the
/// function call back into the script.
public final class HostCall {
    private final LuaRun run;
    private Coroutine coroutine;
    private int base;
    private int argumentCount;
    private int firstResultIndex;

    HostCall(LuaRun run) {
        this.run = run;
        this.coroutine = run.currentCoroutine;
    }

    void begin(Coroutine caller, int argumentsIndex, int givenArgumentCount) {
        coroutine = caller;
        base = argumentsIndex;
        argumentCount = givenArgumentCount;
        firstResultIndex = argumentsIndex + givenArgumentCount;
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

    int firstResultIndex() {
        return firstResultIndex;
    }

    /// Uses the values from a stack index up to the top as the results.
    void setResultsFrom(int stackIndex) {
        firstResultIndex = stackIndex;
    }

    /// Number of arguments.
    public int argumentCount() {
        return argumentCount;
    }

    /// An argument, null if it is nil or absent.
    public @Nullable Object at(int argumentNumber) {
        run().checkpoint(); // thousands of arguments can be the same long string
        return argumentNumber <= argumentCount ? coroutine.stack[base + argumentNumber - 1] : null;
    }

    public boolean isArgumentAbsent(int argumentNumber) {
        return argumentNumber > argumentCount;
    }

    /// An argument that may be nil but not absent.
    public @Nullable Object requireArgument(int argumentNumber) {
        if (argumentNumber > argumentCount) {
            throw argumentError(argumentNumber, "value expected");
        }
        return at(argumentNumber);
    }

    public double numberArgument(int argumentNumber) {
        var value = at(argumentNumber);
        if (value instanceof Double numberValue) {
            return numberValue;
        }
        var converted = LuaNumbers.asNumber(value);
        if (converted == null) {
            throw typeError(argumentNumber, "number");
        }
        return converted;
    }

    /// A number without its fraction, converted as in C.
    public long integerArgument(int argumentNumber) {
        return toInteger(numberArgument(argumentNumber));
    }

    public long integerArgument(int argumentNumber, long defaultValue) {
        return at(argumentNumber) == null ? defaultValue : integerArgument(argumentNumber);
    }

    /// Converts a double to a 64-bit integer as in C: a value that does not fit becomes `Long.MIN_VALUE`.
    public static long toInteger(double value) {
        return value >= 0x1p63 || Double.isNaN(value) ? Long.MIN_VALUE : (long) value;
    }

    /// The low 32 bits of an integer, as for a cast in C.
    public int int32Argument(int argumentNumber) {
        return (int) integerArgument(argumentNumber);
    }

    public int int32Argument(int argumentNumber, int defaultValue) {
        return at(argumentNumber) == null ? defaultValue : int32Argument(argumentNumber);
    }

    /// A string; a number is converted to one.
    public LuaString stringArgument(int argumentNumber) {
        var value = at(argumentNumber);
        if (value instanceof LuaString string) {
            return string;
        }
        var converted = run().asString(value);
        if (converted == null) {
            throw typeError(argumentNumber, "string");
        }
        run().chargeString(converted.length());
        return converted;
    }

    public LuaString stringArgument(int argumentNumber, LuaString defaultValue) {
        return at(argumentNumber) == null ? defaultValue : stringArgument(argumentNumber);
    }

    public LuaTable table(int argumentNumber) {
        if (at(argumentNumber) instanceof LuaTable table) {
            return table;
        }
        throw typeError(argumentNumber, "table");
    }

    public LuaFunction functionArgument(int argumentNumber) {
        if (at(argumentNumber) instanceof LuaFunction function) {
            return function;
        }
        throw typeError(argumentNumber, "function");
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
    public void prependResult(@Nullable Object value) {
        coroutine.push(null);
        System.arraycopy(
                coroutine.stack,
                firstResultIndex,
                coroutine.stack,
                firstResultIndex + 1,
                coroutine.top - 1 - firstResultIndex);
        coroutine.stack[firstResultIndex] = value;
    }

    /// Removes the last result and returns it; null if there is none.
    public @Nullable Object pop() {
        return coroutine.top > firstResultIndex ? coroutine.stack[--coroutine.top] : null;
    }

    /// Number of results that have been pushed.
    public int resultCount() {
        return coroutine.top - firstResultIndex;
    }

    /// Makes room for this many results. Returns false if that is more than a C function in Lua 5.1 could return.
    public boolean tryReserveResults(int resultCount) {
        if (resultCount > LuaRun.HOST_STACK_SLOTS_MAX
                || coroutine.top - base + resultCount > LuaRun.HOST_STACK_SLOTS_MAX) {
            return false;
        }
        coroutine.reserveStack(resultCount);
        return true;
    }

    /// An error with the position of the call: `user_script:1: message`.
    public LuaError error(String message) {
        return new LuaError(coroutine.sourcePosition(1) + message);
    }

    public LuaError error(LuaString message) {
        run.charge(message.length());
        return new LuaError(LuaText.concat(LuaString.of(coroutine.sourcePosition(1)), message));
    }

    /// An error such as `bad argument #1 to 'rep' (…)`, with the name by which the script called this function.
    public LuaError argumentError(int argumentNumber, String message) {
        var calleeName = coroutine.calleeName();
        boolean isMethod = calleeName != null && calleeName.variableKind().equals("method");
        int shownNumber = isMethod ? argumentNumber - 1 : argumentNumber;
        String functionName = calleeName == null ? "?" : calleeName.excerpt();
        String problem = isMethod && shownNumber == 0
                ? "calling '" + functionName + "' on bad self"
                : "bad argument #" + shownNumber + " to '" + functionName + "'";
        return new LuaError(DebugInfo.fromLatin1(coroutine.sourcePosition(1) + problem + " (" + message + ")"));
    }

    /// An error such as `… (string expected, got nil)`.
    public LuaError typeError(int argumentNumber, String expectedType) {
        String actualType = isArgumentAbsent(argumentNumber) ? "no value" : LuaValues.typeName(at(argumentNumber));
        return argumentError(argumentNumber, expectedType + " expected, got " + actualType);
    }
}
