package io.redpoll.lua;

import java.util.ArrayDeque;
import java.util.BitSet;

/// Computes, for each instruction of a function, which registers are certainly numbers, and which are still read
/// afterwards.
///
/// A register is a number if on every path it was set by arithmetic on numbers, by a numeric loop or from a constant.
/// Registers that closures capture are not analysed.
final class RegisterTypes {
    private final int[] code;
    private final Prototype prototype;
    private final int registerCount;
    private final BitSet capturedRegisters = new BitSet();
    /// For each instruction, the registers that are numbers; null if it is never reached.
    private final BitSet[] numberRegistersByPc;
    private final BitSet[] liveRegistersByPc;

    RegisterTypes(Prototype prototype) {
        this.prototype = prototype;
        this.code = prototype.code;
        this.registerCount = prototype.stackSize;
        this.numberRegistersByPc = new BitSet[code.length];
        this.liveRegistersByPc = new BitSet[code.length];
        findCapturedRegisters();
        findNumberRegisters();
        findLiveRegisters();
    }

    boolean isReachable(int pc) {
        return numberRegistersByPc[pc] != null;
    }

    boolean isNumber(int pc, int register) {
        return numberRegistersByPc[pc].get(register);
    }

    boolean isLive(int pc, int register) {
        return capturedRegisters.get(register) || liveRegistersByPc[pc].get(register);
    }

    boolean isCaptured(int register) {
        return capturedRegisters.get(register);
    }

    private void findCapturedRegisters() {
        for (int pc = 0; pc < code.length; pc = nextPc(pc)) {
            if (Op.opcodeOf(code[pc]) == Op.CLOSURE) {
                for (int at = pc + 1; at < nextPc(pc); at++) {
                    if (Op.opcodeOf(code[at]) == Op.MOVE) {
                        capturedRegisters.set(Op.b(code[at]));
                    }
                }
            }
        }
    }

    /// The index of the next instruction. Skips the extra words that follow CLOSURE and SETLIST.
    int nextPc(int pc) {
        int instruction = code[pc];
        return switch (Op.opcodeOf(instruction)) {
            case Op.CLOSURE -> pc + 1 + prototype.nestedFunctions[Op.bx(instruction)].upvalueNames.length;
            case Op.SETLIST -> Op.c(instruction) == 0 ? pc + 2 : pc + 1;
            default -> pc + 1;
        };
    }

    private int[] successors(int pc) {
        int instruction = code[pc];
        return switch (Op.opcodeOf(instruction)) {
            case Op.JMP, Op.FORPREP -> new int[] {pc + 1 + Op.jumpOffset(instruction)};
            case Op.FORLOOP -> new int[] {pc + 1, pc + 1 + Op.jumpOffset(instruction)};
            case Op.EQ, Op.LT, Op.LE, Op.TEST, Op.TESTSET, Op.TFORLOOP -> new int[] {pc + 1, pc + 2};
            case Op.LOADBOOL -> new int[] {Op.c(instruction) == 0 ? pc + 1 : pc + 2};
            case Op.RETURN, Op.TAILCALL -> new int[0];
            default -> new int[] {nextPc(pc)};
        };
    }

    private void findNumberRegisters() {
        numberRegistersByPc[0] = new BitSet();
        var pending = new ArrayDeque<Integer>();
        pending.add(0);
        while (!pending.isEmpty()) {
            int pc = pending.remove();
            for (int next : successors(pc)) {
                var out = numberRegistersAfter(pc, next);
                var existing = numberRegistersByPc[next];
                if (existing == null) {
                    numberRegistersByPc[next] = out;
                    pending.add(next);
                } else {
                    int before = existing.cardinality();
                    existing.and(out);
                    if (existing.cardinality() != before) {
                        pending.add(next);
                    }
                }
            }
        }
    }

    /// The registers that hold numbers after the instruction at `pc`, if execution continues at `next`.
    BitSet numberRegistersAfter(int pc, int next) {
        var out = (BitSet) numberRegistersByPc[pc].clone();
        int instruction = code[pc];
        int a = Op.a(instruction);
        switch (Op.opcodeOf(instruction)) {
            case Op.MOVE -> out.set(a, numberRegistersByPc[pc].get(Op.b(instruction)));
            case Op.LOADK -> out.set(a, prototype.constants[Op.bx(instruction)] instanceof Double);
            case Op.LOADNIL -> out.clear(a, Op.b(instruction) + 1);
            case Op.LOADBOOL, Op.GETUPVAL, Op.GETGLOBAL, Op.GETTABLE, Op.NEWTABLE, Op.NOT, Op.LEN, Op.CLOSURE ->
                out.clear(a);
            case Op.CONCAT -> {
                out.clear(Op.b(instruction), Op.c(instruction) + 1);
                out.clear(a);
            }
            case Op.SELF -> out.clear(a, a + 2);
            case Op.ADD, Op.SUB, Op.MUL, Op.DIV, Op.MOD, Op.POW ->
                out.set(a, isNumberOperand(pc, Op.b(instruction)) && isNumberOperand(pc, Op.c(instruction)));
            case Op.UNM -> out.set(a, numberRegistersByPc[pc].get(Op.b(instruction)));
            case Op.TESTSET -> {
                if (next == pc + 1) {
                    out.set(a, numberRegistersByPc[pc].get(Op.b(instruction)));
                }
            }
            case Op.CALL -> out.clear(a, registerCount);
            case Op.VARARG -> out.clear(a, varargEnd(instruction));
            case Op.TFORLOOP -> out.clear(a + 2, registerCount);
            case Op.FORPREP -> out.set(a, a + 3);
            case Op.FORLOOP -> {
                if (next != pc + 1) {
                    out.set(a + 3);
                }
            }
            default -> {}
        }
        out.andNot(capturedRegisters);
        return out;
    }

    /// The first register that VARARG does not write. Unlike a call, it may write to a variable below other ones.
    private int varargEnd(int instruction) {
        return Op.b(instruction) == 0 ? registerCount : Op.a(instruction) + Op.b(instruction) - 1;
    }

    boolean isNumberOperand(int pc, int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND
                ? prototype.constants[operand - Op.FIRST_CONSTANT_OPERAND] instanceof Double
                : numberRegistersByPc[pc].get(operand);
    }

    private void findLiveRegisters() {
        for (int pc = 0; pc < code.length; pc++) {
            liveRegistersByPc[pc] = new BitSet();
        }
        boolean hasChanged = true;
        while (hasChanged) {
            hasChanged = false;
            for (int pc = code.length - 1; pc >= 0; pc--) {
                if (isReachable(pc)) {
                    var before = liveRegistersBefore(pc);
                    if (!before.equals(liveRegistersByPc[pc])) {
                        liveRegistersByPc[pc] = before;
                        hasChanged = true;
                    }
                }
            }
        }
    }

    private BitSet liveRegistersBefore(int pc) {
        var before = new BitSet();
        for (int next : successors(pc)) {
            before.or(liveRegistersByPc[next]);
        }
        int instruction = code[pc];
        int a = Op.a(instruction);
        int b = Op.b(instruction);
        int c = Op.c(instruction);
        switch (Op.opcodeOf(instruction)) {
            case Op.MOVE, Op.UNM, Op.NOT, Op.LEN -> {
                before.clear(a);
                before.set(b);
            }
            case Op.LOADK, Op.LOADBOOL, Op.GETUPVAL, Op.GETGLOBAL, Op.NEWTABLE, Op.CLOSURE -> before.clear(a);
            case Op.LOADNIL -> before.clear(a, b + 1);
            case Op.GETTABLE -> {
                before.clear(a);
                before.set(b);
                markOperandLive(before, c);
            }
            case Op.SELF -> {
                before.clear(a, a + 2);
                before.set(b);
                markOperandLive(before, c);
            }
            case Op.SETGLOBAL, Op.SETUPVAL, Op.TEST -> before.set(a);
            case Op.SETTABLE -> {
                before.set(a);
                markOperandLive(before, b);
                markOperandLive(before, c);
            }
            case Op.ADD, Op.SUB, Op.MUL, Op.DIV, Op.MOD, Op.POW -> {
                before.clear(a);
                markOperandLive(before, b);
                markOperandLive(before, c);
            }
            case Op.EQ, Op.LT, Op.LE -> {
                markOperandLive(before, b);
                markOperandLive(before, c);
            }
            case Op.CONCAT -> {
                before.clear(a);
                before.set(b, c + 1);
            }
            case Op.TESTSET -> before.set(b);
            case Op.CALL, Op.TAILCALL -> {
                before.clear(a, registerCount);
                before.set(a, b == 0 ? registerCount : a + b);
            }
            case Op.RETURN -> before.set(a, b == 0 ? registerCount : Math.max(a, a + b - 1));
            case Op.FORLOOP, Op.FORPREP -> before.set(a, a + 3);
            case Op.TFORLOOP -> before.set(a, a + 3);
            case Op.SETLIST -> before.set(a, b == 0 ? registerCount : a + b + 1);
            case Op.VARARG -> before.clear(a, varargEnd(instruction));
            default -> {}
        }
        return before;
    }

    private static void markOperandLive(BitSet registers, int operand) {
        if (operand < Op.FIRST_CONSTANT_OPERAND) {
            registers.set(operand);
        }
    }
}
