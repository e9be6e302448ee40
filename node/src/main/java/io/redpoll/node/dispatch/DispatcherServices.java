package io.redpoll.node.dispatch;

import io.redpoll.node.changes.ChangeNotifier;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.DispatchControl;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.command.ScriptCalls;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Serves commands that need more from their [Dispatcher] than keys: transactions, scripts, waiting for keys, changes
/// of whole databases. Each event loop has one instance.
final class DispatcherServices implements DispatchControl {
    private final Dispatcher dispatcher;
    private final AtomicLong flushAndSwapCount;
    private final ServingState servingState;
    private final Keyspace keyspace;
    private final ChangeNotifier notifier;
    private final KeyWaits keyWaits;
    private final Counters nodeCounters;
    private final CommandTimer commandTimer;
    private final Access access;
    private final CommandJournaller journaller;
    private final HeldSlots heldSlots;
    private final Router router;
    private final LoopHandoff loopHandoff;
    private final Execution execution;
    private final SessionWatches sessionWatches;
    private final TransactionDispatcher transactionDispatcher;
    private final ScriptDispatcher scriptDispatcher;
    private final KeyPositions keyPositions = new KeyPositions();

    DispatcherServices(
            Dispatcher dispatcher,
            ServingState servingState,
            Keyspace keyspace,
            KeyWaits keyWaits,
            Counters nodeCounters,
            AtomicLong flushAndSwapCount,
            CommandTimer commandTimer,
            Access access,
            CommandJournaller journaller,
            HeldSlots heldSlots,
            Router router,
            LoopHandoff loopHandoff,
            Execution execution,
            SessionWatches sessionWatches,
            TransactionDispatcher transactionDispatcher,
            ScriptDispatcher scriptDispatcher) {
        this.dispatcher = dispatcher;
        this.flushAndSwapCount = flushAndSwapCount;
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.notifier = execution.notifier();
        this.keyWaits = keyWaits;
        this.nodeCounters = nodeCounters;
        this.commandTimer = commandTimer;
        this.access = access;
        this.journaller = journaller;
        this.heldSlots = heldSlots;
        this.router = router;
        this.loopHandoff = loopHandoff;
        this.execution = execution;
        this.sessionWatches = sessionWatches;
        this.transactionDispatcher = transactionDispatcher;
        this.scriptDispatcher = scriptDispatcher;
    }

    @Override
    public void runTransaction(Session session) {
        var transaction = session.transaction();
        if (transaction != null && transaction.isInMulti() && !transaction.hasQueueingError()) {
            evictForTransaction(session, transaction.isDeniedOnOom());
            if (transaction.hasWrites()) {
                dispatcher.deferWhileMemoryIsReserved(session);
            }
        }
        transactionDispatcher.runTransaction(session);
    }

    /// Frees memory for a transaction. As in Redis, the whole EXEC is refused if its commands need memory and there is
    /// none.
    private void evictForTransaction(Session session, boolean mayUseMoreMemory) {
        try {
            dispatcher.evictIfNeeded(mayUseMoreMemory, session);
        } catch (CommandException e) {
            if (Route.isRetrySignal(e)) {
                throw e;
            }
            discardTransaction(session);
            throw CommandException.execAborted(e);
        }
    }

    @Override
    public boolean fitsInMaxmemory(long bytes) {
        return dispatcher.hasMemoryForWrites() && access.fitsMaxmemory(bytes) && fitsInProcessMemory(bytes);
    }

    @Override
    public boolean fitsInProcessMemory(long moreBytes) {
        return !keyspace.wouldExceedCeiling(keyspace.commandMemoryCeilingBytes(), moreBytes);
    }

    @Override
    public void discardTransaction(Session session) {
        sessionWatches.discardTransaction(session);
    }

    @Override
    public void watch(Session session, Slice key) {
        sessionWatches.watch(session, key);
    }

    @Override
    public void unwatch(Session session) {
        sessionWatches.unwatch(session);
    }

    @Override
    public void runScript(Call call, ScriptCalls.Bounds bounds, Consumer<ScriptCalls> scriptBody) {
        var session = call.session();
        boolean isInTransaction = transactionDispatcher.isExecRunning();
        if (bounds.locksAllSlots() && !heldSlots.holdsAll()) {
            router.widenLocksToAllSlots(call);
            dispatcher.refreshTimeAfterLocking();
        }
        int delayingRestrictions = bounds.isReadOnly()
                ? ServingState.MASTER_CHANGING
                : ServingState.ANY_WRITE_PAUSE | ServingState.MASTER_CHANGING;
        if ((servingState.restrictions() & delayingRestrictions) != 0 && !isInTransaction) {
            heldSlots.release();
            throw Route.RETRY_LATER;
        }
        var refusalError = Admission.checkScript(bounds, servingState, dispatcher.hasMemoryForWrites());
        if (refusalError != null) {
            throw refusalError;
        }
        if (heldSlots.holdsAll() && !isInTransaction) {
            router.requireNoFrozenSlots();
        }
        access.setHoldsAllLocks(heldSlots.holdsAll());
        if (!isInTransaction) {
            dispatcher.beginTransactionOrScript();
        }
        long outerStartNs = commandTimer.beginNestedCommands();
        try {
            scriptDispatcher.beginScript(call, bounds, dispatcher.hasMemoryForWrites());
            scriptBody.accept(scriptDispatcher);
        } finally {
            scriptDispatcher.endScript();
            commandTimer.endNestedCommands(outerStartNs, null);
            access.setHoldsAllLocks(isInTransaction && heldSlots.holdsAll());
            // The script's changes are already in the journal; the call itself changed nothing.
            access.beginCommand(session.db(), dispatcher.nowMs());
            if (!isInTransaction) {
                long journalPosition = journaller.endTransaction();
                if (journalPosition > 0) {
                    session.replyDependencies().noteLastWritePosition(journalPosition);
                }
            }
        }
    }

    @Override
    public void handOffEventLoop() {
        loopHandoff.handOffIfPossible();
        if (!loopHandoff.isHandedOff() && dispatcher.blockedClientWaker().canMoveToWorker()) {
            throw OffloadException.INSTANCE;
        }
    }

    @Override
    public long eventLoopWorkStepsMax() {
        return dispatcher.blockedClientWaker().eventLoopWorkMax();
    }

    @Override
    public boolean isEventLoopHandedOff() {
        return loopHandoff.isStandby();
    }

    @Override
    public void runWithSlotLocked(Call call, int slot, Runnable task) {
        if (!transactionDispatcher.isExecRunning() && !call.session().isScriptSession()) {
            heldSlots.lockOnly(slot);
        }
        if (heldSlots.holds(slot)) {
            task.run();
            return;
        }
        if (!keyspace.locks().tryLockOutOfOrder(slot, ScriptDispatcher.UNDECLARED_LOCK_TIMEOUT_NS)) {
            throw CommandException.BUSY_SCRIPT;
        }
        try {
            task.run();
        } finally {
            keyspace.locks().unlock(slot);
        }
    }

    @Override
    public void sendToMonitors(Call call) {
        commandTimer.sendToMonitors(call);
    }

    @Override
    public void blockOnKeys(Call call, AwaitedKeys awaitedKeys) {
        var origin = dispatcher.commandOrigin();
        var loop = origin == null ? dispatcher : origin.clientLoop();
        var wait = new KeyWait(
                keyWaits, loop, nodeCounters, call, awaitedKeys, slotsOfKeysNotWaitedFor(call, awaitedKeys));
        if (origin == null) {
            wait.beginWaiting(call);
        } else {
            wait.beginWaitingOnWorker(call, origin);
        }
        if (servingState.isClusterEnabled()) {
            // The cluster map may have changed since the route was checked, and other clients may have been redirected
            // before this one began to wait.
            wait.redirectIfSlotMoved(servingState);
        }
    }

    /// Slots of keys that the call needs but does not wait for.
    private int[] slotsOfKeysNotWaitedFor(Call call, AwaitedKeys awaitedKeys) {
        call.command().findKeys(call, keyPositions);
        return IntStream.range(0, keyPositions.count())
                .map(keyPositions::positionOf)
                .filter(at -> at < awaitedKeys.firstKeyIndex() || at > awaitedKeys.lastKeyIndex())
                .map(at -> call.at(at).slot())
                .toArray();
    }

    @Override
    public void markNonKeyChange() {
        keyspace.countChange();
        execution.noteNonKeyChange();
    }

    @Override
    public void flush(int database) {
        notifier.flushDatabaseAndNotify(database, this::keyExists);
        flushAndSwapCount.incrementAndGet();
        execution.noteNonKeyChange();
    }

    @Override
    public void swapDatabases(int firstDatabase, int secondDatabase) {
        notifier.swapDatabasesAndNotify(firstDatabase, secondDatabase, this::keyExists);
        flushAndSwapCount.incrementAndGet();
        execution.noteNonKeyChange();
    }

    private boolean keyExists(int database, Slice key) {
        access.beginCommand(database, dispatcher.nowMs());
        return access.keys().encodingName(key) != null;
    }

    @Override
    public long frozenTimeUs(Clock clock) {
        return execution.frozenTimeUs(clock);
    }
}
