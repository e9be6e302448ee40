package io.redpoll.node.config;

/// The behaviors that only some dialects have. Code asks for one with [Dialect#has(Behavior)], and never for the
/// dialect itself. The [table][DialectTable] describes each, and says which dialects have it.
public enum Behavior {
    // Keys and strings
    SCAN_REFUSES_UNKNOWN_TYPE,

    // Hashes, lists, sets and sorted sets

    // Arrays
    ALL_EVENTS_FLAG_NEEDS_ARRAYS,

    // Streams
    XINFO_SHOWS_UNUSED_FEATURES,

    // Transactions, scripts and functions

    // Connections, ACL and the server

    // Configuration
    INFO_SHOWS_KEY_SIZES,

    // Replication and clusters
}
