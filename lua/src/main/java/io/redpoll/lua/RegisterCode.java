package io.redpoll.lua;

import static io.redpoll.lua.JavaTypes.CD_CLOSURE;
import static io.redpoll.lua.JavaTypes.CD_COROUTINE;
import static io.redpoll.lua.JavaTypes.CD_FRAME;
import static io.redpoll.lua.JavaTypes.CD_OBJECTS;
import static io.redpoll.lua.JavaTypes.CD_PROTOTYPE;
import static io.redpoll.lua.JavaTypes.CD_STRING;
import static io.redpoll.lua.JavaTypes.CD_UPVALUE;
import static java.lang.constant.ConstantDescs.CD_Double;
import static java.lang.constant.ConstantDescs.CD_double;
import static java.lang.constant.ConstantDescs.CD_int;

import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.Objects;

/// Emits the Java bytecode that reads and writes the registers of a Lua function.
///
/// A register that is known to hold a number is a Java variable of type `double`. All others are in the coroutine's
/// stack, as in the interpreter.
final class RegisterCode {
    /// The local variables of the generated method: its parameters, then values that are loaded once, then a `double`
    /// for each register.
    static final int RUN_LOCAL = 1;
    static final int COROUTINE_LOCAL = 2;
    static final int FRAME_LOCAL = 3;
    static final int CLOSURE_LOCAL = 4;
    static final int STACK_LOCAL = 5;
    static final int CONSTANTS_LOCAL = 6;
    static final int BASE_LOCAL = 7;
    static final int TEMPORARY_LOCAL = 8;
    static final int FIRST_NUMBER_LOCAL = 9;

    private final Prototype prototype;
    private final RegisterTypes types;
    private final CodeBuilder bytecode;

    RegisterCode(Prototype prototype, RegisterTypes types, CodeBuilder builder) {
        this.prototype = prototype;
        this.types = types;
        this.bytecode = builder;
    }

    /// Generates code that loads the values which the method keeps in variables.
    void loadFrame() {
        reloadStack();
        bytecode.aload(CLOSURE_LOCAL)
                .getfield(CD_CLOSURE, "prototype", CD_PROTOTYPE)
                .getfield(CD_PROTOTYPE, "constants", CD_OBJECTS)
                .astore(CONSTANTS_LOCAL);
        bytecode.aload(FRAME_LOCAL).getfield(CD_FRAME, "base", CD_int).istore(BASE_LOCAL);
        bytecode.aconst_null().astore(TEMPORARY_LOCAL);
    }

    /// Generates code that loads the stack's array again, because a call may have replaced it.
    void reloadStack() {
        bytecode.aload(COROUTINE_LOCAL)
                .getfield(CD_COROUTINE, "stack", CD_OBJECTS)
                .astore(STACK_LOCAL);
    }

    /// The Java variable for the number in a register.
    static int numberLocal(int register) {
        return FIRST_NUMBER_LOCAL + 2 * register;
    }

    void emitUnbox() {
        bytecode.checkcast(CD_Double).invokevirtual(CD_Double, "doubleValue", MethodTypeDesc.of(CD_double));
    }

    void emitBox() {
        bytecode.invokestatic(CD_Double, "valueOf", MethodTypeDesc.of(CD_Double, CD_double));
    }

    void loadStackArrayAndIndex(int register) {
        bytecode.aload(STACK_LOCAL).iload(BASE_LOCAL).loadConstant(register).iadd();
    }

    void loadSlot(int register) {
        loadStackArrayAndIndex(register);
        bytecode.aaload();
    }

    /// Generates code that stores the object on top of Java's stack in a register.
    void storeSlot(int register) {
        bytecode.astore(TEMPORARY_LOCAL);
        loadStackArrayAndIndex(register);
        bytecode.aload(TEMPORARY_LOCAL).aastore();
    }

    /// Generates code that stores the number on top of Java's stack in a register.
    void storeNumber(int register) {
        if (types.isCaptured(register)) {
            emitBox();
            storeSlot(register);
        } else {
            bytecode.dstore(numberLocal(register));
        }
    }

    void storeBoxed(int register) {
        bytecode.dload(numberLocal(register));
        emitBox();
        storeSlot(register);
    }

    /// Like [#storeBoxed(int)], for code that runs after a call, which may have replaced the stack's array.
    void storeBoxedAfterCall(int register) {
        bytecode.aload(COROUTINE_LOCAL)
                .getfield(CD_COROUTINE, "stack", CD_OBJECTS)
                .iload(BASE_LOCAL)
                .loadConstant(register)
                .iadd();
        bytecode.dload(numberLocal(register));
        emitBox();
        bytecode.aastore();
    }

    /// Generates code that stores numbers in the coroutine's stack, for instance as arguments of a call.
    void spillNumbers(int pc, int from, int to) {
        for (int register = from; register < Math.min(to, prototype.stackSize); register++) {
            if (types.isNumber(pc, register)) {
                storeBoxed(register);
            }
        }
    }

    void spillLiveNumbers(int pc) {
        for (int register = 0; register < prototype.stackSize; register++) {
            if (types.isNumber(pc, register) && types.isLive(pc, register)) {
                storeBoxed(register);
            }
        }
    }

    void loadOperand(int pc, int operand) {
        if (operand >= Op.FIRST_CONSTANT_OPERAND) {
            loadConstant(operand - Op.FIRST_CONSTANT_OPERAND);
        } else if (types.isNumber(pc, operand)) {
            bytecode.dload(numberLocal(operand));
            emitBox();
        } else {
            loadSlot(operand);
        }
    }

    void loadConstant(int index) {
        bytecode.aload(CONSTANTS_LOCAL).loadConstant(index).aaload();
    }

    void loadNumber(int operand) {
        if (operand >= Op.FIRST_CONSTANT_OPERAND) {
            bytecode.loadConstant(
                    (double) (Double) Objects.requireNonNull(prototype.constants[operand - Op.FIRST_CONSTANT_OPERAND]));
        } else {
            bytecode.dload(numberLocal(operand));
        }
    }

    void loadString(int constant) {
        loadConstant(constant);
        bytecode.checkcast(CD_STRING);
    }

    boolean isStringConstant(int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND
                && prototype.constants[operand - Op.FIRST_CONSTANT_OPERAND] instanceof LuaString;
    }

    void loadBoolean(boolean value) {
        bytecode.getstatic(ConstantDescs.CD_Boolean, value ? "TRUE" : "FALSE", ConstantDescs.CD_Boolean);
    }

    void emitMove(int pc, int to, int from) {
        if (types.isNumber(pc, from)) {
            bytecode.dload(numberLocal(from));
            storeNumber(to);
        } else {
            loadSlot(from);
            storeSlot(to);
        }
    }

    void loadUpvalue(int index) {
        bytecode.aload(CLOSURE_LOCAL)
                .getfield(CD_CLOSURE, "upvalues", CD_UPVALUE.arrayType())
                .loadConstant(index)
                .aaload();
    }

    void emitSetPc(int pc) {
        bytecode.aload(FRAME_LOCAL).loadConstant(pc + 1).putfield(CD_FRAME, "pc", CD_int);
    }

    void emitSetTop(int register) {
        bytecode.aload(COROUTINE_LOCAL)
                .iload(BASE_LOCAL)
                .loadConstant(register)
                .iadd()
                .putfield(CD_COROUTINE, "top", CD_int);
    }

    void emitRestoreTop() {
        bytecode.aload(COROUTINE_LOCAL)
                .aload(FRAME_LOCAL)
                .getfield(CD_FRAME, "top", CD_int)
                .putfield(CD_COROUTINE, "top", CD_int);
    }

    void index(int register) {
        bytecode.iload(BASE_LOCAL).loadConstant(register).iadd();
    }

    void invokeStatic(ClassDesc owner, String name, ClassDesc result, ClassDesc... parameters) {
        bytecode.invokestatic(owner, name, MethodTypeDesc.of(result, parameters));
    }
}
