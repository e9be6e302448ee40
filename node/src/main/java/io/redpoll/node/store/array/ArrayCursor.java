package io.redpoll.node.store.array;

import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Slice;

/// Iterates over the elements in a range of indexes, and skips the gaps. Valid until the array changes.
public final class ArrayCursor {
    private final TreeCursor position;
    private final long lastIndex;
    private final boolean isDescending;
    private final Slice value = new Slice();
    private boolean hasBegun;

    /// @param position at the first element, if there is one
    ArrayCursor(TreeCursor position, long lastIndex, boolean isDescending) {
        this.position = position;
        this.lastIndex = lastIndex;
        this.isDescending = isDescending;
    }

    /// Goes to the next element, at first to the first one.
    ///
    /// @return whether there is one
    public boolean next() {
        boolean isAtElement = !hasBegun ? position.isAtEntry() : isDescending ? position.previous() : position.next();
        hasBegun = true;
        if (!isAtElement) {
            return false;
        }
        int order = Long.compareUnsigned(index(), lastIndex);
        return isDescending ? order >= 0 : order <= 0;
    }

    public long index() {
        return position.keyHigh();
    }

    /// Valid until the next call.
    public Slice value() {
        return ArrayElement.read(position.itemAddress(), value);
    }
}
