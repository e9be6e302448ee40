package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// The iterator functions that `pairs` and `ipairs` return. The interpreter runs loops over them without calls.
final class TableIterators {
    static final HostFunction PAIRS_ITERATOR = new HostFunction(TableIterators::next);
    static final HostFunction IPAIRS_ITERATOR = new HostFunction(TableIterators::nextArrayItem);

    private TableIterators() {}

    private static void next(HostCall call) {
        var table = call.table(1);
        int slot = table.slotOf(call.at(2));
        if (slot < -1) {
            throw call.run().error("invalid key to 'next'");
        }
        slot = table.nextOccupiedSlot(slot);
        if (slot < 0) {
            call.push(null);
        } else {
            call.push(table.keyAt(slot));
            call.push(table.valueAt(slot));
        }
    }

    private static void nextArrayItem(HostCall call) {
        int index = call.int32Argument(2) + 1;
        var value = call.table(1).get(index);
        if (value != null) {
            call.push(index);
            call.push(value);
        }
    }

    /// The next iteration of a loop over `pairs` or `ipairs`, without a function call. Reads the control variable
    /// from the stack, and writes the loop's variables above it. Returns false for any other iterator, or if there
    /// is an error to raise.
    static boolean tryAdvance(
            HostFunction iterator, LuaTable table, @Nullable Object[] stack, int controlIndex, int wantedResults) {
        var controlValue = stack[controlIndex];
        Object key;
        Object value;
        if (iterator == PAIRS_ITERATOR) {
            int slot = table.slotOf(controlValue);
            if (slot < -1) {
                return false;
            }
            slot = table.nextOccupiedSlot(slot);
            key = slot < 0 ? null : table.keyAt(slot);
            value = slot < 0 ? null : table.valueAt(slot);
        } else if (iterator == IPAIRS_ITERATOR && controlValue instanceof Double index) {
            int nextIndex = index.intValue() + 1;
            value = table.get(nextIndex);
            key = value == null ? null : Double.valueOf(nextIndex);
        } else {
            return false;
        }
        stack[controlIndex + 1] = key;
        if (wantedResults > 1) {
            stack[controlIndex + 2] = value;
        }
        for (int i = 2; i < wantedResults; i++) {
            stack[controlIndex + 1 + i] = null;
        }
        return true;
    }
}
