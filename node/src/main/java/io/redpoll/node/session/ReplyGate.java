package io.redpoll.node.session;

import org.jspecify.annotations.Nullable;

/// Decides what must happen before replies are sent to a client: a write to disk, or acknowledgements of other nodes.
@FunctionalInterface
public interface ReplyGate {
    /// Every reply is sent at once.
    ReplyGate ALWAYS_OPEN = session -> null;

    /// The condition for sending the reply that was just created for a session; null if the reply may be sent at once.
    /// Called on the session's event loop.
    @Nullable
    Condition sendConditionFor(Session session);

    /// Whether the replies acknowledge a write without waiting for the replicas. They should then be sent after the
    /// message that takes the write there. Called on the session's event loop, before
    /// [#sendConditionFor(Session)].
    default boolean shouldSendToReplicasFirst(Session session) {
        return false;
    }

    /// Becomes true once and stays true.
    interface Condition {
        boolean isMet();

        /// Tells a waiter, on any thread, once the condition is met or can never be met.
        void notifyWhenMet(Waiter waiter);

        /// Lets the waiter of [#notifyWhenMet] be dropped, because the client has disconnected.
        default void cancel() {}
    }

    /// The holder of a reply that waits for a [Condition]. Its methods are called on any thread, and must not block.
    interface Waiter {
        /// Called when the reply may be sent.
        void onConditionMet();

        /// Called instead if another node may take over without the data that the reply depends on. The reply must
        /// never be sent.
        void onReplyLost();
    }
}
