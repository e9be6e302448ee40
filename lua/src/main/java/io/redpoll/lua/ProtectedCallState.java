package io.redpoll.lua;

/// The position in a run at which a protected call began. After an error, the run continues there.
final class ProtectedCallState {
    private final LuaRun run;
    private final Coroutine coroutine;
    private final int callDepth;
    private final int top;
    private final int javaCallDepth;
    private final int activeHostCallCount;
    private final int compiledCallDepth;
    private final long bytesHeldByHostFunctions;

    /// @param stackTop the top of the stack to restore if the call fails
    ProtectedCallState(LuaRun run, int stackTop) {
        this.run = run;
        this.coroutine = run.currentCoroutine;
        this.callDepth = coroutine.callDepth;
        this.top = stackTop;
        this.javaCallDepth = run.javaCallDepth;
        this.activeHostCallCount = run.activeHostCallCount;
        this.compiledCallDepth = run.compiledCallDepth;
        this.bytesHeldByHostFunctions = run.bytesHeldByHostFunctions;
    }

    /// Converts a Java exception to an error of the script, with its position. The frames must be the same as when it
    /// was thrown.
    ///
    /// @throws LuaStopped if the run is stopped while the memory of the message is counted
    LuaError toLuaError(Throwable failure) {
        var error = switch (failure) {
            case LuaError luaError -> run.chargeError(luaError);
            case OutOfMemoryError _ -> LuaError.outOfMemory();
            default -> run.chargeError(run.error("stack overflow"));
        };
        var failedCoroutine = run.currentCoroutine;
        var frame = failedCoroutine.currentFrame();
        if (!frame.isLua() && failedCoroutine.callDepth > 0) {
            frame = failedCoroutine.frames[failedCoroutine.callDepth - 1];
        }
        var prototype = frame.prototype;
        if (prototype != null) {
            error.setPositionIfAbsent(prototype.chunkName, prototype.sourceLinesByPc[frame.pc - 1]);
        }
        return error;
    }

    /// Drops all calls that were started since this object was created.
    void restore() {
        run.currentCoroutine = coroutine;
        coroutine.unwind(callDepth, top);
        run.javaCallDepth = javaCallDepth;
        run.activeHostCallCount = activeHostCallCount;
        run.compiledCallDepth = compiledCallDepth;
        run.bytesHeldByHostFunctions = bytesHeldByHostFunctions;
    }
}
