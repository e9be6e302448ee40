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
    private final ServingState state;
    private final Keyspace keyspace;
    private final ChangeNotifier notifier;
    private final KeyWaits waits;
    private final Counters allCounters;
    private final CommandTimer timer;
    private final Access access;
    private final CommandJournaller journaller;
    private final HeldSlots heldSlots;
    private final Router router;
    private final LoopHandoff handoff;
    private final Execution execution;
    private final SessionWatches sessionWatches;
    private final TransactionDispatcher transactions;
    private final ScriptDispatcher scriptDispatcher;
    private final KeyPositions keyPositions = new KeyPositions();

    DispatcherServices(
            Dispatcher dispatcher,
            ServingState state,
            Keyspace keyspace,
            KeyWaits waits,
            Counters allCounters,
            AtomicLong flushAndSwapCount,
            CommandTimer timer,
            Access access,
            CommandJournaller journaller,
            HeldSlots heldSlots,
            Router router,
            LoopHandoff handoff,
            Execution execution,
            SessionWatches sessionWatches,
            TransactionDispatcher transactions,
            ScriptDispatcher scriptDispatcher) {
        this.dispatcher = dispatcher;
        this.flushAndSwapCount = flushAndSwapCount;
        this.state = state;
        this.keyspace = keyspace;
        this.notifier = execution.notifier();
        this.waits = waits;
        this.allCounters = allCounters;
        this.timer = timer;
        this.access = access;
        this.journaller = journaller;
        this.heldSlots = heldSlots;
        this.router = router;
        this.handoff = handoff;
        this.execution = execution;
        this.sessionWatches = sessionWatches;
        this.transactions = transactions;
        this.scriptDispatcher = scriptDispatcher;
    }

    @Override
    public void runTransaction(Session session) {
        var transaction = session.transaction();
        if (transaction != null && transaction.isOpen() && !transaction.hasQueueingError()) {
            evictForTransaction(session, transaction.isDeniedOnOom());
            if (transaction.hasWrites()) {
                dispatcher.deferWhileMemoryIsReserved(session);
            }
        }
        transactions.runTransaction(session);
    }

    /// Frees memory for a transaction. As in Redis, the whole EXEC is refused if its commands need memory and there is
    /// none.
    private void evictForTransaction(Session session, boolean grows) {
        try {
            dispatcher.evictIfNeeded(grows, session);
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
    public void runScript(Call call, ScriptCalls.Bounds bounds, Consumer<ScriptCalls> body) {
        var session = call.session();
        boolean isTransaction = transactions.isRunning();
        if (bounds.locksAllSlots() && !heldSlots.holdsAll()) {
            router.widenLocksToAllSlots(call);
            dispatcher.refreshTimeAfterLocking();
        }
        int delayingRestrictions = bounds.isReadOnly()
                ? ServingState.MASTER_CHANGING
                : ServingState.ANY_WRITE_PAUSE | ServingState.MASTER_CHANGING;
        if ((state.restrictions() & delayingRestrictions) != 0 && !isTransaction) {
            heldSlots.release();
            throw Route.RETRY_LATER;
        }
        var refused = Admission.checkScript(bounds, state, dispatcher.hasMemoryForWrites());
        if (refused != null) {
            throw refused;
        }
        if (heldSlots.holdsAll() && !isTransaction) {
            router.requireNoFrozenSlots();
        }
        access.setHoldsAllLocks(heldSlots.holdsAll());
        if (!isTransaction) {
            dispatcher.beginTransactionOrScript();
        }
        long entered = timer.enterNested();
        try {
            scriptDispatcher.beginScript(call, bounds, dispatcher.hasMemoryForWrites());
            body.accept(scriptDispatcher);
        } finally {
            scriptDispatcher.endScript();
            timer.leaveNested(entered, null);
            access.setHoldsAllLocks(isTransaction && heldSlots.holdsAll());
            // The script's changes are already in the journal; the call itself changed nothing.
            access.beginCommand(session.db(), dispatcher.nowMs());
            if (!isTransaction) {
                long position = journaller.endTransaction();
                if (position > 0) {
                    session.replyDependencies().noteLastWritePosition(position);
                }
            }
        }
    }

    @Override
    public void handOffEventLoop() {
        handoff.handOffIfPossible();
        if (!handoff.isHandedOff() && dispatcher.waker().canMoveToWorker()) {
            throw OffloadException.INSTANCE;
        }
    }

    @Override
    public long eventLoopWorkMax() {
        return dispatcher.waker().eventLoopWorkMax();
    }

    @Override
    public boolean isEventLoopHandedOff() {
        return handoff.isStandby();
    }

    @Override
    public void runWithSlotLocked(Call call, int slot, Runnable task) {
        if (!transactions.isRunning() && !call.session().isScriptSession()) {
            heldSlots.lockOnly(slot);
        }
        if (heldSlots.holds(slot)) {
            task.run();
            return;
        }
        if (!keyspace.locks().tryLockOutOfOrder(slot, ScriptDispatcher.EXTRA_LOCK_TIMEOUT_NS)) {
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
        timer.showToMonitors(call);
    }

    @Override
    public void blockOnKeys(Call call, AwaitedKeys awaited) {
        var origin = dispatcher.origin();
        var loop = origin == null ? dispatcher : origin.loop();
        var wait = new KeyWait(waits, loop, allCounters, call, awaited, slotsOfKeysNotWaitedFor(call, awaited));
        if (origin == null) {
            wait.begin(call);
        } else {
            wait.beginOnWorker(call, origin);
        }
        if (state.isClusterEnabled()) {
            // The cluster map may have changed since the route was checked, and other clients may have been redirected
            // before this one began to wait.
            wait.redirectIfSlotMoved(state);
        }
    }

    /// Slots of keys that the call needs but does not wait for.
    private int[] slotsOfKeysNotWaitedFor(Call call, AwaitedKeys awaited) {
        call.command().findKeys(call, keyPositions);
        return IntStream.range(0, keyPositions.count())
                .map(keyPositions::positionOf)
                .filter(at -> at < awaited.firstKeyIndex() || at > awaited.lastKeyIndex())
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
        notifier.flushDatabase(database, this::keyExists);
        flushAndSwapCount.incrementAndGet();
        execution.noteNonKeyChange();
    }

    @Override
    public void swapDatabases(int one, int other) {
        notifier.swapDatabases(one, other, this::keyExists);
        flushAndSwapCount.incrementAndGet();
        execution.noteNonKeyChange();
    }

    private boolean keyExists(int database, Slice key) {
        access.beginCommand(database, dispatcher.nowMs());
        return access.keys().encodingName(key) != null;
    }
}
