package io.redpoll.sentinel.raft;

import io.redpoll.platform.time.MonotonicClock;
import java.time.Duration;

/// A token bucket for new entries of the log. Every member keeps the reply to an entry for a minute, in the retry cache
/// of Ratis, which has no limit of its own. Safe for any thread.
final class EntryRate {
    /// An entry of the retry cache, without the text of a refusal, which may quote the entry.
    private static final int RETRY_CACHE_ENTRY_BYTES = 768;

    private final long bytesPerPeriod;
    private final Duration refillPeriod;
    private final MonotonicClock clock;
    private double availableBytes;
    private long refilledAtNs;

    /// @param bytesPerMinute also the size of a burst
    EntryRate(long bytesPerMinute, MonotonicClock clock) {
        this(bytesPerMinute, Duration.ofMinutes(1), clock);
    }

    EntryRate(long bytesPerPeriod, Duration refillPeriod, MonotonicClock clock) {
        this.bytesPerPeriod = bytesPerPeriod;
        this.refillPeriod = refillPeriod;
        this.clock = clock;
        this.availableBytes = (double) bytesPerPeriod;
        this.refilledAtNs = clock.nowNs();
    }

    /// Returns false if the entry must wait.
    synchronized boolean tryCharge(int entryBytes) {
        if (!refillAndCheckTokens()) {
            return false;
        }
        charge(entryBytes);
        return true;
    }

    synchronized boolean refillAndCheckTokens() {
        long nowNs = clock.nowNs();
        double elapsedPeriods = (nowNs - refilledAtNs) / (double) refillPeriod.toNanos();
        availableBytes = Math.min((double) bytesPerPeriod, availableBytes + elapsedPeriods * bytesPerPeriod);
        refilledAtNs = nowNs;
        return availableBytes > 0;
    }

    /// Counts an entry, even beyond the limit.
    synchronized void charge(int entryBytes) {
        availableBytes -= (double) estimateHeapBytes(entryBytes);
    }

    static long estimateHeapBytes(int entryBytes) {
        return RETRY_CACHE_ENTRY_BYTES + 2L * entryBytes;
    }
}
