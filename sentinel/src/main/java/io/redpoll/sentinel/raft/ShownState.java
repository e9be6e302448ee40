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

    private volatile ControlState visibleState = ControlState.empty();

    @GuardedBy("this")
    private ControlState appliedState = ControlState.empty();

    @GuardedBy("this")
    private boolean isFrozen;

    ControlState state() {
        return visibleState;
    }

    void addListener(StateListener listener) {
        listeners.add(listener);
    }

    /// Returns the listener for a log that is applied from its beginning.
    synchronized StateListener listenerForNewLog() {
        appliedState = ControlState.empty();
        return new StateListener() {
            @Override
            public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
                updateAndNotify(after, listener -> listener.onApplied(before, after, entry));
            }

            @Override
            public void onReplayed(ControlState before, ControlState after, ControlEntry entry) {
                updateAndNotify(after, listener -> listener.onReplayed(before, after, entry));
            }
        };
    }

    private synchronized void updateAndNotify(ControlState state, Consumer<StateListener> notification) {
        appliedState = state;
        if (!isFrozen) {
            visibleState = state;
            for (var listener : listeners) {
                try {
                    notification.accept(listener);
                } catch (RuntimeException failure) { // Ratis would stop this member
                    LOG.log(Level.WARNING, "A part of this sentinel has missed a change of the state", failure);
                }
            }
        }
    }

    synchronized void freezeVisibleState() {
        isFrozen = true;
    }

    /// Shows the state of the log again. To listeners, that looks like a snapshot from another sentinel.
    synchronized void unfreezeAndNotify() {
        if (isFrozen) {
            isFrozen = false;
            var before = visibleState;
            var after = appliedState;
            updateAndNotify(after, listener -> listener.onApplied(before, after, ControlEntry.getDefaultInstance()));
        }
    }
}
