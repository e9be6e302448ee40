package io.redpoll.node.command;

import com.google.common.base.Ascii;

/// A set of commands that an ACL rule can name with an at sign, in the order in which Redis lists them.
public enum Category {
    KEYSPACE,
    READ,
    WRITE,
    SET,
    SORTEDSET,
    LIST,
    HASH,
    STRING,
    ARRAY,
    BITMAP,
    HYPERLOGLOG,
    GEO,
    STREAM,
    PUBSUB,
    ADMIN,
    FAST,
    SLOW,
    BLOCKING,
    DANGEROUS,
    CONNECTION,
    TRANSACTION,
    SCRIPTING,
    BLOOM;

    /// As ACL rules and COMMAND INFO spell it, without the at sign.
    public String protocolName() {
        return Ascii.toLowerCase(name());
    }
}
