package io.redpoll.node.shard;

import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.TimeUnit;

/// A replica's promise to accept no other master before a certain time. Until then, the master that it follows
/// can answer reads without asking it (`strict-reads lease`).
///
/// It also knows when this node last renewed the [WriteLease] of a master, which each acknowledgement does.
///
/// Renewed by the thread that receives the master's messages. Any thread may read it.
public final class Lease {
    /// The longest lease. It delays a failover by up to this time.
    public static final int DURATION_MS_MAX = 100;

    private final MonotonicClock clock;
    private volatile long expiresAtNs;
    private volatile long lastMessageAtNs;

    /// Starts with a full lease, because the node may have granted one before its restart.
    public Lease(MonotonicClock clock) {
        this.clock = clock;
        this.expiresAtNs = clock.nowNs() + TimeUnit.MILLISECONDS.toNanos(DURATION_MS_MAX);
        this.lastMessageAtNs = clock.nowNs();
    }

    /// Called before a message of the master is acknowledged.
    public void noteMasterMessage(long heardAtNs) {
        lastMessageAtNs = heardAtNs;
    }

    /// The time since the last message of a master, or since the start.
    public long timeSinceMasterMessageMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nowNs() - lastMessageAtNs);
    }

    /// Extends the lease at the master's request.
    ///
    /// @param heardAtNs when the master's message arrived
    /// @param durationMs the duration that the master asks for
    public void renew(long heardAtNs, int durationMs) {
        long newExpiryAtNs = heardAtNs + TimeUnit.MILLISECONDS.toNanos(Math.min(durationMs, DURATION_MS_MAX));
        if (newExpiryAtNs - expiresAtNs > 0) {
            expiresAtNs = newExpiryAtNs;
        }
    }

    /// Waits until the lease has expired. Until then, a master that does not know of a new epoch may still answer
    /// reads.
    void awaitExpiry() {
        for (long remainingNs = expiresAtNs - clock.nowNs();
                remainingNs > 0;
                remainingNs = expiresAtNs - clock.nowNs()) {
            clock.parkNs(this, remainingNs);
        }
    }
}
