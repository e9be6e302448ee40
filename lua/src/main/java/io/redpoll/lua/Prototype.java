package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// The code of one function: immutable once compiled, shared by threads.
final class Prototype {
    /// A local variable and the range of instructions in which it exists.
    record Local(LuaString name, int from, int to) {}

    final LuaString source;
    final int lineDefined;
    final int parameterCount;
    final boolean isVararg;
    /// Whether calls create a table `arg` with the variable arguments, as in Lua 5.0.
    final boolean needsArg;
    final int stackSize;
    final int[] code;
    final int[] lines;
    final @Nullable Object[] constants;
    final Prototype[] functions;
    final Local[] locals;
    final LuaString[] upvalueNames;

    /// The approximate memory of a function without instructions.
    static final int OBJECT_BYTES = 200;

    /// Number of calls and loop iterations after which a function is compiled.
    private static final int HOT = 2_000;
    /// The most instructions in a function that can be compiled.
    private static final int COMPILED_LENGTH_MAX = 4_000;

    /// The number of calls and loop iterations so far. It is approximate, because threads count without
    /// synchronization.
    private int heat;
    /// Whether the function as a whole is too long to be compiled.
    private boolean isTooLong;
    /// The compiled loops of a function that is too long, indexed by their first instruction.
    private @Nullable CompiledFunction @Nullable [] loops;
    /// The compiled function; null while it is not used often.
    @Nullable
    CompiledFunction compiled;

    Prototype(
            LuaString source,
            int lineDefined,
            int parameterCount,
            boolean isVararg,
            boolean needsArg,
            int stackSize,
            int[] code,
            int[] lines,
            @Nullable Object[] constants,
            Prototype[] functions,
            Local[] locals,
            LuaString[] upvalueNames) {
        this.source = source;
        this.lineDefined = lineDefined;
        this.parameterCount = parameterCount;
        this.isVararg = isVararg;
        this.needsArg = needsArg;
        this.stackSize = stackSize;
        this.code = code;
        this.lines = lines;
        this.constants = constants;
        this.functions = functions;
        this.locals = locals;
        this.upvalueNames = upvalueNames;
    }

    /// The approximate size of the function in bytes, without the values of its constants.
    long bytes() {
        return OBJECT_BYTES
                + 8L * code.length
                + 24L * constants.length
                + 40L * locals.length
                + 16L * upvalueNames.length;
    }

    /// The name of the n-th local variable that is in scope at an instruction, counted from 1; null if there are fewer.
    @Nullable
    LuaString localName(int number, int pc) {
        int left = number;
        for (var local : locals) {
            if (local.from > pc) {
                break;
            }
            if (pc < local.to && --left == 0) {
                return local.name;
            }
        }
        return null;
    }

    /// The compiled code that can be entered at the target of a backward jump, null if there is none.
    @Nullable
    CompiledFunction compiledAt(int target) {
        var parts = loops;
        return compiled != null || parts == null ? compiled : parts[target];
    }

    /// Counts a call.
    void warm(LuaRun run) {
        warm(run, 0, 0);
    }

    /// Counts an iteration of the loop between two instructions.
    void warm(LuaRun run, int start, int end) {
        if (!run.isRepeatable && ++heat == HOT) {
            HotFunctions.compile(this, start, end);
        }
    }

    /// Resets the counter of calls and loop iterations.
    void cool() {
        heat = 0;
    }

    /// Compiles the function or, if it is too long, the loop between two instructions, if there is one.
    void compile(int start, int end) {
        if (code.length > COMPILED_LENGTH_MAX) {
            return;
        }
        if (!HotFunctions.hasRoom()) {
            cool();
            return;
        }
        if (!isTooLong) {
            compiled = FunctionCompiler.compile(this);
            isTooLong = compiled == null;
        }
        if (isTooLong && (end == 0 || FunctionCompiler.compileLoop(this, start, end))) {
            cool();
        }
    }

    void setLoop(int start, CompiledFunction part) {
        var parts = loops == null ? new CompiledFunction[code.length] : loops.clone();
        parts[start] = part;
        loops = parts;
    }
}
