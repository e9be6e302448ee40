package io.redpoll.lua;

import java.util.ArrayDeque;
import java.util.BitSet;

/// Computes, for each instruction of a function, which registers are certainly numbers, and which are still read
/// afterwards.
///
/// A register is a number if on every path it was set by arithmetic on numbers, by a numeric loop or from a constant.
/// Registers that closures capture are not analysed.
final class RegisterTypes {
    private final int[] instructions;
    private final Prototype prototype;
    private final int registerCount;
    private final BitSet capturedRegisters = new BitSet();
    /// For each instruction, the registers that are numbers; null if it is never reached.
    private final BitSet[] numberRegistersByPc;
    private final BitSet[] liveRegistersByPc;

    RegisterTypes(Prototype prototype) {
        this.prototype = prototype;
        this.instructions = prototype.instructions;
        this.registerCount = prototype.registerCount;
        this.numberRegistersByPc = new BitSet[instructions.length];
        this.liveRegistersByPc = new BitSet[instructions.length];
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
        for (int pc = 0; pc < instructions.length; pc = nextPc(pc)) {
            if (Op.opcodeOf(instructions[pc]) == Op.CLOSURE) {
                for (int at = pc + 1; at < nextPc(pc); at++) {
                    if (Op.opcodeOf(instructions[at]) == Op.MOVE) {
                        capturedRegisters.set(Op.operandB(instructions[at]));
                    }
                }
            }
        }
    }

    /// The index of the next instruction. Skips the extra words that follow CLOSURE and SETLIST.
    int nextPc(int pc) {
        int instruction = instructions[pc];
        return switch (Op.opcodeOf(instruction)) {
            case Op.CLOSURE -> pc + 1 + prototype.nestedFunctions[Op.operandBx(instruction)].upvalueNames.length;
            case Op.SETLIST -> Op.operandC(instruction) == 0 ? pc + 2 : pc + 1;
            default -> pc + 1;
        };
    }

    private int[] successorPcs(int pc) {
        int instruction = instructions[pc];
        return switch (Op.opcodeOf(instruction)) {
            case Op.JMP, Op.FORPREP -> new int[] {pc + 1 + Op.jumpOffset(instruction)};
            case Op.FORLOOP -> new int[] {pc + 1, pc + 1 + Op.jumpOffset(instruction)};
            case Op.EQ, Op.LT, Op.LE, Op.TEST, Op.TESTSET, Op.TFORLOOP -> new int[] {pc + 1, pc + 2};
            case Op.LOADBOOL -> new int[] {Op.operandC(instruction) == 0 ? pc + 1 : pc + 2};
            case Op.RETURN, Op.TAILCALL -> new int[0];
            default -> new int[] {nextPc(pc)};
        };
    }

    private void findNumberRegisters() {
        numberRegistersByPc[0] = new BitSet();
        var pendingPcs = new ArrayDeque<Integer>();
        pendingPcs.add(0);
        while (!pendingPcs.isEmpty()) {
            int pc = pendingPcs.remove();
            for (int next : successorPcs(pc)) {
                var numberRegisters = numberRegistersAfter(pc, next);
                var knownNumberRegisters = numberRegistersByPc[next];
                if (knownNumberRegisters == null) {
                    numberRegistersByPc[next] = numberRegisters;
                    pendingPcs.add(next);
                } else {
                    int countBefore = knownNumberRegisters.cardinality();
                    knownNumberRegisters.and(numberRegisters);
                    if (knownNumberRegisters.cardinality() != countBefore) {
                        pendingPcs.add(next);
                    }
                }
            }
        }
    }

    /// The registers that hold numbers after the instruction at `pc`, if execution continues at `successorPc`.
    BitSet numberRegistersAfter(int pc, int successorPc) {
        var numberRegisters = (BitSet) numberRegistersByPc[pc].clone();
        int instruction = instructions[pc];
        int operandA = Op.operandA(instruction);
        switch (Op.opcodeOf(instruction)) {
            case Op.MOVE -> numberRegisters.set(operandA, numberRegistersByPc[pc].get(Op.operandB(instruction)));
            case Op.LOADK ->
                numberRegisters.set(operandA, prototype.constants[Op.operandBx(instruction)] instanceof Double);
            case Op.LOADNIL -> numberRegisters.clear(operandA, Op.operandB(instruction) + 1);
            case Op.LOADBOOL, Op.GETUPVAL, Op.GETGLOBAL, Op.GETTABLE, Op.NEWTABLE, Op.NOT, Op.LEN, Op.CLOSURE ->
                numberRegisters.clear(operandA);
            case Op.CONCAT -> {
                numberRegisters.clear(Op.operandB(instruction), Op.operandC(instruction) + 1);
                numberRegisters.clear(operandA);
            }
            case Op.SELF -> numberRegisters.clear(operandA, operandA + 2);
            case Op.ADD, Op.SUB, Op.MUL, Op.DIV, Op.MOD, Op.POW ->
                numberRegisters.set(
                        operandA,
                        isNumberOperand(pc, Op.operandB(instruction)) && isNumberOperand(pc, Op.operandC(instruction)));
            case Op.UNM -> numberRegisters.set(operandA, numberRegistersByPc[pc].get(Op.operandB(instruction)));
            case Op.TESTSET -> {
                if (successorPc == pc + 1) {
                    numberRegisters.set(operandA, numberRegistersByPc[pc].get(Op.operandB(instruction)));
                }
            }
            case Op.CALL -> numberRegisters.clear(operandA, registerCount);
            case Op.VARARG -> numberRegisters.clear(operandA, varargEndRegister(instruction));
            case Op.TFORLOOP -> numberRegisters.clear(operandA + 2, registerCount);
            case Op.FORPREP -> numberRegisters.set(operandA, operandA + 3);
            case Op.FORLOOP -> {
                if (successorPc != pc + 1) {
                    numberRegisters.set(operandA + 3);
                }
            }
            default -> {}
        }
        numberRegisters.andNot(capturedRegisters);
        return numberRegisters;
    }

    /// The first register that VARARG does not write. Unlike a call, it may write to a variable below other ones.
    private int varargEndRegister(int instruction) {
        return Op.operandB(instruction) == 0 ? registerCount : Op.operandA(instruction) + Op.operandB(instruction) - 1;
    }

    boolean isNumberOperand(int pc, int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND
                ? prototype.constants[operand - Op.FIRST_CONSTANT_OPERAND] instanceof Double
                : numberRegistersByPc[pc].get(operand);
    }

    private void findLiveRegisters() {
        for (int pc = 0; pc < instructions.length; pc++) {
            liveRegistersByPc[pc] = new BitSet();
        }
        boolean hasChanged = true;
        while (hasChanged) {
            hasChanged = false;
            for (int pc = instructions.length - 1; pc >= 0; pc--) {
                if (isReachable(pc)) {
                    var liveRegisters = liveRegistersBefore(pc);
                    if (!liveRegisters.equals(liveRegistersByPc[pc])) {
                        liveRegistersByPc[pc] = liveRegisters;
                        hasChanged = true;
                    }
                }
            }
        }
    }

    private BitSet liveRegistersBefore(int pc) {
        var liveRegisters = new BitSet();
        for (int next : successorPcs(pc)) {
            liveRegisters.or(liveRegistersByPc[next]);
        }
        int instruction = instructions[pc];
        int operandA = Op.operandA(instruction);
        int operandB = Op.operandB(instruction);
        int operandC = Op.operandC(instruction);
        switch (Op.opcodeOf(instruction)) {
            case Op.MOVE, Op.UNM, Op.NOT, Op.LEN -> {
                liveRegisters.clear(operandA);
                liveRegisters.set(operandB);
            }
            case Op.LOADK, Op.LOADBOOL, Op.GETUPVAL, Op.GETGLOBAL, Op.NEWTABLE, Op.CLOSURE ->
                liveRegisters.clear(operandA);
            case Op.LOADNIL -> liveRegisters.clear(operandA, operandB + 1);
            case Op.GETTABLE -> {
                liveRegisters.clear(operandA);
                liveRegisters.set(operandB);
                markOperandLive(liveRegisters, operandC);
            }
            case Op.SELF -> {
                liveRegisters.clear(operandA, operandA + 2);
                liveRegisters.set(operandB);
                markOperandLive(liveRegisters, operandC);
            }
            case Op.SETGLOBAL, Op.SETUPVAL, Op.TEST -> liveRegisters.set(operandA);
            case Op.SETTABLE -> {
                liveRegisters.set(operandA);
                markOperandLive(liveRegisters, operandB);
                markOperandLive(liveRegisters, operandC);
            }
            case Op.ADD, Op.SUB, Op.MUL, Op.DIV, Op.MOD, Op.POW -> {
                liveRegisters.clear(operandA);
                markOperandLive(liveRegisters, operandB);
                markOperandLive(liveRegisters, operandC);
            }
            case Op.EQ, Op.LT, Op.LE -> {
                markOperandLive(liveRegisters, operandB);
                markOperandLive(liveRegisters, operandC);
            }
            case Op.CONCAT -> {
                liveRegisters.clear(operandA);
                liveRegisters.set(operandB, operandC + 1);
            }
            case Op.TESTSET -> liveRegisters.set(operandB);
            case Op.CALL, Op.TAILCALL -> {
                liveRegisters.clear(operandA, registerCount);
                liveRegisters.set(operandA, operandB == 0 ? registerCount : operandA + operandB);
            }
            case Op.RETURN ->
                liveRegisters.set(
                        operandA, operandB == 0 ? registerCount : Math.max(operandA, operandA + operandB - 1));
            case Op.FORLOOP, Op.FORPREP -> liveRegisters.set(operandA, operandA + 3);
            case Op.TFORLOOP -> liveRegisters.set(operandA, operandA + 3);
            case Op.SETLIST -> liveRegisters.set(operandA, operandB == 0 ? registerCount : operandA + operandB + 1);
            case Op.VARARG -> liveRegisters.clear(operandA, varargEndRegister(instruction));
            default -> {}
        }
        return liveRegisters;
    }

    private static void markOperandLive(BitSet liveRegisters, int operand) {
        if (operand < Op.FIRST_CONSTANT_OPERAND) {
            liveRegisters.set(operand);
        }
    }
}
