package io.redpoll.lua;

import static io.redpoll.lua.JavaTypes.CD_COMPILED_FUNCTION;
import static io.redpoll.lua.JavaTypes.CD_FRAME;
import static io.redpoll.lua.JavaTypes.CD_RUN;
import static io.redpoll.lua.RegisterCode.FRAME_LOCAL;
import static io.redpoll.lua.RegisterCode.RUN_LOCAL;
import static io.redpoll.lua.RegisterCode.jvmLocalForNumber;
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
    private final int[] luaInstructions;
    private final RegisterTypes registerTypes;
    private final RegisterCode registerEmitter;
    private final CodeBuilder jvmCode;
    private final Label[] labelsByPc;
    /// The first and the last instruction that are translated.
    private final int firstPc;

    private final int lastPc;

    ControlFlow(
            Prototype prototype,
            RegisterTypes registerTypes,
            RegisterCode registerEmitter,
            int firstPc,
            int lastPc,
            CodeBuilder builder) {
        this.prototype = prototype;
        this.luaInstructions = prototype.instructions;
        this.registerTypes = registerTypes;
        this.registerEmitter = registerEmitter;
        this.jvmCode = builder;
        this.firstPc = firstPc;
        this.lastPc = lastPc;
        this.labelsByPc = new Label[luaInstructions.length];
        for (int pc = 0; pc < luaInstructions.length; pc++) {
            labelsByPc[pc] = builder.newLabel();
        }
    }

    /// The target of a backward jump; NO_TARGET for any other instruction.
    static int backwardJumpTarget(int[] code, int pc) {
        int opcode = Op.opcodeOf(code[pc]);
        boolean isBackwardJump = (opcode == Op.JMP || opcode == Op.FORLOOP) && Op.jumpOffset(code[pc]) < 0;
        return isBackwardJump ? pc + 1 + Op.jumpOffset(code[pc]) : NO_TARGET;
    }

    /// Emits the method's entry code. It jumps to the frame's current instruction, after loading the registers that
    /// hold numbers there into Java variables.
    void emitEntrySwitch() {
        var cases = new ArrayList<SwitchCase>();
        var seenTargets = new BitSet();
        for (int pc = firstPc; pc <= lastPc; pc = registerTypes.nextPc(pc)) {
            int targetPc = registerTypes.isReachable(pc) ? backwardJumpTarget(luaInstructions, pc) : NO_TARGET;
            if (targetPc >= firstPc && !seenTargets.get(targetPc)) {
                seenTargets.set(targetPc);
                cases.add(SwitchCase.of(targetPc, jvmCode.newLabel()));
            }
        }
        var defaultLabel = jvmCode.newLabel();
        jvmCode.aload(FRAME_LOCAL).getfield(CD_FRAME, "pc", CD_int).lookupswitch(defaultLabel, cases);
        jvmCode.labelBinding(defaultLabel);
        if (firstPc == 0) {
            jvmCode.goto_(labelsByPc[0]);
        } else {
            jvmCode.loadConstant(Interpreter.CALL_ENTERED).ireturn();
        }
        for (var entry : cases) {
            int pc = entry.caseValue();
            jvmCode.labelBinding(entry.target());
            for (int register = 0; register < prototype.registerCount; register++) {
                if (registerTypes.isNumber(pc, register) && registerTypes.isLive(pc, register)) {
                    registerEmitter.emitLoadSlot(register);
                    registerEmitter.emitUnbox();
                    jvmCode.dstore(jvmLocalForNumber(register));
                }
            }
            jvmCode.goto_(labelsByPc[pc]);
        }
    }

    /// Marks the start of an instruction, so that others can jump to it.
    void bindInstructionLabel(int pc) {
        jvmCode.labelBinding(labelsByPc[pc]);
    }

    /// Jumps to another instruction, after converting registers to the form that it expects.
    void emitJump(int pc, int targetPc) {
        boxNumbersBeforeJump(pc, targetPc);
        if (targetPc <= pc) {
            jvmCode.aload(RUN_LOCAL).invokevirtual(CD_RUN, "checkpoint", MethodTypeDesc.of(CD_void));
        }
        if (!isInCompiledRange(targetPc)) {
            emitExitToInterpreter(targetPc);
        } else if (targetPc > pc) {
            jvmCode.goto_(labelsByPc[targetPc]);
        } else {
            emitLoopBackUnlessPaused(targetPc);
        }
    }

    /// A loop that keeps taking new branches makes the JVM compile its method repeatedly, which takes memory.
    private void emitLoopBackUnlessPaused(int targetPc) {
        jvmCode.getstatic(CD_COMPILED_FUNCTION, "isPaused", CD_boolean).ifeq(labelsByPc[targetPc]);
        for (int register = 0; register < prototype.registerCount; register++) {
            if (registerTypes.isNumber(targetPc, register) && registerTypes.isLive(targetPc, register)) {
                registerEmitter.emitStoreBoxed(register);
            }
        }
        emitExitToInterpreter(targetPc);
    }

    /// Stores numbers in the stack, if the next instruction expects them there.
    void boxNumbersBeforeJump(int pc, int targetPc) {
        var numberRegisters = registerTypes.numberRegistersAfter(pc, targetPc);
        for (int register = numberRegisters.nextSetBit(0);
                register >= 0;
                register = numberRegisters.nextSetBit(register + 1)) {
            if (registerTypes.isLive(targetPc, register)
                    && !(isInCompiledRange(targetPc) && registerTypes.isNumber(targetPc, register))) {
                registerEmitter.emitStoreBoxed(register);
            }
        }
    }

    /// Returns to the interpreter; all registers are in the stack.
    void emitExitToInterpreter(int resumePc) {
        registerEmitter.emitSetPc(resumePc - 1);
        jvmCode.loadConstant(Interpreter.CALL_ENTERED).ireturn();
    }

    boolean isInCompiledRange(int pc) {
        return pc >= firstPc && pc <= lastPc;
    }

    /// Continues with the next instruction if the boolean on Java's stack is as expected, otherwise with the one after
    /// it.
    void emitBranch(int pc, boolean expectedCondition) {
        var skipLabel = jvmCode.newLabel();
        emitJumpUnless(expectedCondition, skipLabel);
        emitJump(pc, pc + 1);
        jvmCode.labelBinding(skipLabel);
        emitJump(pc, pc + 2);
    }

    void emitJumpUnless(boolean expectedCondition, Label target) {
        if (expectedCondition) {
            jvmCode.ifeq(target);
        } else {
            jvmCode.ifne(target);
        }
    }
}
