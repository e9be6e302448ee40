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
    private static final int METHOD_BYTES_MAX = 8000;
    /// A lower bound for the average size of a translated instruction, in bytes of Java bytecode.
    private static final int INSTRUCTION_BYTES_MIN = 8;

    /// The JVM's metadata, profiles and machine code for each byte of a class file, approximately.
    private static final long MEMORY_PER_CLASS_BYTE = 32;

    private FunctionCompiler() {}

    /// Compiles a whole function.
    ///
    /// @return null if it is too long
    static @Nullable CompiledFunction compile(Prototype prototype) {
        return compile(prototype, new RegisterTypes(prototype), 0, prototype.code.length - 1);
    }

    /// Compiles the outermost loop around a backward jump, among the loops that are short enough to compile. The
    /// compiled loop can be entered at the target of each of its backward jumps.
    ///
    /// @return false if every such loop is too long
    static boolean compileLoop(FunctionProfile profile, int start, int end) {
        var prototype = profile.prototype;
        var types = new RegisterTypes(prototype);
        var loops = new ArrayList<int[]>();
        for (int pc = 0; pc < prototype.code.length; pc = types.nextPc(pc)) {
            int target =
                    types.isReachable(pc) ? ControlFlow.backwardJumpTarget(prototype.code, pc) : ControlFlow.NO_TARGET;
            if (target != ControlFlow.NO_TARGET && target <= start && pc >= end) {
                loops.add(new int[] {target, pc});
            }
        }
        loops.sort(Comparator.comparingInt(loop -> loop[0] - loop[1]));
        for (var loop : loops) {
            var compiled = compile(prototype, types, loop[0], loop[1]);
            if (compiled != null) {
                for (int pc = loop[0]; pc <= loop[1]; pc = types.nextPc(pc)) {
                    if (types.isReachable(pc) && ControlFlow.backwardJumpTarget(prototype.code, pc) >= loop[0]) {
                        profile.setCompiledLoop(ControlFlow.backwardJumpTarget(prototype.code, pc), compiled);
                    }
                }
                return true;
            }
        }
        return false;
    }

    private static @Nullable CompiledFunction compile(Prototype prototype, RegisterTypes types, int from, int to) {
        if (to - from > METHOD_BYTES_MAX / INSTRUCTION_BYTES_MIN) {
            return null;
        }
        int loops = 0;
        for (int pc = from; pc <= to; pc = types.nextPc(pc)) {
            loops += types.isReachable(pc) && ControlFlow.backwardJumpTarget(prototype.code, pc) >= from ? 1 : 0;
            int instruction = prototype.code[pc];
            if (Op.opcodeOf(instruction) == Op.FORPREP || Op.opcodeOf(instruction) == Op.FORLOOP) {
                int a = Op.a(instruction);
                if (types.isCaptured(a) || types.isCaptured(a + 1) || types.isCaptured(a + 2)) {
                    return null;
                }
            }
        }
        byte[] bytes = translate(prototype, types, from, to);
        if (bytes == null || longestMethodBytes(bytes) > METHOD_BYTES_MAX) {
            return null;
        }
        // The JVM may compile the whole method once more for each of its loops (on-stack replacement).
        long memoryBytes = MEMORY_PER_CLASS_BYTE * bytes.length * (1 + loops);
        try {
            var lookup = MethodHandles.lookup().defineHiddenClass(bytes, true);
            HotFunctions.chargeClassMemory(lookup.lookupClass(), memoryBytes);
            return (CompiledFunction)
                    lookup.lookupClass().getDeclaredConstructor().newInstance();
        } catch (ReflectiveOperationException impossible) {
            throw new LinkageError("compiled function", impossible);
        }
    }

    /// The bytes of a class; null if the method is clearly too long.
    private static byte @Nullable [] translate(Prototype prototype, RegisterTypes types, int from, int to) {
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
                                    limited -> new InstructionCompiler(prototype, types, from, to, limited)
                                            .emitMethodBody());
                        });
            });
        } catch (IllegalArgumentException tooLong) {
            return null;
        }
    }

    private static int longestMethodBytes(byte[] bytes) {
        return ClassFile.of().parse(bytes).methods().stream()
                .flatMap(method -> method.findAttribute(Attributes.code()).stream())
                .mapToInt(CodeAttribute::codeLength)
                .max()
                .orElse(0);
    }

    /// Ends the translation of a long method early: one call in Lua can take thousands of bytes. The count is a
    /// lower bound, because the size of a switch is not known yet.
    private static final class LengthLimit implements CodeTransform {
        private int bytes;

        @Override
        public void accept(CodeBuilder code, CodeElement element) {
            bytes += element instanceof Instruction instruction ? instruction.sizeInBytes() : 0;
            if (bytes > METHOD_BYTES_MAX) {
                throw new IllegalArgumentException("the method is too long");
            }
            code.with(element);
        }
    }
}
