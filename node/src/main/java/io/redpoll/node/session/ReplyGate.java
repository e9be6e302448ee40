package io.redpoll.node.session;

import org.jspecify.annotations.Nullable;

/// Decides what must happen before replies are sent to a client: a write to disk, or acknowledgements of other nodes.
@FunctionalInterface
public interface ReplyGate {
    /// Every reply is sent at once.
    ReplyGate OPEN = session -> null;

    /// The condition for sending the reply that was just created for a session; null if the reply may be sent at once.
    /// Called on the session's event loop.
    @Nullable
    Condition condition(Session session);

    /// Whether the replies acknowledge a write without waiting for the replicas. They should then be sent after the
    /// message that takes the write there. Called on the session's event loop, before [#condition(Session)].
    default boolean followsStream(Session session) {
        return false;
    }

    /// Becomes true once and stays true.
    interface Condition {
        boolean isMet();

        /// Runs a task, on any thread, once the condition is met.
        ///
        /// @param onLoss run instead if another node may take over without the data that the reply depends on
        void whenMet(Runnable task, Runnable onLoss);

        /// Lets the tasks of [#whenMet] be dropped, because the client has disconnected.
        default void cancel() {}
    }
}
