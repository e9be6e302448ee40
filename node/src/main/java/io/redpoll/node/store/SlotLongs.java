package io.redpoll.node.store;

import io.redpoll.node.memory.LazyPages;
import io.redpoll.proto.bytes.HashSlot;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A `long` for each slot of a [Database], in the heap or outside it.
final class SlotLongs {
    private final long initial;
    private final long @Nullable [] array;

    /// Used if there is no array. Holds each value XOR the initial value, so that untouched pages read as that.
    private final LazyPages pages = new LazyPages();

    SlotLongs(boolean isInHeap, long initial) {
        this.initial = initial;
        array = isInHeap ? new long[HashSlot.COUNT] : null;
        clear();
    }

    long get(int slot) {
        return array != null ? array[slot] : pages.getLong((long) Long.BYTES * slot) ^ initial;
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

    long min() {
        if (isUnused()) {
            return initial;
        }
        long min = Long.MAX_VALUE;
        if (array != null) {
            for (long value : array) {
                min = Math.min(min, value);
            }
        } else {
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                min = Math.min(min, get(slot));
            }
        }
        return min;
    }

    void clear() {
        if (array != null) {
            Arrays.fill(array, initial);
        }
        pages.clear();
    }

    /// Swaps all values. Afterwards, each side has only the pages that its new values need.
    void exchange(SlotLongs other) {
        var own = toArray();
        replaceBy(other.toArray());
        other.replaceBy(own);
    }

    private long[] toArray() {
        var values = new long[HashSlot.COUNT];
        Arrays.setAll(values, this::get);
        return values;
    }

    private void replaceBy(long[] values) {
        pages.clear();
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            set(slot, values[slot]);
        }
    }
}
