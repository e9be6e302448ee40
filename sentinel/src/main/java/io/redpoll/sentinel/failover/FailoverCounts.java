package io.redpoll.sentinel.failover;

import io.redpoll.sentinel.state.ControlState;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/// How often this sentinel has given a shard another master. Only the sentinel that did it counts it, so the sum over
/// all sentinels is correct. Safe for use by any thread.
public final class FailoverCounts {
    private final LongSupplier wallClockMs;
    private final Map<String, LongAdder> failoverCountByShard = new ConcurrentHashMap<>();
    private final Map<String, Long> lastFailoverAtMsByShard = new ConcurrentHashMap<>();
    private final LongAdder successfulHandOverCount = new LongAdder();
    private final LongAdder failedHandOverCount = new LongAdder();

    /// @param wallClockMs the current time in milliseconds since 1970
    public FailoverCounts(LongSupplier wallClockMs) {
        this.wallClockMs = wallClockMs;
    }

    void recordFailover(String shardName) {
        lastFailoverAtMsByShard.put(shardName, wallClockMs.getAsLong());
        failoverCountByShard
                .computeIfAbsent(shardName, added -> new LongAdder())
                .increment();
    }

    void forgetRemovedShards(ControlState state) {
        lastFailoverAtMsByShard.keySet().removeIf(name -> state.shard(name).isEmpty());
        failoverCountByShard.keySet().removeIf(name -> state.shard(name).isEmpty());
    }

    void recordHandOver(boolean hasSucceeded) {
        (hasSucceeded ? successfulHandOverCount : failedHandOverCount).increment();
    }

    /// How often a shard got a new master because the old one had failed.
    ///
    /// @param shardName the name of the shard
    public long failoverCount(String shardName) {
        var count = failoverCountByShard.get(shardName);
        return count == null ? 0 : count.sum();
    }

    /// The time of the shard's last failover, in milliseconds since 1970; 0 if there was none.
    public long lastFailoverAtMs(String shardName) {
        return lastFailoverAtMsByShard.getOrDefault(shardName, 0L);
    }

    /// How often a shard got a new master on request of an operator, or of a master that was shutting down.
    public long successfulHandOverCount() {
        return successfulHandOverCount.sum();
    }

    /// How many requested hand-overs have failed.
    public long failedHandOverCount() {
        return failedHandOverCount.sum();
    }
}
