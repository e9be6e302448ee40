package io.redpoll.node.scripting;

import io.redpoll.lua.CapturedVariables;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaFunction;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.node.command.ScriptFlags;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A library of functions that was loaded. Its functions share variables, so only one of them can run at a time.
///
/// @param source the whole source text, including its first line
/// @param functionsByName the functions by lower-case name, in the order of their registration
/// @param executionLock the lock that is held while a function runs; taken after slot locks, never before
/// @param memoryUsage the heap memory that the library uses
/// @param capturedVariables the variables that its functions share; guarded by `executionLock`
record FunctionLibrary(
        String name,
        LuaString source,
        Map<String, Function> functionsByName,
        ReentrantLock executionLock,
        LibraryMemory memoryUsage,
        CapturedVariables capturedVariables) {
    /// Takes the lock. The run can be killed or moved to a worker thread meanwhile, because the function that
    /// holds the lock may never end.
    void acquireLock(LuaRun run) {
        try {
            while (!executionLock.tryLock(1, TimeUnit.MILLISECONDS)) {
                run.checkpoint();
            }
        } catch (InterruptedException shuttingDown) {
            Thread.currentThread().interrupt();
            run.stop();
            run.checkpoint();
        }
    }

    /// The length of the longest name of a function.
    int longestFunctionNameLength() {
        return functionsByName.keySet().stream().mapToInt(String::length).max().orElse(0);
    }

    /// A copy without code and variables, which can be listed and saved, but not called.
    FunctionLibrary sourceOnlyCopy() {
        var functionStubs = new LinkedHashMap<>(functionsByName);
        functionStubs.replaceAll((_, function) -> new Function(
                function.name, new HostFunction(_ -> {}), function.flags, function.description, function.runHistory));
        return new FunctionLibrary(
                name,
                source,
                functionStubs,
                executionLock,
                memoryUsage.withoutFunctions(),
                new CapturedVariables(List.of()));
    }

    /// @param description null if it has none
    record Function(
            String name,
            LuaFunction body,
            ScriptFlags flags,
            @Nullable LuaString description,
            ScriptHistory runHistory) {}
}
