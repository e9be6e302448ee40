package io.redpoll.lua;

/// A value with an identity: a table, a function or a coroutine. It tells [LiveMemory] its size and its
/// references.
abstract class LuaObject {
    /// The traversal of [LiveMemory] that last counted this object.
    int lastTraversalId;

    /// The name that `type` returns.
    abstract String typeName();

    /// Whether runs share this object, so that it counts for none of them.
    boolean isShared() {
        return false;
    }

    /// Adds the size of this object, without the values that it refers to.
    abstract void countOwnBytes(LiveMemory memory);

    /// Passes each value that this object keeps alive to [LiveMemory#countValue].
    abstract void countReferences(LiveMemory memory);
}
