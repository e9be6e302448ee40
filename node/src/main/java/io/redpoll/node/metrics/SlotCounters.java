package io.redpoll.node.metrics;

import io.redpoll.platform.bytes.HashSlot;

/// The cost of commands for each slot. Written by one event loop without synchronization; other threads may read
/// slightly old values.
public final class SlotCounters {
    private final long[] ns = new long[HashSlot.COUNT];
    private final long[] bytesIn = new long[HashSlot.COUNT];
    private final long[] bytesOut = new long[HashSlot.COUNT];

    /// Counts a command on a key of the slot.
    public void ran(int slot, long tookNs) {
        ns[slot] += tookNs;
    }

    /// Counts the bytes of a request for a key of the slot, and of its reply.
    public void moved(int slot, long bytes, long replied) {
        bytesIn[slot] += bytes;
        bytesOut[slot] += replied;
    }

    /// The total time of the commands on a slot, in microseconds.
    public long us(int slot) {
        return ns[slot] / 1000;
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
            ns[slot] += other.ns[slot];
            bytesIn[slot] += other.bytesIn[slot];
            bytesOut[slot] += other.bytesOut[slot];
        }
    }
}
