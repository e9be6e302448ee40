package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import java.util.function.Consumer;

/// What some commands need from their dispatcher: transactions, scripts, blocking, changes of whole databases.
public interface DispatchControl {
    /// Atomically runs the commands that the session has queued since MULTI. Replies with the array of their replies,
    /// or with nil if a watched key was changed.
    void runTransaction(Session session);

    /// Discards the session's queued commands and unwatches its keys.
    void discardTransaction(Session session);

    /// Watches a key of the call's database for the session. The key's slot is locked.
    void watch(Session session, Slice key);

    /// Unwatches all keys of the session.
    void unwatch(Session session);

    /// Blocks the call's session until one of its keys has elements. The call ends without a reply, which follows
    /// when a retry succeeds, at the timeout, or when the wait is ended. Clients that wait for one key are served
    /// in the order in which they came. Call it only if [Call#mayAwaitKeys()], with the locks of the keys held,
    /// after nothing was found in them.
    void blockOnKeys(Call call, AwaitedKeys awaitedKeys);

    /// Runs the body of a script atomically: all its changes are one record of the journal. The caller holds the slot
    /// locks of the declared keys, or all slot locks.
    ///
    /// @param call the call that runs the script; its keys are the script's declared keys
    /// @throws UndeclaredKeyException if the script needs more locks than it has; it may be run again with all
    ///     slots locked
    void runScript(Call call, ScriptCalls.Bounds bounds, Consumer<ScriptCalls> body);

    /// Whether `maxmemory` allows this much more data. The check uses the memory that was in use when the command
    /// began; the next command evicts any excess.
    default boolean fitsInMaxmemory(long bytes) {
        return true;
    }

    /// Whether the process has room for this much more data before the next eviction.
    default boolean fitsInProcessMemory(long moreBytes) {
        return true;
    }

    /// Shows a command to monitors before it runs, for a command that runs others.
    default void sendToMonitors(Call call) {}

    /// The most work that a command may do on its event loop, in the steps of [Call#expectWork(long)]. Never less
    /// than [Call#EVENT_LOOP_WORK_STEPS_MAX].
    default long eventLoopWorkStepsMax() {
        return Call.EVENT_LOOP_WORK_STEPS_MAX;
    }

    /// Called when the command in progress is slow and cannot restart on a worker thread. If possible, another
    /// thread serves the other clients of the event loop until the command ends.
    default void handOffEventLoop() {}

    /// Whether the event loop has been handed off for another command, so that this one cannot do the same.
    default boolean isEventLoopHandedOff() {
        return false;
    }

    /// Runs a task with a slot locked, for a command that names a slot instead of keys. Its transaction or script
    /// may hold the lock already.
    ///
    /// @throws CommandException if a slow command holds the lock
    default void runWithSlotLocked(Call call, int slot, Runnable task) {
        throw CommandException.error("Only clients can read a slot");
    }

    /// The time of the running transaction or script, in microseconds since 1970. Its first call reads the clock.
    default long frozenTimeUs(Clock clock) {
        return clock.nowUs();
    }

    /// Swaps all keys of two databases. Every slot is locked.
    void swapDatabases(int firstDatabase, int secondDatabase);

    /// Notes that the call has changed something other than keys, which must be journalled. Every slot is locked.
    void markNonKeyChange();

    /// Empties one database, or all of them for −1. Every slot is locked.
    void flush(int database);
}
