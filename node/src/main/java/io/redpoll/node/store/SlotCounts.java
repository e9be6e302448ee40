package io.redpoll.node.store;

import io.redpoll.node.memory.LazyPages;
import io.redpoll.platform.bytes.HashSlot;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A counter for each slot of a [Database], in the heap or outside it. It may be read without a lock,
/// so each reading method loads the reference to the array only once.
final class SlotCounts {
    private int @Nullable [] array;

    /// Used if there is no array.
    private LazyPages pages = new LazyPages();

    SlotCounts(boolean isInHeap) {
        array = isInHeap ? new int[HashSlot.COUNT] : null;
    }

    int get(int slot) {
        var values = array;
        return values != null ? values[slot] : pages.getInt((long) Integer.BYTES * slot);
    }

    void set(int slot, int count) {
        if (array != null) {
            array[slot] = count;
        } else {
            pages.putInt((long) Integer.BYTES * slot, count);
        }
    }

    void add(int slot, int more) {
        set(slot, get(slot) + more);
    }

    long sum() {
        long sum = 0;
        var values = array;
        if (values != null) {
            for (int count : values) {
                sum += count;
            }
        } else if (!pages.isUnused()) {
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                sum += get(slot);
            }
        }
        return sum;
    }

    /// @param mayUseHeap if false, the values are kept outside the heap from now on
    void clear(boolean mayUseHeap) {
        array = mayUseHeap ? array : null;
        if (array != null) {
            Arrays.fill(array, 0);
        }
        pages.clear();
    }

    /// Swaps the memory of both sides. A copy would make pages resident that are swapped out.
    void exchange(SlotCounts other) {
        var ownArray = array;
        var ownPages = pages;
        array = other.array;
        pages = other.pages;
        other.array = ownArray;
        other.pages = ownPages;
    }
}
