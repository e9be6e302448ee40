package io.redpoll.lua;

import static io.redpoll.lua.JavaTypes.CD_CLOSURE;
import static io.redpoll.lua.JavaTypes.CD_COMPILED_FUNCTION;
import static io.redpoll.lua.JavaTypes.CD_COROUTINE;
import static io.redpoll.lua.JavaTypes.CD_FRAME;
import static io.redpoll.lua.JavaTypes.CD_RUN;
import static java.lang.constant.ConstantDescs.CD_int;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Instruction;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// Compiles frequently used Lua functions, or the loops of those that are too long, to hidden Java classes.
final class FunctionCompiler {
    /// The JVM does not compile longer methods to machine code.
    private static final int JVM_METHOD_BYTES_MAX = 8000;
    /// A lower bound for the average size of a translated instruction, in bytes of Java bytecode.
    private static final int JVM_BYTES_PER_INSTRUCTION_MIN = 8;

    /// The JVM's metadata, profiles and machine code for each byte of a class file, approximately.
    private static final long MEMORY_PER_CLASS_BYTE = 32;

    private FunctionCompiler() {}

    /// Compiles a whole function.
    ///
    /// @return null if it is too long
    static @Nullable CompiledFunction compile(Prototype prototype) {
        return compile(prototype, new RegisterTypes(prototype), 0, prototype.instructions.length - 1);
    }

    /// Compiles the outermost loop around a backward jump, among the loops that are short enough to compile. The
    /// compiled loop can be entered at the target of each of its backward jumps.
    ///
    /// @return false if every such loop is too long
    static boolean compileLoop(FunctionProfile profile, int loopStartPc, int loopEndPc) {
        var prototype = profile.prototype;
        var registerTypes = new RegisterTypes(prototype);
        var enclosingLoopRanges = new ArrayList<int[]>();
        for (int pc = 0; pc < prototype.instructions.length; pc = registerTypes.nextPc(pc)) {
            int targetPc = registerTypes.isReachable(pc)
                    ? ControlFlow.backwardJumpTarget(prototype.instructions, pc)
                    : ControlFlow.NO_TARGET;
            if (targetPc != ControlFlow.NO_TARGET && targetPc <= loopStartPc && pc >= loopEndPc) {
                enclosingLoopRanges.add(new int[] {targetPc, pc});
            }
        }
        enclosingLoopRanges.sort(Comparator.comparingInt(loop -> loop[0] - loop[1]));
        for (var loop : enclosingLoopRanges) {
            var compiled = compile(prototype, registerTypes, loop[0], loop[1]);
            if (compiled != null) {
                for (int pc = loop[0]; pc <= loop[1]; pc = registerTypes.nextPc(pc)) {
                    if (registerTypes.isReachable(pc)
                            && ControlFlow.backwardJumpTarget(prototype.instructions, pc) >= loop[0]) {
                        profile.setCompiledLoop(ControlFlow.backwardJumpTarget(prototype.instructions, pc), compiled);
                    }
                }
                return true;
            }
        }
        return false;
    }

    private static @Nullable CompiledFunction compile(
            Prototype prototype, RegisterTypes registerTypes, int firstPc, int lastPc) {
        if (lastPc - firstPc > JVM_METHOD_BYTES_MAX / JVM_BYTES_PER_INSTRUCTION_MIN) {
            return null;
        }
        int loopCount = 0;
        for (int pc = firstPc; pc <= lastPc; pc = registerTypes.nextPc(pc)) {
            loopCount += registerTypes.isReachable(pc)
                            && ControlFlow.backwardJumpTarget(prototype.instructions, pc) >= firstPc
                    ? 1
                    : 0;
            int instruction = prototype.instructions[pc];
            if (Op.opcodeOf(instruction) == Op.FORPREP || Op.opcodeOf(instruction) == Op.FORLOOP) {
                int loopRegister = Op.operandA(instruction);
                if (registerTypes.isCaptured(loopRegister)
                        || registerTypes.isCaptured(loopRegister + 1)
                        || registerTypes.isCaptured(loopRegister + 2)) {
                    return null;
                }
            }
        }
        byte[] classFile = generateClassFile(prototype, registerTypes, firstPc, lastPc);
        if (classFile == null || longestMethodBytes(classFile) > JVM_METHOD_BYTES_MAX) {
            return null;
        }
        // The JVM may compile the whole method once more for each of its loops (on-stack replacement).
        long memoryBytes = MEMORY_PER_CLASS_BYTE * classFile.length * (1 + loopCount);
        try {
            var lookup = MethodHandles.lookup().defineHiddenClass(classFile, true);
            HotFunctions.chargeClassMemory(lookup.lookupClass(), memoryBytes);
            return (CompiledFunction)
                    lookup.lookupClass().getDeclaredConstructor().newInstance();
        } catch (ReflectiveOperationException impossible) {
            throw new LinkageError("compiled function", impossible);
        }
    }

    /// The bytes of a class; null if the method is clearly too long.
    private static byte @Nullable [] generateClassFile(
            Prototype prototype, RegisterTypes registerTypes, int firstPc, int lastPc) {
        try {
            return ClassFile.of().build(ClassDesc.of("io.redpoll.lua.Compiled"), builder -> {
                builder.withSuperclass(CD_COMPILED_FUNCTION);
                builder.withFlags(AccessFlag.FINAL, AccessFlag.SUPER);
                builder.withMethodBody(
                        ConstantDescs.INIT_NAME,
                        ConstantDescs.MTD_void,
                        0,
                        code -> code.aload(0)
                                .invokespecial(CD_COMPILED_FUNCTION, ConstantDescs.INIT_NAME, ConstantDescs.MTD_void)
                                .return_());
                builder.withMethodBody(
                        "run", MethodTypeDesc.of(CD_int, CD_RUN, CD_COROUTINE, CD_FRAME, CD_CLOSURE), 0, code -> {
                            code.transforming(
                                    new LengthLimit(),
                                    limited -> new InstructionCompiler(
                                                    prototype, registerTypes, firstPc, lastPc, limited)
                                            .emitMethodBody());
                        });
            });
        } catch (IllegalArgumentException tooLong) {
            return null;
        }
    }

    private static int longestMethodBytes(byte[] classFile) {
        return ClassFile.of().parse(classFile).methods().stream()
                .flatMap(method -> method.findAttribute(Attributes.code()).stream())
                .mapToInt(CodeAttribute::codeLength)
                .max()
                .orElse(0);
    }

    /// Ends the translation of a long method early: one call in Lua can take thousands of bytes. The count is a
    /// lower bound, because the size of a switch is not known yet.
    private static final class LengthLimit implements CodeTransform {
        private int methodBytes;

        @Override
        public void accept(CodeBuilder code, CodeElement element) {
            methodBytes += element instanceof Instruction instruction ? instruction.sizeInBytes() : 0;
            if (methodBytes > JVM_METHOD_BYTES_MAX) {
                throw new IllegalArgumentException("the method is too long");
            }
            code.with(element);
        }
    }
}
