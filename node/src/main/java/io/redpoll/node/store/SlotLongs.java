package io.redpoll.node.store;

import io.redpoll.node.memory.LazyPages;
import io.redpoll.platform.bytes.HashSlot;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A `long` for each slot of a [Database], in the heap or outside it. It may be read without a lock,
/// so each reading method loads the reference to the array only once.
final class SlotLongs {
    private final long initial;
    private long @Nullable [] array;

    /// Used if there is no array. Holds each value XOR the initial value, so that untouched pages read as that.
    private LazyPages pages = new LazyPages();

    SlotLongs(boolean isInHeap, long initial) {
        this.initial = initial;
        array = isInHeap ? new long[HashSlot.COUNT] : null;
        clear(isInHeap);
    }

    long get(int slot) {
        var values = array;
        return values != null ? values[slot] : pages.getLong((long) Long.BYTES * slot) ^ initial;
    }

    void set(int slot, long value) {
        if (array != null) {
            array[slot] = value;
        } else {
            pages.putLong((long) Long.BYTES * slot, value ^ initial);
        }
    }

    /// If true, all slots have the initial value.
    boolean isUnused() {
        return array == null && pages.isUnused();
    }

    boolean hasPages() {
        return !pages.isUnused();
    }

    long min() {
        if (isUnused()) {
            return initial;
        }
        long min = Long.MAX_VALUE;
        var values = array;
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
        array = mayUseHeap ? array : null;
        if (array != null) {
            Arrays.fill(array, initial);
        }
        pages.clear();
    }

    /// Swaps the memory of both sides. A copy would make pages resident that are swapped out.
    void exchange(SlotLongs other) {
        var ownArray = array;
        var ownPages = pages;
        array = other.array;
        pages = other.pages;
        other.array = ownArray;
        other.pages = ownPages;
    }
}
