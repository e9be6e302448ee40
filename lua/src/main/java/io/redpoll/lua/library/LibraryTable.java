package io.redpoll.lua.library;

import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaTable;
import org.jspecify.annotations.Nullable;

/// Builds the table of a library. If functions are added in the same order as in the reference implementation, `pairs`
/// returns them in the same order, too.
final class LibraryTable {
    private final LuaRun run;
    private final LuaTable table;

    /// @param expectedEntryCount the initial size of the table in the reference implementation
    LibraryTable(LuaRun run, int expectedEntryCount) {
        this.run = run;
        this.table = new LuaTable(run, 0, expectedEntryCount);
    }

    LibraryTable add(String name, HostFunction.Body body) {
        run.charge(HostFunction.OBJECT_OVERHEAD_BYTES);
        return add(name, new HostFunction(body));
    }

    LibraryTable add(String name, @Nullable Object value) {
        table.put(run, run.newString(name), value);
        return this;
    }

    LuaTable table() {
        return table;
    }
}
