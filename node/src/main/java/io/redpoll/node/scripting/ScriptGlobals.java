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
import io.redpoll.node.config.Dialect;

/// The global variables of scripts and functions. They are read-only, and all threads share them, so a value that a
/// library of functions keeps is the same on every thread.
final class ScriptGlobals {
    private static final LuaString GLOBALS_VARIABLE = LuaString.of("_G");
    private static final LuaString REDIS_VARIABLE = LuaString.of("redis");
    private static final LuaString SERVER_VARIABLE = LuaString.of("server");

    private final LuaTable globals = new LuaTable();
    private final LuaTable redisTable;
    private final LuaTable stringMetatable;

    /// @param dialect has the versions that scripts see
    ScriptGlobals(Dialect dialect) {
        var setUpRun = LuaRun.unlimitedForSetup();
        BaseLibrary.install(setUpRun, globals);
        globals.put(setUpRun, "pcall", BaseLibrary.pcallForErrorReplies());
        stringMetatable = Libraries.install(setUpRun, globals, new RandomSequence());
        globals.put(setUpRun, "os", OsLibrary.createLibraryTable(setUpRun, System::nanoTime));
        redisTable = RedisLibrary.createTable(setUpRun, dialect);
        globals.put(setUpRun, "redis", redisTable);
        globals.put(setUpRun, "server", redisTable);
        for (int slot = globals.nextOccupiedSlot(-1); slot >= 0; slot = globals.nextOccupiedSlot(slot)) {
            if (globals.valueAt(slot) instanceof LuaTable library && library != globals) {
                library.setReadonly(true);
            }
        }
        var metatable = new LuaTable(setUpRun, 0, 1);
        metatable.put(setUpRun, "__index", new HostFunction(call -> {
            var name = LuaNumbers.asString(call.at(2));
            if (name == null) {
                throw call.error("Second argument to luaProtectedTableError must be a string or number");
            }
            throw call.error("Script attempted to access nonexistent global variable '" + name.excerpt() + "'");
        }));
        metatable.setReadonly(true);
        globals.setMetatable(metatable);
        globals.setReadonly(true);
    }

    LuaTable globalsTable() {
        return globals;
    }

    /// A read-only copy of [#globalsTable()] with more variables, which all have the same value at first.
    LuaTable copyWithVariables(LuaTable initialValue, LuaString... names) {
        var setUpRun = LuaRun.unlimitedForSetup();
        var runGlobals = globals.copy();
        for (var name : names) {
            runGlobals.put(setUpRun, name, initialValue);
        }
        runGlobals.put(setUpRun, GLOBALS_VARIABLE, runGlobals);
        runGlobals.setReadonly(true);
        return runGlobals;
    }

    /// See [ScriptEngine#newLibraryLoadRun].
    LuaRun newLibraryLoadRun(long memoryBytesMax, HostFunction registerFunction) {
        var runGlobals = new LuaTable();
        var run = newRun(runGlobals, memoryBytesMax);
        run.makeRepeatable(); // replicas and later starts run the text again, and must get the same library
        var loadTimeRedisTable = RedisLibrary.createTableForLibraryLoad(run, redisTable, registerFunction);
        loadTimeRedisTable.setMetatable(globals.metatable());
        loadTimeRedisTable.setReadonly(true);
        runGlobals.put(run, REDIS_VARIABLE, loadTimeRedisTable);
        runGlobals.put(run, SERVER_VARIABLE, loadTimeRedisTable);
        runGlobals.setMetatable(globals.metatable());
        runGlobals.setReadonly(true);
        return run;
    }

    /// @param runGlobals [#globalsTable()] or a copy of it
    LuaRun newRun(LuaTable runGlobals, long memoryBytesMax) {
        var run = new LuaRun(runGlobals, memoryBytesMax);
        run.setStringMetatable(stringMetatable);
        return run;
    }
}
