package io.redpoll.node.scripting;

import io.redpoll.lua.LuaFunction;
import io.redpoll.lua.LuaRun;
import java.util.List;

/// The heap memory of a library: its code and the variables that its functions share, which each call may enlarge.
/// Changed by the thread that holds the library's lock; any thread may read it.
final class LibraryMemory {
    private final long functionMetadataBytes;
    private final long initialBytes;
    private final List<LuaFunction> functions;
    private long bytesSinceMeasurement;
    private volatile long measuredBytes;

    /// @param functionMetadataBytes the memory of the functions' names and descriptions
    LibraryMemory(List<LuaFunction> functions, long functionMetadataBytes) {
        this.functions = functions;
        this.functionMetadataBytes = functionMetadataBytes;
        this.initialBytes =
                functionMetadataBytes + LuaRun.reachableBytesOf(functions, Functions.REPLICATED_HEAP_BYTES_MAX);
        this.measuredBytes = initialBytes;
    }

    private LibraryMemory(long functionMetadataBytes, long initialBytes) {
        this.functions = List.of();
        this.functionMetadataBytes = functionMetadataBytes;
        this.initialBytes = initialBytes;
        this.measuredBytes = initialBytes;
    }

    /// Whether the library was [unloaded][FunctionLibrary#sourceOnlyCopy()].
    boolean isSourceOnly() {
        return functions.isEmpty();
    }

    /// The memory that still counts if the library is unloaded.
    LibraryMemory withoutFunctions() {
        return new LibraryMemory(functionMetadataBytes, initialBytes);
    }

    /// The result of the last measurement, but at least the size after loading: a replica or a restart needs that
    /// much.
    long measuredBytes() {
        return measuredBytes;
    }

    /// The part of [#measuredBytes()] that calls have added.
    long growthBytes() {
        return measuredBytes - initialBytes;
    }

    /// Called before a function runs. It could otherwise hide memory in variables that only other functions reach.
    void chargeToRun(LuaRun run) {
        run.setRetainedFunctions(functions);
    }

    /// Called after a function has run.
    ///
    /// @param allocatedBytes the memory of the run and of its arguments
    /// @param unmeasuredBytesMax how much its calls may allocate, including garbage, before it is measured again
    /// @return whether the memory was measured again
    boolean recordCall(long allocatedBytes, long unmeasuredBytesMax) {
        bytesSinceMeasurement += allocatedBytes;
        if (bytesSinceMeasurement <= unmeasuredBytesMax) {
            return false;
        }
        bytesSinceMeasurement = 0;
        measuredBytes = Math.max(
                initialBytes,
                functionMetadataBytes + LuaRun.reachableBytesOf(functions, initialBytes + Functions.HEAP_BYTES_MAX));
        return true;
    }
}
