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
import static io.redpoll.lua.RegisterCode.BASE;
import static io.redpoll.lua.RegisterCode.CLOSURE;
import static io.redpoll.lua.RegisterCode.COROUTINE;
import static io.redpoll.lua.RegisterCode.FRAME;
import static io.redpoll.lua.RegisterCode.RUN;
import static io.redpoll.lua.RegisterCode.STACK;
import static io.redpoll.lua.RegisterCode.number;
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
    private final int from;

    private final int to;
    private final CodeBuilder bytecode;

    InstructionCompiler(Prototype prototype, RegisterTypes types, int from, int to, CodeBuilder builder) {
        this.prototype = prototype;
        this.code = prototype.code;
        this.types = types;
        this.registers = new RegisterCode(prototype, types, builder);
        this.flow = new ControlFlow(prototype, types, registers, from, to, builder);
        this.from = from;
        this.to = to;
        this.bytecode = builder;
    }

    /// Translates all instructions.
    void emit() {
        registers.loadFrame();
        for (int register = 0; register < prototype.stackSize; register++) {
            bytecode.dconst_0().dstore(number(register));
        }
        flow.enter();
        for (int pc = from; pc <= to; pc = types.after(pc)) {
            if (types.isReached(pc)) {
                flow.begin(pc);
                if (emit(pc, code[pc])) {
                    flow.convert(pc, types.after(pc));
                    if (types.after(pc) > to) {
                        flow.exit(types.after(pc));
                    }
                }
            }
        }
    }

    /// Translates one instruction. Returns whether control falls through to the next instruction.
    private boolean emit(int pc, int instruction) {
        int a = Op.a(instruction);
        int b = Op.b(instruction);
        int c = Op.c(instruction);
        switch (Op.of(instruction)) {
            case Op.MOVE -> registers.move(pc, a, b);
            case Op.LOADK -> {
                if (prototype.constants[Op.bx(instruction)] instanceof Double) {
                    registers.loadNumber(Op.bx(instruction) + Op.CONSTANT);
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
                    flow.jump(pc, pc + 2);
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
                registers.upvalue(b);
                bytecode.invokevirtual(CD_UPVALUE, "get", MethodTypeDesc.of(CD_Object));
                registers.storeSlot(a);
            }
            case Op.SETUPVAL -> {
                registers.upvalue(b);
                registers.load(pc, a);
                bytecode.invokevirtual(CD_UPVALUE, "set", MethodTypeDesc.of(CD_void, CD_Object));
            }
            case Op.GETGLOBAL -> {
                registers.setPc(pc);
                bytecode.aload(RUN);
                registers.loadString(Op.bx(instruction));
                registers.invoke(CD_RUNTIME, "global", CD_Object, CD_RUN, CD_STRING);
                registers.reload();
                registers.storeSlot(a);
            }
            case Op.SETGLOBAL -> {
                registers.setPc(pc);
                bytecode.aload(RUN).aload(RUN).invokevirtual(CD_RUN, "globals", MethodTypeDesc.of(CD_TABLE));
                registers.loadConstant(Op.bx(instruction));
                registers.load(pc, a);
                bytecode.loadConstant(-1);
                registers.invoke(CD_RUNTIME, "setIndex", CD_void, CD_RUN, CD_Object, CD_Object, CD_Object, CD_int);
                registers.reload();
            }
            case Op.GETTABLE -> {
                registers.setPc(pc);
                getTable(pc, b, c);
                registers.reload();
                registers.storeSlot(a);
            }
            case Op.SETTABLE -> {
                registers.setPc(pc);
                setTable(pc, a, b, c);
                registers.reload();
            }
            case Op.NEWTABLE -> {
                registers.setPc(pc);
                bytecode.aload(RUN).loadConstant(b).loadConstant(c);
                registers.invoke(CD_RUNTIME, "table", CD_TABLE, CD_RUN, CD_int, CD_int);
                registers.storeSlot(a);
            }
            case Op.SELF -> {
                registers.setPc(pc);
                registers.load(pc, b);
                registers.storeSlot(a + 1);
                bytecode.aload(RUN);
                registers.loadSlot(a + 1);
                registers.load(pc, c);
                bytecode.loadConstant(b);
                registers.invoke(CD_RUNTIME, "index", CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
                registers.reload();
                registers.storeSlot(a);
            }
            case Op.ADD, Op.SUB, Op.MUL, Op.DIV, Op.MOD, Op.POW -> arithmetic(pc, Op.of(instruction), a, b, c);
            case Op.UNM -> {
                if (types.isNumber(pc, b)) {
                    bytecode.dload(number(b)).dneg();
                    registers.storeNumber(a);
                } else {
                    registers.setPc(pc);
                    bytecode.aload(RUN);
                    registers.loadSlot(b);
                    bytecode.loadConstant(b);
                    registers.invoke(CD_RUNTIME, "negate", CD_Object, CD_RUN, CD_Object, CD_int);
                    registers.reload();
                    registers.storeSlot(a);
                }
            }
            case Op.NOT -> not(pc, a, b);
            case Op.LEN -> {
                registers.setPc(pc);
                bytecode.aload(RUN);
                registers.load(pc, b);
                bytecode.loadConstant(b);
                registers.invoke(CD_OPERATIONS, "length", CD_Object, CD_RUN, CD_Object, CD_int);
                registers.reload();
                registers.storeSlot(a);
            }
            case Op.CONCAT -> {
                registers.spill(pc, b, c + 1);
                registers.setPc(pc);
                bytecode.aload(RUN).aload(COROUTINE).iload(BASE);
                registers.index(b);
                registers.index(c);
                registers.invoke(CD_OPERATIONS, "concat", CD_void, CD_RUN, CD_COROUTINE, CD_int, CD_int, CD_int);
                registers.reload();
                registers.loadSlot(b);
                registers.storeSlot(a);
            }
            case Op.JMP -> {
                flow.jump(pc, pc + 1 + Op.jump(instruction));
                return false;
            }
            case Op.EQ, Op.LT, Op.LE -> {
                compare(pc, Op.of(instruction), b, c);
                flow.branch(pc, a != 0);
                return false;
            }
            case Op.TEST -> {
                loadIsTrue(pc, a);
                flow.branch(pc, c != 0);
                return false;
            }
            case Op.TESTSET -> {
                loadIsTrue(pc, b);
                var other = bytecode.newLabel();
                flow.jumpUnless(c != 0, other);
                registers.move(pc, a, b);
                flow.jump(pc, pc + 1);
                bytecode.labelBinding(other);
                flow.jump(pc, pc + 2);
                return false;
            }
            case Op.CALL -> call(pc, a, b, c);
            case Op.TAILCALL -> {
                registers.spillLive(pc);
                registers.setPc(pc - 1);
                bytecode.loadConstant(Interpreter.ENTERED).ireturn();
                return false;
            }
            case Op.RETURN -> {
                registers.spill(pc, a, b == 0 ? prototype.stackSize : a + b - 1);
                if (b != 0) {
                    registers.setTop(a + b - 1);
                }
                bytecode.aload(COROUTINE).aload(FRAME);
                registers.index(a);
                registers.invoke(CD_INTERPRETER, "returnFromCompiled", CD_void, CD_COROUTINE, CD_FRAME, CD_int);
                bytecode.loadConstant(Interpreter.RETURNED).ireturn();
                return false;
            }
            case Op.FORLOOP -> {
                loop(pc, a, pc + 1 + Op.jump(instruction));
                return false;
            }
            case Op.FORPREP -> {
                prepareLoop(pc, a);
                flow.jump(pc, pc + 1 + Op.jump(instruction));
                return false;
            }
            case Op.TFORLOOP -> {
                iterate(pc, a, c);
                return false;
            }
            case Op.SETLIST -> {
                registers.spill(pc, a + 1, b == 0 ? prototype.stackSize : a + b + 1);
                registers.setPc(pc);
                bytecode.aload(RUN).aload(COROUTINE).aload(FRAME);
                registers.index(a);
                bytecode.loadConstant(b).loadConstant(c == 0 ? code[pc + 1] : c);
                registers.invoke(
                        CD_INTERPRETER, "setList", CD_void, CD_RUN, CD_COROUTINE, CD_FRAME, CD_int, CD_int, CD_int);
            }
            case Op.CLOSE -> {
                bytecode.aload(COROUTINE);
                registers.index(a);
                bytecode.invokevirtual(CD_COROUTINE, "closeUpvalues", MethodTypeDesc.of(CD_void, CD_int));
            }
            case Op.CLOSURE -> {
                registers.setPc(pc);
                bytecode.aload(RUN)
                        .aload(COROUTINE)
                        .aload(CLOSURE)
                        .loadConstant(pc)
                        .iload(BASE);
                registers.invoke(
                        CD_INTERPRETER, "createClosure", CD_CLOSURE, CD_RUN, CD_COROUTINE, CD_CLOSURE, CD_int, CD_int);
                registers.storeSlot(a);
            }
            default -> {
                registers.setPc(pc);
                bytecode.aload(COROUTINE).aload(FRAME);
                registers.index(a);
                bytecode.loadConstant(b - 1);
                registers.invoke(CD_INTERPRETER, "copyVarargs", CD_void, CD_COROUTINE, CD_FRAME, CD_int, CD_int);
                registers.reload();
            }
        }
        return true;
    }

    private void getTable(int pc, int table, int key) {
        bytecode.aload(RUN);
        registers.load(pc, table);
        if (registers.isString(key)) {
            registers.loadString(key - Op.CONSTANT);
            bytecode.loadConstant(table);
            registers.invoke(CD_RUNTIME, "field", CD_Object, CD_RUN, CD_Object, CD_STRING, CD_int);
        } else if (types.isNumberOperand(pc, key)) {
            registers.loadNumber(key);
            bytecode.loadConstant(table);
            registers.invoke(CD_RUNTIME, "element", CD_Object, CD_RUN, CD_Object, CD_double, CD_int);
        } else {
            registers.load(pc, key);
            bytecode.loadConstant(table);
            registers.invoke(CD_RUNTIME, "index", CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
        }
    }

    private void setTable(int pc, int table, int key, int value) {
        bytecode.aload(RUN);
        registers.load(pc, table);
        if (types.isNumberOperand(pc, key)) {
            registers.loadNumber(key);
            registers.load(pc, value);
            bytecode.loadConstant(table);
            registers.invoke(CD_RUNTIME, "setElement", CD_void, CD_RUN, CD_Object, CD_double, CD_Object, CD_int);
        } else {
            registers.load(pc, key);
            registers.load(pc, value);
            bytecode.loadConstant(table);
            registers.invoke(CD_RUNTIME, "setIndex", CD_void, CD_RUN, CD_Object, CD_Object, CD_Object, CD_int);
        }
    }

    private void arithmetic(int pc, int operation, int a, int left, int right) {
        if (types.isNumberOperand(pc, left) && types.isNumberOperand(pc, right)) {
            registers.loadNumber(left);
            registers.loadNumber(right);
            switch (operation) {
                case Op.ADD -> bytecode.dadd();
                case Op.SUB -> bytecode.dsub();
                case Op.MUL -> bytecode.dmul();
                case Op.DIV -> bytecode.ddiv();
                case Op.MOD -> registers.invoke(CD_ARITHMETIC, "modulo", CD_double, CD_double, CD_double);
                default -> registers.invoke(CD_ARITHMETIC, "power", CD_double, CD_double, CD_double);
            }
            registers.storeNumber(a);
            return;
        }
        registers.setPc(pc);
        bytecode.aload(RUN);
        registers.load(pc, left);
        registers.load(pc, right);
        bytecode.loadConstant(registerOf(left) << 16 | (registerOf(right) & 0xffff));
        String name = switch (operation) {
            case Op.ADD -> "add";
            case Op.SUB -> "subtract";
            case Op.MUL -> "multiply";
            case Op.DIV -> "divide";
            case Op.MOD -> "modulo";
            default -> "power";
        };
        registers.invoke(CD_RUNTIME, name, CD_Object, CD_RUN, CD_Object, CD_Object, CD_int);
        registers.reload();
        registers.storeSlot(a);
    }

    private static int registerOf(int operand) {
        return operand >= Op.CONSTANT ? -1 : operand;
    }

    /// Pushes a boolean on Java's stack: whether a register is true in Lua.
    private void loadIsTrue(int pc, int register) {
        if (types.isNumber(pc, register)) {
            bytecode.iconst_1();
        } else {
            registers.loadSlot(register);
            registers.invoke(CD_RUNTIME, "isTrue", CD_boolean, CD_Object);
        }
    }

    private void not(int pc, int a, int register) {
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

    private void compare(int pc, int operation, int left, int right) {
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
        registers.setPc(pc);
        bytecode.aload(RUN);
        registers.load(pc, left);
        registers.load(pc, right);
        String name = switch (operation) {
            case Op.EQ -> "equals";
            case Op.LT -> "isLess";
            default -> "isLessOrEqual";
        };
        registers.invoke(CD_OPERATIONS, name, CD_boolean, CD_RUN, CD_Object, CD_Object);
        registers.reload();
    }

    private void call(int pc, int a, int argumentCount, int resultCount) {
        registers.spill(pc, a, argumentCount == 0 ? prototype.stackSize : a + argumentCount);
        if (argumentCount != 0) {
            registers.setTop(a + argumentCount);
        }
        registers.setPc(pc);
        bytecode.aload(RUN).aload(COROUTINE);
        registers.index(a);
        bytecode.loadConstant(resultCount - 1);
        registers.invoke(CD_INTERPRETER, "callFromCompiled", CD_int, CD_RUN, CD_COROUTINE, CD_int, CD_int);
        var notYielded = bytecode.newLabel();
        bytecode.loadConstant(Interpreter.YIELDED).if_icmpne(notYielded);
        for (int register = 0; register < a; register++) {
            if (types.isNumber(pc, register) && types.isLive(pc + 1, register)) {
                registers.storeBoxedAfterCall(register);
            }
        }
        bytecode.loadConstant(Interpreter.YIELDED).ireturn();
        bytecode.labelBinding(notYielded);
        if (resultCount != 0) {
            registers.restoreTop();
        }
        registers.reload();
    }

    private void prepareLoop(int pc, int a) {
        if (types.isNumber(pc, a) && types.isNumber(pc, a + 1) && types.isNumber(pc, a + 2)) {
            bytecode.dload(number(a)).dload(number(a + 2)).dsub().dstore(number(a));
            return;
        }
        registers.spill(pc, a, a + 3);
        registers.setPc(pc);
        bytecode.aload(RUN).aload(STACK);
        registers.index(a);
        registers.invoke(CD_OPERATIONS, "prepareLoop", CD_void, CD_RUN, CD_OBJECTS, CD_int);
        for (int register = a; register < a + 3; register++) {
            registers.loadSlot(register);
            registers.unbox();
            bytecode.dstore(number(register));
        }
    }

    private void loop(int pc, int a, int body) {
        var negativeStep = bytecode.newLabel();
        var nextIteration = bytecode.newLabel();
        var end = bytecode.newLabel();
        bytecode.dload(number(a)).dload(number(a + 2)).dadd().dstore(number(a));
        bytecode.dload(number(a + 2)).dconst_0().dcmpl().ifle(negativeStep);
        bytecode.dload(number(a))
                .dload(number(a + 1))
                .dcmpg()
                .ifle(nextIteration)
                .goto_(end);
        bytecode.labelBinding(negativeStep);
        bytecode.dload(number(a + 1)).dload(number(a)).dcmpg().ifgt(end);
        bytecode.labelBinding(nextIteration);
        bytecode.dload(number(a));
        registers.storeNumber(a + 3);
        flow.jump(pc, body);
        bytecode.labelBinding(end);
        flow.jump(pc, pc + 1);
    }

    private void iterate(int pc, int a, int resultCount) {
        registers.spill(pc, a, a + 3);
        registers.setPc(pc);
        bytecode.aload(RUN).aload(COROUTINE);
        registers.index(a);
        bytecode.loadConstant(resultCount);
        registers.invoke(CD_INTERPRETER, "iterate", CD_void, CD_RUN, CD_COROUTINE, CD_int, CD_int);
        registers.restoreTop();
        registers.reload();
        var end = bytecode.newLabel();
        registers.loadSlot(a + 3);
        bytecode.ifnull(end);
        registers.loadSlot(a + 3);
        registers.storeSlot(a + 2);
        flow.jump(pc, pc + 1);
        bytecode.labelBinding(end);
        flow.jump(pc, pc + 2);
    }
}
