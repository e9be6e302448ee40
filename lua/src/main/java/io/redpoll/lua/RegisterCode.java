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
    static final int RUN = 1;
    static final int COROUTINE = 2;
    static final int FRAME = 3;
    static final int CLOSURE = 4;
    static final int STACK = 5;
    static final int CONSTANTS = 6;
    static final int BASE = 7;
    static final int TEMPORARY = 8;
    static final int FIRST_NUMBER = 9;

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
        reload();
        bytecode.aload(CLOSURE)
                .getfield(CD_CLOSURE, "prototype", CD_PROTOTYPE)
                .getfield(CD_PROTOTYPE, "constants", CD_OBJECTS)
                .astore(CONSTANTS);
        bytecode.aload(FRAME).getfield(CD_FRAME, "base", CD_int).istore(BASE);
        bytecode.aconst_null().astore(TEMPORARY);
    }

    /// Generates code that loads the stack's array again, because a call may have replaced it.
    void reload() {
        bytecode.aload(COROUTINE).getfield(CD_COROUTINE, "stack", CD_OBJECTS).astore(STACK);
    }

    /// The Java variable for the number in a register.
    static int number(int register) {
        return FIRST_NUMBER + 2 * register;
    }

    void unbox() {
        bytecode.checkcast(CD_Double).invokevirtual(CD_Double, "doubleValue", MethodTypeDesc.of(CD_double));
    }

    void box() {
        bytecode.invokestatic(CD_Double, "valueOf", MethodTypeDesc.of(CD_Double, CD_double));
    }

    void slot(int register) {
        bytecode.aload(STACK).iload(BASE).loadConstant(register).iadd();
    }

    void loadSlot(int register) {
        slot(register);
        bytecode.aaload();
    }

    /// Generates code that stores the object on top of Java's stack in a register.
    void storeSlot(int register) {
        bytecode.astore(TEMPORARY);
        slot(register);
        bytecode.aload(TEMPORARY).aastore();
    }

    /// Generates code that stores the number on top of Java's stack in a register.
    void storeNumber(int register) {
        if (types.isCaptured(register)) {
            box();
            storeSlot(register);
        } else {
            bytecode.dstore(number(register));
        }
    }

    void storeBoxed(int register) {
        bytecode.dload(number(register));
        box();
        storeSlot(register);
    }

    /// Like [#storeBoxed(int)], for code that runs after a call, which may have replaced the stack's array.
    void storeBoxedAfterCall(int register) {
        bytecode.aload(COROUTINE)
                .getfield(CD_COROUTINE, "stack", CD_OBJECTS)
                .iload(BASE)
                .loadConstant(register)
                .iadd();
        bytecode.dload(number(register));
        box();
        bytecode.aastore();
    }

    /// Generates code that stores numbers in the coroutine's stack, for instance as arguments of a call.
    void spill(int pc, int from, int to) {
        for (int register = from; register < Math.min(to, prototype.stackSize); register++) {
            if (types.isNumber(pc, register)) {
                storeBoxed(register);
            }
        }
    }

    void spillLive(int pc) {
        for (int register = 0; register < prototype.stackSize; register++) {
            if (types.isNumber(pc, register) && types.isLive(pc, register)) {
                storeBoxed(register);
            }
        }
    }

    void load(int pc, int operand) {
        if (operand >= Op.CONSTANT) {
            loadConstant(operand - Op.CONSTANT);
        } else if (types.isNumber(pc, operand)) {
            bytecode.dload(number(operand));
            box();
        } else {
            loadSlot(operand);
        }
    }

    void loadConstant(int index) {
        bytecode.aload(CONSTANTS).loadConstant(index).aaload();
    }

    void loadNumber(int operand) {
        if (operand >= Op.CONSTANT) {
            bytecode.loadConstant((double) (Double) Objects.requireNonNull(prototype.constants[operand - Op.CONSTANT]));
        } else {
            bytecode.dload(number(operand));
        }
    }

    void loadString(int constant) {
        loadConstant(constant);
        bytecode.checkcast(CD_STRING);
    }

    boolean isString(int operand) {
        return operand >= Op.CONSTANT && prototype.constants[operand - Op.CONSTANT] instanceof LuaString;
    }

    void loadBoolean(boolean value) {
        bytecode.getstatic(ConstantDescs.CD_Boolean, value ? "TRUE" : "FALSE", ConstantDescs.CD_Boolean);
    }

    void move(int pc, int to, int from) {
        if (types.isNumber(pc, from)) {
            bytecode.dload(number(from));
            storeNumber(to);
        } else {
            loadSlot(from);
            storeSlot(to);
        }
    }

    void upvalue(int index) {
        bytecode.aload(CLOSURE)
                .getfield(CD_CLOSURE, "upvalues", CD_UPVALUE.arrayType())
                .loadConstant(index)
                .aaload();
    }

    void setPc(int pc) {
        bytecode.aload(FRAME).loadConstant(pc + 1).putfield(CD_FRAME, "pc", CD_int);
    }

    void setTop(int register) {
        bytecode.aload(COROUTINE).iload(BASE).loadConstant(register).iadd().putfield(CD_COROUTINE, "top", CD_int);
    }

    void restoreTop() {
        bytecode.aload(COROUTINE).aload(FRAME).getfield(CD_FRAME, "top", CD_int).putfield(CD_COROUTINE, "top", CD_int);
    }

    void index(int register) {
        bytecode.iload(BASE).loadConstant(register).iadd();
    }

    void invoke(ClassDesc owner, String name, ClassDesc result, ClassDesc... parameters) {
        bytecode.invokestatic(owner, name, MethodTypeDesc.of(result, parameters));
    }
}
