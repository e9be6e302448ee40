package io.redpoll.node.scripting;

import io.redpoll.lua.LuaCode;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaStopped;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.command.ScriptCalls;
import io.redpoll.node.command.ScriptFlags;
import io.redpoll.node.command.UndeclaredKeyException;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.Comparator;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Runs scripts and functions, and keeps track of those in progress. Safe for any thread.
public final class Scripts implements AutoCloseable {
    private final ThreadLocal<ScriptEngine> enginePerThread;
    private final LongCommands longRunningCommands;
    private final ScheduledExecutorService timer;
    private final LongSupplier busyReplyThresholdMs;
    private final RunningScripts runningScripts = new RunningScripts();
    private final ScriptInterrupter interrupter =
            new ScriptInterrupter(runningScripts, script -> script.registerAsLongCommand(this::registerAsLongCommand));

    /// @param busyReplyThresholdMs how long a script may run before other clients get BUSY
    /// @param dialect has the versions that scripts see
    public Scripts(
            LongCommands longRunningCommands,
            ScheduledExecutorService timer,
            LongSupplier busyReplyThresholdMs,
            Dialect dialect) {
        this.longRunningCommands = longRunningCommands;
        this.timer = timer;
        this.busyReplyThresholdMs = busyReplyThresholdMs;
        var globals = new ScriptGlobals(dialect);
        this.enginePerThread = ThreadLocal.withInitial(() -> new ScriptEngine(globals, runningScripts.newThreadSlot()));
    }

    /// The engine of the calling thread.
    ScriptEngine engine() {
        return enginePerThread.get();
    }

    /// The script or function that has run for the longest time; null if none runs.
    @Nullable
    RunningScript longestRunning() {
        return runningScripts.all().stream()
                .min(Comparator.comparingLong(script -> script.startedAtNs))
                .orElse(null);
    }

    /// Creates the run, and executes it.
    interface Body extends ScriptCalls.Variables {
        boolean isFunction();

        LuaRun createRun(ScriptEngine engine);

        @Nullable
        Object[] run(LuaRun run);

        /// Called after [#run], even if that failed, once its result or error has been converted to a reply.
        default void end(LuaRun run) {}

        @Override
        default boolean areUnchanged() {
            return true;
        }
    }

    /// Runs a script for a call, and replies with its result.
    ///
    /// @param name the SHA1 of a script, the name of a function
    /// @throws CommandException the script's error
    /// @throws OffloadException if it must run on another thread
    void run(Call call, String name, ScriptFlags flags, boolean isReadOnly, ScriptHistory history, Body body) {
        if (!call.session().isOffloaded()) {
            call.control().sendToMonitors(call);
        }
        // The arguments are copied for the script, and often again for the command that it calls.
        call.expectBytesCopied(2 * ScriptArguments.heapBytes(call));
        if ((!history.isFastEnoughForEventLoop() || call.control().isEventLoopHandedOff()) && call.mayMoveToWorker()) {
            throw OffloadException.INSTANCE;
        }
        if (isAtMemoryLimit() && !call.isReplicatedOrReplayed()) {
            throw CommandException.OUT_OF_MEMORY;
        }
        call.memory().reserveHeap(ScriptArguments.heapBytes(call));
        boolean locksAllSlots = history.needsAllSlots();
        while (true) {
            var restrictions = new ScriptCalls.Bounds(flags, isReadOnly, locksAllSlots, body);
            try {
                call.control()
                        .runScript(call, restrictions, calls -> run(call, name, calls, history, body, restrictions));
                return;
            } catch (UndeclaredKeyException undeclared) {
                history.recordUndeclaredKey();
                locksAllSlots = true;
            } catch (OffloadException tooLong) {
                history.recordSlowRun();
                throw tooLong;
            }
        }
    }

    private void run(
            Call call,
            String name,
            ScriptCalls redisCalls,
            ScriptHistory history,
            Body body,
            ScriptCalls.Bounds restrictions) {
        // A load would skip a refused script, and has no clients that take its heap.
        var replayQuota =
                call.isReplicatedOrReplayed() && !call.dataAccess().isLoading() ? new AcceptedCodeQuota() : null;
        if (replayQuota != null) {
            call.dataAccess().requireHeapForMasterCommand(ScriptArguments.heapBytes(call));
        }
        var engine = enginePerThread.get();
        var run = body.createRun(engine);
        boolean holdsAllSlots =
                restrictions.locksAllSlots() || call.session().isInMulti(); // as a transaction with a script
        var script = new RunningScript(engine, run, redisCalls, name, body.isFunction(), call, holdsAllSlots);
        run.setHostAttachment(script);
        if (replayQuota != null) {
            run.setQuota(replayQuota, ScriptQuota.UNACCOUNTED_BYTES_MAX);
        } else if (!call.isReplicatedOrReplayed()) {
            engine.memoryQuota.applyTo(run);
        }
        engine.runningScriptSlot.begin(script);
        if (call.session().isOffloaded()) {
            script.registerAsLongCommand(this::registerAsLongCommand);
        } else {
            interrupter.onScriptStart();
        }
        boolean ranToEnd = false;
        try {
            var results = body.run(run);
            var result = results.length == 0 ? null : results[0];
            var errorReply = ScriptEngine.errorReply(result);
            ranToEnd = true;
            if (errorReply != null) {
                throw errorReply;
            }
            new LuaReplyWriter(run, call.reply(), redisCalls.commandReply().protocol()).write(result);
        } catch (LuaError error) {
            ranToEnd = true;
            var shownName = call.dialect().has(Behavior.SCRIPT_ERROR_OMITS_NAME) ? null : name;
            var text = ScriptEngine.formatUncaughtError(error, shownName);
            throw CommandException.fromScriptError(text, ScriptEngine.isErrorAlreadyCounted(error.value()));
        } catch (LuaStopped stopped) {
            throw script.errorReplyAfterStop();
        } finally {
            body.end(run);
            engine.runningScriptSlot.end();
            engine.endRun();
            script.end();
            if (ranToEnd) {
                history.recordRun(redisCalls.usedOnlyDeclaredKeys(), redisCalls.elapsedNs());
            }
            if (replayQuota != null) {
                replayQuota.releaseAll();
                if (replayQuota.hasRefusedAllocation()) { // the script may have caught that error
                    call.dataAccess().refuseIfApplyingMasterData();
                }
            }
        }
    }

    /// Registers the script as a slow command: other commands do not wait for its keys, and get BUSY after
    /// `busy-reply-threshold`.
    ///
    /// @return a task that must run when the script has ended
    private Runnable registerAsLongCommand(RunningScript script) {
        var registration = longRunningCommands.registerRunningCommand(script.holdsAllSlots);
        var busyTimer =
                timer.schedule(registration::markOverdue, busyReplyThresholdMs.getAsLong(), TimeUnit.MILLISECONDS);
        return () -> {
            busyTimer.cancel(false);
            registration.end();
        };
    }

    /// Stops the running scripts, or the running functions, that can be stopped.
    ///
    /// @throws CommandException if none is running, or none can be stopped
    void kill(boolean killsFunctions) {
        boolean isAnyRunning = false;
        boolean wasAnyKilled = false;
        for (var script : runningScripts.all()) {
            if (script.isFunction == killsFunctions) {
                isAnyRunning = true;
                wasAnyKilled |= script.tryKill();
            }
        }
        if (!isAnyRunning) {
            throw runningScripts.isEmpty()
                    ? CommandException.NO_SCRIPT_RUNNING
                    : killsFunctions ? CommandException.BUSY_SCRIPT : CommandException.BUSY_FUNCTION;
        }
        if (!wasAnyKilled) {
            throw CommandException.SCRIPT_UNKILLABLE;
        }
    }

    @Override
    public void close() {
        runningScripts.forEachAndReportAny(script -> script.luaRun.stop());
        interrupter.close();
    }

    /// Lets scripts run without compiled code while the process is above its ceiling. At the memory limit, stops
    /// those that have run for a second. Called periodically.
    public void enforceMemoryCeiling() {
        LuaCode.setCompiledFunctionsPaused(!MemoryCeiling.PROCESS.hasRoom(0));
        if (isAtMemoryLimit()) {
            for (var script : runningScripts.all()) {
                if (System.nanoTime() - script.startedAtNs > TimeUnit.SECONDS.toNanos(1)) {
                    script.killForOutOfMemory();
                }
            }
        }
    }

    /// Whether scripts must make way, because no data is swapped out of the slots that they lock.
    private static boolean isAtMemoryLimit() {
        return MemoryCeiling.isNearLimitWith(0) && !MemoryCeiling.PROCESS.hasRoom(0);
    }
}
