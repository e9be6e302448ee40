package io.redpoll.node.scripting;

import io.redpoll.lua.LuaFunction;
import io.redpoll.lua.LuaRun;
import java.util.List;

/// The heap memory of a library: its code and the variables that its functions share, which each call may enlarge.
/// Changed by the thread that holds the library's lock; any thread may read it.
final class LibraryMemory {
    private final long entryBytes;
    private final long loadedBytes;
    private final List<LuaFunction> functions;
    private long uncountedBytes;
    private volatile long bytes;

    /// @param entryBytes the memory of the functions' names and descriptions
    LibraryMemory(List<LuaFunction> functions, long entryBytes) {
        this.functions = functions;
        this.entryBytes = entryBytes;
        this.loadedBytes = entryBytes + LuaRun.reachableBytesOf(functions, Functions.ACCEPTED_HEAP_BYTES_MAX);
        this.bytes = loadedBytes;
    }

    private LibraryMemory(long entryBytes, long loadedBytes) {
        this.functions = List.of();
        this.entryBytes = entryBytes;
        this.loadedBytes = loadedBytes;
        this.bytes = loadedBytes;
    }

    /// Whether the library was [unloaded][FunctionLibrary#unloaded()].
    boolean isEmpty() {
        return functions.isEmpty();
    }

    /// The memory that still counts if the library is unloaded.
    LibraryMemory withoutFunctions() {
        return new LibraryMemory(entryBytes, loadedBytes);
    }

    /// The result of the last measurement, but at least the size after loading: a replica or a restart needs that
    /// much.
    long bytes() {
        return bytes;
    }

    /// The part of [#bytes()] that calls have added.
    long grownBytes() {
        return bytes - loadedBytes;
    }

    /// Called before a function runs. It could otherwise hide memory in variables that only other functions reach.
    void countIn(LuaRun run) {
        run.setKeptFunctions(functions);
    }

    /// Called after a function has run.
    ///
    /// @param allocatedBytes the memory of the run and of its arguments
    /// @param uncountedBytesMax how much its calls may allocate, including garbage, before it is measured again
    /// @return whether the memory was measured again
    boolean recordCall(long allocatedBytes, long uncountedBytesMax) {
        uncountedBytes += allocatedBytes;
        if (uncountedBytes <= uncountedBytesMax) {
            return false;
        }
        uncountedBytes = 0;
        bytes = Math.max(
                loadedBytes, entryBytes + LuaRun.reachableBytesOf(functions, loadedBytes + Functions.HEAP_BYTES_MAX));
        return true;
    }
}
