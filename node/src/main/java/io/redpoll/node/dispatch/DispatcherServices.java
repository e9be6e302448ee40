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
    private final AtomicLong flushCount;
    private final ServingState state;
    private final Keyspace keyspace;
    private final ChangeNotifier notifier;
    private final KeyWaits waits;
    private final Counters allCounters;
    private final CommandTimer timer;
    private final Access access;
    private final CommandJournaller journaller;
    private final HeldSlots held;
    private final Router router;
    private final LoopHandoff handoff;
    private final Execution execution;
    private final SessionWatches watchedKeys;
    private final TransactionDispatcher transactions;
    private final ScriptDispatcher script;
    private final KeyPositions positions = new KeyPositions();

    DispatcherServices(
            Dispatcher dispatcher,
            ServingState state,
            Keyspace keyspace,
            KeyWaits waits,
            Counters allCounters,
            AtomicLong flushCount,
            CommandTimer timer,
            Access access,
            CommandJournaller journaller,
            HeldSlots held,
            Router router,
            LoopHandoff handoff,
            Execution execution,
            SessionWatches watchedKeys,
            TransactionDispatcher transactions,
            ScriptDispatcher script) {
        this.dispatcher = dispatcher;
        this.flushCount = flushCount;
        this.state = state;
        this.keyspace = keyspace;
        this.notifier = execution.notifier();
        this.waits = waits;
        this.allCounters = allCounters;
        this.timer = timer;
        this.access = access;
        this.journaller = journaller;
        this.held = held;
        this.router = router;
        this.handoff = handoff;
        this.execution = execution;
        this.watchedKeys = watchedKeys;
        this.transactions = transactions;
        this.script = script;
    }

    @Override
    public void runQueued(Session session) {
        var transaction = session.transaction();
        if (transaction != null && transaction.isOpen() && !transaction.isRefused()) {
            makeRoomForQueued(session, transaction.grows());
            if (transaction.hasWrites()) {
                dispatcher.awaitReservations(session);
            }
        }
        transactions.run(session);
    }

    /// Frees memory for a transaction. As in Redis, the whole EXEC is refused if its commands need memory and there is
    /// none.
    private void makeRoomForQueued(Session session, boolean grows) {
        try {
            dispatcher.makeRoom(grows, session);
        } catch (CommandException e) {
            if (Route.isHeldBack(e)) {
                throw e;
            }
            discard(session);
            throw CommandException.execAborted(e);
        }
    }

    @Override
    public boolean hasRoom(long bytes) {
        return dispatcher.hasRoom() && access.fitsMaxmemory(bytes) && isBelowCeiling(bytes);
    }

    @Override
    public boolean isBelowCeiling(long moreBytes) {
        return !keyspace.wouldExceedCeiling(keyspace.commandCeilingBytes(), moreBytes);
    }

    @Override
    public void discard(Session session) {
        watchedKeys.discard(session);
    }

    @Override
    public void watch(Session session, Slice key) {
        watchedKeys.watch(session, key);
    }

    @Override
    public void unwatch(Session session) {
        watchedKeys.unwatch(session);
    }

    @Override
    public void runScript(Call call, ScriptCalls.Bounds bounds, Consumer<ScriptCalls> body) {
        var session = call.session();
        boolean isTransaction = transactions.isRunning();
        if (bounds.locksAllSlots() && !held.holdsAll()) {
            router.widenToAll(call);
            dispatcher.afterLocking();
        }
        int delayingRestrictions = bounds.isReadOnly()
                ? ServingState.BETWEEN_MASTERS
                : ServingState.STANDS_STILL | ServingState.BETWEEN_MASTERS;
        if ((state.restrictions() & delayingRestrictions) != 0 && !isTransaction) {
            held.release();
            throw Route.LATER;
        }
        var refused = Admission.checkScript(bounds, state, dispatcher.hasRoom());
        if (refused != null) {
            throw refused;
        }
        if (held.holdsAll() && !isTransaction) {
            router.requireNothingFrozen();
        }
        access.setHoldsAllLocks(held.holdsAll());
        if (!isTransaction) {
            dispatcher.beginGroup();
        }
        long entered = timer.enter();
        try {
            script.begin(call, bounds, dispatcher.hasRoom());
            body.accept(script);
        } finally {
            script.end();
            timer.leave(entered, null);
            access.setHoldsAllLocks(isTransaction && held.holdsAll());
            // The script's changes are already in the journal; the call itself changed nothing.
            access.begin(session.db(), dispatcher.nowMs());
            if (!isTransaction) {
                long position = journaller.endGroup();
                if (position > 0) {
                    session.dependencies().writtenPosition(position);
                }
            }
        }
    }

    @Override
    public void handOffLoop() {
        handoff.begin();
        if (!handoff.isActive() && dispatcher.waker().mayMove()) {
            throw OffloadException.INSTANCE;
        }
    }

    @Override
    public long stepsOnLoopMax() {
        return dispatcher.waker().stepsOnLoopMax();
    }

    @Override
    public boolean isStandby() {
        return handoff.isStandby();
    }

    @Override
    public void withSlot(Call call, int slot, Runnable task) {
        if (!transactions.isRunning() && !call.session().isOfScript()) {
            held.hold(slot);
        }
        if (held.holds(slot)) {
            task.run();
            return;
        }
        if (!keyspace.locks().tryLockOutOfOrder(slot, ScriptDispatcher.EXTRA_LOCK_NS_MAX)) {
            throw CommandException.BUSY;
        }
        try {
            task.run();
        } finally {
            keyspace.locks().unlock(slot);
        }
    }

    @Override
    public void monitored(Call call) {
        timer.showToMonitors(call);
    }

    @Override
    public void await(Call call, AwaitedKeys awaited) {
        var origin = dispatcher.origin();
        var loop = origin == null ? dispatcher : origin.loop();
        var wait = new KeyWait(waits, loop, allCounters, call, awaited, otherSlots(call, awaited));
        if (origin == null) {
            wait.begin(call);
        } else {
            wait.beginOnWorker(call, origin);
        }
        if (state.isClusterEnabled()) {
            // The cluster map may have changed since the route was checked, and other clients may have been redirected
            // before this one began to wait.
            wait.redirect(state);
        }
    }

    /// Slots of keys that the call needs but does not wait for.
    private int[] otherSlots(Call call, AwaitedKeys awaited) {
        call.command().findKeys(call, positions);
        return IntStream.range(0, positions.count())
                .map(positions::at)
                .filter(at -> at < awaited.firstKey() || at > awaited.lastKey())
                .map(at -> call.at(at).slot())
                .toArray();
    }

    @Override
    public void changed() {
        keyspace.countChange();
        execution.noteNonKeyChange();
    }

    @Override
    public void flush(int database) {
        notifier.flush(database, this::exists);
        flushCount.incrementAndGet();
        execution.noteNonKeyChange();
    }

    @Override
    public void exchange(int one, int other) {
        notifier.swap(one, other, this::exists);
        flushCount.incrementAndGet();
        execution.noteNonKeyChange();
    }

    private boolean exists(int database, Slice key) {
        access.begin(database, dispatcher.nowMs());
        return access.keys().encodingName(key) != null;
    }
}
