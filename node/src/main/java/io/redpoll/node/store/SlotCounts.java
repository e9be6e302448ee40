package io.redpoll.node.store;

import io.redpoll.node.memory.LazyPages;
import io.redpoll.proto.bytes.HashSlot;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A counter for each slot of a [Database], in the heap or outside it.
final class SlotCounts {
    private final int @Nullable [] array;

    /// Used if there is no array.
    private final LazyPages pages = new LazyPages();

    SlotCounts(boolean isInHeap) {
        array = isInHeap ? new int[HashSlot.COUNT] : null;
    }

    int get(int slot) {
        return array != null ? array[slot] : pages.getInt((long) Integer.BYTES * slot);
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
        if (array != null) {
            for (int count : array) {
                sum += count;
            }
        } else if (!pages.isUnused()) {
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                sum += get(slot);
            }
        }
        return sum;
    }

    void clear() {
        if (array != null) {
            Arrays.fill(array, 0);
        }
        pages.clear();
    }

    /// Swaps all values. Afterwards, each side has only the pages that its new values need.
    void exchange(SlotCounts other) {
        var own = toArray();
        replaceBy(other.toArray());
        other.replaceBy(own);
    }

    private int[] toArray() {
        var values = new int[HashSlot.COUNT];
        Arrays.setAll(values, this::get);
        return values;
    }

    private void replaceBy(int[] values) {
        pages.clear();
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            set(slot, values[slot]);
        }
    }
}
