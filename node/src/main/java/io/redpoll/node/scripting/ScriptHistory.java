package io.redpoll.node.scripting;

import java.util.concurrent.TimeUnit;

/// The history of a script's or function's runs, which decides how it runs next. Safe for any thread.
///
/// The first run locks all slots, on a thread of its own. If it used only its declared keys, later runs lock only the
/// slots of these keys, so that scripts on different slots can run in parallel; if it did not, all later runs lock all
/// slots. If it was quick, later runs stay on the event loop.
final class ScriptHistory {
    /// A run that takes longer might delay other clients.
    static final long EVENT_LOOP_RUN_NS_MAX = TimeUnit.MILLISECONDS.toNanos(2);

    private enum Keys {
        UNKNOWN,
        DECLARED,
        UNDECLARED
    }

    private volatile Keys keyUsage = Keys.UNKNOWN;
    private volatile boolean isFastEnoughForEventLoop;

    /// Whether a run must lock all slots.
    boolean needsAllSlots() {
        return keyUsage != Keys.DECLARED;
    }

    /// Whether a run is short enough for an event loop.
    boolean isFastEnoughForEventLoop() {
        return isFastEnoughForEventLoop;
    }

    /// Called when a run used a key that it had not declared.
    void recordUndeclaredKey() {
        keyUsage = Keys.UNDECLARED;
    }

    /// Called when a run has ended.
    void recordRun(boolean usedOnlyDeclaredKeys, long elapsedNs) {
        if (!usedOnlyDeclaredKeys) {
            keyUsage = Keys.UNDECLARED;
        } else if (keyUsage == Keys.UNKNOWN) {
            keyUsage = Keys.DECLARED;
        }
        boolean wasQuick = elapsedNs <= EVENT_LOOP_RUN_NS_MAX;
        if (isFastEnoughForEventLoop != wasQuick) {
            isFastEnoughForEventLoop = wasQuick;
        }
    }

    /// Called when a run takes too long for an event loop.
    void recordSlowRun() {
        isFastEnoughForEventLoop = false;
    }
}
