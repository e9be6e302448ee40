package io.redpoll.lua;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A compiled Lua program. Immutable, so that runs on any number of threads can share it.
public final class LuaCode {
    final FunctionProfile mainProfile;

    private LuaCode(Prototype mainPrototype) {
        this.mainProfile = new FunctionProfile(mainPrototype, HotFunctions::compileLater);
    }

    /// Compiles a text. Bytecode of the reference implementation is refused like any other invalid text.
    ///
    /// @param chunkName of the chunk, such as `@user_script`, which messages show as `user_script`
    public static LuaCode compile(LuaString source, String chunkName) throws LuaSyntaxError {
        return compile(source, chunkName, (_, _) -> {});
    }

    /// Compiles a text, and lets the caller limit the memory for that.
    public static LuaCode compile(LuaString source, String chunkName, CompilerMemoryCheck memoryCheck)
            throws LuaSyntaxError {
        return compile(source, LuaString.of(chunkName), 0, memoryCheck);
    }

    /// @param nestingLevel the nesting depth at which parsing starts; it counts towards the limit on syntax levels
    static LuaCode compile(LuaString source, LuaString chunkName, int nestingLevel, CompilerMemoryCheck memoryCheck)
            throws LuaSyntaxError {
        return new LuaCode(new Parser(source, chunkName, nestingLevel, memoryCheck).parseChunk());
    }

    /// Creates the main function of the program for a run.
    public LuaFunction createMainClosure(LuaRun run) {
        run.charge(LuaClosure.heapBytes(mainProfile.prototype));
        return new LuaClosure(mainProfile);
    }

    /// Loads the program and calls it, like [LuaCalls#call].
    public @Nullable Object[] execute(LuaRun run, @Nullable Object... arguments) {
        return LuaCalls.call(run, createMainClosure(run), arguments);
    }

    /// The heap to set aside for compiling a text. Unusual code needs more, and asks its [CompilerMemoryCheck].
    public static long heapBytesForCompiling(LuaString source) {
        return 512 + 32L * source.length();
    }

    /// The approximate size of the compiled code in bytes, without the content of its strings.
    public long heapBytes() {
        return heapBytes(mainProfile.prototype);
    }

    private static long heapBytes(Prototype function) {
        long bytes = function.heapBytes() + 40L * (function.constants.length + function.locals.length);
        for (var inner : function.nestedFunctions) {
            bytes += heapBytes(inner);
        }
        return bytes;
    }

    /// Sets the condition under which functions that run often are compiled to JVM classes, which take memory outside
    /// the heap. It applies to the whole process, and any thread checks it.
    public static void compileHotFunctionsWhile(BooleanSupplier hasFreeMemory) {
        HotFunctions.processHasFreeMemory = hasFreeMemory;
    }

    /// Sets whether all functions of the process are interpreted. The JVM compiles a class again whenever it takes a
    /// new branch, and needs more memory for that each time.
    public static void setCompiledFunctionsPaused(boolean isPaused) {
        CompiledFunction.isPaused = isPaused;
    }
}
