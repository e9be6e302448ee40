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
    static ClientType parse(Slice typeName) {
        if (typeName.is("normal")) {
            return NORMAL;
        }
        if (typeName.is("pubsub")) {
            return PUBSUB;
        }
        if (typeName.is("replica") || typeName.is("slave")) {
            return REPLICA;
        }
        if (typeName.is("master") || typeName.is("primary")) {
            return MASTER;
        }
        throw CommandException.error("Unknown client type '" + typeName + "'");
    }

    static ClientType of(Session session) {
        if (session.isReplica()) {
            return REPLICA;
        }
        return session.subscriptions().isSubscriber() ? PUBSUB : NORMAL;
    }
}
