package io.redpoll.node.server;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;

/// The types of clients that CLIENT LIST and CLIENT KILL know. The type `replica` matches only Redis servers, and
/// `master` matches no client, because nodes talk to each other over another port.
enum ClientType {
    NORMAL,
    PUBSUB,
    REPLICA,
    MASTER;

    /// @throws CommandException if it is not a type
    static ClientType parse(Slice word) {
        if (word.is("normal")) {
            return NORMAL;
        }
        if (word.is("pubsub")) {
            return PUBSUB;
        }
        if (word.is("replica") || word.is("slave")) {
            return REPLICA;
        }
        if (word.is("master") || word.is("primary")) {
            return MASTER;
        }
        throw CommandException.error("Unknown client type '" + word + "'");
    }

    static ClientType of(Session session) {
        if (session.isReplica()) {
            return REPLICA;
        }
        return session.subscriptions().isSubscriber() ? PUBSUB : NORMAL;
    }
}
