package io.redpoll.node.family;

import io.redpoll.node.store.SetBuilder;
import io.redpoll.platform.bytes.Slice;

/// Collects different elements from random draws, and gives up if repeats take most of the work. That happens if a
/// client has filled only a narrow range of hashes. The caller then uses a [RandomChoice].
final class DistinctDraws {
    /// The cost of a draw besides its element, as the bytes that could be hashed in that time.
    private static final int DRAW_OVERHEAD_BYTES = 64;

    private static final int INITIAL_REPEAT_BUDGET = 1_000;
    private static final int REPEATS_ALLOWED_PER_ELEMENT = 4;

    private final SetBuilder drawnElements;
    private final long wantedCount;
    private long repeatBudgetBytes = (long) INITIAL_REPEAT_BUDGET * DRAW_OVERHEAD_BYTES;

    /// @param drawnElements an empty set, which receives the elements; the caller closes it
    DistinctDraws(SetBuilder drawnElements, long wantedCount) {
        this.drawnElements = drawnElements;
        this.wantedCount = wantedCount;
    }

    boolean shouldDrawAgain() {
        return !isComplete() && repeatBudgetBytes >= 0;
    }

    /// Returns whether the element is new.
    boolean add(Slice element) {
        long drawCostBytes = (long) DRAW_OVERHEAD_BYTES + element.length();
        boolean isNew = drawnElements.add(element);
        repeatBudgetBytes += isNew ? REPEATS_ALLOWED_PER_ELEMENT * drawCostBytes : -drawCostBytes;
        return isNew;
    }

    boolean isComplete() {
        return drawnElements.count() == wantedCount;
    }
}
