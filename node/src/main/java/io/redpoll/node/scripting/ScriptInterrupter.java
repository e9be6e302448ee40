package io.redpoll.node.scripting;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// Limits how long scripts run on event loops. A script that takes too long is interrupted once, so that it can restart
/// on a worker thread. A script that has already written cannot restart: it hands its event loop off, and is
/// registered as a slow command. The checks run on a thread that sleeps while no script runs.
final class ScriptInterrupter implements AutoCloseable {
    private static final long CHECK_PERIOD_NS = ScriptHistory.EVENT_LOOP_RUN_NS_MAX / 2;
    /// After this many periods without a script, the thread sleeps.
    private static final int IDLE_PERIODS_BEFORE_SLEEP = 100;

    private final RunningScripts runningScripts;
    private final Consumer<RunningScript> registerAsLongCommand;
    private final Thread watchdogThread =
            Thread.ofPlatform().name("script-watch").daemon().unstarted(this::watchScripts);
    private volatile boolean isSleeping = true;
    private volatile boolean isClosed;

    /// @param registerAsLongCommand registers a script as a slow command, unless it is already registered
    ScriptInterrupter(RunningScripts runningScripts, Consumer<RunningScript> registerAsLongCommand) {
        this.runningScripts = runningScripts;
        this.registerAsLongCommand = registerAsLongCommand;
        watchdogThread.start();
    }

    /// Called when a script was added to those in progress.
    void onScriptStart() {
        if (isSleeping) {
            isSleeping = false;
            LockSupport.unpark(watchdogThread);
        }
    }

    private void watchScripts() {
        int idlePeriods = 0;
        while (!isClosed) {
            if (isSleeping) {
                LockSupport.park(this);
                idlePeriods = 0;
                continue;
            }
            LockSupport.parkNanos(this, CHECK_PERIOD_NS);
            idlePeriods = runningScripts.forEachAndReportAny(this::interruptIfSlow) ? 0 : idlePeriods + 1;
            if (idlePeriods > IDLE_PERIODS_BEFORE_SLEEP) {
                isSleeping = true;
                // Checked again, because a script may have begun just before and seen that the thread was awake.
                isSleeping = runningScripts.isEmpty();
                idlePeriods = 0;
            }
        }
    }

    private void interruptIfSlow(RunningScript script) {
        if (System.nanoTime() - script.startedAtNs <= ScriptHistory.EVENT_LOOP_RUN_NS_MAX) {
            return;
        }
        if (script.isOnEventLoop && !script.wasAskedToLeaveEventLoop) {
            script.wasAskedToLeaveEventLoop = true;
            script.luaRun.runAtNextCheckpoint(script::abortAndRestartOnWorker);
        } else {
            registerAsLongCommand.accept(script);
        }
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(watchdogThread);
    }
}
