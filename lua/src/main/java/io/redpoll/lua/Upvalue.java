package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// A variable that a closure has captured. While its block is active, the value is in the stack of the coroutine;
/// afterwards this object holds it.
final class Upvalue {
    static final int OBJECT_BYTES = 32;

    private @Nullable Coroutine owner;
    private int index;
    private @Nullable Object value;

    /// The traversal that last counted this variable. See [LiveMemory].
    private int lastTraversalId;

    Upvalue() {}

    Upvalue(Coroutine owner, int stackIndex) {
        this.owner = owner;
        this.index = stackIndex;
    }

    /// The coroutine that this variable keeps alive; null once it is closed.
    @Nullable
    Coroutine owner() {
        return owner;
    }

    int index() {
        return index;
    }

    @Nullable
    Object get() {
        return owner == null ? value : owner.stack[index];
    }

    void set(@Nullable Object newValue) {
        if (owner == null) {
            value = newValue;
        } else {
            owner.stack[index] = newValue;
        }
    }

    void close() {
        value = get();
        owner = null;
    }

    /// Counts this variable, its value, and the coroutine that it keeps alive while it is open.
    void countMemory(LiveMemory memory) {
        if (lastTraversalId != memory.traversalId && !memory.isAboveLimit()) {
            lastTraversalId = memory.traversalId;
            memory.add(OBJECT_BYTES);
            memory.countValue(get());
            memory.countValue(owner);
        }
    }
}
