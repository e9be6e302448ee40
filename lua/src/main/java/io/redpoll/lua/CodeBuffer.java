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
    private int[] code = new int[32];
    private int[] lines = new int[32];

    /// For the first jump of each list, the index of the last one.
    private int[] lastJumpOfList = new int[32];

    private int pc;
    private int lastJumpTarget = -1;
    /// The list of jumps whose target is the next instruction.
    private int pendingJumps = NO_JUMP;

    /// @param lexer provides the line of each instruction
    CodeBuffer(Lexer lexer) {
        this.lexer = lexer;
    }

    /// Number of instructions, which is the index of the next one.
    int instructionCount() {
        return pc;
    }

    /// The instructions so far, and the line of each.
    int[] copyCode() {
        return Arrays.copyOf(code, pc);
    }

    int[] copyLines() {
        return Arrays.copyOf(lines, pc);
    }

    /// Whether the next instruction may be merged with the previous one, because no jump leads between them.
    boolean mayMergeWithPrevious() {
        return pc > lastJumpTarget;
    }

    void removeLast() {
        pc--;
    }

    int emit(int instruction) throws LuaSyntaxError {
        return emit(instruction, lexer.previousTokenLine);
    }

    private int emit(int instruction, int line) throws LuaSyntaxError {
        patchJumpsWithValues(pendingJumps, pc, Op.NO_REGISTER, pc);
        pendingJumps = NO_JUMP;
        if (pc == code.length) {
            lexer.chargeMemory(4L * Integer.BYTES * pc); // three arrays double, and one exists twice meanwhile
            code = Arrays.copyOf(code, pc * 2);
            lines = Arrays.copyOf(lines, pc * 2);
            lastJumpOfList = Arrays.copyOf(lastJumpOfList, pc * 2);
        }
        code[pc] = instruction;
        lines[pc] = line;
        lastJumpOfList[pc] = pc;
        return pc++;
    }

    void setLastLine(int line) {
        lines[pc - 1] = line;
    }

    int instructionAt(int index) {
        return code[index];
    }

    void set(int index, int instruction) {
        code[index] = instruction;
    }

    /// Adds a jump to an unknown target.
    int emitJump() throws LuaSyntaxError {
        int pending = pendingJumps;
        pendingJumps = NO_JUMP;
        int newJump = emit(Op.withJumpOffset(Op.JMP, NO_JUMP));
        return joinJumpLists(newJump, pending);
    }

    int emitConditionalJump(int operation, int a, int b, int c) throws LuaSyntaxError {
        emit(Op.encodeAbc(operation, a, b, c));
        return emitJump();
    }

    /// Makes the next instruction a target, so that it is not merged with the previous one.
    int markJumpTarget() {
        lastJumpTarget = pc;
        return pc;
    }

    private void setJumpTarget(int jump, int target) throws LuaSyntaxError {
        int offset = target - (jump + 1);
        if (Math.abs(offset) > Op.JUMP_MAX) {
            throw lexer.error("control structure too long");
        }
        code[jump] = Op.withJumpOffset(code[jump], offset);
    }

    private int nextJump(int jump) {
        int offset = Op.jumpOffset(code[jump]);
        return offset == NO_JUMP ? NO_JUMP : jump + 1 + offset;
    }

    /// The index of the instruction that controls a jump: the test before the jump if there is one, otherwise the jump
    /// itself.
    int jumpControlPc(int jump) {
        return jump >= 1 && Op.isTest(Op.opcodeOf(code[jump - 1])) ? jump - 1 : jump;
    }

    /// Whether any jump in the list produces no value, because its test is not a TESTSET.
    boolean hasJumpWithoutValue(int jumpList) {
        for (int jump = jumpList; jump != NO_JUMP; jump = nextJump(jump)) {
            if (Op.opcodeOf(code[jumpControlPc(jump)]) != Op.TESTSET) {
                return true;
            }
        }
        return false;
    }

    private boolean tryPatchTestSetRegister(int jump, int register) {
        int at = jumpControlPc(jump);
        int instruction = code[at];
        if (Op.opcodeOf(instruction) != Op.TESTSET) {
            return false;
        }
        code[at] = register != Op.NO_REGISTER && register != Op.b(instruction)
                ? Op.withA(instruction, register)
                : Op.encodeAbc(Op.TEST, Op.b(instruction), 0, Op.c(instruction));
        return true;
    }

    void removeJumpValues(int jumpList) {
        for (int jump = jumpList; jump != NO_JUMP; jump = nextJump(jump)) {
            tryPatchTestSetRegister(jump, Op.NO_REGISTER);
        }
    }

    /// Sets the targets of the jumps in a list. Jumps that produce a value store it in `register` and go to
    /// `withValue`; the others go to `withoutValue`.
    void patchJumpsWithValues(int list, int withValue, int register, int withoutValue) throws LuaSyntaxError {
        int jump = list;
        while (jump != NO_JUMP) {
            int next = nextJump(jump);
            setJumpTarget(jump, tryPatchTestSetRegister(jump, register) ? withValue : withoutValue);
            jump = next;
        }
    }

    void patchJumps(int list, int target) throws LuaSyntaxError {
        if (target == pc) {
            patchToHere(list);
        } else {
            patchJumpsWithValues(list, target, Op.NO_REGISTER, target);
        }
    }

    void patchToHere(int jumpList) throws LuaSyntaxError {
        markJumpTarget();
        pendingJumps = joinJumpLists(pendingJumps, jumpList);
    }

    /// Joins two lists.
    int joinJumpLists(int first, int second) throws LuaSyntaxError {
        if (second == NO_JUMP) {
            return first;
        }
        if (first == NO_JUMP) {
            return second;
        }
        setJumpTarget(lastJumpOfList[first], second);
        lastJumpOfList[first] = lastJumpOfList[second];
        return first;
    }
}
