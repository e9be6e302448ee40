package io.redpoll.proto.peer;

import org.jspecify.annotations.Nullable;

/// The user that a peer has logged in as. Its rights may change at any time. Safe for use by any thread.
@FunctionalInterface
public interface PeerUser {
    /// The error for a call that needs this right; null if the user has the right.
    @Nullable
    String permissionError(Right right);

    default boolean hasRight(Right right) {
        return permissionError(right) == null;
    }
}
