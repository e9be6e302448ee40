package io.redpoll.node.store;

/// Special values of times, which are otherwise milliseconds since 1970.
final class ExpiryTime {
    /// The expiry time of a key or field that does not expire.
    static final long NONE = -1;

    /// A time at which nothing has expired.
    static final long BEFORE_ANY_EXPIRY = 0;

    /// The earliest expiry time of a slot, segment or hash in which nothing expires.
    static final long NEVER = Long.MAX_VALUE;

    private ExpiryTime() {}
}
