package io.redpoll.node.config;

/// The behaviors that only some dialects have. Code asks for one with [Dialect#has(Behavior)], and never for the
/// dialect itself. The [table][DialectTable] describes each, and says which dialects have it.
public enum Behavior {
    // Keys and strings
    SCAN_REFUSES_UNKNOWN_TYPE,
    PAST_TIME_EXPIRES,
    DISCARDED_WRITE_COUNTS_AS_EXPIRED,
    MSETEX_SENDS_EXPIRE_FIRST,
    GETEX_CHECKS_TIME_FIRST,
    BITCOUNT_REQUIRES_END,
    EMBSTR_UP_TO_64_BYTES,
    EMBSTR_UP_TO_128_BYTES,

    // Hashes, lists, sets and sorted sets
    FIELD_EXPIRY_NEEDS_HASHTABLE,
    GEO_ERROR_NAMES_MEMBER,
    GEO_COORDINATES_ARE_SHORTEST,
    FIELDS_COME_LAST,
    FIELD_TIMES_ARE_ROUNDED,
    HSETEX_ALWAYS_SENDS_HEXPIRE,

    // Arrays
    ALL_EVENTS_FLAG_NEEDS_ARRAYS,

    // Streams
    XINFO_SHOWS_UNUSED_FEATURES,

    // Transactions, scripts and functions
    REPORTS_VALKEY_VERSION,
    SCRIPT_ERROR_OMITS_NAME,
    SCRIPT_ERROR_NAMES_UNKNOWN_SUBCOMMAND,
    SLOW_LOG_NAMES_SCRIPT_CALLER,
    MULTI_ERROR_NAMES_COMMAND,

    // Connections, ACL and the server
    AUTHENTICATION_IS_CHECKED_FIRST,
    ACL_SHOWS_SANITIZE_PAYLOAD,
    ACL_LIST_SHOWS_ALLDBS,
    ACL_GETUSER_OMITS_DATABASES,
    CLIENT_IDS_MUST_BE_POSITIVE,
    CLIENT_IGNORES_EXTRA_ARGUMENTS,
    INFO_ALWAYS_HAS_SUBEXPIRY,
    INFO_COUNTS_KEYS_WITH_VOLATILE_ITEMS,
    COMMAND_STATS_COUNT_SLOW_CALLS,
    COMMAND_INFO_SAYS_SKIP_COMMANDLOG,
    GETKEYS_NEEDS_OPTIONAL_KEYS,

    // Configuration
    INFO_SHOWS_KEY_SIZES,

    // Replication and clusters
}
