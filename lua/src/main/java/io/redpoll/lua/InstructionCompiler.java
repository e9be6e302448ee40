package io.redpoll.lua;

import static io.redpoll.lua.JavaTypes.CD_ARITHMETIC;
import static io.redpoll.lua.JavaTypes.CD_CLOSURE;
import static io.redpoll.lua.JavaTypes.CD_COROUTINE;
import static io.redpoll.lua.JavaTypes.CD_FRAME;
import static io.redpoll.lua.JavaTypes.CD_INTERPRETER;
import static io.redpoll.lua.JavaTypes.CD_OBJECTS;
import static io.redpoll.lua.JavaTypes.CD_OPERATIONS;
import static io.redpoll.lua.JavaTypes.CD_RUN;
import static io.redpoll.lua.JavaTypes.CD_RUNTIME;
import static io.redpoll.lua.JavaTypes.CD_STRING;
import static io.redpoll.lua.JavaTypes.CD_TABLE;
import static io.redpoll.lua.JavaTypes.CD_UPVALUE;
import static io.redpoll.lua.RegisterCode.BASE_LOCAL;
import static io.redpoll.lua.RegisterCode.CLOSURE_LOCAL;
import static io.redpoll.lua.RegisterCode.COROUTINE_LOCAL;
import static io.redpoll.lua.RegisterCode.FRAME_LOCAL;
import static io.redpoll.lua.RegisterCode.RUN_LOCAL;
import static io.redpoll.lua.RegisterCode.STACK_LOCAL;
import static io.redpoll.lua.RegisterCode.jvmLocalForNumber;
import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_double;
import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;

import java.lang.classfile.CodeBuilder;
import java.lang.constant.MethodTypeDesc;

/// Translates the instructions of a Lua function one by one into the bytecode of a Java method.
///
/// If a register is a number on one path to an instruction and possibly another type on a second path, the number is
/// boxed and stored at the end of the first path.
final class InstructionCompiler {
    private final Prototype prototype;
    private final int[] luaInstructions;
    private final RegisterTypes registerTypes;
    private final RegisterCode registerEmitter;
    private final ControlFlow controlFlow;
    /// The first and the last instruction to translate.
    private final int firstPc;

    private final int lastPc;
    private final CodeBuilder jvmCode;

    InstructionCompiler(
            Prototype prototype, RegisterTypes registerTypes, int firstPc, int lastPc, CodeBuilder builder) {
        this.prototype = prototype;
        this.luaInstructions = prototype.instructions;
        this.registerTypes = registerTypes;
        this.registerEmitter = new RegisterCode(prototype, registerTypes, builder);
        this.controlFlow = new ControlFlow(prototype, registerTypes, registerEmitter, firstPc, lastPc, builder);
        this.firstPc = firstPc;
        this.lastPc = lastPc;
        this.jvmCode = builder;
    }

    /// Translates all instructions.
    void emitMethodBody() {
        registerEmitter.emitPrologue();
        for (int register = 0; register < prototype.registerCount; register++) {
            jvmCode.dconst_0().dstore(jvmLocalForNumber(register));
        }
        controlFlow.emitEntrySwitch();
        for (int pc = firstPc; pc <= lastPc; pc = registerTypes.nextPc(pc)) {
            if (registerTypes.isReachable(pc)) {
                controlFlow.bindInstructionLabel(pc);
                if (emitInstruction(pc, luaInstructions[pc])) {
                    controlFlow.boxNumbersBeforeJump(pc, registerTypes.nextPc(pc));
                    if (registerTypes.nextPc(pc) > lastPc) {
                        controlFlow.emitExitToInterpreter(registerTypes.nextPc(pc));
                    }
                }
            }
        }
    }

    /// Translates one instruction. Returns whether control falls through to the next instruction.
    private boolean emitInstruction(int pc, int instruction) {
        int operandA = Op.operandA(instruction);
        int operandB = Op.operandB(instruction);
        int operandC = Op.operandC(instruction);
        switch (Op.opcodeOf(instruction)) {
            case Op.MOVE -> registerEmitter.emitMove(pc, operandA, operandB);
            case Op.LOADK -> {
                if (prototype.constants[Op.operandBx(instruction)] instanceof Double) {
                    registerEmitter.emitLoadNumber(Op.operandBx(instruction) + Op.FIRST_CONSTANT_OPERAND);
                    registerEmitter.emitStoreNumber(operandA);
                } else {
                    registerEmitter.emitLoadConstant(Op.operandBx(instruction));
                    registerEmitter.emitStoreSlot(operandA);
                }
            }
            case Op.LOADBOOL -> {
                registerEmitter.emitLoadBoolean(operandB != 0);
                registerEmitter.emitStoreSlot(operandA);
                if (operandC != 0) {
                    controlFlow.emitJump(pc, pc + 2);
                    return false;
                }
            }
            case Op.LOADNIL -> {
                for (int register = operandA; register <= operandB; register++) {
                    jvmCode.aconst_null();
                    registerEmitter.emitStoreSlot(register);
                }
            }
            case Op.GETUPVAL -> {
                registerEmitter.emitLoadUpvalue(operandB);
                jvmCode.invokevirtual(CD_UPVALUE, "get", MethodTypeDesc.of(CD_Object));
                registerEmitter.emitStoreSlot(operandA);
            }
            case Op.SETUPVAL -> {
                registerEmitter.emitLoadUpvalue(operandB);
                registerEmitter.emitLoadOperand(pc, operandA);
                jvmCode.invokevirtual(CD_UPVALUE, "set", MethodTypeDesc.of(CD_void, CD_Object));
            }
            case Op.GETGLOBAL -> {
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(RUN_LOCAL);
                registerEmitter.emitLoadString(Op.operandBx(instruction));
                registerEmitter.emitInvokeStatic(CD_RUNTIME, "global", CD_Object, CD_RUN, CD_STRING);
                registerEmitter.emitReloadStack();
                registerEmitter.emitStoreSlot(operandA);
            }
            case Op.SETGLOBAL -> {
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(RUN_LOCAL).aload(RUN_LOCAL).invokevirtual(CD_RUN, "globals", MethodTypeDesc.of(CD_TABLE));
                registerEmitter.emitLoadConstant(Op.operandBx(instruction));
                registerEmitter.emitLoadOperand(pc, operandA);
                jvmCode.loadConstant(-1);
                registerEmitter.emitInvokeStatic(
                        CD_RUNTIME, "setIndex", CD_void, CD_RUN, CD_Object, CD_Object, CD_Object, CD_int);
                registerEmitter.emitReloadStack();
            }
            case Op.GETTABLE -> {
                registerEmitter.emitSetPc(pc);
                emitGetTable(pc, operandB, operandC);
                registerEmitter.emitReloadStack();
                registerEmitter.emitStoreSlot(operandA);
            }
            case Op.SETTABLE -> {
                registerEmitter.emitSetPc(pc);
                emitSetTable(pc, operandA, operandB, operandC);
                registerEmitter.emitReloadStack();
            }
            case Op.NEWTABLE -> {
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(RUN_LOCAL).loadConstant(operandB).loadConstant(operandC);
                registerEmitter.emitInvokeStatic(CD_RUNTIME, "table", CD_TABLE, CD_RUN, CD_int, CD_int);
                registerEmitter.emitStoreSlot(operandA);
            }
            case Op.SELF -> {
                registerEmitter.emitSetPc(pc);
                registerEmitter.emitLoadOperand(pc, operandB);
                registerEmitter.emitStoreSlot(operandA + 1);
                jvmCode.aload(RUN_LOCAL);
                registerEmitter.emitLoadSlot(operandA + 1);
                registerEmitter.emitLoadOperand(pc, operandC);
                jvmCode.loadConstant(operandB);
                registerEmitter.emitInvokeStatic(CD_RUNTIME, "index", CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
                registerEmitter.emitReloadStack();
                registerEmitter.emitStoreSlot(operandA);
            }
            case Op.ADD, Op.SUB, Op.MUL, Op.DIV, Op.MOD, Op.POW ->
                emitArithmetic(pc, Op.opcodeOf(instruction), operandA, operandB, operandC);
            case Op.UNM -> {
                if (registerTypes.isNumber(pc, operandB)) {
                    jvmCode.dload(jvmLocalForNumber(operandB)).dneg();
                    registerEmitter.emitStoreNumber(operandA);
                } else {
                    registerEmitter.emitSetPc(pc);
                    jvmCode.aload(RUN_LOCAL);
                    registerEmitter.emitLoadSlot(operandB);
                    jvmCode.loadConstant(operandB);
                    registerEmitter.emitInvokeStatic(CD_RUNTIME, "negate", CD_Object, CD_RUN, CD_Object, CD_int);
                    registerEmitter.emitReloadStack();
                    registerEmitter.emitStoreSlot(operandA);
                }
            }
            case Op.NOT -> emitNot(pc, operandA, operandB);
            case Op.LEN -> {
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(RUN_LOCAL);
                registerEmitter.emitLoadOperand(pc, operandB);
                jvmCode.loadConstant(operandB);
                registerEmitter.emitInvokeStatic(CD_OPERATIONS, "length", CD_Object, CD_RUN, CD_Object, CD_int);
                registerEmitter.emitReloadStack();
                registerEmitter.emitStoreSlot(operandA);
            }
            case Op.CONCAT -> {
                registerEmitter.spillNumbers(pc, operandB, operandC + 1);
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL).iload(BASE_LOCAL);
                registerEmitter.index(operandB);
                registerEmitter.index(operandC);
                registerEmitter.emitInvokeStatic(
                        CD_OPERATIONS, "concat", CD_void, CD_RUN, CD_COROUTINE, CD_int, CD_int, CD_int);
                registerEmitter.emitReloadStack();
                registerEmitter.emitLoadSlot(operandB);
                registerEmitter.emitStoreSlot(operandA);
            }
            case Op.JMP -> {
                controlFlow.emitJump(pc, pc + 1 + Op.jumpOffset(instruction));
                return false;
            }
            case Op.EQ, Op.LT, Op.LE -> {
                emitComparison(pc, Op.opcodeOf(instruction), operandB, operandC);
                controlFlow.emitBranch(pc, operandA != 0);
                return false;
            }
            case Op.TEST -> {
                loadIsTrue(pc, operandA);
                controlFlow.emitBranch(pc, operandC != 0);
                return false;
            }
            case Op.TESTSET -> {
                loadIsTrue(pc, operandB);
                var skipLabel = jvmCode.newLabel();
                controlFlow.emitJumpUnless(operandC != 0, skipLabel);
                registerEmitter.emitMove(pc, operandA, operandB);
                controlFlow.emitJump(pc, pc + 1);
                jvmCode.labelBinding(skipLabel);
                controlFlow.emitJump(pc, pc + 2);
                return false;
            }
            case Op.CALL -> emitCall(pc, operandA, operandB, operandC);
            case Op.TAILCALL -> {
                registerEmitter.spillLiveNumbers(pc);
                registerEmitter.emitSetPc(pc - 1);
                jvmCode.loadConstant(Interpreter.CALL_ENTERED).ireturn();
                return false;
            }
            case Op.RETURN -> {
                registerEmitter.spillNumbers(
                        pc, operandA, operandB == 0 ? prototype.registerCount : operandA + operandB - 1);
                if (operandB != 0) {
                    registerEmitter.emitSetTop(operandA + operandB - 1);
                }
                jvmCode.aload(COROUTINE_LOCAL).aload(FRAME_LOCAL);
                registerEmitter.index(operandA);
                registerEmitter.emitInvokeStatic(
                        CD_INTERPRETER, "returnFromCompiled", CD_void, CD_COROUTINE, CD_FRAME, CD_int);
                jvmCode.loadConstant(Interpreter.CALL_RETURNED).ireturn();
                return false;
            }
            case Op.FORLOOP -> {
                emitNumericForLoop(pc, operandA, pc + 1 + Op.jumpOffset(instruction));
                return false;
            }
            case Op.FORPREP -> {
                prepareLoop(pc, operandA);
                controlFlow.emitJump(pc, pc + 1 + Op.jumpOffset(instruction));
                return false;
            }
            case Op.TFORLOOP -> {
                iterate(pc, operandA, operandC);
                return false;
            }
            case Op.SETLIST -> {
                registerEmitter.spillNumbers(
                        pc, operandA + 1, operandB == 0 ? prototype.registerCount : operandA + operandB + 1);
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL).aload(FRAME_LOCAL);
                registerEmitter.index(operandA);
                jvmCode.loadConstant(operandB).loadConstant(operandC == 0 ? luaInstructions[pc + 1] : operandC);
                registerEmitter.emitInvokeStatic(
                        CD_INTERPRETER, "setList", CD_void, CD_RUN, CD_COROUTINE, CD_FRAME, CD_int, CD_int, CD_int);
            }
            case Op.CLOSE -> {
                jvmCode.aload(COROUTINE_LOCAL);
                registerEmitter.index(operandA);
                jvmCode.invokevirtual(CD_COROUTINE, "closeUpvalues", MethodTypeDesc.of(CD_void, CD_int));
            }
            case Op.CLOSURE -> {
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(RUN_LOCAL)
                        .aload(COROUTINE_LOCAL)
                        .aload(CLOSURE_LOCAL)
                        .loadConstant(pc)
                        .iload(BASE_LOCAL);
                registerEmitter.emitInvokeStatic(
                        CD_INTERPRETER, "createClosure", CD_CLOSURE, CD_RUN, CD_COROUTINE, CD_CLOSURE, CD_int, CD_int);
                registerEmitter.emitStoreSlot(operandA);
            }
            default -> {
                registerEmitter.emitSetPc(pc);
                jvmCode.aload(COROUTINE_LOCAL).aload(FRAME_LOCAL);
                registerEmitter.index(operandA);
                jvmCode.loadConstant(operandB - 1);
                registerEmitter.emitInvokeStatic(
                        CD_INTERPRETER, "copyVarargs", CD_void, CD_COROUTINE, CD_FRAME, CD_int, CD_int);
                registerEmitter.emitReloadStack();
            }
        }
        return true;
    }

    private void emitGetTable(int pc, int tableRegister, int keyOperand) {
        jvmCode.aload(RUN_LOCAL);
        registerEmitter.emitLoadOperand(pc, tableRegister);
        if (registerEmitter.isStringConstant(keyOperand)) {
            registerEmitter.emitLoadString(keyOperand - Op.FIRST_CONSTANT_OPERAND);
            jvmCode.loadConstant(tableRegister);
            registerEmitter.emitInvokeStatic(CD_RUNTIME, "field", CD_Object, CD_RUN, CD_Object, CD_STRING, CD_int);
        } else if (registerTypes.isNumberOperand(pc, keyOperand)) {
            registerEmitter.emitLoadNumber(keyOperand);
            jvmCode.loadConstant(tableRegister);
            registerEmitter.emitInvokeStatic(CD_RUNTIME, "element", CD_Object, CD_RUN, CD_Object, CD_double, CD_int);
        } else {
            registerEmitter.emitLoadOperand(pc, keyOperand);
            jvmCode.loadConstant(tableRegister);
            registerEmitter.emitInvokeStatic(CD_RUNTIME, "index", CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
        }
    }

    private void emitSetTable(int pc, int tableRegister, int keyOperand, int valueOperand) {
        jvmCode.aload(RUN_LOCAL);
        registerEmitter.emitLoadOperand(pc, tableRegister);
        if (registerTypes.isNumberOperand(pc, keyOperand)) {
            registerEmitter.emitLoadNumber(keyOperand);
            registerEmitter.emitLoadOperand(pc, valueOperand);
            jvmCode.loadConstant(tableRegister);
            registerEmitter.emitInvokeStatic(
                    CD_RUNTIME, "setElement", CD_void, CD_RUN, CD_Object, CD_double, CD_Object, CD_int);
        } else {
            registerEmitter.emitLoadOperand(pc, keyOperand);
            registerEmitter.emitLoadOperand(pc, valueOperand);
            jvmCode.loadConstant(tableRegister);
            registerEmitter.emitInvokeStatic(
                    CD_RUNTIME, "setIndex", CD_void, CD_RUN, CD_Object, CD_Object, CD_Object, CD_int);
        }
    }

    private void emitArithmetic(int pc, int opcode, int resultRegister, int leftOperand, int rightOperand) {
        if (registerTypes.isNumberOperand(pc, leftOperand) && registerTypes.isNumberOperand(pc, rightOperand)) {
            registerEmitter.emitLoadNumber(leftOperand);
            registerEmitter.emitLoadNumber(rightOperand);
            switch (opcode) {
                case Op.ADD -> jvmCode.dadd();
                case Op.SUB -> jvmCode.dsub();
                case Op.MUL -> jvmCode.dmul();
                case Op.DIV -> jvmCode.ddiv();
                case Op.MOD ->
                    registerEmitter.emitInvokeStatic(CD_ARITHMETIC, "modulo", CD_double, CD_double, CD_double);
                default -> registerEmitter.emitInvokeStatic(CD_ARITHMETIC, "power", CD_double, CD_double, CD_double);
            }
            registerEmitter.emitStoreNumber(resultRegister);
            return;
        }
        registerEmitter.emitSetPc(pc);
        jvmCode.aload(RUN_LOCAL);
        registerEmitter.emitLoadOperand(pc, leftOperand);
        registerEmitter.emitLoadOperand(pc, rightOperand);
        jvmCode.loadConstant(registerOf(leftOperand) << 16 | (registerOf(rightOperand) & 0xffff));
        String methodName = switch (opcode) {
            case Op.ADD -> "add";
            case Op.SUB -> "subtract";
            case Op.MUL -> "multiply";
            case Op.DIV -> "divide";
            case Op.MOD -> "modulo";
            default -> "power";
        };
        registerEmitter.emitInvokeStatic(CD_RUNTIME, methodName, CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
        registerEmitter.emitReloadStack();
        registerEmitter.emitStoreSlot(resultRegister);
    }

    private static int registerOf(int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND ? -1 : operand;
    }

    /// Pushes a boolean on Java's stack: whether a register is true in Lua.
    private void loadIsTrue(int pc, int register) {
        if (registerTypes.isNumber(pc, register)) {
            jvmCode.iconst_1();
        } else {
            registerEmitter.emitLoadSlot(register);
            registerEmitter.emitInvokeStatic(CD_RUNTIME, "isTrue", CD_boolean, CD_Object);
        }
    }

    private void emitNot(int pc, int resultRegister, int operandRegister) {
        var falseLabel = jvmCode.newLabel();
        var endLabel = jvmCode.newLabel();
        loadIsTrue(pc, operandRegister);
        jvmCode.ifeq(falseLabel);
        registerEmitter.emitLoadBoolean(false);
        jvmCode.goto_(endLabel);
        jvmCode.labelBinding(falseLabel);
        registerEmitter.emitLoadBoolean(true);
        jvmCode.labelBinding(endLabel);
        registerEmitter.emitStoreSlot(resultRegister);
    }

    private void emitComparison(int pc, int opcode, int leftOperand, int rightOperand) {
        if (registerTypes.isNumberOperand(pc, leftOperand) && registerTypes.isNumberOperand(pc, rightOperand)) {
            var falseLabel = jvmCode.newLabel();
            var endLabel = jvmCode.newLabel();
            registerEmitter.emitLoadNumber(leftOperand);
            registerEmitter.emitLoadNumber(rightOperand);
            switch (opcode) {
                case Op.EQ -> jvmCode.dcmpl().ifne(falseLabel);
                case Op.LT -> jvmCode.dcmpg().ifge(falseLabel);
                default -> jvmCode.dcmpg().ifgt(falseLabel);
            }
            jvmCode.iconst_1()
                    .goto_(endLabel)
                    .labelBinding(falseLabel)
                    .iconst_0()
                    .labelBinding(endLabel);
            return;
        }
        registerEmitter.emitSetPc(pc);
        jvmCode.aload(RUN_LOCAL);
        registerEmitter.emitLoadOperand(pc, leftOperand);
        registerEmitter.emitLoadOperand(pc, rightOperand);
        String methodName = switch (opcode) {
            case Op.EQ -> "equals";
            case Op.LT -> "isLess";
            default -> "isLessOrEqual";
        };
        registerEmitter.emitInvokeStatic(CD_OPERATIONS, methodName, CD_boolean, CD_RUN, CD_Object, CD_Object);
        registerEmitter.emitReloadStack();
    }

    private void emitCall(int pc, int functionRegister, int argumentCountPlusOne, int resultCountPlusOne) {
        registerEmitter.spillNumbers(
                pc,
                functionRegister,
                argumentCountPlusOne == 0 ? prototype.registerCount : functionRegister + argumentCountPlusOne);
        if (argumentCountPlusOne != 0) {
            registerEmitter.emitSetTop(functionRegister + argumentCountPlusOne);
        }
        registerEmitter.emitSetPc(pc);
        jvmCode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL);
        registerEmitter.index(functionRegister);
        jvmCode.loadConstant(resultCountPlusOne - 1);
        registerEmitter.emitInvokeStatic(
                CD_INTERPRETER, "callFromCompiled", CD_int, CD_RUN, CD_COROUTINE, CD_int, CD_int);
        var notYieldedLabel = jvmCode.newLabel();
        jvmCode.loadConstant(Interpreter.CALL_YIELDED).if_icmpne(notYieldedLabel);
        for (int register = 0; register < functionRegister; register++) {
            if (registerTypes.isNumber(pc, register) && registerTypes.isLive(pc + 1, register)) {
                registerEmitter.storeBoxedAfterCall(register);
            }
        }
        jvmCode.loadConstant(Interpreter.CALL_YIELDED).ireturn();
        jvmCode.labelBinding(notYieldedLabel);
        if (resultCountPlusOne != 0) {
            registerEmitter.emitRestoreTop();
        }
        registerEmitter.emitReloadStack();
    }

    private void prepareLoop(int pc, int counterRegister) {
        if (registerTypes.isNumber(pc, counterRegister)
                && registerTypes.isNumber(pc, counterRegister + 1)
                && registerTypes.isNumber(pc, counterRegister + 2)) {
            jvmCode.dload(jvmLocalForNumber(counterRegister))
                    .dload(jvmLocalForNumber(counterRegister + 2))
                    .dsub()
                    .dstore(jvmLocalForNumber(counterRegister));
            return;
        }
        registerEmitter.spillNumbers(pc, counterRegister, counterRegister + 3);
        registerEmitter.emitSetPc(pc);
        jvmCode.aload(RUN_LOCAL).aload(STACK_LOCAL);
        registerEmitter.index(counterRegister);
        registerEmitter.emitInvokeStatic(CD_OPERATIONS, "prepareLoop", CD_void, CD_RUN, CD_OBJECTS, CD_int);
        for (int register = counterRegister; register < counterRegister + 3; register++) {
            registerEmitter.emitLoadSlot(register);
            registerEmitter.emitUnbox();
            jvmCode.dstore(jvmLocalForNumber(register));
        }
    }

    private void emitNumericForLoop(int pc, int counterRegister, int bodyPc) {
        var negativeStepLabel = jvmCode.newLabel();
        var nextIterationLabel = jvmCode.newLabel();
        var endLabel = jvmCode.newLabel();
        jvmCode.dload(jvmLocalForNumber(counterRegister))
                .dload(jvmLocalForNumber(counterRegister + 2))
                .dadd()
                .dstore(jvmLocalForNumber(counterRegister));
        jvmCode.dload(jvmLocalForNumber(counterRegister + 2)).dconst_0().dcmpl().ifle(negativeStepLabel);
        jvmCode.dload(jvmLocalForNumber(counterRegister))
                .dload(jvmLocalForNumber(counterRegister + 1))
                .dcmpg()
                .ifle(nextIterationLabel)
                .goto_(endLabel);
        jvmCode.labelBinding(negativeStepLabel);
        jvmCode.dload(jvmLocalForNumber(counterRegister + 1))
                .dload(jvmLocalForNumber(counterRegister))
                .dcmpg()
                .ifgt(endLabel);
        jvmCode.labelBinding(nextIterationLabel);
        jvmCode.dload(jvmLocalForNumber(counterRegister));
        registerEmitter.emitStoreNumber(counterRegister + 3);
        controlFlow.emitJump(pc, bodyPc);
        jvmCode.labelBinding(endLabel);
        controlFlow.emitJump(pc, pc + 1);
    }

    private void iterate(int pc, int iteratorRegister, int resultCount) {
        registerEmitter.spillNumbers(pc, iteratorRegister, iteratorRegister + 3);
        registerEmitter.emitSetPc(pc);
        jvmCode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL);
        registerEmitter.index(iteratorRegister);
        jvmCode.loadConstant(resultCount);
        registerEmitter.emitInvokeStatic(CD_INTERPRETER, "iterate", CD_void, CD_RUN, CD_COROUTINE, CD_int, CD_int);
        registerEmitter.emitRestoreTop();
        registerEmitter.emitReloadStack();
        var endLabel = jvmCode.newLabel();
        registerEmitter.emitLoadSlot(iteratorRegister + 3);
        jvmCode.ifnull(endLabel);
        registerEmitter.emitLoadSlot(iteratorRegister + 3);
        registerEmitter.emitStoreSlot(iteratorRegister + 2);
        controlFlow.emitJump(pc, pc + 1);
        jvmCode.labelBinding(endLabel);
        controlFlow.emitJump(pc, pc + 2);
    }
}
