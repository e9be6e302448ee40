package io.redpoll.lua;

import java.lang.ref.Cleaner;
import java.lang.ref.WeakReference;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// Compiles frequently used functions on a separate thread, one after the other.
final class HotFunctions {
    private static final int QUEUED_FUNCTIONS_MAX = 256;
    private static final long THREAD_KEEP_ALIVE_SECONDS = 10;
    /// The most instructions in a function that can be compiled.
    private static final int COMPILED_INSTRUCTIONS_MAX = 4_000;

    /// The limit for the memory of all compiled classes. It is outside the heap, but the size of the heap follows
    /// the memory of the process.
    static final long COMPILED_CLASS_BYTES_MAX =
            Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);

    private static final AtomicLong COMPILED_CLASS_BYTES = new AtomicLong();
    private static final Cleaner CLASS_UNLOAD_CLEANER = Cleaner.create();

    /// See [LuaCode#compileHotFunctionsWhile].
    static volatile BooleanSupplier processHasFreeMemory = () -> true;

    private static final ThreadPoolExecutor COMPILER_EXECUTOR = new ThreadPoolExecutor(
            1,
            1,
            THREAD_KEEP_ALIVE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(QUEUED_FUNCTIONS_MAX),
            HotFunctions::newCompilerThread);

    static {
        COMPILER_EXECUTOR.allowCoreThreadTimeOut(true);
    }

    private HotFunctions() {}

    private static Thread newCompilerThread(Runnable work) {
        return Thread.ofPlatform().daemon().name("lua-compiler").unstarted(work);
    }

    /// Compiles a function, or the loop between two of its instructions, on another thread. If the queue is full
    /// or there is no memory, the function's call counter is reset, so that compilation is requested again later.
    static void compileLater(FunctionProfile profile, int loopStartPc, int loopEndPc) {
        if (!hasMemoryToCompile()) {
            profile.resetExecutionCount();
            return;
        }
        var weakProfile = new WeakReference<>(profile); // nobody is charged for a function that only the queue keeps
        try {
            COMPILER_EXECUTOR.execute(() -> {
                var liveProfile = weakProfile.get();
                if (liveProfile != null) {
                    compile(liveProfile, loopStartPc, loopEndPc);
                }
            });
        } catch (RejectedExecutionException _) {
            profile.resetExecutionCount();
        }
    }

    /// Compiles a function or, if it is too long, the loop between two instructions, if there is one.
    static void compile(FunctionProfile profile, int loopStartPc, int loopEndPc) {
        if (profile.prototype.instructions.length > COMPILED_INSTRUCTIONS_MAX) {
            return;
        }
        if (!hasMemoryToCompile()) {
            profile.resetExecutionCount();
            return;
        }
        if (!profile.isTooLongToCompile) {
            profile.compiledFunction = FunctionCompiler.compile(profile.prototype);
            profile.isTooLongToCompile = profile.compiledFunction == null;
        }
        if (profile.isTooLongToCompile
                && (loopEndPc == 0 || FunctionCompiler.compileLoop(profile, loopStartPc, loopEndPc))) {
            profile.resetExecutionCount();
        }
    }

    /// Whether another function may be compiled.
    private static boolean hasMemoryToCompile() {
        return COMPILED_CLASS_BYTES.get() < COMPILED_CLASS_BYTES_MAX && processHasFreeMemory.getAsBoolean();
    }

    /// Counts the memory of a class until the JVM unloads it, or until the result is cleaned.
    static Cleaner.Cleanable chargeClassMemory(Class<?> compiledClass, long bytes) {
        COMPILED_CLASS_BYTES.addAndGet(bytes);
        return CLASS_UNLOAD_CLEANER.register(compiledClass, () -> COMPILED_CLASS_BYTES.addAndGet(-bytes));
    }
}
