package io.redpoll.lua;

/// The position in a run at which a protected call began. After an error, the run continues there.
final class ProtectedCallState {
    private final LuaRun run;
    private final Coroutine coroutine;
    private final int depth;
    private final int top;
    private final int hostCalls;
    private final int callDepth;
    private final int compiledDepth;
    private final long held;

    /// @param top the top of the stack to restore if the call fails
    ProtectedCallState(LuaRun run, int top) {
        this.run = run;
        this.coroutine = run.current;
        this.depth = coroutine.depth;
        this.top = top;
        this.hostCalls = run.hostCalls;
        this.callDepth = run.callDepth;
        this.compiledDepth = run.compiledDepth;
        this.held = run.held;
    }

    /// Converts a Java exception to an error of the script, with its position. The frames must be the same as when it
    /// was thrown.
    ///
    /// @throws LuaStopped if the run is stopped while the memory of the message is counted
    LuaError translate(Throwable failure) {
        var error = switch (failure) {
            case LuaError own -> run.counted(own);
            case OutOfMemoryError _ -> LuaError.ofMemory();
            default -> run.counted(run.error("stack overflow"));
        };
        var at = run.current;
        var frame = at.frame();
        if (!frame.isLua() && at.depth > 0) {
            frame = at.frames[at.depth - 1];
        }
        var prototype = frame.prototype;
        if (prototype != null) {
            error.raisedAt(prototype.source, prototype.lines[frame.pc - 1]);
        }
        return error;
    }

    /// Drops all calls that were started since this object was created.
    void restore() {
        run.current = coroutine;
        coroutine.unwind(depth, top);
        run.hostCalls = hostCalls;
        run.callDepth = callDepth;
        run.compiledDepth = compiledDepth;
        run.held = held;
    }
}
