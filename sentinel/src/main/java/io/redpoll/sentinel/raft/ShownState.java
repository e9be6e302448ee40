package io.redpoll.sentinel.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.sentinel.state.ControlState;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The state that the rest of a sentinel sees. It is that of the log, except while the sentinel moves to another group:
/// then clients keep getting the former state, until the new log has been applied. Safe for use by any thread.
final class ShownState {
    private static final Logger LOG = Logger.getLogger(ShownState.class.getName());

    private final List<StateListener> listeners = new CopyOnWriteArrayList<>();

    private volatile ControlState shown = ControlState.empty();

    @GuardedBy("this")
    private ControlState appliedState = ControlState.empty();

    @GuardedBy("this")
    private boolean isHeld;

    ControlState state() {
        return shown;
    }

    void listen(StateListener listener) {
        listeners.add(listener);
    }

    /// Returns the listener for a log that is applied from its beginning.
    synchronized StateListener ofNewLog() {
        appliedState = ControlState.empty();
        return new StateListener() {
            @Override
            public void applied(ControlState before, ControlState after, ControlEntry entry) {
                show(after, listener -> listener.applied(before, after, entry));
            }

            @Override
            public void replayed(ControlState before, ControlState after, ControlEntry entry) {
                show(after, listener -> listener.replayed(before, after, entry));
            }
        };
    }

    private synchronized void show(ControlState state, Consumer<StateListener> notification) {
        appliedState = state;
        if (!isHeld) {
            shown = state;
            for (var listener : listeners) {
                try {
                    notification.accept(listener);
                } catch (RuntimeException failure) { // Ratis would stop this member
                    LOG.log(Level.WARNING, "A part of this sentinel has missed a change of the state", failure);
                }
            }
        }
    }

    synchronized void hold() {
        isHeld = true;
    }

    /// Shows the state of the log again. To listeners, that looks like a snapshot from another sentinel.
    synchronized void release() {
        if (isHeld) {
            isHeld = false;
            var before = shown;
            var after = appliedState;
            show(after, listener -> listener.applied(before, after, ControlEntry.getDefaultInstance()));
        }
    }
}
