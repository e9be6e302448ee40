package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaCalls;
import io.redpoll.lua.LuaFunction;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.lua.LuaValues;
import org.jspecify.annotations.Nullable;

/// `table.sort`: the quicksort of the reference (ltablib.c), with the same order of comparisons, because a script can
/// observe it, and because it determines when an invalid comparison function is detected.
final class TableSort {
    private final HostCall call;
    private final LuaTable table;
    private final @Nullable LuaFunction comparator;

    private TableSort(HostCall call, LuaTable table, @Nullable LuaFunction comparator) {
        this.call = call;
        this.table = table;
        this.comparator = comparator;
    }

    static void sort(HostCall call) {
        var table = call.table(1);
        int count = table.length();
        var comparator = call.at(2) == null ? null : call.functionArgument(2);
        new TableSort(call, table, comparator).quicksortRange(1, count);
    }

    private boolean isLess(@Nullable Object a, @Nullable Object b) {
        call.run().checkpoint();
        if (comparator != null) {
            return isLessByComparator(a, b);
        }
        if (a instanceof Double x && b instanceof Double y) {
            return x < y;
        }
        if (a instanceof LuaString x && b instanceof LuaString y) {
            return x.compareTo(y) < 0;
        }
        return isLessByComparator(a, b);
    }

    /// Keeps both values on the stack, so that their memory counts even if the script removes them from the table.
    private boolean isLessByComparator(@Nullable Object a, @Nullable Object b) {
        call.push(a);
        call.push(b);
        boolean isLess = comparator == null
                ? LuaCalls.isLess(call, a, b)
                : LuaValues.isTrue(LuaCalls.callFromHost(call, comparator, a, b));
        call.pop();
        call.pop();
        return isLess;
    }

    private void set(int index, @Nullable Object value) {
        table.put(call.run(), index, value);
    }

    private void quicksortRange(int firstIndex, int lastIndex) {
        int low = firstIndex;
        int high = lastIndex;
        while (low < high) {
            orderPair(low, high);
            if (high - low == 1) {
                return;
            }
            int middle = (low + high) >>> 1;
            orderMedianOfThree(low, middle, high);
            if (high - low == 2) {
                return;
            }
            int pivotIndex = partition(low, middle, high);
            if (pivotIndex - low < high - pivotIndex) {
                quicksortRange(low, pivotIndex - 1);
                low = pivotIndex + 1;
            } else {
                quicksortRange(pivotIndex + 1, high);
                high = pivotIndex - 1;
            }
        }
    }

    private void orderPair(int low, int high) {
        var first = table.get(low);
        var last = table.get(high);
        if (isLess(last, first)) {
            set(low, last);
            set(high, first);
        }
    }

    private void orderMedianOfThree(int low, int middle, int high) {
        var pivot = table.get(middle);
        var endElement = table.get(low); // one variable for both ends, so that it keeps no uncounted value alive
        if (isLess(pivot, endElement)) {
            set(middle, endElement);
            set(low, pivot);
            return;
        }
        endElement = table.get(high);
        if (isLess(endElement, pivot)) {
            set(middle, endElement);
            set(high, pivot);
        }
    }

    /// Moves smaller elements before the pivot and larger ones after it, and returns the pivot's new position.
    private int partition(int low, int middle, int high) {
        var pivot = table.get(middle);
        set(middle, table.get(high - 1));
        set(high - 1, pivot);
        int left = low;
        int right = high - 1;
        while (true) {
            var leftValue = table.get(++left);
            while (isLess(leftValue, pivot)) {
                if (left > high) {
                    throw invalidOrderError();
                }
                leftValue = table.get(++left);
            }
            call.push(leftValue); // so that its memory counts
            var rightValue = table.get(--right);
            while (isLess(pivot, rightValue)) {
                if (right < low) {
                    throw invalidOrderError();
                }
                rightValue = table.get(--right);
            }
            call.pop();
            if (right < left) {
                break;
            }
            set(left, rightValue);
            set(right, leftValue);
        }
        var pivotValue = table.get(high - 1);
        var displaced = table.get(left);
        set(high - 1, displaced);
        set(left, pivotValue);
        return left;
    }

    private RuntimeException invalidOrderError() {
        return call.error("invalid order function for sorting");
    }
}
