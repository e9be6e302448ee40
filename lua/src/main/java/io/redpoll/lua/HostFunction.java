package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// A function written in Java. Several runs and threads can share it if its body allows that.
///
/// It is called on the thread that started the run, also from inside a coroutine: coroutines have no thread or Java
/// stack of their own.
public final class HostFunction extends LuaFunction {
    /// The approximate memory of a function with its body and a small state.
    public static final int OBJECT_OVERHEAD_BYTES = 120;

    /// The implementation of a host function.
    @FunctionalInterface
    public interface Body {
        /// Reads arguments from the call and pushes results to it. May throw a [LuaError], preferably created by
        /// [HostCall#error].
        void run(HostCall call);
    }

    final Body body;
    /// Values that the body refers to, so that they count as memory of each run that can call it.
    final @Nullable Object[] capturedValues;

    /// @param capturedValues values of the script that the body refers to
    public HostFunction(Body body, @Nullable Object... capturedValues) {
        this.body = body;
        this.capturedValues = capturedValues;
    }

    /// The heap that the function takes, without the values that it keeps.
    public long heapBytes() {
        return OBJECT_OVERHEAD_BYTES + 8L * capturedValues.length;
    }

    @Override
    void countOwnBytes(LiveMemory memory) {
        memory.add(heapBytes());
    }

    @Override
    void countReferences(LiveMemory memory) {
        for (var value : capturedValues) {
            memory.countValue(value);
        }
    }
}
