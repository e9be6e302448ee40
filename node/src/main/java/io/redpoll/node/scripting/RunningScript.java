package io.redpoll.node.scripting;

import io.redpoll.lua.LuaRun;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.command.ScriptCalls;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.error.CommandException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A script or function in progress: the state that its host functions need, and the state that other threads can see.
final class RunningScript {
    /// How many arguments of the command are kept in [#commandArguments].
    private static final int RECORDED_ARGUMENTS_MAX = 128;

    private static final int RECORDED_ARGUMENT_BYTES_MAX = 4 * 1024;

    final LuaRun luaRun;
    final ScriptCalls redisCalls;

    /// The engine of the thread that runs the script.
    final ScriptEngine engine;

    /// The SHA1 of a script, or the name of a function.
    final String shaOrFunctionName;

    final boolean isFunction;

    /// The arguments of the command that runs the script, shortened if they are long. Empty while the script runs
    /// on an event loop, which it does only briefly.
    volatile List<String> commandArguments;

    /// When the script began, by `System.nanoTime()`.
    final long startedAtNs;

    /// Whether the script began on an event loop.
    final boolean isOnEventLoop;

    /// Whether the script may be moved from its event loop to a worker thread.
    private final boolean mayMoveToWorker;

    /// Whether the script was already asked to leave its event loop. Used only by the thread of
    /// `ScriptInterrupter`.
    boolean wasAskedToLeaveEventLoop;

    /// Whether the script holds the locks of all slots.
    final boolean holdsAllSlots;

    private final Call call;
    private boolean hasEnded;
    private boolean wasKilledForMemory;
    private @Nullable Runnable unregisterLongCommandTask;

    RunningScript(
            ScriptEngine engine,
            LuaRun luaRun,
            ScriptCalls redisCalls,
            String shaOrFunctionName,
            boolean isFunction,
            Call call,
            boolean holdsAllSlots) {
        this.engine = engine;
        this.luaRun = luaRun;
        this.redisCalls = redisCalls;
        this.shaOrFunctionName = shaOrFunctionName;
        this.isFunction = isFunction;
        this.startedAtNs = redisCalls.startedAtNs();
        var session = call.session();
        this.isOnEventLoop = !session.isOffloaded() && session.connection().sharesThread();
        this.mayMoveToWorker = call.mayMoveToWorker();
        this.holdsAllSlots = holdsAllSlots;
        this.call = call;
        this.commandArguments = isOnEventLoop ? List.of() : truncatedArguments(call);
    }

    Dialect dialect() {
        return call.dialect();
    }

    private static List<String> truncatedArguments(Call call) {
        return IntStream.range(0, Math.min(call.count(), RECORDED_ARGUMENTS_MAX))
                .mapToObj(i -> call.at(i).prefixAsText(RECORDED_ARGUMENT_BYTES_MAX))
                .toList();
    }

    static RunningScript of(LuaRun run) {
        if (run.hostAttachment() instanceof RunningScript running) {
            return running;
        }
        throw new IllegalStateException("no script runs here");
    }

    /// Registers this script as a slow command, unless it has ended or is already registered. Safe for any thread.
    ///
    /// @param register registers the script and returns a task that unregisters it
    synchronized void registerAsLongCommand(Function<RunningScript, Runnable> register) {
        if (!hasEnded && unregisterLongCommandTask == null) {
            unregisterLongCommandTask = register.apply(this);
        }
    }

    synchronized void end() {
        hasEnded = true;
        if (unregisterLongCommandTask != null) {
            unregisterLongCommandTask.run();
        }
    }

    /// Stops the script at its next instruction, unless it may have changed data.
    ///
    /// @return false if the script may have changed data, and therefore keeps running
    synchronized boolean tryKill() {
        if (hasEnded) {
            return true; // its calls may belong to the next script by now
        }
        if (!redisCalls.tryForbidWrites()) {
            return false;
        }
        luaRun.stop();
        return true;
    }

    /// Stops the script of a client, even if it has written. Those writes stay, as after any other error.
    synchronized void killForOutOfMemory() {
        if (!hasEnded && !call.isReplicatedOrReplayed()) {
            wasKilledForMemory = true;
            luaRun.stop();
        }
    }

    /// Aborts the script so that it restarts on a worker thread. If it cannot restart, another thread takes over
    /// the event loop. Called on the script's own thread, between two instructions.
    ///
    /// @throws OffloadException to abort the script
    void abortAndRestartOnWorker() {
        if (mayMoveToWorker && redisCalls.mayRestartScript()) {
            throw OffloadException.INSTANCE;
        }
        commandArguments = truncatedArguments(call);
        call.control().handOffEventLoop();
    }

    /// The reply of a script that was stopped.
    synchronized CommandException errorReplyAfterStop() {
        var killCommand = isFunction ? "FUNCTION KILL" : "SCRIPT KILL";
        return wasKilledForMemory
                ? CommandException.SCRIPT_AT_MEMORY_LIMIT
                : CommandException.error(
                        "Script killed by user with " + killCommand + "... script: " + shaOrFunctionName + ".");
    }
}
