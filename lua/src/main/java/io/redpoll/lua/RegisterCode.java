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
    private final RegisterTypes registerTypes;
    private final CodeBuilder jvmCode;

    RegisterCode(Prototype prototype, RegisterTypes registerTypes, CodeBuilder builder) {
        this.prototype = prototype;
        this.registerTypes = registerTypes;
        this.jvmCode = builder;
    }

    /// Generates code that loads the values which the method keeps in variables.
    void emitPrologue() {
        emitReloadStack();
        jvmCode.aload(CLOSURE_LOCAL)
                .getfield(CD_CLOSURE, "prototype", CD_PROTOTYPE)
                .getfield(CD_PROTOTYPE, "constants", CD_OBJECTS)
                .astore(CONSTANTS_LOCAL);
        jvmCode.aload(FRAME_LOCAL).getfield(CD_FRAME, "base", CD_int).istore(BASE_LOCAL);
        jvmCode.aconst_null().astore(TEMPORARY_LOCAL);
    }

    /// Generates code that loads the stack's array again, because a call may have replaced it.
    void emitReloadStack() {
        jvmCode.aload(COROUTINE_LOCAL)
                .getfield(CD_COROUTINE, "stack", CD_OBJECTS)
                .astore(STACK_LOCAL);
    }

    /// The Java variable for the number in a register.
    static int jvmLocalForNumber(int register) {
        return FIRST_NUMBER_LOCAL + 2 * register;
    }

    void emitUnbox() {
        jvmCode.checkcast(CD_Double).invokevirtual(CD_Double, "doubleValue", MethodTypeDesc.of(CD_double));
    }

    void emitBox() {
        jvmCode.invokestatic(CD_Double, "valueOf", MethodTypeDesc.of(CD_Double, CD_double));
    }

    void loadStackArrayAndIndex(int register) {
        jvmCode.aload(STACK_LOCAL).iload(BASE_LOCAL).loadConstant(register).iadd();
    }

    void emitLoadSlot(int register) {
        loadStackArrayAndIndex(register);
        jvmCode.aaload();
    }

    /// Generates code that stores the object on top of Java's stack in a register.
    void emitStoreSlot(int register) {
        jvmCode.astore(TEMPORARY_LOCAL);
        loadStackArrayAndIndex(register);
        jvmCode.aload(TEMPORARY_LOCAL).aastore();
    }

    /// Generates code that stores the number on top of Java's stack in a register.
    void emitStoreNumber(int register) {
        if (registerTypes.isCaptured(register)) {
            emitBox();
            emitStoreSlot(register);
        } else {
            jvmCode.dstore(jvmLocalForNumber(register));
        }
    }

    void emitStoreBoxed(int register) {
        jvmCode.dload(jvmLocalForNumber(register));
        emitBox();
        emitStoreSlot(register);
    }

    /// Like [#emitStoreBoxed(int)], for code that runs after a call, which may have replaced the stack's array.
    void storeBoxedAfterCall(int register) {
        jvmCode.aload(COROUTINE_LOCAL)
                .getfield(CD_COROUTINE, "stack", CD_OBJECTS)
                .iload(BASE_LOCAL)
                .loadConstant(register)
                .iadd();
        jvmCode.dload(jvmLocalForNumber(register));
        emitBox();
        jvmCode.aastore();
    }

    /// Generates code that stores numbers in the coroutine's stack, for instance as arguments of a call.
    void spillNumbers(int pc, int firstRegister, int endRegister) {
        for (int register = firstRegister; register < Math.min(endRegister, prototype.registerCount); register++) {
            if (registerTypes.isNumber(pc, register)) {
                emitStoreBoxed(register);
            }
        }
    }

    void spillLiveNumbers(int pc) {
        for (int register = 0; register < prototype.registerCount; register++) {
            if (registerTypes.isNumber(pc, register) && registerTypes.isLive(pc, register)) {
                emitStoreBoxed(register);
            }
        }
    }

    void emitLoadOperand(int pc, int operand) {
        if (operand >= Op.FIRST_CONSTANT_OPERAND) {
            emitLoadConstant(operand - Op.FIRST_CONSTANT_OPERAND);
        } else if (registerTypes.isNumber(pc, operand)) {
            jvmCode.dload(jvmLocalForNumber(operand));
            emitBox();
        } else {
            emitLoadSlot(operand);
        }
    }

    void emitLoadConstant(int constantIndex) {
        jvmCode.aload(CONSTANTS_LOCAL).loadConstant(constantIndex).aaload();
    }

    void emitLoadNumber(int operand) {
        if (operand >= Op.FIRST_CONSTANT_OPERAND) {
            jvmCode.loadConstant(
                    (double) (Double) Objects.requireNonNull(prototype.constants[operand - Op.FIRST_CONSTANT_OPERAND]));
        } else {
            jvmCode.dload(jvmLocalForNumber(operand));
        }
    }

    void emitLoadString(int constantIndex) {
        emitLoadConstant(constantIndex);
        jvmCode.checkcast(CD_STRING);
    }

    boolean isStringConstant(int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND
                && prototype.constants[operand - Op.FIRST_CONSTANT_OPERAND] instanceof LuaString;
    }

    void emitLoadBoolean(boolean value) {
        jvmCode.getstatic(ConstantDescs.CD_Boolean, value ? "TRUE" : "FALSE", ConstantDescs.CD_Boolean);
    }

    void emitMove(int pc, int targetRegister, int sourceRegister) {
        if (registerTypes.isNumber(pc, sourceRegister)) {
            jvmCode.dload(jvmLocalForNumber(sourceRegister));
            emitStoreNumber(targetRegister);
        } else {
            emitLoadSlot(sourceRegister);
            emitStoreSlot(targetRegister);
        }
    }

    void emitLoadUpvalue(int upvalueIndex) {
        jvmCode.aload(CLOSURE_LOCAL)
                .getfield(CD_CLOSURE, "upvalues", CD_UPVALUE.arrayType())
                .loadConstant(upvalueIndex)
                .aaload();
    }

    void emitSetPc(int pc) {
        jvmCode.aload(FRAME_LOCAL).loadConstant(pc + 1).putfield(CD_FRAME, "pc", CD_int);
    }

    void emitSetTop(int register) {
        jvmCode.aload(COROUTINE_LOCAL)
                .iload(BASE_LOCAL)
                .loadConstant(register)
                .iadd()
                .putfield(CD_COROUTINE, "top", CD_int);
    }

    void emitRestoreTop() {
        jvmCode.aload(COROUTINE_LOCAL)
                .aload(FRAME_LOCAL)
                .getfield(CD_FRAME, "top", CD_int)
                .putfield(CD_COROUTINE, "top", CD_int);
    }

    void index(int register) {
        jvmCode.iload(BASE_LOCAL).loadConstant(register).iadd();
    }

    void emitInvokeStatic(ClassDesc owner, String methodName, ClassDesc returnType, ClassDesc... parameterTypes) {
        jvmCode.invokestatic(owner, methodName, MethodTypeDesc.of(returnType, parameterTypes));
    }
}
