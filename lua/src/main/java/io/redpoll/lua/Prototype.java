package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// The code of one function: immutable, and shared by threads.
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

    /// The approximate memory of a function without instructions, including its [FunctionProfile].
    static final int OBJECT_BYTES = 200;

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
}
