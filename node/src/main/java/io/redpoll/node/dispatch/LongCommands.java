package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.error.CommandException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Tracks the slow commands, which run on their own threads. A command that needs one of their locks is held back, or
/// gets BUSY if a script takes too long. Safe for any thread.
public final class LongCommands {
    private final ServingState servingState;
    private final Pauses pauses;
    private final Set<Running> runningCommands = new HashSet<>();
    private final Set<Runnable> tasksAfterNextCommandEnds = new LinkedHashSet<>();
    private volatile boolean isAnyRunning;
    private volatile int overdueCount;
    private volatile boolean areAllSlotsHeld;
    private volatile Runnable overdueListener = () -> {};

    public LongCommands(ServingState servingState, Pauses pauses) {
        this.servingState = servingState;
        this.pauses = pauses;
    }

    /// A slow command that is running.
    public final class Running {
        private final boolean holdsAllSlots;
        private boolean isOverdue;

        private Running(boolean holdsAllSlots) {
            this.holdsAllSlots = holdsAllSlots;
        }

        /// Called when the command has taken so long that other clients get BUSY. Has no effect if the command has
        /// ended.
        public void markOverdue() {
            synchronized (LongCommands.this) {
                if (!runningCommands.contains(this)) {
                    return;
                }
                isOverdue = true;
                updateRestrictions();
                pauses.wakeAll();
            }
            overdueListener.run();
        }

        public void end() {
            List<Runnable> tasks;
            synchronized (LongCommands.this) {
                runningCommands.remove(this);
                updateRestrictions();
                tasks = List.copyOf(tasksAfterNextCommandEnds);
                tasksAfterNextCommandEnds.clear();
            }
            tasks.forEach(Runnable::run);
            pauses.wakeWaitersOfFreeSlots();
        }
    }

    /// Sets the task to run each time a command has taken too long.
    void setOverdueListener(Runnable task) {
        overdueListener = task;
    }

    /// Runs a task when the next slow command ends; at once if none is running. A task that is added twice runs once.
    void runAfterNextCommandEnds(Runnable task) {
        synchronized (this) {
            if (isAnyRunning) {
                tasksAfterNextCommandEnds.add(task);
                return;
            }
        }
        task.run();
    }

    /// Called when a slow command begins.
    ///
    /// @param holdsAllSlots whether it holds all slots, so that no other command on keys can run
    public synchronized Running registerRunningCommand(boolean holdsAllSlots) {
        var command = new Running(holdsAllSlots);
        runningCommands.add(command);
        updateRestrictions();
        return command;
    }

    private void updateRestrictions() {
        isAnyRunning = !runningCommands.isEmpty();
        if (isAnyRunning) {
            servingState.addRestrictions(ServingState.SLOW_COMMAND_RUNNING);
        } else {
            servingState.liftRestrictions(ServingState.SLOW_COMMAND_RUNNING);
        }
        areAllSlotsHeld = runningCommands.stream().anyMatch(command -> command.holdsAllSlots);
        overdueCount = (int)
                runningCommands.stream().filter(command -> command.isOverdue).count();
        if (runningCommands.stream().anyMatch(command -> command.isOverdue && command.holdsAllSlots)) {
            servingState.addRestrictions(ServingState.SCRIPT_BUSY);
        } else {
            servingState.liftRestrictions(ServingState.SCRIPT_BUSY);
        }
    }

    /// Whether a slow command may hold a lock.
    boolean isAnyRunning() {
        return isAnyRunning;
    }

    /// Whether a slow command has taken so long that other commands get BUSY instead of waiting for it.
    boolean isAnyOverdue() {
        return overdueCount > 0;
    }

    int overdueCount() {
        return overdueCount;
    }

    /// Wakes the clients that wait for locks which a slow command has released early, so that they try again.
    void wakeLockWaiters() {
        pauses.wakeWaitersOfFreeSlots();
    }

    /// See [Pauses#hasLockWaiters()].
    boolean hasClientsWaitingForLocks() {
        return pauses.hasLockWaiters();
    }

    /// See [Pauses#yieldToLockWaiters()].
    void yieldToLockWaiters() {
        pauses.yieldToLockWaiters();
    }

    /// Whether a slow command may hold all locks, so that no key can be evicted.
    boolean areAllSlotsHeld() {
        return areAllSlotsHeld;
    }

    /// The error for a command that needs a lock of a slow command.
    CommandException lockConflictError() {
        return isAnyOverdue() ? CommandException.BUSY_SCRIPT : Route.RETRY_LATER;
    }
}
