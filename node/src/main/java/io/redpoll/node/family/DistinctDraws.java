package io.redpoll.node.family;

import io.redpoll.node.store.SetBuilder;
import io.redpoll.platform.bytes.Slice;

/// Collects different elements from random draws, and gives up if repeats take most of the work. That happens if a
/// client has filled only a narrow range of hashes. The caller then uses a [RandomChoice].
final class DistinctDraws {
    /// The cost of a draw besides its element, as the bytes that could be hashed in that time.
    private static final int DRAW_BYTES = 64;

    private static final int FREE_REPEATS = 1_000;
    private static final int REPEATS_PER_ELEMENT = 4;

    private final SetBuilder drawn;
    private final long wanted;
    private long repeatBytesLeft = (long) FREE_REPEATS * DRAW_BYTES;

    /// @param drawn an empty set, which receives the elements; the caller closes it
    DistinctDraws(SetBuilder drawn, long wanted) {
        this.drawn = drawn;
        this.wanted = wanted;
    }

    boolean shouldDraw() {
        return !isComplete() && repeatBytesLeft >= 0;
    }

    /// Returns whether the element is new.
    boolean add(Slice element) {
        long bytes = (long) DRAW_BYTES + element.length();
        boolean isNew = drawn.add(element);
        repeatBytesLeft += isNew ? REPEATS_PER_ELEMENT * bytes : -bytes;
        return isNew;
    }

    boolean isComplete() {
        return drawn.count() == wanted;
    }
}
