package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// A variable that a closure has captured. While its block is active, the value is in the stack of the coroutine;
/// afterwards this object holds it.
final class Upvalue {
    static final int OBJECT_BYTES = 32;

    private @Nullable Coroutine owningCoroutine;
    private int index;
    private @Nullable Object closedValue;

    /// The traversal that last counted this variable. See [LiveMemory].
    private int lastTraversalId;

    Upvalue() {}

    Upvalue(Coroutine owningCoroutine, int stackIndex) {
        this.owningCoroutine = owningCoroutine;
        this.index = stackIndex;
    }

    /// The coroutine that this variable keeps alive; null once it is closed.
    @Nullable
    Coroutine owningCoroutine() {
        return owningCoroutine;
    }

    int index() {
        return index;
    }

    @Nullable
    Object get() {
        return owningCoroutine == null ? closedValue : owningCoroutine.stack[index];
    }

    void set(@Nullable Object newValue) {
        if (owningCoroutine == null) {
            closedValue = newValue;
        } else {
            owningCoroutine.stack[index] = newValue;
        }
    }

    void close() {
        closedValue = get();
        owningCoroutine = null;
    }

    /// Counts this variable, its value, and the coroutine that it keeps alive while it is open.
    void countMemory(LiveMemory memory) {
        if (lastTraversalId != memory.traversalId && !memory.isAboveLimit()) {
            lastTraversalId = memory.traversalId;
            memory.add(OBJECT_BYTES);
            memory.countValue(get());
            memory.countValue(owningCoroutine);
        }
    }
}
