package io.redpoll.node.rdb;

/// The type numbers in RDB files and DUMP payloads, which also determine the encoding of a value (Redis's rdb.h).
public final class RdbType {
    public static final int STRING = 0;
    static final int LIST = 1;
    static final int SET = 2;
    static final int SORTED_SET = 3;
    static final int HASH = 4;

    /// A sorted set whose scores are binary.
    static final int SORTED_SET_2 = 5;

    /// A value of a module, in the format of release candidates of Redis 4.0.
    static final int MODULE_PRE_GA = 6;

    /// A value of a module.
    static final int MODULE = 7;

    /// A hash in a zipmap, as before Redis 2.6.
    static final int HASH_ZIPMAP = 9;

    /// A list in one ziplist, as before Redis 3.2.
    static final int LIST_ZIPLIST = 10;

    static final int SET_INTSET = 11;

    /// A sorted set in a ziplist, as before Redis 7.0.
    static final int SORTED_SET_ZIPLIST = 12;

    /// A hash in a ziplist, as before Redis 7.0.
    static final int HASH_ZIPLIST = 13;

    /// A list of ziplists.
    static final int LIST_QUICKLIST = 14;

    /// A stream, as of Redis 5.
    static final int STREAM = 15;

    static final int HASH_LISTPACK = 16;
    static final int SORTED_SET_LISTPACK = 17;

    /// A list of listpacks and of plain elements.
    static final int LIST_QUICKLIST_2 = 18;

    /// A node of a [#LIST_QUICKLIST_2] list that holds one plain element.
    static final int QUICKLIST_NODE_PLAIN = 1;

    /// A node of a [#LIST_QUICKLIST_2] list that holds a listpack.
    static final int QUICKLIST_NODE_PACKED = 2;

    /// A stream with its highest deleted id and the number of entries that groups have read, since Redis 7.0.
    static final int STREAM_2 = 19;

    /// A stream that also contains when consumers were active, since Redis 7.2.
    static final int STREAM_3 = 21;

    /// A stream that also contains the ids that its producers have used, so that no entry is added twice, since Redis
    /// 8.6.
    static final int STREAM_4 = 26;

    /// A stream that also contains the entries that consumers have released, since Redis 8.8.
    static final int STREAM_5 = 27;

    static final int SET_LISTPACK = 20;

    /// A hash with fields that expire, since Valkey 9.
    static final int HASH_WITH_TTL_VALKEY = 22;

    /// A hash with fields that expire, since Redis 7.4.
    static final int HASH_WITH_TTL = 24;

    /// A hash with fields that expire, in a listpack, since Redis 7.4.
    static final int HASH_WITH_TTL_LISTPACK = 25;

    /// The newest version of the format whose core types we read.
    public static final int READABLE_VERSION_MAX = 80;

    private RdbType() {}
}
