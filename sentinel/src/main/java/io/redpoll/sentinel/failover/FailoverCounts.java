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
    private final Map<String, LongAdder> failovers = new ConcurrentHashMap<>();
    private final Map<String, Long> lastFailoverMsByShard = new ConcurrentHashMap<>();
    private final LongAdder handOvers = new LongAdder();
    private final LongAdder failedHandOvers = new LongAdder();

    /// @param nowMs the current time in milliseconds since 1970
    public FailoverCounts(LongSupplier nowMs) {
        this.nowMs = nowMs;
    }

    void recordFailover(String shard) {
        lastFailoverMsByShard.put(shard, nowMs.getAsLong());
        failovers.computeIfAbsent(shard, added -> new LongAdder()).increment();
    }

    void forgetRemovedShards(ControlState state) {
        lastFailoverMsByShard.keySet().removeIf(name -> state.shard(name).isEmpty());
        failovers.keySet().removeIf(name -> state.shard(name).isEmpty());
    }

    void recordHandOver(boolean hasSucceeded) {
        (hasSucceeded ? handOvers : failedHandOvers).increment();
    }

    /// How often a shard got a new master because the old one had failed.
    ///
    /// @param shard the name of the shard
    public long failovers(String shard) {
        var count = failovers.get(shard);
        return count == null ? 0 : count.sum();
    }

    /// The time of the shard's last failover, in milliseconds since 1970; 0 if there was none.
    public long lastFailoverMs(String shard) {
        return lastFailoverMsByShard.getOrDefault(shard, 0L);
    }

    /// How often a shard got a new master on request of an operator, or of a master that was shutting down.
    public long handOvers() {
        return handOvers.sum();
    }

    /// How many requested hand-overs have failed.
    public long failedHandOvers() {
        return failedHandOvers.sum();
    }
}
