package io.redpoll.node.pubsub;

/// The kinds of subscriptions, with the words that their messages begin with.
enum Kind {
    CHANNEL("subscribe", "unsubscribe", "message"),
    PATTERN("psubscribe", "punsubscribe", "pmessage"),
    SHARD_CHANNEL("ssubscribe", "sunsubscribe", "smessage");

    final String subscribeReplyType;
    final String unsubscribeReplyType;
    final String messageType;

    Kind(String subscribeReplyType, String unsubscribeReplyType, String messageType) {
        this.subscribeReplyType = subscribeReplyType;
        this.unsubscribeReplyType = unsubscribeReplyType;
        this.messageType = messageType;
    }
}
