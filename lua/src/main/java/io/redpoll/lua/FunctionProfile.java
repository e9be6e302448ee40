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
        /// @param start the first instruction of the loop that is running; 0 for a call
        /// @param end the last instruction of that loop; 0 for a call
        void onHot(FunctionProfile profile, int start, int end);
    }

    /// Number of calls and loop iterations after which a function is hot.
    private static final int HOT_COUNT = 2_000;

    private static final FunctionProfile[] NO_FUNCTIONS = {};

    final Prototype prototype;
    /// The profiles of [Prototype#functions].
    final FunctionProfile[] functions;

    private final Listener listener;
    /// The number of calls and loop iterations so far. It is approximate, because threads count without
    /// synchronization.
    private int count;
    /// The compiled function; null until it is hot.
    @Nullable
    CompiledFunction compiled;
    /// Whether the function as a whole is too long to be compiled.
    boolean isTooLong;
    /// The compiled loops of a function that is too long, indexed by their first instruction.
    private @Nullable CompiledFunction @Nullable [] loops;

    /// Creates the profiles of a function and of all functions in it.
    FunctionProfile(Prototype prototype, Listener listener) {
        this.prototype = prototype;
        this.listener = listener;
        this.functions =
                prototype.functions.length == 0 ? NO_FUNCTIONS : new FunctionProfile[prototype.functions.length];
        for (int i = 0; i < functions.length; i++) {
            functions[i] = new FunctionProfile(prototype.functions[i], listener);
        }
    }

    /// The compiled code that can be entered at the target of a backward jump, null if there is none.
    @Nullable
    CompiledFunction compiledAt(int target) {
        var compiledLoops = loops;
        return compiled != null || compiledLoops == null ? compiled : compiledLoops[target];
    }

    void countCall(LuaRun run) {
        countIteration(run, 0, 0);
    }

    /// Counts an iteration of the loop between two instructions.
    void countIteration(LuaRun run, int start, int end) {
        if (!run.isRepeatable && ++count == HOT_COUNT) {
            listener.onHot(this, start, end);
        }
    }

    /// Starts counting again, so that the function can become hot once more.
    void resetCount() {
        count = 0;
    }

    void setLoop(int start, CompiledFunction loop) {
        var compiledLoops = loops == null ? new CompiledFunction[prototype.code.length] : loops.clone();
        compiledLoops[start] = loop;
        loops = compiledLoops;
    }
}
