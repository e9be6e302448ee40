package io.redpoll.node.store;

import io.redpoll.node.memory.LazyPages;
import io.redpoll.platform.bytes.HashSlot;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A `long` for each slot of a [Database], in the heap or outside it. It may be read without a lock,
/// so each reading method loads the reference to the array only once.
final class SlotLongs {
    private final long initialValue;
    private long @Nullable [] heapValues;

    /// Used if there is no array. Holds each value XOR the initial value, so that untouched pages read as that.
    private LazyPages offHeapPages = new LazyPages();

    SlotLongs(boolean isInHeap, long initialValue) {
        this.initialValue = initialValue;
        heapValues = isInHeap ? new long[HashSlot.COUNT] : null;
        clear(isInHeap);
    }

    long get(int slot) {
        var values = heapValues;
        return values != null ? values[slot] : offHeapPages.getLong((long) Long.BYTES * slot) ^ initialValue;
    }

    void set(int slot, long value) {
        if (heapValues != null) {
            heapValues[slot] = value;
        } else {
            offHeapPages.putLong((long) Long.BYTES * slot, value ^ initialValue);
        }
    }

    /// If true, all slots have the initial value.
    boolean hasOnlyInitialValues() {
        return heapValues == null && offHeapPages.isAllZero();
    }

    boolean hasOffHeapPages() {
        return !offHeapPages.isAllZero();
    }

    long min() {
        if (hasOnlyInitialValues()) {
            return initialValue;
        }
        long min = Long.MAX_VALUE;
        var values = heapValues;
        if (values != null) {
            for (long value : values) {
                min = Math.min(min, value);
            }
        } else {
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                min = Math.min(min, get(slot));
            }
        }
        return min;
    }

    /// @param mayUseHeap if false, the values are kept outside the heap from now on
    void clear(boolean mayUseHeap) {
        heapValues = mayUseHeap ? heapValues : null;
        if (heapValues != null) {
            Arrays.fill(heapValues, initialValue);
        }
        offHeapPages.clear();
    }

    /// Swaps the memory of both sides. A copy would make pages resident that are swapped out.
    void swapWith(SlotLongs other) {
        var ownArray = heapValues;
        var ownPages = offHeapPages;
        heapValues = other.heapValues;
        offHeapPages = other.offHeapPages;
        other.heapValues = ownArray;
        other.offHeapPages = ownPages;
    }
}
