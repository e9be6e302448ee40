package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.metrics.InfoLines;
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
/// - writes, while a hand-over lets a replica catch up ([ServingState#PAUSED_FOR_HAND_OVER]);
/// - commands on the shard's keys, while its master is unknown ([ServingState#MASTER_CHANGING]);
/// - writes or all commands, during CLIENT PAUSE ([ServingState#WRITES_PAUSED], [ServingState#ALL_PAUSED]);
/// - commands on keys that a slow command has locked ([ServingState#SLOW_COMMAND_RUNNING]);
/// - writes, while the process is shutting down ([ServingState#SHUTTING_DOWN]);
/// - writes, while the disk is far behind ([ServingState#AOF_LAGGING]);
/// - commands on slots that other nodes are taking over ([ServingState#SLOTS_FROZEN]).
public final class Pauses {
    private static final int CLIENT_PAUSE_MASK = ServingState.WRITES_PAUSED | ServingState.ALL_PAUSED;
    private static final int HAND_OVER_PAUSE_MASK = ServingState.PAUSED_FOR_HAND_OVER | ServingState.MASTER_CHANGING;
    private static final int ANY_PAUSE_MASK = HAND_OVER_PAUSE_MASK
            | CLIENT_PAUSE_MASK
            | ServingState.SLOW_COMMAND_RUNNING
            | ServingState.SHUTTING_DOWN
            | ServingState.AOF_LAGGING
            | ServingState.SLOTS_FROZEN;

    /// How long worker threads wait for an event loop to run a command that was woken.
    private static final long YIELD_NS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private static final long YIELD_POLL_NS = 50_000;

    private final ServingState servingState;
    private final SlotLocks locks;
    private final Runnable onRestrictionLifted;
    /// The waiting sessions, in the order in which they arrived and will continue. The value is the slot whose lock the
    /// session needs from a worker thread, or [Frame#NO_SLOT].
    private final Map<Session, Integer> awaitedSlotBySession = new LinkedHashMap<>();

    /// How many of them need a slot's lock, and how many such sessions were woken but have not tried again yet.
    private final AtomicInteger lockWaiterCount = new AtomicInteger();

    private final AtomicInteger wokenLockWaiterCount = new AtomicInteger();
    private volatile long lockWaiterWokenAtNs = System.nanoTime();

    /// See [#wakeUpCount()].
    private final AtomicInteger wakeUpCount = new AtomicInteger();

    private long clientPauseStartedAtNs;
    /// The duration of the current CLIENT PAUSE; 0 if there is none.
    private long clientPauseDurationMs;

    /// @param onRestrictionLifted called when a restriction was lifted
    public Pauses(ServingState servingState, SlotLocks locks, Runnable onRestrictionLifted) {
        this.servingState = servingState;
        this.locks = locks;
        this.onRestrictionLifted = onRestrictionLifted;
    }

    /// A number that changes whenever a reason to wait may have ended.
    int wakeUpCount() {
        return wakeUpCount.get();
    }

    /// Blocks the session until [#endPause(int)]. It then continues with the request that was not run.
    ///
    /// @param awaitedSlot the slot that a worker thread had locked, if that is why the request was not run;
    ///     otherwise [Frame#NO_SLOT]
    /// @param wakeUpCountAtStart the result of [#wakeUpCount()] before the request was checked. If it has changed,
    ///     the session tries again at once, because it may have missed its wake-up.
    synchronized void pauseSession(Session session, int awaitedSlot, int wakeUpCountAtStart) {
        removeWaiter(session);
        awaitedSlotBySession.put(session, awaitedSlot);
        if (awaitedSlot != Frame.NO_SLOT) {
            lockWaiterCount.incrementAndGet();
        }
        session.beginWait(new Waiting() {
            @Override
            public void cancel() {
                removeWaiter(session);
            }

            @Override
            public boolean endsOnHalfClose() {
                return awaitedSlot == Frame.NO_SLOT
                        && servingState.hasRestriction(CLIENT_PAUSE_MASK | HAND_OVER_PAUSE_MASK);
            }
        });
        if (wakeUpCount.get() != wakeUpCountAtStart || !servingState.hasRestriction(ANY_PAUSE_MASK)) {
            wake(session, awaitedSlot);
            awaitedSlotBySession.remove(session);
        } else if (awaitedSlot != Frame.NO_SLOT) {
            wakeSessionsUnless(this::isHeldByLongCommand); // it may have been released meanwhile
        }
    }

    private synchronized void removeWaiter(Session session) {
        var slot = awaitedSlotBySession.remove(session);
        if (slot != null && slot != Frame.NO_SLOT) {
            lockWaiterCount.decrementAndGet();
        }
    }

    /// Begins to hold commands back. To wait for the commands in progress, lock and unlock each slot afterwards.
    public void beginPause(int restriction) {
        servingState.addRestrictions(restriction);
    }

    /// Lets the sessions continue. If another restriction still applies to a session, it waits again.
    public void endPause(int restriction) {
        if (servingState.hasRestriction(restriction)) {
            servingState.liftRestrictions(restriction);
            wakeAll();
            onRestrictionLifted.run();
        }
    }

    /// Implements CLIENT PAUSE. As in Redis, one pause does not shorten or weaken another (networking.c, pauseClients).
    ///
    /// @param durationMs the duration of the pause; the caller must call [#endClientPauseIfDue(long)] after that
    ///     time
    /// @param nowNs the current time of the monotonic clock
    public synchronized void pauseClients(long durationMs, boolean pausesAllCommands, long nowNs) {
        if (durationMs > clientPauseRemainingMs(nowNs)) {
            clientPauseStartedAtNs = nowNs;
            clientPauseDurationMs = durationMs;
        }
        servingState.addRestrictions(pausesAllCommands ? CLIENT_PAUSE_MASK : ServingState.WRITES_PAUSED);
    }

    /// Ends a CLIENT PAUSE if it has timed out.
    ///
    /// @param nowNs the current time of the monotonic clock
    /// @return the remaining milliseconds; 0 if the pause is over
    public synchronized long endClientPauseIfDue(long nowNs) {
        long leftMs = clientPauseRemainingMs(nowNs);
        if (leftMs > 0) {
            return leftMs;
        }
        unpauseClients();
        return 0;
    }

    private long clientPauseRemainingMs(long nowNs) {
        return clientPauseDurationMs == 0
                ? 0
                : clientPauseDurationMs - TimeUnit.NANOSECONDS.toMillis(nowNs - clientPauseStartedAtNs);
    }

    /// Writes the fields of INFO about the current pause.
    ///
    /// @param nowNs the current time of the monotonic clock
    public synchronized void writeInfo(InfoLines to, long nowNs) {
        var reason = "none";
        if (servingState.hasRestriction(CLIENT_PAUSE_MASK)) {
            reason = "client_pause";
        } else if (servingState.hasRestriction(ServingState.SHUTTING_DOWN)) {
            reason = "shutdown_in_progress";
        } else if (servingState.hasRestriction(ServingState.PAUSED_FOR_HAND_OVER)) {
            reason = "failover_in_progress";
        }
        var actions = servingState.hasRestriction(ServingState.ALL_PAUSED) ? "all" : "write";
        to.addField("paused_reason", reason)
                .addField("paused_actions", reason.equals("none") ? "none" : actions)
                .addField("paused_timeout_milliseconds", Math.max(0, clientPauseRemainingMs(nowNs)));
    }

    /// CLIENT UNPAUSE.
    public synchronized void unpauseClients() {
        clientPauseDurationMs = 0;
        endPause(CLIENT_PAUSE_MASK);
    }

    /// Waits until commands are no longer held back by a hand-over.
    ///
    /// @return false if the wait timed out
    public synchronized boolean awaitHandOverEnd(long timeout, TimeUnit unit) throws InterruptedException {
        long deadlineNs = System.nanoTime() + unit.toNanos(timeout);
        while (servingState.hasRestriction(HAND_OVER_PAUSE_MASK)) {
            long remainingNs = deadlineNs - System.nanoTime();
            if (remainingNs <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNs);
        }
        return true;
    }

    /// Called when a slow command has ended: wakes the clients that waited for its slots, so that they try again.
    void wakeWaitersOfFreeSlots() {
        wakeUpCount.incrementAndGet();
        wakeSessionsUnless(this::isHeldByLongCommand);
    }

    /// Whether a client has found a lock taken by a slow command, and has not tried again since.
    boolean hasLockWaiters() {
        return lockWaiterCount.get() > 0 || wokenLockWaiterCount.get() > 0;
    }

    /// Wakes the clients whose locks are free, and waits briefly until they have tried again. The caller holds no
    /// lock.
    void yieldToLockWaiters() {
        wakeSessionsUnless(slot -> slot == Frame.NO_SLOT || isHeldByLongCommand(slot));
        long wokenAtNs = lockWaiterWokenAtNs;
        while (wokenLockWaiterCount.get() > 0 && System.nanoTime() - wokenAtNs < YIELD_NS_MAX) {
            LockSupport.parkNanos(YIELD_POLL_NS);
        }
    }

    private boolean isHeldByLongCommand(int slot) {
        return slot != Frame.NO_SLOT && locks.isHeldForLong(slot);
    }

    /// Lets all paused clients try again.
    void wakeAll() {
        wakeUpCount.incrementAndGet();
        wakeSessionsUnless(_ -> false);
    }

    private synchronized void wakeSessionsUnless(IntPredicate mustKeepWaitingForSlot) {
        notifyAll();
        for (var entries = awaitedSlotBySession.entrySet().iterator(); entries.hasNext(); ) {
            var entry = entries.next();
            if (!mustKeepWaitingForSlot.test(entry.getValue())) {
                wake(entry.getKey(), entry.getValue());
                entries.remove();
            }
        }
    }

    private void wake(Session session, int awaitedSlot) {
        if (awaitedSlot == Frame.NO_SLOT) {
            session.connection().execute(session::endWaitAndResume);
            return;
        }
        lockWaiterWokenAtNs = System.nanoTime();
        wokenLockWaiterCount.incrementAndGet();
        lockWaiterCount.decrementAndGet();
        session.connection().execute(() -> {
            session.endWaitAndResume();
            session.connection().execute(wokenLockWaiterCount::decrementAndGet); // after the task that runs the command
        });
    }
}
