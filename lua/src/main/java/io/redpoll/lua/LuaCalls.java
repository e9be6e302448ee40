package io.redpoll.lua;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Calls from Java into Lua: by the embedding program, and by host functions that call back into their script.
public final class LuaCalls {
    private LuaCalls() {}

    /// Calls a function from outside a script, and returns all its results. After an error, the run's call state
    /// is the same as before the call.
    ///
    /// @throws LuaError the script's error, with the position at which it was raised
    /// @throws LuaStopped if the run was stopped
    public static @Nullable Object[] call(LuaRun run, LuaFunction function, @Nullable Object... arguments) {
        try {
            var results = callProtected(run, function, arguments);
            run.applyPendingSharedStateUpdate();
            return results;
        } catch (LuaError error) {
            run.applyPendingSharedStateUpdate();
            throw error;
        }
    }

    private static @Nullable Object[] callProtected(LuaRun run, LuaFunction function, @Nullable Object[] arguments) {
        var coroutine = run.currentCoroutine;
        int functionIndex = coroutine.top;
        var savedState = new ProtectedCallState(run, functionIndex);
        boolean hasReturned = false;
        try {
            coroutine.reserveStack(arguments.length + 1);
            coroutine.push(function);
            for (var argument : arguments) {
                coroutine.push(argument);
            }
            Interpreter.call(run, coroutine, functionIndex, Interpreter.ALL_RESULTS);
            var results = Arrays.copyOfRange(coroutine.stack, functionIndex, coroutine.top);
            coroutine.top = functionIndex;
            hasReturned = true;
            return results;
        } catch (LuaError | StackOverflowError | OutOfMemoryError failure) {
            throw savedState.toLuaError(failure);
        } finally {
            if (!hasReturned) {
                savedState.restore();
            }
        }
    }

    /// Calls a function, or a value with a `__call` handler, from a host function. Returns the first result. A
    /// coroutine cannot yield during this call.
    public static @Nullable Object callFromHost(HostCall caller, @Nullable Object function) {
        caller.push(function);
        return callFunctionOnStack(caller, 0);
    }

    public static @Nullable Object callFromHost(HostCall caller, @Nullable Object function, @Nullable Object argument) {
        caller.push(function);
        caller.push(argument);
        return callFunctionOnStack(caller, 1);
    }

    public static @Nullable Object callFromHost(
            HostCall caller,
            @Nullable Object function,
            @Nullable Object firstArgument,
            @Nullable Object secondArgument) {
        caller.push(function);
        caller.push(firstArgument);
        caller.push(secondArgument);
        return callFunctionOnStack(caller, 2);
    }

    public static @Nullable Object callFromHost(
            HostCall caller, @Nullable Object function, @Nullable Object[] arguments) {
        caller.coroutine().reserveStack(arguments.length + 1);
        caller.push(function);
        for (var argument : arguments) {
            caller.push(argument);
        }
        return callFunctionOnStack(caller, arguments.length);
    }

    /// Calls the function that is on top of the stack with its arguments, and removes them.
    private static @Nullable Object callFunctionOnStack(HostCall caller, int argumentCount) {
        var coroutine = caller.coroutine();
        int functionIndex = coroutine.top - argumentCount - 1;
        Interpreter.call(caller.run(), coroutine, functionIndex, 1);
        coroutine.top = functionIndex;
        return coroutine.stack[functionIndex];
    }

    /// The value at a key, using metamethods.
    public static @Nullable Object index(HostCall caller, @Nullable Object container, @Nullable Object key) {
        return Operations.index(caller.run(), container, key, -1);
    }

    /// Whether one value is less than another, using metamethods.
    public static boolean isLess(HostCall caller, @Nullable Object left, @Nullable Object right) {
        return Operations.isLess(caller.run(), left, right);
    }
}
