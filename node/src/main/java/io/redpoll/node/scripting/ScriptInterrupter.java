package io.redpoll.node.scripting;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// Limits how long scripts run on event loops. A script that takes too long is interrupted once, so that it can restart
/// on a worker thread. A script that has already written cannot restart: it hands its event loop off, and is
/// registered as a slow command. The checks run on a thread that sleeps while no script runs.
final class ScriptInterrupter implements AutoCloseable {
    private static final long PERIOD_NS = ScriptHistory.QUICK_NS_MAX / 2;
    /// After this many periods without a script, the thread sleeps.
    private static final int IDLE_PERIODS = 100;

    private final RunningScripts running;
    private final Consumer<RunningScript> register;
    private final Thread thread =
            Thread.ofPlatform().name("script-watch").daemon().unstarted(this::watch);
    private volatile boolean isSleeping = true;
    private volatile boolean closed;

    /// @param register registers a script as a slow command, unless it is already registered
    ScriptInterrupter(RunningScripts running, Consumer<RunningScript> register) {
        this.running = running;
        this.register = register;
        thread.start();
    }

    /// Called when a script was added to those in progress.
    void onScriptStart() {
        if (isSleeping) {
            isSleeping = false;
            LockSupport.unpark(thread);
        }
    }

    private void watch() {
        int idlePeriods = 0;
        while (!closed) {
            if (isSleeping) {
                LockSupport.park(this);
                idlePeriods = 0;
                continue;
            }
            LockSupport.parkNanos(this, PERIOD_NS);
            idlePeriods = running.forEach(this::check) ? 0 : idlePeriods + 1;
            if (idlePeriods > IDLE_PERIODS) {
                isSleeping = true;
                // Checked again, because a script may have begun just before and seen that the thread was awake.
                isSleeping = running.isEmpty();
                idlePeriods = 0;
            }
        }
    }

    private void check(RunningScript script) {
        if (System.nanoTime() - script.startedNs <= ScriptHistory.QUICK_NS_MAX) {
            return;
        }
        if (script.isOnEventLoop && !script.wasInterrupted) {
            script.wasInterrupted = true;
            script.run.interrupt(script::leaveEventLoop);
        } else {
            register.accept(script);
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
    }
}
