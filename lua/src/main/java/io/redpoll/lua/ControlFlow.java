package io.redpoll.lua;

import static io.redpoll.lua.JavaTypes.CD_COMPILED_FUNCTION;
import static io.redpoll.lua.JavaTypes.CD_FRAME;
import static io.redpoll.lua.JavaTypes.CD_RUN;
import static io.redpoll.lua.RegisterCode.FRAME_LOCAL;
import static io.redpoll.lua.RegisterCode.RUN_LOCAL;
import static io.redpoll.lua.RegisterCode.numberLocal;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.BitSet;

/// Emits the jumps between the translated instructions of a Lua function, and its entries and exits.
///
/// The generated method can be entered at its first instruction and at the target of every backward jump. It returns to
/// the interpreter if the next instruction was not translated.
final class ControlFlow {
    static final int NO_TARGET = -1;

    private final Prototype prototype;
    private final int[] code;
    private final RegisterTypes types;
    private final RegisterCode registers;
    private final CodeBuilder bytecode;
    private final Label[] labels;
    /// The first and the last instruction that are translated.
    private final int firstPc;

    private final int lastPc;

    ControlFlow(
            Prototype prototype,
            RegisterTypes types,
            RegisterCode registers,
            int firstPc,
            int lastPc,
            CodeBuilder builder) {
        this.prototype = prototype;
        this.code = prototype.code;
        this.types = types;
        this.registers = registers;
        this.bytecode = builder;
        this.firstPc = firstPc;
        this.lastPc = lastPc;
        this.labels = new Label[code.length];
        for (int pc = 0; pc < code.length; pc++) {
            labels[pc] = builder.newLabel();
        }
    }

    /// The target of a backward jump; NO_TARGET for any other instruction.
    static int backwardJumpTarget(int[] code, int pc) {
        int operation = Op.opcodeOf(code[pc]);
        boolean isBack = (operation == Op.JMP || operation == Op.FORLOOP) && Op.jumpOffset(code[pc]) < 0;
        return isBack ? pc + 1 + Op.jumpOffset(code[pc]) : NO_TARGET;
    }

    /// Emits the method's entry code. It jumps to the frame's current instruction, after loading the registers that
    /// hold numbers there into Java variables.
    void emitEntry() {
        var cases = new ArrayList<SwitchCase>();
        var seenTargets = new BitSet();
        for (int pc = firstPc; pc <= lastPc; pc = types.nextPc(pc)) {
            int target = types.isReachable(pc) ? backwardJumpTarget(code, pc) : NO_TARGET;
            if (target >= firstPc && !seenTargets.get(target)) {
                seenTargets.set(target);
                cases.add(SwitchCase.of(target, bytecode.newLabel()));
            }
        }
        var otherwise = bytecode.newLabel();
        bytecode.aload(FRAME_LOCAL).getfield(CD_FRAME, "pc", CD_int).lookupswitch(otherwise, cases);
        bytecode.labelBinding(otherwise);
        if (firstPc == 0) {
            bytecode.goto_(labels[0]);
        } else {
            bytecode.loadConstant(Interpreter.CALL_ENTERED).ireturn();
        }
        for (var entry : cases) {
            int pc = entry.caseValue();
            bytecode.labelBinding(entry.target());
            for (int register = 0; register < prototype.stackSize; register++) {
                if (types.isNumber(pc, register) && types.isLive(pc, register)) {
                    registers.loadSlot(register);
                    registers.emitUnbox();
                    bytecode.dstore(numberLocal(register));
                }
            }
            bytecode.goto_(labels[pc]);
        }
    }

    /// Marks the start of an instruction, so that others can jump to it.
    void bindInstructionLabel(int pc) {
        bytecode.labelBinding(labels[pc]);
    }

    /// Jumps to another instruction, after converting registers to the form that it expects.
    void emitJump(int pc, int next) {
        boxNumbersForNext(pc, next);
        if (next <= pc) {
            bytecode.aload(RUN_LOCAL).invokevirtual(CD_RUN, "checkpoint", MethodTypeDesc.of(CD_void));
        }
        if (!isTranslated(next)) {
            emitExitToInterpreter(next);
        } else if (next > pc) {
            bytecode.goto_(labels[next]);
        } else {
            emitLoopBackUnlessPaused(next);
        }
    }

    /// A loop that keeps taking new branches makes the JVM compile its method repeatedly, which takes memory.
    private void emitLoopBackUnlessPaused(int next) {
        bytecode.getstatic(CD_COMPILED_FUNCTION, "isPaused", CD_boolean).ifeq(labels[next]);
        for (int register = 0; register < prototype.stackSize; register++) {
            if (types.isNumber(next, register) && types.isLive(next, register)) {
                registers.storeBoxed(register);
            }
        }
        emitExitToInterpreter(next);
    }

    /// Stores numbers in the stack, if the next instruction expects them there.
    void boxNumbersForNext(int pc, int next) {
        var numbers = types.numberRegistersAfter(pc, next);
        for (int register = numbers.nextSetBit(0); register >= 0; register = numbers.nextSetBit(register + 1)) {
            if (types.isLive(next, register) && !(isTranslated(next) && types.isNumber(next, register))) {
                registers.storeBoxed(register);
            }
        }
    }

    /// Returns to the interpreter; all registers are in the stack.
    void emitExitToInterpreter(int next) {
        registers.emitSetPc(next - 1);
        bytecode.loadConstant(Interpreter.CALL_ENTERED).ireturn();
    }

    boolean isTranslated(int pc) {
        return pc >= firstPc && pc <= lastPc;
    }

    /// Continues with the next instruction if the boolean on Java's stack is as expected, otherwise with the one after
    /// it.
    void emitBranch(int pc, boolean expected) {
        var other = bytecode.newLabel();
        emitJumpUnless(expected, other);
        emitJump(pc, pc + 1);
        bytecode.labelBinding(other);
        emitJump(pc, pc + 2);
    }

    void emitJumpUnless(boolean expected, Label target) {
        if (expected) {
            bytecode.ifeq(target);
        } else {
            bytecode.ifne(target);
        }
    }
}
