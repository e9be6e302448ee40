package io.redpoll.node.store;

import io.redpoll.node.memory.LazyPages;
import io.redpoll.platform.bytes.HashSlot;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A counter for each slot of a [Database], in the heap or outside it. It may be read without a lock,
/// so each reading method loads the reference to the array only once.
final class SlotCounts {
    private int @Nullable [] heapCounts;

    /// Used if there is no array.
    private LazyPages offHeapCounts = new LazyPages();

    SlotCounts(boolean isInHeap) {
        heapCounts = isInHeap ? new int[HashSlot.COUNT] : null;
    }

    int get(int slot) {
        var values = heapCounts;
        return values != null ? values[slot] : offHeapCounts.getInt((long) Integer.BYTES * slot);
    }

    void set(int slot, int count) {
        if (heapCounts != null) {
            heapCounts[slot] = count;
        } else {
            offHeapCounts.putInt((long) Integer.BYTES * slot, count);
        }
    }

    void add(int slot, int delta) {
        set(slot, get(slot) + delta);
    }

    long sum() {
        long sum = 0;
        var values = heapCounts;
        if (values != null) {
            for (int count : values) {
                sum += count;
            }
        } else if (!offHeapCounts.isAllZero()) {
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                sum += get(slot);
            }
        }
        return sum;
    }

    /// @param mayUseHeap if false, the values are kept outside the heap from now on
    void clear(boolean mayUseHeap) {
        heapCounts = mayUseHeap ? heapCounts : null;
        if (heapCounts != null) {
            Arrays.fill(heapCounts, 0);
        }
        offHeapCounts.clear();
    }

    /// Swaps the memory of both sides. A copy would make pages resident that are swapped out.
    void swapWith(SlotCounts other) {
        var ownArray = heapCounts;
        var ownPages = offHeapCounts;
        heapCounts = other.heapCounts;
        offHeapCounts = other.offHeapCounts;
        other.heapCounts = ownArray;
        other.offHeapCounts = ownPages;
    }
}
