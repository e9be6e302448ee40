package io.redpoll.node.pubsub;

/// The kinds of subscriptions, with the words that their messages begin with.
enum Kind {
    CHANNEL("subscribe", "unsubscribe", "message"),
    PATTERN("psubscribe", "punsubscribe", "pmessage"),
    SHARD_CHANNEL("ssubscribe", "sunsubscribe", "smessage");

    final String subscribeWord;
    final String unsubscribeWord;
    final String messageWord;

    Kind(String subscribeWord, String unsubscribeWord, String messageWord) {
        this.subscribeWord = subscribeWord;
        this.unsubscribeWord = unsubscribeWord;
        this.messageWord = messageWord;
    }
}
