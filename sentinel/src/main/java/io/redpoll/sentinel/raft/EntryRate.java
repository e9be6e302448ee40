package io.redpoll.sentinel.raft;

import io.redpoll.proto.time.MonotonicClock;

/// A token bucket for new entries of the log. Every member keeps the reply to an entry for a minute, in the retry cache
/// of Ratis, which has no limit of its own. Safe for any thread.
final class EntryRate {
    /// An entry of the retry cache, without the text of a refusal, which may quote the entry.
    private static final int REPLY_BYTES = 768;

    private static final double MINUTE_NS = 60e9;

    private final long bytesPerMinute;
    private final MonotonicClock clock;
    private double availableBytes;
    private long refilledAtNs;

    /// @param bytesPerMinute also the size of a burst
    EntryRate(long bytesPerMinute, MonotonicClock clock) {
        this.bytesPerMinute = bytesPerMinute;
        this.clock = clock;
        this.availableBytes = (double) bytesPerMinute;
        this.refilledAtNs = clock.nowNs();
    }

    /// Returns false if the entry must wait.
    synchronized boolean tryAdd(int entryBytes) {
        long nowNs = clock.nowNs();
        double minutes = (nowNs - refilledAtNs) / MINUTE_NS;
        availableBytes = Math.min((double) bytesPerMinute, availableBytes + minutes * bytesPerMinute);
        refilledAtNs = nowNs;
        if (availableBytes <= 0) {
            return false;
        }
        availableBytes -= REPLY_BYTES + 2.0 * entryBytes;
        return true;
    }
}
