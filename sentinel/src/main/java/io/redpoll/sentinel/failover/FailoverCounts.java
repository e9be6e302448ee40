package io.redpoll.sentinel.failover;

import io.redpoll.sentinel.state.ControlState;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/// How often this sentinel has given a shard another master. Only the sentinel that did it counts it, so the sum over
/// all sentinels is correct. Safe for use by any thread.
public final class FailoverCounts {
    private final LongSupplier nowMs;
    private final Map<String, LongAdder> failoverCountByShard = new ConcurrentHashMap<>();
    private final Map<String, Long> lastFailoverMsByShard = new ConcurrentHashMap<>();
    private final LongAdder handOverCount = new LongAdder();
    private final LongAdder failedHandOverCount = new LongAdder();

    /// @param nowMs the current time in milliseconds since 1970
    public FailoverCounts(LongSupplier nowMs) {
        this.nowMs = nowMs;
    }

    void recordFailover(String shard) {
        lastFailoverMsByShard.put(shard, nowMs.getAsLong());
        failoverCountByShard.computeIfAbsent(shard, added -> new LongAdder()).increment();
    }

    void forgetRemovedShards(ControlState state) {
        lastFailoverMsByShard.keySet().removeIf(name -> state.shard(name).isEmpty());
        failoverCountByShard.keySet().removeIf(name -> state.shard(name).isEmpty());
    }

    void recordHandOver(boolean hasSucceeded) {
        (hasSucceeded ? handOverCount : failedHandOverCount).increment();
    }

    /// How often a shard got a new master because the old one had failed.
    ///
    /// @param shard the name of the shard
    public long failoverCount(String shard) {
        var count = failoverCountByShard.get(shard);
        return count == null ? 0 : count.sum();
    }

    /// The time of the shard's last failover, in milliseconds since 1970; 0 if there was none.
    public long lastFailoverAtMs(String shard) {
        return lastFailoverMsByShard.getOrDefault(shard, 0L);
    }

    /// How often a shard got a new master on request of an operator, or of a master that was shutting down.
    public long handOverCount() {
        return handOverCount.sum();
    }

    /// How many requested hand-overs have failed.
    public long failedHandOverCount() {
        return failedHandOverCount.sum();
    }
}
