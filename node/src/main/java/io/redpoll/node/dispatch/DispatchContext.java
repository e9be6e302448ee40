package io.redpoll.node.dispatch;

import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The state that all dispatchers of a node share. Each event loop has its own [Dispatcher].
public final class DispatchContext implements AutoCloseable {
    /// Each takes 230 KB of the heap at first, and up to about 600 KB in use.
    private static final int BORROWED_DISPATCHERS_MAX =
            Math.clamp(Runtime.getRuntime().maxMemory() >> 22, 20, 128);

    private @Nullable CommandTable table;
    private final ServingState state;
    private final Keyspace keyspace;
    private final Journal journal;
    private final Clock clock;
    private final Counters counters;
    private final KeyspaceObservers observers;
    private final KeyWaits keyWaits;
    private final KeysInTransit keysInTransit = new KeysInTransit();
    private final CommandLogs logs;
    private final Monitors monitors;
    private final Pauses pauses;
    private final LongCommands longCommands;
    private final Workers workers;
    private final Queue<Dispatcher> idleDispatchers = new ConcurrentLinkedQueue<>();
    private final Semaphore mayBorrow = new Semaphore(BORROWED_DISPATCHERS_MAX);
    private final AtomicLong flushes = new AtomicLong();
    private volatile boolean scriptsMayDebug;
    private final ReentrantReadWriteLock evicting = new ReentrantReadWriteLock();

    /// Creates a context without commands, because some are declared in packages that depend on this one. Call
    /// [#commands(CommandTable)] before anything runs.
    public DispatchContext(
            ServingState state,
            Keyspace keyspace,
            Journal journal,
            Clock clock,
            Counters counters,
            KeyWaits keyWaits,
            KeyspaceObservers observers) {
        this.state = state;
        this.keyspace = keyspace;
        this.journal = journal;
        this.clock = clock;
        this.counters = counters;
        this.keyWaits = keyWaits;
        this.observers = observers;
        this.pauses = new Pauses(state, keyspace.locks(), this::lookAgain);
        this.longCommands = new LongCommands(state, pauses);
        keyspace.onLongHold(() -> longCommands.begin(false)::end);
        this.workers = new Workers(this, longCommands);
        this.logs = new CommandLogs(clock);
        this.monitors = new Monitors(clock);
        var disk = new DiskBackPressure(journal, state, pauses);
        // A virtual thread could wait for a carrier while the journal fills the memory.
        journal.file()
                .onCongestion(
                        () -> Thread.ofPlatform().name("slow disk").daemon().start(disk::reassess));
    }

    public void commands(CommandTable all) {
        table = all;
    }

    /// Creates a dispatcher for an event loop.
    public Dispatcher dispatcher() {
        return new Dispatcher(this, counters().forLoop());
    }

    /// A dispatcher for temporary use, until [#giveBack(Dispatcher)]. These are reused, because the node keeps the
    /// counters and the cached memory of each dispatcher for as long as it runs.
    Dispatcher borrowDispatcher() throws TooManyClientsException {
        if (!mayBorrow.tryAcquire()) {
            throw new TooManyClientsException();
        }
        var idle = idleDispatchers.poll();
        if (idle != null) {
            return idle;
        }
        var own = counters().forLoop();
        own.skipSlots(); // moving a slot is no load of its clients
        return new Dispatcher(this, own);
    }

    void giveBack(Dispatcher dispatcher) {
        dispatcher.releaseCachedBlocks();
        idleDispatchers.add(dispatcher);
        mayBorrow.release();
    }

    /// Sets whether scripts may run DEBUG PROTOCOL, for tests (DEBUG SET-DISABLE-DENY-SCRIPTS).
    public void letScriptsDebug(boolean may) {
        scriptsMayDebug = may;
    }

    boolean scriptsMayDebug() {
        return scriptsMayDebug;
    }

    public CommandTable table() {
        return Objects.requireNonNull(table, "no commands yet");
    }

    public ServingState state() {
        return state;
    }

    public Keyspace keyspace() {
        return keyspace;
    }

    public Journal journal() {
        return journal;
    }

    public Clock clock() {
        return clock;
    }

    public Counters counters() {
        return counters;
    }

    /// The slow log, the logs of large requests and replies, latency events, hot keys and the audit log.
    public CommandLogs logs() {
        return logs;
    }

    /// The clients that see every command (MONITOR).
    public Monitors monitors() {
        return monitors;
    }

    public LongCommands longCommands() {
        return longCommands;
    }

    Workers workers() {
        return workers;
    }

    /// Stops the worker threads, once the slow commands in progress have ended.
    @Override
    public void close() {
        workers.close();
    }

    public Pauses pauses() {
        return pauses;
    }

    public KeyspaceObservers observers() {
        return observers;
    }

    /// Called when this node has become the master, or when commands are no longer held back: tries again to serve
    /// clients that are blocked on keys.
    public void lookAgain() {
        redirectWaiting();
        keyWaits.retryAll(-1);
    }

    /// Called when this node is no longer the master: clients that wait for keys get an error. In a cluster they
    /// are redirected instead, as soon as the map names the new master: [#redirectWaiting()].
    public void endWaiting() {
        if (!state.isClusterEnabled()) {
            keyWaits.endAll(CommandException.UNBLOCKED);
        }
    }

    /// Called when the slot map has changed: redirects clients that are blocked on keys of other nodes' slots.
    public void redirectWaiting() {
        if (state.isClusterEnabled()) {
            keyWaits.all().forEach(wait -> wait.redirect(state));
        }
    }

    /// Called when a database is emptied or swapped with another, under all locks.
    void flushed() {
        flushes.incrementAndGet();
    }

    /// How many times commands have emptied a database or swapped it with another.
    public long flushes() {
        return flushes.get();
    }

    public KeysInTransit keysInTransit() {
        return keysInTransit;
    }

    /// Number of keys on which clients are blocked (BLPOP and the like).
    public int awaitedKeys() {
        return keyWaits.keys();
    }

    /// Number of keys that at least one client watches.
    public int watchedKeys() {
        return observers.watches().keys();
    }

    /// Number of keys with blocked clients that get an error if the key is deleted (XREADGROUP).
    public long lossMindedKeys() {
        return keyWaits.lossMindedKeys();
    }

    /// Number of sessions that wait for keys with a timeout.
    public long timedWaits() {
        return keyWaits.timed();
    }

    /// Evicts keys to free memory for a write. Evicts nothing if this node may not change data, because the write then
    /// fails anyway.
    ///
    /// @return false if memory is still short
    boolean makeRoom(Access access) {
        return makeRoom(() -> keyspace.evict(access));
    }

    /// Like [#makeRoom(Access)], but not for a write: called after the limit was lowered.
    boolean trim(Access access) {
        return makeRoom(() -> keyspace.evictExactly(access));
    }

    private boolean makeRoom(BooleanSupplier eviction) {
        evicting.readLock().lock();
        try {
            if (state.is(ServingState.REPLICA | ServingState.STANDS_STILL | ServingState.DISK_FULL)) {
                return true;
            }
            long beganNs = System.nanoTime();
            boolean enough = eviction.getAsBoolean();
            logs.latency.took("eviction-cycle", System.nanoTime() - beganNs);
            return enough;
        } finally {
            evicting.readLock().unlock();
        }
    }

    /// Waits for all evictions in progress. Call this after setting a restriction, which prevents new evictions.
    @SuppressWarnings("LockNotBeforeTry") // only waits for the current holder
    public void awaitEvictions() {
        evicting.writeLock().lock();
        evicting.writeLock().unlock();
    }

    Notifications notifications() {
        return observers.notifications();
    }

    public KeyWaits keyWaits() {
        return keyWaits;
    }
}
