package io.redpoll.node.dispatch;

import io.redpoll.node.store.Keyspace;
import java.util.function.BooleanSupplier;

/// Waits for the writes in progress: those of commands, of eviction and of expiry. Safe for any thread.
public final class WriteBarrier {
    private final Keyspace keyspace;
    private final Evictions evictions;
    private final Expirer expirer;

    public WriteBarrier(Keyspace keyspace, Evictions evictions, Expirer expirer) {
        this.keyspace = keyspace;
        this.evictions = evictions;
        this.expirer = expirer;
    }

    /// Waits for all writes that began before a restriction, such as a pause, was set.
    public void awaitRunningWrites() {
        awaitRunningWrites(() -> false);
    }

    /// Like [#awaitRunningWrites()].
    ///
    /// @param isCancelled asked repeatedly while a slow command runs
    /// @return false if the wait was cancelled
    public boolean awaitRunningWrites(BooleanSupplier isCancelled) {
        if (!keyspace.locks().awaitAllCurrentHolders(isCancelled)) {
            return false;
        }
        evictions.awaitRunningEvictions();
        expirer.awaitRunningSweep();
        return true;
    }
}
