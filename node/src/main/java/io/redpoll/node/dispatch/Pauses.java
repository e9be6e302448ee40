package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Waiting;
import io.redpoll.node.store.SlotLocks;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;

/// Sessions whose commands are held back. Safe for any thread. These commands wait:
///
/// - writes, while a hand-over lets a replica catch up ([ServingState#PAUSED]);
/// - commands on the shard's keys, while its master is unknown ([ServingState#BETWEEN_MASTERS]);
/// - writes or all commands, during CLIENT PAUSE ([ServingState#WRITES_PAUSED], [ServingState#ALL_PAUSED]);
/// - commands on keys that a slow command has locked ([ServingState#LONG_COMMAND]);
/// - writes, while the process is shutting down ([ServingState#ENDING]);
/// - writes, while the disk is far behind ([ServingState#DISK_BEHIND]);
/// - commands on slots that other nodes are taking over ([ServingState#SLOTS_FROZEN]).
public final class Pauses {
    private static final int BY_CLIENT = ServingState.WRITES_PAUSED | ServingState.ALL_PAUSED;
    private static final int BY_HAND_OVER = ServingState.PAUSED | ServingState.BETWEEN_MASTERS;
    private static final int ALL = BY_HAND_OVER
            | BY_CLIENT
            | ServingState.LONG_COMMAND
            | ServingState.ENDING
            | ServingState.DISK_BEHIND
            | ServingState.SLOTS_FROZEN;

    /// How long worker threads wait for an event loop to run a command that was woken.
    private static final long YIELD_NS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private static final long YIELD_POLL_NS = 50_000;

    private final ServingState state;
    private final SlotLocks locks;
    private final Runnable onRestrictionLifted;
    /// The waiting sessions, in the order in which they arrived and will continue. The value is the slot whose lock the
    /// session needs from a worker thread, or [Frame#NO_SLOT].
    private final Map<Session, Integer> waiting = new LinkedHashMap<>();

    /// How many of them need a slot's lock, and how many such sessions were woken but have not tried again yet.
    private final AtomicInteger lockWaiters = new AtomicInteger();

    private final AtomicInteger wokenLockWaiters = new AtomicInteger();
    private volatile long lockWaiterWokenNs = System.nanoTime();

    /// See [#wakeUps()].
    private final AtomicInteger wakeUps = new AtomicInteger();

    private long clientPauseBeganNs;
    /// The duration of the current CLIENT PAUSE; 0 if there is none.
    private long clientPauseMs;

    /// @param onRestrictionLifted called when a restriction was lifted
    public Pauses(ServingState state, SlotLocks locks, Runnable onRestrictionLifted) {
        this.state = state;
        this.locks = locks;
        this.onRestrictionLifted = onRestrictionLifted;
    }

    /// A number that changes whenever a reason to wait may have ended.
    int wakeUps() {
        return wakeUps.get();
    }

    /// Blocks the session until [#end(int)]. It then continues with the request that was not run.
    ///
    /// @param slot the slot that a worker thread had locked, if that is why the request was not run; otherwise
    ///     [Frame#NO_SLOT]
    /// @param wakeUpsBefore the result of [#wakeUps()] before the request was checked. If it has changed, the
    ///     session tries again at once, because it may have missed its wake-up.
    synchronized void await(Session session, int slot, int wakeUpsBefore) {
        removeWaiter(session);
        waiting.put(session, slot);
        if (slot != Frame.NO_SLOT) {
            lockWaiters.incrementAndGet();
        }
        session.await(new Waiting() {
            @Override
            public void cancel() {
                removeWaiter(session);
            }

            @Override
            public boolean needsOpenInput() {
                return slot == Frame.NO_SLOT && state.is(BY_CLIENT | BY_HAND_OVER);
            }
        });
        if (wakeUps.get() != wakeUpsBefore || !state.is(ALL)) {
            wake(session, slot);
            waiting.remove(session);
        } else if (slot != Frame.NO_SLOT) {
            wakeUnless(this::isHeld); // it may have been released meanwhile
        }
    }

    private synchronized void removeWaiter(Session session) {
        var slot = waiting.remove(session);
        if (slot != null && slot != Frame.NO_SLOT) {
            lockWaiters.decrementAndGet();
        }
    }

    /// Begins to hold commands back. To wait for the commands in progress, lock and unlock each slot afterwards.
    public void begin(int restriction) {
        state.restrict(restriction);
    }

    /// Lets the sessions continue. If another restriction still applies to a session, it waits again.
    public void end(int restriction) {
        if (state.is(restriction)) {
            state.lift(restriction);
            wakeAll();
            onRestrictionLifted.run();
        }
    }

    /// Implements CLIENT PAUSE. As in Redis, one pause does not shorten or weaken another (networking.c, pauseClients).
    ///
    /// @param ms the duration of the pause; the caller must call [#endClientPauseIfDue(long)] after that time
    /// @param nowNs the current time of the monotonic clock
    public synchronized void pauseClients(long ms, boolean all, long nowNs) {
        if (ms > clientPauseLeftMs(nowNs)) {
            clientPauseBeganNs = nowNs;
            clientPauseMs = ms;
        }
        state.restrict(all ? BY_CLIENT : ServingState.WRITES_PAUSED);
    }

    /// Ends a CLIENT PAUSE if it has timed out.
    ///
    /// @param nowNs the current time of the monotonic clock
    /// @return the remaining milliseconds; 0 if the pause is over
    public synchronized long endClientPauseIfDue(long nowNs) {
        long leftMs = clientPauseLeftMs(nowNs);
        if (leftMs > 0) {
            return leftMs;
        }
        unpauseClients();
        return 0;
    }

    private long clientPauseLeftMs(long nowNs) {
        return clientPauseMs == 0 ? 0 : clientPauseMs - TimeUnit.NANOSECONDS.toMillis(nowNs - clientPauseBeganNs);
    }

    /// CLIENT UNPAUSE.
    public synchronized void unpauseClients() {
        clientPauseMs = 0;
        end(BY_CLIENT);
    }

    /// Waits until commands are no longer held back by a hand-over.
    ///
    /// @return false if the wait timed out
    public synchronized boolean awaitEnd(long time, TimeUnit unit) throws InterruptedException {
        long deadline = System.nanoTime() + unit.toNanos(time);
        while (state.is(BY_HAND_OVER)) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }

    /// Called when a slow command has ended: wakes the clients that waited for its slots, so that they try again.
    void wakeUnlessSlotIsHeld() {
        wakeUps.incrementAndGet();
        wakeUnless(this::isHeld);
    }

    /// Whether a client has found a lock taken by a slow command, and has not tried again since.
    boolean hasLockWaiters() {
        return lockWaiters.get() > 0 || wokenLockWaiters.get() > 0;
    }

    /// Wakes the clients whose locks are free, and waits briefly until they have tried again. The caller holds no
    /// lock.
    void yieldToLockWaiters() {
        wakeUnless(slot -> slot == Frame.NO_SLOT || isHeld(slot));
        long sinceNs = lockWaiterWokenNs;
        while (wokenLockWaiters.get() > 0 && System.nanoTime() - sinceNs < YIELD_NS_MAX) {
            LockSupport.parkNanos(YIELD_POLL_NS);
        }
    }

    private boolean isHeld(int slot) {
        return slot != Frame.NO_SLOT && locks.isHeldForLong(slot);
    }

    /// Lets all paused clients try again.
    void wakeAll() {
        wakeUps.incrementAndGet();
        wakeUnless(_ -> false);
    }

    private synchronized void wakeUnless(IntPredicate isHeld) {
        notifyAll();
        for (var entries = waiting.entrySet().iterator(); entries.hasNext(); ) {
            var entry = entries.next();
            if (!isHeld.test(entry.getValue())) {
                wake(entry.getKey(), entry.getValue());
                entries.remove();
            }
        }
    }

    private void wake(Session session, int slot) {
        if (slot == Frame.NO_SLOT) {
            session.connection().execute(session::wake);
            return;
        }
        lockWaiterWokenNs = System.nanoTime();
        wokenLockWaiters.incrementAndGet();
        lockWaiters.decrementAndGet();
        session.connection().execute(() -> {
            session.wake();
            session.connection().execute(wokenLockWaiters::decrementAndGet); // after the task that runs the command
        });
    }
}
