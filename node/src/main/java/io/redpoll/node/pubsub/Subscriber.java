package io.redpoll.node.pubsub;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.command.ShrinkingSet;
import io.redpoll.node.session.Mailbox;
import io.redpoll.node.session.Session;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/// A session with subscriptions.
///
/// The subscriptions are owned by the session's event loop. A message that arrives after an UNSUBSCRIBE is dropped
/// there, because a RESP2 client would take it for the reply to its next command.
final class Subscriber {
    private final Session session;
    private final LongSupplier backlogBytesMax;
    private final Map<Kind, Set<Name>> subscriptionsByKind = new EnumMap<>(Kind.class);
    private final AtomicBoolean isSubscriptionCheckPending = new AtomicBoolean();

    /// @param backlogBytesMax a client with more unread output is disconnected
    Subscriber(Session session, LongSupplier backlogBytesMax) {
        this.session = session;
        this.backlogBytesMax = backlogBytesMax;
        for (var kind : Kind.values()) {
            subscriptionsByKind.put(kind, new ShrinkingSet<>(LinkedHashSet::new));
        }
    }

    Session session() {
        return session;
    }

    /// The session's subscriptions of one kind. Only the session's event loop may change them.
    Set<Name> subscriptionsOf(Kind kind) {
        return subscriptionsByKind.getOrDefault(kind, Set.of());
    }

    /// Updates the session's number of subscriptions.
    void updateSubscriptionCounts() {
        session.subscriptions()
                .setCounts(
                        subscriptionsOf(Kind.CHANNEL).size(),
                        subscriptionsOf(Kind.PATTERN).size(),
                        subscriptionsOf(Kind.SHARD_CHANNEL).size());
    }

    /// Runs a check of the subscriptions on the session's event loop. Does nothing if one is pending, so that tasks
    /// cannot pile up while that loop is busy. Safe for any thread.
    void scheduleSubscriptionCheck(Runnable check) {
        if (isSubscriptionCheckPending.compareAndSet(false, true)) {
            session.connection().execute(() -> {
                isSubscriptionCheckPending.set(false);
                check.run();
            });
        }
    }

    /// Safe for any thread.
    ///
    /// @param subscribedName the channel or pattern of the subscription
    void deliver(Message message, Kind kind, Name subscribedName) {
        session.mailbox().put(new Delivery(this, message, kind, subscribedName), backlogBytesMax.getAsLong());
    }

    private record Delivery(Subscriber subscriber, Message message, Kind kind, Name subscribedName)
            implements Mailbox.PushMessage {
        private static final int BULK_FRAMING_BYTES_MAX = "$2147483647\r\n\r\n".length();

        @Override
        public int encodedBytes() {
            return message.encodedBytes(kind) + (kind == Kind.PATTERN ? BULK_FRAMING_BYTES_MAX + ownHeapBytes() : 0);
        }

        /// A pattern may outlive its subscription here.
        @Override
        public int ownHeapBytes() {
            return kind == Kind.PATTERN ? subscribedName.bytes().length : 0;
        }

        @Override
        public Mailbox.SharedBytes sharedHeapCharge() {
            return message.sharedBytes();
        }

        @Override
        public void writeTo(ByteBuf out, Session recipient) {
            if (subscriber.subscriptionsOf(kind).contains(subscribedName)) {
                message.writeTo(out, recipient.reply().protocol(), kind, subscribedName);
            }
        }
    }
}
