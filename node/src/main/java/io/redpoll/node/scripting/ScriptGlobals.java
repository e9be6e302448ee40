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
    private static final LuaString SELF = LuaString.of("_G");
    private static final LuaString REDIS = LuaString.of("redis");
    private static final LuaString SERVER = LuaString.of("server");

    private final LuaTable globals = new LuaTable();
    private final LuaTable redis;
    private final LuaTable strings;

    /// @param version the Redis version that scripts see
    ScriptGlobals(String version) {
        var setUp = LuaRun.forSetUp();
        BaseLibrary.install(setUp, globals);
        globals.put(setUp, "pcall", BaseLibrary.pcallForErrorReplies());
        strings = Libraries.install(setUp, globals, new RandomSequence());
        globals.put(setUp, "os", OsLibrary.open(setUp, System::nanoTime));
        redis = RedisLibrary.table(setUp, version);
        globals.put(setUp, "redis", redis);
        globals.put(setUp, "server", redis);
        for (int slot = globals.nextSlot(-1); slot >= 0; slot = globals.nextSlot(slot)) {
            if (globals.valueAt(slot) instanceof LuaTable library && library != globals) {
                library.setReadonly(true);
            }
        }
        var guard = new LuaTable(setUp, 0, 1);
        guard.put(setUp, "__index", new HostFunction(call -> {
            var name = LuaNumbers.asString(call.at(2));
            var shown = name == null ? "(?)" : name.excerpt();
            throw call.error("Script attempted to access nonexistent global variable '" + shown + "'");
        }));
        guard.setReadonly(true);
        globals.setMetatable(guard);
        globals.setReadonly(true);
    }

    LuaTable table() {
        return globals;
    }

    /// A read-only copy of [#table()] with more variables, which all have the same value at first.
    LuaTable copyWith(LuaTable value, LuaString... names) {
        var setUp = LuaRun.forSetUp();
        var own = globals.copy();
        for (var name : names) {
            own.put(setUp, name, value);
        }
        own.put(setUp, SELF, own);
        own.setReadonly(true);
        return own;
    }

    /// See [ScriptEngine#loadingRun].
    LuaRun loadingRun(long memoryMax, HostFunction register) {
        var own = new LuaTable();
        var run = run(own, memoryMax);
        run.makeRepeatable(); // replicas and later starts run the text again, and must get the same library
        var loading = RedisLibrary.loadingTable(run, redis, register);
        loading.setMetatable(globals.metatable());
        loading.setReadonly(true);
        own.put(run, REDIS, loading);
        own.put(run, SERVER, loading);
        own.setMetatable(globals.metatable());
        own.setReadonly(true);
        return run;
    }

    /// @param own [#table()] or a copy of it
    LuaRun run(LuaTable own, long memoryMax) {
        var run = new LuaRun(own, memoryMax);
        run.setStringMetatable(strings);
        return run;
    }
}
