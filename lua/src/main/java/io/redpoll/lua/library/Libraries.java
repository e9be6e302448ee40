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
        var stringLibrary = StringLibrary.createLibraryTable(run);
        globals.put(run, "string", stringLibrary);
        globals.put(run, "table", TableLibrary.createLibraryTable(run));
        globals.put(run, "math", MathLibrary.createLibraryTable(run, random));
        globals.put(run, "bit", BitLibrary.createLibraryTable(run));
        globals.put(run, "cjson", JsonLibrary.createSharedLibraryTable(run));
        globals.put(run, "cmsgpack", MessagePackLibrary.createLibraryTable(run));
        globals.put(run, "struct", StructLibrary.createLibraryTable(run));
        var stringMetatable = StringLibrary.createStringMetatable(run, stringLibrary);
        stringMetatable.setReadonly(true);
        return stringMetatable;
    }
}
