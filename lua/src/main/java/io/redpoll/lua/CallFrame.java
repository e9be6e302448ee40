package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// A call in progress. The object is reused: its fields are valid only while the coroutine's call depth is at least the
/// depth of this frame.
final class CallFrame {
    /// Index of the function in the stack. It stays there until the results replace it.
    int functionIndex;
    /// Index of the first register or argument.
    int base;
    /// Index after the last register.
    int top;
    /// The instruction after the current one.
    int pc;
    /// How many results the caller wants, -1 for all.
    int wantedResults;
    /// Number of calls that were replaced by tail calls.
    int tailCallCount;
    /// The code of the Lua function that is running; null for a host function.
    @Nullable
    Prototype prototype;

    boolean isLua() {
        return prototype != null;
    }

    /// `name:line: ` of the current instruction, or an empty text for a host function.
    String sourcePosition() {
        return prototype == null ? "" : DebugInfo.sourcePosition(prototype, pc - 1);
    }

    /// The name of the value in a register; null if unknown.
    DebugInfo.@Nullable Name variableName(int register) {
        return prototype == null ? null : DebugInfo.variableName(prototype, pc - 1, register);
    }

    /// The name of the function that the current instruction calls; null if unknown.
    DebugInfo.@Nullable Name calleeName() {
        return prototype == null ? null : DebugInfo.calleeName(prototype, pc - 1);
    }
}
