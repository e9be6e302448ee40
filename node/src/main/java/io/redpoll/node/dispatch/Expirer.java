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
/// journalled as a DEL. On a writable replica, it removes the expired keys that its own clients have written.
///
/// It has its own thread, which checks [ServingState] before each sweep, not during one. So a thread that stops writes
/// sets the restriction and then calls [#awaitRunningSweep()], just as it takes each slot lock to wait for commands.
public final class Expirer implements KeyChangeListener, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Expirer.class.getName());
    private static final long SWEEP_PERIOD_NS = 25_000_000;
    /// The longest sleep if nothing is due.
    private static final long SLEEP_MS_MAX = 5_000;
    /// The pause between two sweeps: longer than the sleep of a thread that waits for a slot's lock.
    private static final long BACKLOG_SWEEP_PAUSE_NS = 200_000;
    private static final long EVICTION_RETRY_NS = 1_000_000_000;

    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Clock wallClock;
    private final MonotonicClock monotonicClock;
    private final Counters counters;
    private final Notifications notifications;
    private final Evictions evictions;
    private final ChangeNotifier notifier;
    private final LatencyEvents latencyEvents;
    private final CommandJournaller journaller;
    private final ReentrantLock sweepLock = new ReentrantLock();
    private final Thread expiryThread;
    private long lastEvictionAtNs;
    /// Whether too few keys could be evicted at [#lastEvictionAtNs].
    private boolean hasLastEvictionFailed;
    private volatile boolean isActiveExpiryOn = true;
    private volatile boolean isClosed;

    public Expirer(
            ServingState servingState,
            Keyspace keyspace,
            Journal journal,
            Clock wallClock,
            Counters counters,
            LatencyEvents latencyEvents,
            KeyspaceObservers observers,
            Evictions evictions,
            MonotonicClock monotonicClock) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.wallClock = wallClock;
        this.monotonicClock = monotonicClock;
        this.counters = counters;
        this.notifications = observers.notifications();
        this.evictions = evictions;
        this.notifier = observers.newNotifier();
        this.latencyEvents = latencyEvents;
        this.journaller = new CommandJournaller(journal);
        this.expiryThread = Thread.ofPlatform().name("expirer").daemon().unstarted(this::runExpiryLoop);
        servingState.localWrites().setFirstWriteListener(this::wake);
        servingState.setRestrictionsLiftedListener(liftedRestrictions -> {
            if ((liftedRestrictions & Admission.WRITES_STOPPED_MASK) != 0) {
                wake();
            }
        });
    }

    /// Switches expiry in the background on or off (DEBUG SET-ACTIVE-EXPIRE). If it is off, expired keys are removed
    /// only when a command accesses them.
    public void setActiveExpiry(boolean isOn) {
        isActiveExpiryOn = isOn;
        wake();
    }

    public void start() {
        expiryThread.start();
    }

    /// Waits until the sweep in progress, if any, has ended.
    @SuppressWarnings("LockNotBeforeTry") // only waits for the current holder
    public void awaitRunningSweep() {
        sweepLock.lock();
        sweepLock.unlock();
    }

    private void runExpiryLoop() {
        var access = keyspace.openAccess();
        access.setListener(this);
        try {
            while (!isClosed) {
                long sweptAtNs = monotonicClock.nowNs();
                if (needsBackPressure()) {
                    LockSupport.parkNanos(this, SWEEP_PERIOD_NS);
                    continue;
                }
                if (sweepExpiredKeys(access)) {
                    LockSupport.parkNanos(this, BACKLOG_SWEEP_PAUSE_NS);
                    continue;
                }
                access.releaseCachedBlocks();
                sleepUntilNextExpiry();
                long nsUntilNextSweep = sweptAtNs + SWEEP_PERIOD_NS - monotonicClock.nowNs();
                if (nsUntilNextSweep > 0 && !isClosed) {
                    LockSupport.parkNanos(this, nsUntilNextSweep);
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
    private void sleepUntilNextExpiry() {
        long sleepMs = SLEEP_MS_MAX;
        if (isActiveExpiryOn && mayRemoveKeys()) {
            sleepMs = Math.min(sleepMs, keyspace.armAlarmForNextExpiry(this::wake) - wallClock.nowMs());
        }
        if (sleepMs > 0 && !isClosed) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(sleepMs));
        }
    }

    /// Wakes the thread, so that it soon checks for expired keys and for memory use above the limit.
    public void wake() {
        LockSupport.unpark(expiryThread);
    }

    /// Removes some expired keys. Returns whether there are more.
    boolean sweepExpiredKeys(Access access) {
        sweepLock.lock();
        try {
            if (isActiveExpiryOn && mayRemoveKeys()) {
                long beganNs = monotonicClock.nowNs();
                keyspace.runExpireCycle(access, wallClock.nowMs(), this::mayRemoveKeys);
                long tookNs = monotonicClock.nowNs() - beganNs;
                counters.expiryCycleTotalNs.add(tookNs);
                latencyEvents.recordIfSlow("expire-cycle", tookNs);
                evictIfOverLimit(access);
                notifier.cacheInvalidator().endBatch();
                return keyspace.hasExpiryBacklog(access) || needsBackPressure();
            }
            return false;
        } finally {
            sweepLock.unlock();
        }
    }

    /// Whether keys may be removed. Also checked under each slot's lock, so that no key disappears after a pause has
    /// begun.
    private boolean mayRemoveKeys() {
        int stoppingRestrictions = servingState.restrictions() & Admission.WRITES_STOPPED_MASK;
        return stoppingRestrictions == 0
                || (stoppingRestrictions == ServingState.REPLICA
                        && servingState.localWrites().hasAny()
                        && !servingState.masterAddress().isEmpty());
    }

    /// The master's keys wait for its DEL, because it may have given them more time.
    @Override
    public boolean mayExpireInBackground(Slice key) {
        return !servingState.isJournalReservedForMaster()
                || servingState.localWrites().mayHaveWritten(key);
    }

    /// Evicts keys if memory is above its limit. If nothing can be evicted, the next attempt comes only after a while.
    private void evictIfOverLimit(Access access) {
        long nowNs = monotonicClock.nowNs();
        if (!hasLastEvictionFailed || nowNs - lastEvictionAtNs >= EVICTION_RETRY_NS) {
            access.beginCommand(0, wallClock.nowMs());
            hasLastEvictionFailed = !evictions.evictToLimit(access);
            lastEvictionAtNs = nowNs;
        }
    }

    @Override
    public void onChanged(int database, Slice key, Event event) {}

    @Override
    public void onAdditionalEvent(int database, Slice key, Event event) {}

    @Override
    public boolean needsBackPressure() {
        return notifications.isDeliveryBehind();
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal cause) {
        if (!servingState.isJournalReservedForMaster()) {
            journaller.recordRemoval(database, key);
        }
        notifier.beforeRemoval(database, key, cause);
        if (cause == Removal.EXPIRED) {
            counters.activelyExpiredKeys.increment();
        }
    }

    @Override
    public void fieldsExpired(int database, Slice key, FieldNames fields, boolean all) {
        if (!servingState.isJournalReservedForMaster()) {
            journaller.recordRemoval(database, key, fields);
        }
        notifier.beforeFieldExpiry(database, key, fields, all);
        counters.activelyExpiredHashFields.add(fields.count());
    }

    @Override
    public void onSlotSwept() {
        notifier.reportChangedKeys();
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(expiryThread);
        try {
            expiryThread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
