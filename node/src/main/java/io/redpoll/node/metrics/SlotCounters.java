package io.redpoll.node.metrics;

import io.redpoll.platform.bytes.HashSlot;

/// The cost of commands for each slot. Written by one event loop without synchronization; other threads may read
/// slightly old values.
public final class SlotCounters {
    private final long[] durationsNs = new long[HashSlot.COUNT];
    private final long[] bytesIn = new long[HashSlot.COUNT];
    private final long[] bytesOut = new long[HashSlot.COUNT];

    /// Counts a command on a key of the slot.
    public void recordDuration(int slot, long tookNs) {
        durationsNs[slot] += tookNs;
    }

    /// Counts the bytes of a request for a key of the slot, and of its reply.
    public void recordTraffic(int slot, long requestBytes, long replyBytes) {
        bytesIn[slot] += requestBytes;
        bytesOut[slot] += replyBytes;
    }

    /// The total time of the commands on a slot, in microseconds.
    public long durationUs(int slot) {
        return durationsNs[slot] / 1000;
    }

    /// Bytes of requests.
    public long bytesIn(int slot) {
        return bytesIn[slot];
    }

    /// Bytes of replies.
    public long bytesOut(int slot) {
        return bytesOut[slot];
    }

    void add(SlotCounters other) {
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            durationsNs[slot] += other.durationsNs[slot];
            bytesIn[slot] += other.bytesIn[slot];
            bytesOut[slot] += other.bytesOut[slot];
        }
    }
}
