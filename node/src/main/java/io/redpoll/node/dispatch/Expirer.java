package io.redpoll.node.dispatch;

import io.redpoll.node.changes.ChangeNotifier;
import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.LatencyEvents;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.KeyChangeListener;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.logging.Level;
import java.util.logging.Logger;

/// While this node is the master, removes expired keys and evicts keys if memory is short. Each removal is
/// journalled as a DEL.
///
/// It has its own thread, which checks [ServingState] before each sweep, not during one. So a thread that stops writes
/// sets the restriction and then calls [#awaitSweep()], just as it takes each slot lock to wait for commands.
public final class Expirer implements KeyChangeListener, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Expirer.class.getName());
    private static final long PERIOD_NS = 25_000_000;
    /// The longest sleep if nothing is due.
    private static final long SLEEP_MS_MAX = 5_000;
    /// The pause between two sweeps: longer than the sleep of a thread that waits for a slot's lock.
    private static final long PAUSE_NS = 200_000;
    private static final long TRIM_PERIOD_NS = 1_000_000_000;

    private final ServingState state;
    private final Keyspace keyspace;
    private final Clock clock;
    private final MonotonicClock time;
    private final Counters counters;
    private final Notifications notifications;
    private final Evictions evictions;
    private final ChangeNotifier notifier;
    private final LatencyEvents latency;
    private final CommandJournaller journaller;
    private final ReentrantLock sweeping = new ReentrantLock();
    private final Thread thread;
    private long trimmedNs;
    /// Whether too few keys could be evicted at [#trimmedNs].
    private boolean isMemoryShort;
    private volatile boolean active = true;
    private volatile boolean closed;

    public Expirer(
            ServingState state,
            Keyspace keyspace,
            Journal journal,
            Clock clock,
            Counters counters,
            LatencyEvents latency,
            KeyspaceObservers observers,
            Evictions evictions,
            MonotonicClock time) {
        this.state = state;
        this.keyspace = keyspace;
        this.clock = clock;
        this.time = time;
        this.counters = counters;
        this.notifications = observers.notifications();
        this.evictions = evictions;
        this.notifier = observers.newNotifier();
        this.latency = latency;
        this.journaller = new CommandJournaller(journal);
        this.thread = Thread.ofPlatform().name("expirer").daemon().unstarted(this::run);
        state.onLift(lifted -> {
            if ((lifted & Admission.STOPS_CHANGES) != 0) {
                wake();
            }
        });
    }

    /// Switches expiry in the background on or off (DEBUG SET-ACTIVE-EXPIRE). If it is off, expired keys are removed
    /// only when a command accesses them.
    public void active(boolean is) {
        active = is;
        wake();
    }

    public void start() {
        thread.start();
    }

    /// Waits until the sweep in progress, if any, has ended.
    @SuppressWarnings("LockNotBeforeTry") // only waits for the current holder
    public void awaitSweep() {
        sweeping.lock();
        sweeping.unlock();
    }

    private void run() {
        var access = keyspace.openAccess();
        access.setListener(this);
        try {
            while (!closed) {
                long sweptAtNs = time.nowNs();
                if (isBehind()) {
                    LockSupport.parkNanos(this, PERIOD_NS);
                    continue;
                }
                if (sweep(access)) {
                    LockSupport.parkNanos(this, PAUSE_NS);
                    continue;
                }
                access.releaseCachedBlocks();
                sleepUntilDue();
                long earlyNs = sweptAtNs + PERIOD_NS - time.nowNs();
                if (earlyNs > 0 && !closed) {
                    LockSupport.parkNanos(this, earlyNs);
                }
            }
        } catch (RuntimeException e) {
            LOG.log(
                    Level.SEVERE,
                    "Background expiry has failed: until a restart, expired keys are removed only when they are accessed",
                    e);
        } finally {
            access.close();
        }
    }

    /// Sleeps until the next key expires, so that an idle node does not wake up needlessly.
    private void sleepUntilDue() {
        long leftMs = SLEEP_MS_MAX;
        if (active && mayRemove()) {
            leftMs = Math.min(leftMs, keyspace.nextExpiryMs(this::wake) - clock.nowMs());
        }
        if (leftMs > 0 && !closed) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(leftMs));
        }
    }

    /// Wakes the thread, so that it soon checks for expired keys and for memory use above the limit.
    public void wake() {
        LockSupport.unpark(thread);
    }

    /// Removes some expired keys. Returns whether there are more.
    boolean sweep(Access access) {
        sweeping.lock();
        try {
            if (active && mayRemove()) {
                long beganNs = time.nowNs();
                keyspace.runExpireCycle(access, clock.nowMs(), this::mayRemove);
                long tookNs = time.nowNs() - beganNs;
                counters.expiringNs.add(tookNs);
                latency.recordIfSlow("expire-cycle", tookNs);
                trim(access);
                notifier.invalidator().endBatch();
                return keyspace.isExpiryBehind(access) || isBehind();
            }
            return false;
        } finally {
            sweeping.unlock();
        }
    }

    /// Whether keys may be removed. Also checked under each slot's lock, so that no key disappears after a pause has
    /// begun.
    private boolean mayRemove() {
        return (state.restrictions() & Admission.STOPS_CHANGES) == 0;
    }

    /// Evicts keys if memory is above its limit. If nothing can be evicted, the next attempt comes only after a while.
    private void trim(Access access) {
        long nowNs = time.nowNs();
        if (!isMemoryShort || nowNs - trimmedNs >= TRIM_PERIOD_NS) {
            access.begin(0, clock.nowMs());
            isMemoryShort = !evictions.trim(access);
            trimmedNs = nowNs;
        }
    }

    @Override
    public void changed(int database, Slice key, Event event) {}

    @Override
    public void onEvent(int database, Slice key, Event event) {}

    @Override
    public boolean isBehind() {
        return notifications.isBehind();
    }

    @Override
    public void removed(int database, Slice key, Removal why) {
        journaller.recordRemoval(database, key);
        notifier.beforeRemoval(database, key, why);
    }

    @Override
    public void fieldsExpired(int database, Slice key, FieldNames fields, boolean all) {
        journaller.recordRemoval(database, key, fields);
        notifier.beforeFieldExpiry(database, key, fields.count(), all);
    }

    @Override
    public void slotSwept() {
        notifier.endChanges();
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
