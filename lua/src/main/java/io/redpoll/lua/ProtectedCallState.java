package io.redpoll.lua;

/// The position in a run at which a protected call began. After an error, the run continues there.
final class ProtectedCallState {
    private final LuaRun run;
    private final Coroutine coroutine;
    private final int callDepth;
    private final int top;
    private final int javaCallDepth;
    private final int activeHostCalls;
    private final int compiledCallDepth;
    private final long hostHeldBytes;

    /// @param stackTop the top of the stack to restore if the call fails
    ProtectedCallState(LuaRun run, int stackTop) {
        this.run = run;
        this.coroutine = run.currentCoroutine;
        this.callDepth = coroutine.callDepth;
        this.top = stackTop;
        this.javaCallDepth = run.javaCallDepth;
        this.activeHostCalls = run.activeHostCalls;
        this.compiledCallDepth = run.compiledCallDepth;
        this.hostHeldBytes = run.hostHeldBytes;
    }

    /// Converts a Java exception to an error of the script, with its position. The frames must be the same as when it
    /// was thrown.
    ///
    /// @throws LuaStopped if the run is stopped while the memory of the message is counted
    LuaError toLuaError(Throwable failure) {
        var error = switch (failure) {
            case LuaError own -> run.chargeError(own);
            case OutOfMemoryError _ -> LuaError.outOfMemory();
            default -> run.chargeError(run.error("stack overflow"));
        };
        var at = run.currentCoroutine;
        var frame = at.currentFrame();
        if (!frame.isLua() && at.callDepth > 0) {
            frame = at.frames[at.callDepth - 1];
        }
        var prototype = frame.prototype;
        if (prototype != null) {
            error.setPositionIfAbsent(prototype.chunkName, prototype.lines[frame.pc - 1]);
        }
        return error;
    }

    /// Drops all calls that were started since this object was created.
    void restore() {
        run.currentCoroutine = coroutine;
        coroutine.unwind(callDepth, top);
        run.javaCallDepth = javaCallDepth;
        run.activeHostCalls = activeHostCalls;
        run.compiledCallDepth = compiledCallDepth;
        run.hostHeldBytes = hostHeldBytes;
    }
}
