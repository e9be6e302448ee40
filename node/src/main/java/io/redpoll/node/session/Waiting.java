package io.redpoll.node.session;

import io.redpoll.node.error.CommandException;
import org.jspecify.annotations.Nullable;

/// What a session waits for: replicas, a pause's end, an element of a list.
public interface Waiting {
    /// The client has disconnected: nothing may be replied any more.
    void cancel();

    /// Whether a client that has closed its half of the connection counts as disconnected. As in Redis, that holds
    /// for blocking commands and pauses. Other waits only stand for the time that a command takes.
    default boolean endsOnHalfClose() {
        return false;
    }

    /// Bytes of buffers that are kept for the client while it waits. From any thread.
    default long retainedBytes() {
        return 0;
    }

    /// Ends the wait before its time (CLIENT UNBLOCK). From any thread.
    ///
    /// @param error for the client; null for the reply that it would get at its timeout
    /// @return false if the wait is over already or cannot be ended
    default boolean tryUnblock(@Nullable CommandException error) {
        return false;
    }
}
