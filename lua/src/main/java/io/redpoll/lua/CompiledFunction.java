package io.redpoll.lua;

/// A Lua function that was compiled to Java bytecode.
///
/// Its registers are in the stack of the coroutine, as for interpreted code, except for those that are known to be
/// numbers, which are Java variables. So all strings and tables are in the stack, and the [Interpreter] can continue a
/// call at any time.
abstract class CompiledFunction {
    /// See [LuaCode#setCompiledFunctionsPaused].
    static volatile boolean isPaused;

    /// Continues the innermost call of a coroutine at the current instruction of its frame, which is the first
    /// instruction or the target of a backward jump. Returns RETURNED or YIELDED of [Interpreter], or ENTERED if
    /// the interpreter must continue with the frame.
    abstract int run(LuaRun run, Coroutine coroutine, CallFrame frame, LuaClosure closure);
}
