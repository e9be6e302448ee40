package io.redpoll.lua.library;

import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaTable;

/// Installs all libraries.
public final class Libraries {
    private Libraries() {}

    /// Adds all libraries of Redis 7.0 to a table of globals. Returns the metatable for strings, which gives them
    /// methods: see [LuaRun#setStringMetatable].
    ///
    /// @param random for `math.random`; Redis has one sequence for all scripts
    public static LuaTable install(LuaRun run, LuaTable globals, RandomSequence random) {
        var strings = StringLibrary.open(run);
        globals.put(run, "string", strings);
        globals.put(run, "table", TableLibrary.open(run));
        globals.put(run, "math", MathLibrary.open(run, random));
        globals.put(run, "bit", BitLibrary.open(run));
        globals.put(run, "cjson", JsonLibrary.open(run));
        globals.put(run, "cmsgpack", MessagePackLibrary.open(run));
        globals.put(run, "struct", StructLibrary.open(run));
        var metatable = StringLibrary.createMetatable(run, strings);
        metatable.setReadonly(true);
        return metatable;
    }
}
