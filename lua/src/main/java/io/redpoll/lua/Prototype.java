package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// The code of one function: immutable, and shared by threads.
final class Prototype {
    /// A local variable and the range of instructions in which it exists.
    record Local(LuaString name, int startPc, int endPc) {}

    final LuaString chunkName;
    final int lineDefined;
    final int parameterCount;
    final boolean isVararg;
    /// Whether calls create a table `arg` with the variable arguments, as in Lua 5.0.
    final boolean needsArgTable;
    final int registerCount;
    final int[] instructions;
    final int[] sourceLinesByPc;
    final @Nullable Object[] constants;
    final Prototype[] nestedFunctions;
    final Local[] locals;
    final LuaString[] upvalueNames;

    /// The approximate memory of a function without instructions, including its [FunctionProfile].
    static final int OBJECT_OVERHEAD_BYTES = 200;

    Prototype(
            LuaString chunkName,
            int lineDefined,
            int parameterCount,
            boolean isVararg,
            boolean needsArgTable,
            int registerCount,
            int[] instructions,
            int[] sourceLinesByPc,
            @Nullable Object[] constants,
            Prototype[] nestedFunctions,
            Local[] locals,
            LuaString[] upvalueNames) {
        this.chunkName = chunkName;
        this.lineDefined = lineDefined;
        this.parameterCount = parameterCount;
        this.isVararg = isVararg;
        this.needsArgTable = needsArgTable;
        this.registerCount = registerCount;
        this.instructions = instructions;
        this.sourceLinesByPc = sourceLinesByPc;
        this.constants = constants;
        this.nestedFunctions = nestedFunctions;
        this.locals = locals;
        this.upvalueNames = upvalueNames;
    }

    /// The approximate size of the function in bytes, without the values of its constants.
    long heapBytes() {
        return OBJECT_OVERHEAD_BYTES
                + 8L * instructions.length
                + 24L * constants.length
                + 40L * locals.length
                + 16L * upvalueNames.length;
    }

    /// The name of the n-th local variable that is in scope at an instruction, counted from 1; null if there are fewer.
    @Nullable
    LuaString localName(int localNumber, int pc) {
        int localsToSkip = localNumber;
        for (var local : locals) {
            if (local.startPc > pc) {
                break;
            }
            if (pc < local.endPc && --localsToSkip == 0) {
                return local.name;
            }
        }
        return null;
    }
}
