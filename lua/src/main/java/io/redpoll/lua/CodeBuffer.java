package io.redpoll.lua;

import java.util.Arrays;

/// The instructions of one function while it is being compiled, and its jumps to unknown targets.
///
/// Jumps to the same unknown target form a linked list, which uses their offset fields as links. A list is
/// identified by the index of its first jump. [#lastJumpOfList] has the index of its last jump, so that joining two
/// lists takes constant time.
final class CodeBuffer {
    static final int NO_JUMP = -1;

    private final Lexer lexer;
    private int[] instructions = new int[32];
    private int[] sourceLinesByPc = new int[32];

    /// For the first jump of each list, the index of the last one.
    private int[] lastJumpOfList = new int[32];

    private int pc;
    private int lastJumpTargetPc = -1;
    /// The list of jumps whose target is the next instruction.
    private int jumpsToNextInstruction = NO_JUMP;

    /// @param lexer provides the line of each instruction
    CodeBuffer(Lexer lexer) {
        this.lexer = lexer;
    }

    /// Number of instructions, which is the index of the next one.
    int instructionCount() {
        return pc;
    }

    /// The instructions so far, and the line of each.
    int[] copyInstructions() {
        return Arrays.copyOf(instructions, pc);
    }

    int[] copySourceLines() {
        return Arrays.copyOf(sourceLinesByPc, pc);
    }

    /// Whether the next instruction may be merged with the previous one, because no jump leads between them.
    boolean mayMergeWithPrevious() {
        return pc > lastJumpTargetPc;
    }

    void removeLast() {
        pc--;
    }

    int emit(int instruction) throws LuaSyntaxError {
        return emit(instruction, lexer.previousTokenLine);
    }

    private int emit(int instruction, int line) throws LuaSyntaxError {
        patchJumpsWithValues(jumpsToNextInstruction, pc, Op.NO_REGISTER, pc);
        jumpsToNextInstruction = NO_JUMP;
        if (pc == instructions.length) {
            lexer.chargeMemory(4L * Integer.BYTES * pc); // three arrays double, and one exists twice meanwhile
            instructions = Arrays.copyOf(instructions, pc * 2);
            sourceLinesByPc = Arrays.copyOf(sourceLinesByPc, pc * 2);
            lastJumpOfList = Arrays.copyOf(lastJumpOfList, pc * 2);
        }
        instructions[pc] = instruction;
        sourceLinesByPc[pc] = line;
        lastJumpOfList[pc] = pc;
        return pc++;
    }

    void setLastLine(int line) {
        sourceLinesByPc[pc - 1] = line;
    }

    int instructionAt(int index) {
        return instructions[index];
    }

    void set(int index, int instruction) {
        instructions[index] = instruction;
    }

    /// Adds a jump to an unknown target.
    int emitJump() throws LuaSyntaxError {
        int pendingJumpList = jumpsToNextInstruction;
        jumpsToNextInstruction = NO_JUMP;
        int newJump = emit(Op.withJumpOffset(Op.JMP, NO_JUMP));
        return joinJumpLists(newJump, pendingJumpList);
    }

    int emitConditionalJump(int opcode, int operandA, int operandB, int operandC) throws LuaSyntaxError {
        emit(Op.encodeAbc(opcode, operandA, operandB, operandC));
        return emitJump();
    }

    /// Makes the next instruction a target, so that it is not merged with the previous one.
    int markJumpTarget() {
        lastJumpTargetPc = pc;
        return pc;
    }

    private void setJumpTarget(int jumpPc, int targetPc) throws LuaSyntaxError {
        int offset = targetPc - (jumpPc + 1);
        if (Math.abs(offset) > Op.JUMP_OFFSET_MAX) {
            throw lexer.error("control structure too long");
        }
        instructions[jumpPc] = Op.withJumpOffset(instructions[jumpPc], offset);
    }

    private int nextJumpInList(int jumpPc) {
        int offset = Op.jumpOffset(instructions[jumpPc]);
        return offset == NO_JUMP ? NO_JUMP : jumpPc + 1 + offset;
    }

    /// The index of the instruction that controls a jump: the test before the jump if there is one, otherwise the jump
    /// itself.
    int jumpControlPc(int jumpPc) {
        return jumpPc >= 1 && Op.isTest(Op.opcodeOf(instructions[jumpPc - 1])) ? jumpPc - 1 : jumpPc;
    }

    /// Whether any jump in the list produces no value, because its test is not a TESTSET.
    boolean hasJumpWithoutValue(int jumpList) {
        for (int jump = jumpList; jump != NO_JUMP; jump = nextJumpInList(jump)) {
            if (Op.opcodeOf(instructions[jumpControlPc(jump)]) != Op.TESTSET) {
                return true;
            }
        }
        return false;
    }

    private boolean tryPatchTestSetRegister(int jumpPc, int register) {
        int controlPc = jumpControlPc(jumpPc);
        int instruction = instructions[controlPc];
        if (Op.opcodeOf(instruction) != Op.TESTSET) {
            return false;
        }
        instructions[controlPc] = register != Op.NO_REGISTER && register != Op.operandB(instruction)
                ? Op.withOperandA(instruction, register)
                : Op.encodeAbc(Op.TEST, Op.operandB(instruction), 0, Op.operandC(instruction));
        return true;
    }

    void removeJumpValues(int jumpList) {
        for (int jump = jumpList; jump != NO_JUMP; jump = nextJumpInList(jump)) {
            tryPatchTestSetRegister(jump, Op.NO_REGISTER);
        }
    }

    /// Sets the targets of the jumps in a list. Jumps that produce a value store it in `register` and go to
    /// `targetPcWithValue`; the others go to `targetPcWithoutValue`.
    void patchJumpsWithValues(int jumpList, int targetPcWithValue, int register, int targetPcWithoutValue)
            throws LuaSyntaxError {
        int jumpPc = jumpList;
        while (jumpPc != NO_JUMP) {
            int nextJumpPc = nextJumpInList(jumpPc);
            setJumpTarget(jumpPc, tryPatchTestSetRegister(jumpPc, register) ? targetPcWithValue : targetPcWithoutValue);
            jumpPc = nextJumpPc;
        }
    }

    void patchJumps(int jumpList, int targetPc) throws LuaSyntaxError {
        if (targetPc == pc) {
            patchJumpsToNextInstruction(jumpList);
        } else {
            patchJumpsWithValues(jumpList, targetPc, Op.NO_REGISTER, targetPc);
        }
    }

    void patchJumpsToNextInstruction(int jumpList) throws LuaSyntaxError {
        markJumpTarget();
        jumpsToNextInstruction = joinJumpLists(jumpsToNextInstruction, jumpList);
    }

    /// Joins two lists.
    int joinJumpLists(int firstList, int secondList) throws LuaSyntaxError {
        if (secondList == NO_JUMP) {
            return firstList;
        }
        if (firstList == NO_JUMP) {
            return secondList;
        }
        setJumpTarget(lastJumpOfList[firstList], secondList);
        lastJumpOfList[firstList] = lastJumpOfList[secondList];
        return firstList;
    }
}
