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
    private int count;
    private int firstResultIndex;

    HostCall(LuaRun run) {
        this.run = run;
        this.coroutine = run.currentCoroutine;
    }

    void begin(Coroutine caller, int argumentsAt, int argumentCount) {
        coroutine = caller;
        base = argumentsAt;
        count = argumentCount;
        firstResultIndex = argumentsAt + argumentCount;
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
    void setResultsFrom(int index) {
        firstResultIndex = index;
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
    public @Nullable Object requireArgument(int number) {
        if (number > count) {
            throw argumentError(number, "value expected");
        }
        return at(number);
    }

    public double numberArgument(int number) {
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
    public long integerArgument(int number) {
        return toInteger(numberArgument(number));
    }

    public long integerArgument(int number, long otherwise) {
        return at(number) == null ? otherwise : integerArgument(number);
    }

    /// Converts a double to a 64-bit integer as in C: a value that does not fit becomes `Long.MIN_VALUE`.
    public static long toInteger(double value) {
        return value >= 0x1p63 || Double.isNaN(value) ? Long.MIN_VALUE : (long) value;
    }

    /// The low 32 bits of an integer, as for a cast in C.
    public int int32Argument(int number) {
        return (int) integerArgument(number);
    }

    public int int32Argument(int number, int otherwise) {
        return at(number) == null ? otherwise : int32Argument(number);
    }

    /// A string; a number is converted to one.
    public LuaString stringArgument(int number) {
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

    public LuaString stringArgument(int number, LuaString otherwise) {
        return at(number) == null ? otherwise : stringArgument(number);
    }

    public LuaTable table(int number) {
        if (at(number) instanceof LuaTable table) {
            return table;
        }
        throw typeError(number, "table");
    }

    public LuaFunction functionArgument(int number) {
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
    public LuaError argumentError(int number, String message) {
        var name = coroutine.calleeName();
        boolean isMethod = name != null && name.kind().equals("method");
        int shownNumber = isMethod ? number - 1 : number;
        String function = name == null ? "?" : name.excerpt();
        String problem = isMethod && shownNumber == 0
                ? "calling '" + function + "' on bad self"
                : "bad argument #" + shownNumber + " to '" + function + "'";
        return new LuaError(DebugInfo.fromLatin1(coroutine.sourcePosition(1) + problem + " (" + message + ")"));
    }

    /// An error such as `… (string expected, got nil)`.
    public LuaError typeError(int number, String expected) {
        String actual = isAbsent(number) ? "no value" : LuaValues.typeName(at(number));
        return argumentError(number, expected + " expected, got " + actual);
    }
}
