package io.redpoll.node.config;

/// Which events keyspace notifications report, and to which channels: the characters of `notify-keyspace-events`.
public enum EventClass {
    GENERIC('g', 1 << 0),
    STRING('$', 1 << 1),
    LIST('l', 1 << 2),
    SET('s', 1 << 3),
    HASH('h', 1 << 4),
    SORTED_SET('z', 1 << 5),
    EXPIRED('x', 1 << 6),
    EVICTED('e', 1 << 7),
    STREAM('t', 1 << 8),
    MODULE('d', 1 << 9),
    ARRAY('a', 1 << 24),
    NEW_KEY('n', 1 << 10),

    /// New in Redis 8.
    OVERWRITTEN('o', 1 << 11),

    /// New in Redis 8.
    TYPE_CHANGED('c', 1 << 12),

    /// To channels named after the key, `__keyspace@0__:key`.
    KEYSPACE('K', 1 << 13),

    /// To channels named after the event, `__keyevent@0__:event`.
    KEYEVENT('E', 1 << 14),

    KEY_MISS('m', 1 << 15),

    /// The fields of a hash, to channels named after the key, `__subkeyspace@0__:key`.
    SUBKEYSPACE('S', 1 << 16),

    /// The fields of a hash, to channels named after the event, `__subkeyevent@0__:event`.
    SUBKEYEVENT('T', 1 << 17),

    /// To a channel for each field of a hash, `__subkeyspaceitem@0__:key` with a line feed and the field.
    SUBKEYSPACE_ITEM('I', 1 << 18),

    /// The fields of a hash, to channels named after both, `__subkeyspaceevent@0__:event|key`.
    SUBKEYSPACE_EVENT('V', 1 << 19);

    private static final int LAST_BIT_OF_ALL_EVENTS_FLAG = 1 << 9;

    private final char configLetter;
    private final int bitMask;

    EventClass(char configLetter, int bitMask) {
        this.configLetter = configLetter;
        this.bitMask = bitMask;
    }

    /// As the directive spells it.
    public char configLetter() {
        return configLetter;
    }

    /// Whether `A` includes it.
    public boolean isIncludedInAllEventsFlag() {
        return bitMask <= LAST_BIT_OF_ALL_EVENTS_FLAG || this == ARRAY;
    }

    /// Its bit in a set of classes.
    public int bitMask() {
        return bitMask;
    }
}
