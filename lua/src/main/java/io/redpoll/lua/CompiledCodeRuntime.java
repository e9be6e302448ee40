package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// Methods that [CompiledFunction]s call. The fast paths are here, the slow paths in [Operations].
final class CompiledCodeRuntime {
    private CompiledCodeRuntime() {}

    static @Nullable Object global(LuaRun run, LuaString key) {
        var globals = run.globals();
        var value = globals.get(key);
        return value == null && globals.metatable != null ? Operations.index(run, globals, key, -1) : value;
    }

    static @Nullable Object field(LuaRun run, @Nullable Object container, LuaString key, int containerRegister) {
        if (container instanceof LuaTable table) {
            var value = table.get(key);
            if (value != null || table.metatable == null) {
                return value;
            }
        }
        return Operations.index(run, container, key, containerRegister);
    }

    static @Nullable Object element(LuaRun run, @Nullable Object container, double key, int containerRegister) {
        if (container instanceof LuaTable table) {
            var value = table.get(key);
            if (value != null || table.metatable == null) {
                return value;
            }
        }
        return Operations.index(run, container, key, containerRegister);
    }

    static @Nullable Object index(LuaRun run, @Nullable Object container, @Nullable Object key, int containerRegister) {
        if (container instanceof LuaTable table) {
            var value = table.get(key);
            if (value != null || table.metatable == null) {
                return value;
            }
        }
        return Operations.index(run, container, key, containerRegister);
    }

    static void setElement(
            LuaRun run, @Nullable Object container, double key, @Nullable Object value, int containerRegister) {
        if (container instanceof LuaTable table && table.metatable == null) {
            int index = (int) key;
            if (index == key) {
                table.put(run, index, value);
                return;
            }
        }
        Operations.setIndex(run, container, key, value, containerRegister);
    }

    static void setIndex(
            LuaRun run,
            @Nullable Object container,
            @Nullable Object key,
            @Nullable Object value,
            int containerRegister) {
        if (container instanceof LuaTable table && table.metatable == null) {
            table.put(run, key, value);
        } else {
            Operations.setIndex(run, container, key, value, containerRegister);
        }
    }

    /// `packedOperandRegisters` packs the registers of both operands: B in the high half, C in the low half.
    static @Nullable Object add(LuaRun run, @Nullable Object left, @Nullable Object right, int packedOperandRegisters) {
        return left instanceof Double x && right instanceof Double y
                ? x + y
                : slowArithmetic(run, Op.ADD, left, right, packedOperandRegisters);
    }

    static @Nullable Object subtract(
            LuaRun run, @Nullable Object left, @Nullable Object right, int packedOperandRegisters) {
        return left instanceof Double x && right instanceof Double y
                ? x - y
                : slowArithmetic(run, Op.SUB, left, right, packedOperandRegisters);
    }

    static @Nullable Object multiply(
            LuaRun run, @Nullable Object left, @Nullable Object right, int packedOperandRegisters) {
        return left instanceof Double x && right instanceof Double y
                ? x * y
                : slowArithmetic(run, Op.MUL, left, right, packedOperandRegisters);
    }

    static @Nullable Object divide(
            LuaRun run, @Nullable Object left, @Nullable Object right, int packedOperandRegisters) {
        return left instanceof Double x && right instanceof Double y
                ? x / y
                : slowArithmetic(run, Op.DIV, left, right, packedOperandRegisters);
    }

    static @Nullable Object modulo(
            LuaRun run, @Nullable Object left, @Nullable Object right, int packedOperandRegisters) {
        return left instanceof Double x && right instanceof Double y
                ? (Object) Arithmetic.modulo(x, y)
                : slowArithmetic(run, Op.MOD, left, right, packedOperandRegisters);
    }

    static @Nullable Object power(
            LuaRun run, @Nullable Object base, @Nullable Object exponent, int packedOperandRegisters) {
        return base instanceof Double x && exponent instanceof Double y
                ? (Object) Arithmetic.power(x, y)
                : slowArithmetic(run, Op.POW, base, exponent, packedOperandRegisters);
    }

    private static @Nullable Object slowArithmetic(
            LuaRun run, int opcode, @Nullable Object left, @Nullable Object right, int packedOperandRegisters) {
        return Operations.arithmetic(
                run, opcode, left, right, packedOperandRegisters >> 16, (short) packedOperandRegisters);
    }

    static @Nullable Object negate(LuaRun run, @Nullable Object value, int register) {
        return value instanceof Double x
                ? (Object) (-x)
                : Operations.arithmetic(run, Op.UNM, value, value, register, register);
    }

    @SuppressWarnings("ReferenceEquality") // scripts have only one false
    static boolean isTrue(@Nullable Object value) {
        return value != null && value != Boolean.FALSE;
    }

    static LuaTable table(LuaRun run, int packedArraySize, int packedHashSize) {
        return new LuaTable(run, Op.unpackTableSize(packedArraySize), Op.unpackTableSize(packedHashSize));
    }
}
