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
import static io.redpoll.lua.RegisterCode.numberLocal;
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
    private final int[] code;
    private final RegisterTypes types;
    private final RegisterCode registers;
    private final ControlFlow flow;
    /// The first and the last instruction to translate.
    private final int firstPc;

    private final int lastPc;
    private final CodeBuilder bytecode;

    InstructionCompiler(Prototype prototype, RegisterTypes types, int firstPc, int lastPc, CodeBuilder builder) {
        this.prototype = prototype;
        this.code = prototype.code;
        this.types = types;
        this.registers = new RegisterCode(prototype, types, builder);
        this.flow = new ControlFlow(prototype, types, registers, firstPc, lastPc, builder);
        this.firstPc = firstPc;
        this.lastPc = lastPc;
        this.bytecode = builder;
    }

    /// Translates all instructions.
    void emitMethodBody() {
        registers.loadFrame();
        for (int register = 0; register < prototype.stackSize; register++) {
            bytecode.dconst_0().dstore(numberLocal(register));
        }
        flow.emitEntry();
        for (int pc = firstPc; pc <= lastPc; pc = types.nextPc(pc)) {
            if (types.isReachable(pc)) {
                flow.bindInstructionLabel(pc);
                if (emitInstruction(pc, code[pc])) {
                    flow.boxNumbersForNext(pc, types.nextPc(pc));
                    if (types.nextPc(pc) > lastPc) {
                        flow.emitExitToInterpreter(types.nextPc(pc));
                    }
                }
            }
        }
    }

    /// Translates one instruction. Returns whether control falls through to the next instruction.
    private boolean emitInstruction(int pc, int instruction) {
        int a = Op.a(instruction);
        int b = Op.b(instruction);
        int c = Op.c(instruction);
        switch (Op.opcodeOf(instruction)) {
            case Op.MOVE -> registers.emitMove(pc, a, b);
            case Op.LOADK -> {
                if (prototype.constants[Op.bx(instruction)] instanceof Double) {
                    registers.loadNumber(Op.bx(instruction) + Op.FIRST_CONSTANT_OPERAND);
                    registers.storeNumber(a);
                } else {
                    registers.loadConstant(Op.bx(instruction));
                    registers.storeSlot(a);
                }
            }
            case Op.LOADBOOL -> {
                registers.loadBoolean(b != 0);
                registers.storeSlot(a);
                if (c != 0) {
                    flow.emitJump(pc, pc + 2);
                    return false;
                }
            }
            case Op.LOADNIL -> {
                for (int register = a; register <= b; register++) {
                    bytecode.aconst_null();
                    registers.storeSlot(register);
                }
            }
            case Op.GETUPVAL -> {
                registers.loadUpvalue(b);
                bytecode.invokevirtual(CD_UPVALUE, "get", MethodTypeDesc.of(CD_Object));
                registers.storeSlot(a);
            }
            case Op.SETUPVAL -> {
                registers.loadUpvalue(b);
                registers.loadOperand(pc, a);
                bytecode.invokevirtual(CD_UPVALUE, "set", MethodTypeDesc.of(CD_void, CD_Object));
            }
            case Op.GETGLOBAL -> {
                registers.emitSetPc(pc);
                bytecode.aload(RUN_LOCAL);
                registers.loadString(Op.bx(instruction));
                registers.invokeStatic(CD_RUNTIME, "global", CD_Object, CD_RUN, CD_STRING);
                registers.reloadStack();
                registers.storeSlot(a);
            }
            case Op.SETGLOBAL -> {
                registers.emitSetPc(pc);
                bytecode.aload(RUN_LOCAL)
                        .aload(RUN_LOCAL)
                        .invokevirtual(CD_RUN, "globals", MethodTypeDesc.of(CD_TABLE));
                registers.loadConstant(Op.bx(instruction));
                registers.loadOperand(pc, a);
                bytecode.loadConstant(-1);
                registers.invokeStatic(
                        CD_RUNTIME, "setIndex", CD_void, CD_RUN, CD_Object, CD_Object, CD_Object, CD_int);
                registers.reloadStack();
            }
            case Op.GETTABLE -> {
                registers.emitSetPc(pc);
                emitGetTable(pc, b, c);
                registers.reloadStack();
                registers.storeSlot(a);
            }
            case Op.SETTABLE -> {
                registers.emitSetPc(pc);
                emitSetTable(pc, a, b, c);
                registers.reloadStack();
            }
            case Op.NEWTABLE -> {
                registers.emitSetPc(pc);
                bytecode.aload(RUN_LOCAL).loadConstant(b).loadConstant(c);
                registers.invokeStatic(CD_RUNTIME, "table", CD_TABLE, CD_RUN, CD_int, CD_int);
                registers.storeSlot(a);
            }
            case Op.SELF -> {
                registers.emitSetPc(pc);
                registers.loadOperand(pc, b);
                registers.storeSlot(a + 1);
                bytecode.aload(RUN_LOCAL);
                registers.loadSlot(a + 1);
                registers.loadOperand(pc, c);
                bytecode.loadConstant(b);
                registers.invokeStatic(CD_RUNTIME, "index", CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
                registers.reloadStack();
                registers.storeSlot(a);
            }
            case Op.ADD, Op.SUB, Op.MUL, Op.DIV, Op.MOD, Op.POW ->
                emitArithmetic(pc, Op.opcodeOf(instruction), a, b, c);
            case Op.UNM -> {
                if (types.isNumber(pc, b)) {
                    bytecode.dload(numberLocal(b)).dneg();
                    registers.storeNumber(a);
                } else {
                    registers.emitSetPc(pc);
                    bytecode.aload(RUN_LOCAL);
                    registers.loadSlot(b);
                    bytecode.loadConstant(b);
                    registers.invokeStatic(CD_RUNTIME, "negate", CD_Object, CD_RUN, CD_Object, CD_int);
                    registers.reloadStack();
                    registers.storeSlot(a);
                }
            }
            case Op.NOT -> emitNot(pc, a, b);
            case Op.LEN -> {
                registers.emitSetPc(pc);
                bytecode.aload(RUN_LOCAL);
                registers.loadOperand(pc, b);
                bytecode.loadConstant(b);
                registers.invokeStatic(CD_OPERATIONS, "length", CD_Object, CD_RUN, CD_Object, CD_int);
                registers.reloadStack();
                registers.storeSlot(a);
            }
            case Op.CONCAT -> {
                registers.spillNumbers(pc, b, c + 1);
                registers.emitSetPc(pc);
                bytecode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL).iload(BASE_LOCAL);
                registers.index(b);
                registers.index(c);
                registers.invokeStatic(CD_OPERATIONS, "concat", CD_void, CD_RUN, CD_COROUTINE, CD_int, CD_int, CD_int);
                registers.reloadStack();
                registers.loadSlot(b);
                registers.storeSlot(a);
            }
            case Op.JMP -> {
                flow.emitJump(pc, pc + 1 + Op.jumpOffset(instruction));
                return false;
            }
            case Op.EQ, Op.LT, Op.LE -> {
                emitComparison(pc, Op.opcodeOf(instruction), b, c);
                flow.emitBranch(pc, a != 0);
                return false;
            }
            case Op.TEST -> {
                loadIsTrue(pc, a);
                flow.emitBranch(pc, c != 0);
                return false;
            }
            case Op.TESTSET -> {
                loadIsTrue(pc, b);
                var other = bytecode.newLabel();
                flow.emitJumpUnless(c != 0, other);
                registers.emitMove(pc, a, b);
                flow.emitJump(pc, pc + 1);
                bytecode.labelBinding(other);
                flow.emitJump(pc, pc + 2);
                return false;
            }
            case Op.CALL -> emitCall(pc, a, b, c);
            case Op.TAILCALL -> {
                registers.spillLiveNumbers(pc);
                registers.emitSetPc(pc - 1);
                bytecode.loadConstant(Interpreter.CALL_ENTERED).ireturn();
                return false;
            }
            case Op.RETURN -> {
                registers.spillNumbers(pc, a, b == 0 ? prototype.stackSize : a + b - 1);
                if (b != 0) {
                    registers.emitSetTop(a + b - 1);
                }
                bytecode.aload(COROUTINE_LOCAL).aload(FRAME_LOCAL);
                registers.index(a);
                registers.invokeStatic(CD_INTERPRETER, "returnFromCompiled", CD_void, CD_COROUTINE, CD_FRAME, CD_int);
                bytecode.loadConstant(Interpreter.CALL_RETURNED).ireturn();
                return false;
            }
            case Op.FORLOOP -> {
                emitNumericForLoop(pc, a, pc + 1 + Op.jumpOffset(instruction));
                return false;
            }
            case Op.FORPREP -> {
                prepareLoop(pc, a);
                flow.emitJump(pc, pc + 1 + Op.jumpOffset(instruction));
                return false;
            }
            case Op.TFORLOOP -> {
                iterate(pc, a, c);
                return false;
            }
            case Op.SETLIST -> {
                registers.spillNumbers(pc, a + 1, b == 0 ? prototype.stackSize : a + b + 1);
                registers.emitSetPc(pc);
                bytecode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL).aload(FRAME_LOCAL);
                registers.index(a);
                bytecode.loadConstant(b).loadConstant(c == 0 ? code[pc + 1] : c);
                registers.invokeStatic(
                        CD_INTERPRETER, "setList", CD_void, CD_RUN, CD_COROUTINE, CD_FRAME, CD_int, CD_int, CD_int);
            }
            case Op.CLOSE -> {
                bytecode.aload(COROUTINE_LOCAL);
                registers.index(a);
                bytecode.invokevirtual(CD_COROUTINE, "closeUpvalues", MethodTypeDesc.of(CD_void, CD_int));
            }
            case Op.CLOSURE -> {
                registers.emitSetPc(pc);
                bytecode.aload(RUN_LOCAL)
                        .aload(COROUTINE_LOCAL)
                        .aload(CLOSURE_LOCAL)
                        .loadConstant(pc)
                        .iload(BASE_LOCAL);
                registers.invokeStatic(
                        CD_INTERPRETER, "createClosure", CD_CLOSURE, CD_RUN, CD_COROUTINE, CD_CLOSURE, CD_int, CD_int);
                registers.storeSlot(a);
            }
            default -> {
                registers.emitSetPc(pc);
                bytecode.aload(COROUTINE_LOCAL).aload(FRAME_LOCAL);
                registers.index(a);
                bytecode.loadConstant(b - 1);
                registers.invokeStatic(CD_INTERPRETER, "copyVarargs", CD_void, CD_COROUTINE, CD_FRAME, CD_int, CD_int);
                registers.reloadStack();
            }
        }
        return true;
    }

    private void emitGetTable(int pc, int table, int key) {
        bytecode.aload(RUN_LOCAL);
        registers.loadOperand(pc, table);
        if (registers.isStringConstant(key)) {
            registers.loadString(key - Op.FIRST_CONSTANT_OPERAND);
            bytecode.loadConstant(table);
            registers.invokeStatic(CD_RUNTIME, "field", CD_Object, CD_RUN, CD_Object, CD_STRING, CD_int);
        } else if (types.isNumberOperand(pc, key)) {
            registers.loadNumber(key);
            bytecode.loadConstant(table);
            registers.invokeStatic(CD_RUNTIME, "element", CD_Object, CD_RUN, CD_Object, CD_double, CD_int);
        } else {
            registers.loadOperand(pc, key);
            bytecode.loadConstant(table);
            registers.invokeStatic(CD_RUNTIME, "index", CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
        }
    }

    private void emitSetTable(int pc, int table, int key, int value) {
        bytecode.aload(RUN_LOCAL);
        registers.loadOperand(pc, table);
        if (types.isNumberOperand(pc, key)) {
            registers.loadNumber(key);
            registers.loadOperand(pc, value);
            bytecode.loadConstant(table);
            registers.invokeStatic(CD_RUNTIME, "setElement", CD_void, CD_RUN, CD_Object, CD_double, CD_Object, CD_int);
        } else {
            registers.loadOperand(pc, key);
            registers.loadOperand(pc, value);
            bytecode.loadConstant(table);
            registers.invokeStatic(CD_RUNTIME, "setIndex", CD_void, CD_RUN, CD_Object, CD_Object, CD_Object, CD_int);
        }
    }

    private void emitArithmetic(int pc, int operation, int a, int left, int right) {
        if (types.isNumberOperand(pc, left) && types.isNumberOperand(pc, right)) {
            registers.loadNumber(left);
            registers.loadNumber(right);
            switch (operation) {
                case Op.ADD -> bytecode.dadd();
                case Op.SUB -> bytecode.dsub();
                case Op.MUL -> bytecode.dmul();
                case Op.DIV -> bytecode.ddiv();
                case Op.MOD -> registers.invokeStatic(CD_ARITHMETIC, "modulo", CD_double, CD_double, CD_double);
                default -> registers.invokeStatic(CD_ARITHMETIC, "power", CD_double, CD_double, CD_double);
            }
            registers.storeNumber(a);
            return;
        }
        registers.emitSetPc(pc);
        bytecode.aload(RUN_LOCAL);
        registers.loadOperand(pc, left);
        registers.loadOperand(pc, right);
        bytecode.loadConstant(registerOf(left) << 16 | (registerOf(right) & 0xffff));
        String name = switch (operation) {
            case Op.ADD -> "add";
            case Op.SUB -> "subtract";
            case Op.MUL -> "multiply";
            case Op.DIV -> "divide";
            case Op.MOD -> "modulo";
            default -> "power";
        };
        registers.invokeStatic(CD_RUNTIME, name, CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
        registers.reloadStack();
        registers.storeSlot(a);
    }

    private static int registerOf(int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND ? -1 : operand;
    }

    /// Pushes a boolean on Java's stack: whether a register is true in Lua.
    private void loadIsTrue(int pc, int register) {
        if (types.isNumber(pc, register)) {
            bytecode.iconst_1();
        } else {
            registers.loadSlot(register);
            registers.invokeStatic(CD_RUNTIME, "isTrue", CD_boolean, CD_Object);
        }
    }

    private void emitNot(int pc, int a, int register) {
        var isFalse = bytecode.newLabel();
        var end = bytecode.newLabel();
        loadIsTrue(pc, register);
        bytecode.ifeq(isFalse);
        registers.loadBoolean(false);
        bytecode.goto_(end);
        bytecode.labelBinding(isFalse);
        registers.loadBoolean(true);
        bytecode.labelBinding(end);
        registers.storeSlot(a);
    }

    private void emitComparison(int pc, int operation, int left, int right) {
        if (types.isNumberOperand(pc, left) && types.isNumberOperand(pc, right)) {
            var isFalse = bytecode.newLabel();
            var end = bytecode.newLabel();
            registers.loadNumber(left);
            registers.loadNumber(right);
            switch (operation) {
                case Op.EQ -> bytecode.dcmpl().ifne(isFalse);
                case Op.LT -> bytecode.dcmpg().ifge(isFalse);
                default -> bytecode.dcmpg().ifgt(isFalse);
            }
            bytecode.iconst_1().goto_(end).labelBinding(isFalse).iconst_0().labelBinding(end);
            return;
        }
        registers.emitSetPc(pc);
        bytecode.aload(RUN_LOCAL);
        registers.loadOperand(pc, left);
        registers.loadOperand(pc, right);
        String name = switch (operation) {
            case Op.EQ -> "equals";
            case Op.LT -> "isLess";
            default -> "isLessOrEqual";
        };
        registers.invokeStatic(CD_OPERATIONS, name, CD_boolean, CD_RUN, CD_Object, CD_Object);
        registers.reloadStack();
    }

    private void emitCall(int pc, int a, int argumentCount, int resultCount) {
        registers.spillNumbers(pc, a, argumentCount == 0 ? prototype.stackSize : a + argumentCount);
        if (argumentCount != 0) {
            registers.emitSetTop(a + argumentCount);
        }
        registers.emitSetPc(pc);
        bytecode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL);
        registers.index(a);
        bytecode.loadConstant(resultCount - 1);
        registers.invokeStatic(CD_INTERPRETER, "callFromCompiled", CD_int, CD_RUN, CD_COROUTINE, CD_int, CD_int);
        var notYielded = bytecode.newLabel();
        bytecode.loadConstant(Interpreter.CALL_YIELDED).if_icmpne(notYielded);
        for (int register = 0; register < a; register++) {
            if (types.isNumber(pc, register) && types.isLive(pc + 1, register)) {
                registers.storeBoxedAfterCall(register);
            }
        }
        bytecode.loadConstant(Interpreter.CALL_YIELDED).ireturn();
        bytecode.labelBinding(notYielded);
        if (resultCount != 0) {
            registers.emitRestoreTop();
        }
        registers.reloadStack();
    }

    private void prepareLoop(int pc, int a) {
        if (types.isNumber(pc, a) && types.isNumber(pc, a + 1) && types.isNumber(pc, a + 2)) {
            bytecode.dload(numberLocal(a)).dload(numberLocal(a + 2)).dsub().dstore(numberLocal(a));
            return;
        }
        registers.spillNumbers(pc, a, a + 3);
        registers.emitSetPc(pc);
        bytecode.aload(RUN_LOCAL).aload(STACK_LOCAL);
        registers.index(a);
        registers.invokeStatic(CD_OPERATIONS, "prepareLoop", CD_void, CD_RUN, CD_OBJECTS, CD_int);
        for (int register = a; register < a + 3; register++) {
            registers.loadSlot(register);
            registers.emitUnbox();
            bytecode.dstore(numberLocal(register));
        }
    }

    private void emitNumericForLoop(int pc, int a, int body) {
        var negativeStep = bytecode.newLabel();
        var nextIteration = bytecode.newLabel();
        var end = bytecode.newLabel();
        bytecode.dload(numberLocal(a)).dload(numberLocal(a + 2)).dadd().dstore(numberLocal(a));
        bytecode.dload(numberLocal(a + 2)).dconst_0().dcmpl().ifle(negativeStep);
        bytecode.dload(numberLocal(a))
                .dload(numberLocal(a + 1))
                .dcmpg()
                .ifle(nextIteration)
                .goto_(end);
        bytecode.labelBinding(negativeStep);
        bytecode.dload(numberLocal(a + 1)).dload(numberLocal(a)).dcmpg().ifgt(end);
        bytecode.labelBinding(nextIteration);
        bytecode.dload(numberLocal(a));
        registers.storeNumber(a + 3);
        flow.emitJump(pc, body);
        bytecode.labelBinding(end);
        flow.emitJump(pc, pc + 1);
    }

    private void iterate(int pc, int a, int resultCount) {
        registers.spillNumbers(pc, a, a + 3);
        registers.emitSetPc(pc);
        bytecode.aload(RUN_LOCAL).aload(COROUTINE_LOCAL);
        registers.index(a);
        bytecode.loadConstant(resultCount);
        registers.invokeStatic(CD_INTERPRETER, "iterate", CD_void, CD_RUN, CD_COROUTINE, CD_int, CD_int);
        registers.emitRestoreTop();
        registers.reloadStack();
        var end = bytecode.newLabel();
        registers.loadSlot(a + 3);
        bytecode.ifnull(end);
        registers.loadSlot(a + 3);
        registers.storeSlot(a + 2);
        flow.emitJump(pc, pc + 1);
        bytecode.labelBinding(end);
        flow.emitJump(pc, pc + 2);
    }
}
