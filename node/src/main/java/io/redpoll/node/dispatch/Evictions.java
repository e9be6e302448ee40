package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.metrics.LatencyEvents;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;

/// Evicts keys while this node may change data, and lets a thread that stops writes wait for that. Safe for any thread.
public final class Evictions {
    private final ServingState servingState;
    private final Keyspace keyspace;
    private final LatencyEvents latencyEvents;
    private final ReentrantReadWriteLock evictionLock = new ReentrantReadWriteLock();

    public Evictions(ServingState servingState, Keyspace keyspace, LatencyEvents latencyEvents) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.latencyEvents = latencyEvents;
    }

    /// Evicts keys to free memory for a write. Evicts nothing if this node may not change data, because the write then
    /// fails anyway.
    ///
    /// @return false if memory is still short
    boolean evictForWrite(Access access) {
        return runEviction(() -> keyspace.evict(access));
    }

    /// Like [#evictForWrite(Access)], but not for a write: called after the limit was lowered.
    boolean evictToLimit(Access access) {
        return runEviction(() -> keyspace.evictUntilStrictlyWithinLimit(access));
    }

    private boolean runEviction(BooleanSupplier eviction) {
        evictionLock.readLock().lock();
        try {
            if (servingState.hasRestriction(
                    ServingState.REPLICA | ServingState.ANY_WRITE_PAUSE | ServingState.DISK_FULL)) {
                return true;
            }
            long beganNs = System.nanoTime();
            boolean hasFreedEnough = eviction.getAsBoolean();
            latencyEvents.recordIfSlow("eviction-cycle", System.nanoTime() - beganNs);
            return hasFreedEnough;
        } finally {
            evictionLock.readLock().unlock();
        }
    }

    /// Waits for all evictions in progress. Call this after setting a restriction, which prevents new evictions.
    @SuppressWarnings("LockNotBeforeTry") // only waits for the current holder
    public void awaitRunningEvictions() {
        evictionLock.writeLock().lock();
        evictionLock.writeLock().unlock();
    }
}
