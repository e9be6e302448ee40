package io.redpoll.proto.cluster;

import io.redpoll.platform.bytes.HashSlot;
import java.util.function.IntToDoubleFunction;

/// The load of each slot of a cluster, in keys, bytes and processor time.
public final class SlotLoads {
    /// Added to the key count of each slot. In a cluster with few keys or clients, this gives all slots about the same
    /// weight, so that a few keys or commands do not cause slots to move.
    private static final double BASELINE_KEYS_PER_SLOT = 10;

    private static final double BASELINE_BYTES_PER_SLOT = 1024;
    private static final double BASELINE_PROCESSOR_SHARE = 1e-5;

    /// The total weight of all slots, for each of the three measures.
    private static final double TOTAL_WEIGHT_PER_METRIC = 1e12;

    private final long[] keyCounts = new long[HashSlot.COUNT];
    private final long[] byteCounts = new long[HashSlot.COUNT];
    private final double[] processorShares = new double[HashSlot.COUNT];

    /// Sets the load of a slot.
    ///
    /// @param processorShare the share of one processor core that its commands use: 0.5 is half a second per second
    public void set(int slot, long keyCount, long byteCount, double processorShare) {
        keyCounts[slot] = keyCount;
        byteCounts[slot] = byteCount;
        processorShares[slot] = processorShare;
    }

    public double processorShare(int slot) {
        return processorShares[slot];
    }

    /// For each slot: the number of its keys.
    public long[] keyCounts() {
        return keyCounts.clone();
    }

    /// For each slot: the size of its keys in bytes.
    public long[] byteCounts() {
        return byteCounts.clone();
    }

    /// The weight of each slot: the mean of its shares of all keys, all bytes and all processor time, scaled to an
    /// integer.
    public long[] computeSlotWeights() {
        var weights = new long[HashSlot.COUNT];
        addScaledShares(weights, slot -> keyCounts[slot] + BASELINE_KEYS_PER_SLOT);
        addScaledShares(weights, slot -> byteCounts[slot] + BASELINE_BYTES_PER_SLOT);
        addScaledShares(weights, slot -> processorShares[slot] + BASELINE_PROCESSOR_SHARE);
        return weights;
    }

    private static void addScaledShares(long[] weights, IntToDoubleFunction costOfSlot) {
        double totalCost = 0;
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            totalCost += costOfSlot.applyAsDouble(slot);
        }
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            weights[slot] += (long) (TOTAL_WEIGHT_PER_METRIC * costOfSlot.applyAsDouble(slot) / totalCost);
        }
    }
}
