package io.redpoll.node.scripting;

import io.redpoll.lua.LuaFunction;
import io.redpoll.lua.LuaRun;
import java.util.List;

/// The heap memory of a library: its code and the variables that its functions share, which each call may enlarge.
/// Changed by the thread that holds the library's lock; any thread may read it.
final class LibraryMemory {
    private final long functionMetadataBytes;
    private final long bytesAfterLoad;
    private final List<LuaFunction> functions;
    private long allocatedBytesSinceMeasured;
    private volatile long measuredBytes;

    /// @param functionMetadataBytes the memory of the functions' names and descriptions
    LibraryMemory(List<LuaFunction> functions, long functionMetadataBytes) {
        this.functions = functions;
        this.functionMetadataBytes = functionMetadataBytes;
        this.bytesAfterLoad =
                functionMetadataBytes + LuaRun.reachableBytesOf(functions, Functions.HEAP_BYTES_WHEN_REPLICATED_MAX);
        this.measuredBytes = bytesAfterLoad;
    }

    private LibraryMemory(long functionMetadataBytes, long bytesAfterLoad) {
        this.functions = List.of();
        this.functionMetadataBytes = functionMetadataBytes;
        this.bytesAfterLoad = bytesAfterLoad;
        this.measuredBytes = bytesAfterLoad;
    }

    /// Whether the library was [unloaded][FunctionLibrary#sourceOnlyCopy()].
    boolean isSourceOnly() {
        return functions.isEmpty();
    }

    /// The memory that still counts if the library is unloaded.
    LibraryMemory withoutFunctions() {
        return new LibraryMemory(functionMetadataBytes, bytesAfterLoad);
    }

    /// The result of the last measurement, but at least the size after loading: a replica or a restart needs that
    /// much.
    long measuredBytes() {
        return measuredBytes;
    }

    /// The part of [#measuredBytes()] that calls have added.
    long growthSinceLoadBytes() {
        return measuredBytes - bytesAfterLoad;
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
    boolean recordCallAndRemeasureIfDue(long allocatedBytes, long unmeasuredBytesMax) {
        allocatedBytesSinceMeasured += allocatedBytes;
        if (allocatedBytesSinceMeasured <= unmeasuredBytesMax) {
            return false;
        }
        allocatedBytesSinceMeasured = 0;
        measuredBytes = Math.max(
                bytesAfterLoad,
                functionMetadataBytes + LuaRun.reachableBytesOf(functions, bytesAfterLoad + Functions.HEAP_BYTES_MAX));
        return true;
    }
}
