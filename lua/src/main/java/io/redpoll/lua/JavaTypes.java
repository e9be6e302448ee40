package io.redpoll.lua;

import static java.lang.constant.ConstantDescs.CD_Object;

import java.lang.constant.ClassDesc;

/// The Java types that appear in the bytecode of compiled functions.
final class JavaTypes {
    static final ClassDesc CD_RUN = LuaRun.class.describeConstable().orElseThrow();
    static final ClassDesc CD_COROUTINE = Coroutine.class.describeConstable().orElseThrow();
    static final ClassDesc CD_FRAME = CallFrame.class.describeConstable().orElseThrow();
    static final ClassDesc CD_CLOSURE = LuaClosure.class.describeConstable().orElseThrow();
    static final ClassDesc CD_PROTOTYPE = Prototype.class.describeConstable().orElseThrow();
    static final ClassDesc CD_UPVALUE = Upvalue.class.describeConstable().orElseThrow();
    static final ClassDesc CD_STRING = LuaString.class.describeConstable().orElseThrow();
    static final ClassDesc CD_TABLE = LuaTable.class.describeConstable().orElseThrow();
    static final ClassDesc CD_OBJECTS = CD_Object.arrayType();
    static final ClassDesc CD_INTERPRETER =
            Interpreter.class.describeConstable().orElseThrow();
    static final ClassDesc CD_OPERATIONS = Operations.class.describeConstable().orElseThrow();
    static final ClassDesc CD_RUNTIME =
            CompiledCodeRuntime.class.describeConstable().orElseThrow();
    static final ClassDesc CD_ARITHMETIC = Arithmetic.class.describeConstable().orElseThrow();
    static final ClassDesc CD_COMPILED_FUNCTION =
            CompiledFunction.class.describeConstable().orElseThrow();

    private JavaTypes() {}
}
