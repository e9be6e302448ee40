package io.redpoll.node.scripting;

import io.redpoll.lua.BaseLibrary;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.lua.library.Libraries;
import io.redpoll.lua.library.OsLibrary;
import io.redpoll.lua.library.RandomSequence;

/// The global variables of scripts and functions. They are read-only, and all threads share them, so a value that a
/// library of functions keeps is the same on every thread.
final class ScriptGlobals {
    private static final LuaString GLOBALS_VARIABLE = LuaString.of("_G");
    private static final LuaString REDIS = LuaString.of("redis");
    private static final LuaString SERVER = LuaString.of("server");

    private final LuaTable globals = new LuaTable();
    private final LuaTable redisTable;
    private final LuaTable stringMetatable;

    /// @param version the Redis version that scripts see
    ScriptGlobals(String version) {
        var setUp = LuaRun.unlimitedForSetup();
        BaseLibrary.install(setUp, globals);
        globals.put(setUp, "pcall", BaseLibrary.pcallForErrorReplies());
        stringMetatable = Libraries.install(setUp, globals, new RandomSequence());
        globals.put(setUp, "os", OsLibrary.createLibraryTable(setUp, System::nanoTime));
        redisTable = RedisLibrary.createTable(setUp, version);
        globals.put(setUp, "redis", redisTable);
        globals.put(setUp, "server", redisTable);
        for (int slot = globals.nextOccupiedSlot(-1); slot >= 0; slot = globals.nextOccupiedSlot(slot)) {
            if (globals.valueAt(slot) instanceof LuaTable library && library != globals) {
                library.setReadonly(true);
            }
        }
        var metatable = new LuaTable(setUp, 0, 1);
        metatable.put(setUp, "__index", new HostFunction(call -> {
            var name = LuaNumbers.asString(call.at(2));
            var shown = name == null ? "(?)" : name.excerpt();
            throw call.error("Script attempted to access nonexistent global variable '" + shown + "'");
        }));
        metatable.setReadonly(true);
        globals.setMetatable(metatable);
        globals.setReadonly(true);
    }

    LuaTable globalsTable() {
        return globals;
    }

    /// A read-only copy of [#globalsTable()] with more variables, which all have the same value at first.
    LuaTable copyWithVariables(LuaTable value, LuaString... names) {
        var setUp = LuaRun.unlimitedForSetup();
        var runGlobals = globals.copy();
        for (var name : names) {
            runGlobals.put(setUp, name, value);
        }
        runGlobals.put(setUp, GLOBALS_VARIABLE, runGlobals);
        runGlobals.setReadonly(true);
        return runGlobals;
    }

    /// See [ScriptEngine#newLibraryLoadRun].
    LuaRun newLibraryLoadRun(long memoryMax, HostFunction register) {
        var runGlobals = new LuaTable();
        var run = newRun(runGlobals, memoryMax);
        run.makeRepeatable(); // replicas and later starts run the text again, and must get the same library
        var loading = RedisLibrary.createTableForLibraryLoad(run, redisTable, register);
        loading.setMetatable(globals.metatable());
        loading.setReadonly(true);
        runGlobals.put(run, REDIS, loading);
        runGlobals.put(run, SERVER, loading);
        runGlobals.setMetatable(globals.metatable());
        runGlobals.setReadonly(true);
        return run;
    }

    /// @param runGlobals [#globalsTable()] or a copy of it
    LuaRun newRun(LuaTable runGlobals, long memoryMax) {
        var run = new LuaRun(runGlobals, memoryMax);
        run.setStringMetatable(stringMetatable);
        return run;
    }
}
