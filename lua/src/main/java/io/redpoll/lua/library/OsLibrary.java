package io.redpoll.lua.library;

import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaTable;
import java.util.function.LongSupplier;

/// `os`, with `clock` as its only function, as in Redis.
public final class OsLibrary {
    private static final double MICROSECONDS_PER_SECOND = 1e6;

    private OsLibrary() {}

    /// Creates the library's table.
    ///
    /// @param nanoClock a monotonic clock
    public static LuaTable createLibraryTable(LuaRun run, LongSupplier nanoClock) {
        return new LibraryTable(run, 1)
                .add("clock", call -> call.push(Math.floor(nanoClock.getAsLong() / 1e3) / MICROSECONDS_PER_SECOND))
                .table();
    }
}
