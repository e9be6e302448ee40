package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// Counts how often a function runs, and holds its compiled code once it is hot. All closures of the function
/// share one profile, on any thread.
final class FunctionProfile {
    /// Arranges the compilation of a function that has become hot.
    @FunctionalInterface
    interface Listener {
        /// Called on the thread of a run.
        ///
        /// @param loopStartPc the first instruction of the loop that is running; 0 for a call
        /// @param loopEndPc the last instruction of that loop; 0 for a call
        void onHot(FunctionProfile profile, int loopStartPc, int loopEndPc);
    }

    /// Number of calls and loop iterations after which a function is hot.
    private static final int EXECUTIONS_UNTIL_HOT = 2_000;

    private static final FunctionProfile[] NO_NESTED_PROFILES = {};

    final Prototype prototype;
    /// The profiles of [Prototype#nestedFunctions].
    final FunctionProfile[] nestedProfiles;

    private final Listener hotListener;
    /// The number of calls and loop iterations so far. It is approximate, because threads count without
    /// synchronization.
    private int executionCount;
    /// The compiled function; null until it is hot.
    @Nullable
    CompiledFunction compiledFunction;
    /// Whether the function as a whole is too long to be compiled.
    boolean isTooLongToCompile;
    /// The compiled loops of a function that is too long, indexed by their first instruction.
    private @Nullable CompiledFunction @Nullable [] compiledLoopsByPc;

    /// Creates the profiles of a function and of all functions in it.
    FunctionProfile(Prototype prototype, Listener hotListener) {
        this.prototype = prototype;
        this.hotListener = hotListener;
        this.nestedProfiles = prototype.nestedFunctions.length == 0
                ? NO_NESTED_PROFILES
                : new FunctionProfile[prototype.nestedFunctions.length];
        for (int i = 0; i < nestedProfiles.length; i++) {
            nestedProfiles[i] = new FunctionProfile(prototype.nestedFunctions[i], hotListener);
        }
    }

    /// The compiled code that can be entered at the target of a backward jump, null if there is none.
    @Nullable
    CompiledFunction compiledCodeAt(int targetPc) {
        var compiledLoops = compiledLoopsByPc;
        return compiledFunction != null || compiledLoops == null ? compiledFunction : compiledLoops[targetPc];
    }

    void countCall(LuaRun run) {
        countIteration(run, 0, 0);
    }

    /// Counts an iteration of the loop between two instructions.
    void countIteration(LuaRun run, int loopStartPc, int loopEndPc) {
        if (!run.isRepeatable && ++executionCount == EXECUTIONS_UNTIL_HOT) {
            hotListener.onHot(this, loopStartPc, loopEndPc);
        }
    }

    /// Starts counting again, so that the function can become hot once more.
    void resetExecutionCount() {
        executionCount = 0;
    }

    void setCompiledLoop(int loopStartPc, CompiledFunction compiledLoop) {
        var compiledLoops = compiledLoopsByPc == null
                ? new CompiledFunction[prototype.instructions.length]
                : compiledLoopsByPc.clone();
        compiledLoops[loopStartPc] = compiledLoop;
        compiledLoopsByPc = compiledLoops;
    }
}
