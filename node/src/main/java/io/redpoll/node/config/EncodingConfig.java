package io.redpoll.node.config;

/// The limits up to which values keep their compact encoding, with Redis's names. OBJECT ENCODING shows the result.
///
/// @param hashListpackEntriesMax `hash-max-listpack-entries`: fields of a packed hash
/// @param hashListpackValueBytesMax `hash-max-listpack-value`: bytes of each of its fields and values
/// @param listMaxListpackSize `list-max-listpack-size`: elements of a packed list or of a large list's node if
///     positive; bytes if −1 (4 KiB) to −5 (64 KiB), see [#listNodeBytesMax()]
/// @param intsetEntriesMax `set-max-intset-entries`: members of a set of whole numbers
/// @param setListpackEntriesMax `set-max-listpack-entries`: members of a packed set
/// @param setListpackValueBytesMax `set-max-listpack-value`: bytes of each of its members
/// @param sortedSetListpackEntriesMax `zset-max-listpack-entries`: members of a packed sorted set
/// @param sortedSetListpackValueBytesMax `zset-max-listpack-value`: bytes of each of its members
/// @param streamNodeBytesMax `stream-node-max-bytes`: bytes of one node of a stream; 0 for no limit
/// @param streamNodeEntriesMax `stream-node-max-entries`: entries of one node of a stream; 0 for no limit
/// @param streamIdempotencySeconds `stream-idmp-duration`: how long a stream keeps the ids of idempotent producers
/// @param streamIdempotentIdsMax `stream-idmp-maxsize`: how many it keeps for each producer
/// @param hllSparseBytesMax `hll-sparse-max-bytes`: bytes of a sparse HyperLogLog
public record EncodingConfig(
        long hashListpackEntriesMax,
        long hashListpackValueBytesMax,
        int listMaxListpackSize,
        long intsetEntriesMax,
        long setListpackEntriesMax,
        long setListpackValueBytesMax,
        long sortedSetListpackEntriesMax,
        long sortedSetListpackValueBytesMax,
        long streamNodeBytesMax,
        long streamNodeEntriesMax,
        int streamIdempotencySeconds,
        int streamIdempotentIdsMax,
        long hllSparseBytesMax) {
    /// Redis's defaults. Redis 7.0 has no packed sets; their defaults are those of 7.2.
    public static final EncodingConfig DEFAULT =
            new EncodingConfig(512, 64, -2, 512, 128, 64, 128, 64, 4096, 100, 100, 100, 3000);

    /// The most fields or members in a listpack, whatever is configured. Filling one takes quadratic time, which a
    /// start or a replica would also spend on values that were tables when the limit was raised.
    private static final int LISTPACK_ELEMENTS_MAX = 10_000;

    /// The same for an intset, whose insertions are faster.
    private static final int INTSET_MEMBERS_MAX = 65_536;

    /// The smallest limit in bytes that a negative node size of a list can mean.
    private static final int SMALLEST_LIST_NODE_LIMIT_BYTES = 4096;

    /// The lowest meaningful `list-max-listpack-size`. Lower values are accepted, and mean the same.
    private static final int LIST_NODE_SIZE_SETTING_MIN = -5;

    /// The size limit of a list node whose configured limit is a number of elements, as in Redis (quicklist.c,
    /// SIZE_SAFETY_LIMIT).
    private static final int COUNT_LIMITED_LIST_NODE_BYTES_MAX = 8192;

    static final Settings ALL = new Settings();
    static final Setting<Long> HASH_MAX_LISTPACK_ENTRIES = ALL.longNumber(
                    "hash-max-listpack-entries", DEFAULT.hashListpackEntriesMax, 0, Long.MAX_VALUE)
            .withAliases("hash-max-ziplist-entries");
    static final Setting<Long> HASH_MAX_LISTPACK_VALUE = ALL.byteSize(
                    "hash-max-listpack-value", DEFAULT.hashListpackValueBytesMax, 0, Long.MAX_VALUE)
            .withAliases("hash-max-ziplist-value");
    static final Setting<Integer> LIST_MAX_LISTPACK_SIZE = ALL.number(
                    "list-max-listpack-size", DEFAULT.listMaxListpackSize, Integer.MIN_VALUE, Integer.MAX_VALUE)
            .withAliases("list-max-ziplist-size");
    static final Setting<Long> SET_MAX_INTSET_ENTRIES =
            ALL.longNumber("set-max-intset-entries", DEFAULT.intsetEntriesMax, 0, Long.MAX_VALUE);
    static final Setting<Long> SET_MAX_LISTPACK_ENTRIES =
            ALL.longNumber("set-max-listpack-entries", DEFAULT.setListpackEntriesMax, 0, Long.MAX_VALUE);
    static final Setting<Long> SET_MAX_LISTPACK_VALUE =
            ALL.byteSize("set-max-listpack-value", DEFAULT.setListpackValueBytesMax, 0, Long.MAX_VALUE);
    static final Setting<Long> ZSET_MAX_LISTPACK_ENTRIES = ALL.longNumber(
                    "zset-max-listpack-entries", DEFAULT.sortedSetListpackEntriesMax, 0, Long.MAX_VALUE)
            .withAliases("zset-max-ziplist-entries");
    static final Setting<Long> ZSET_MAX_LISTPACK_VALUE = ALL.byteSize(
                    "zset-max-listpack-value", DEFAULT.sortedSetListpackValueBytesMax, 0, Long.MAX_VALUE)
            .withAliases("zset-max-ziplist-value");
    static final Setting<Long> STREAM_NODE_MAX_BYTES =
            ALL.byteSize("stream-node-max-bytes", DEFAULT.streamNodeBytesMax, 0, Long.MAX_VALUE);
    static final Setting<Long> STREAM_NODE_MAX_ENTRIES =
            ALL.longNumber("stream-node-max-entries", DEFAULT.streamNodeEntriesMax, 0, Long.MAX_VALUE);
    static final Setting<Integer> STREAM_IDMP_DURATION =
            ALL.number("stream-idmp-duration", DEFAULT.streamIdempotencySeconds, 1, 86_400);
    static final Setting<Integer> STREAM_IDMP_MAXSIZE =
            ALL.number("stream-idmp-maxsize", DEFAULT.streamIdempotentIdsMax, 1, 10_000);
    static final Setting<Long> HLL_SPARSE_MAX_BYTES =
            ALL.byteSize("hll-sparse-max-bytes", DEFAULT.hllSparseBytesMax, 0, Long.MAX_VALUE);

    /// The settings as they are now.
    public static EncodingConfig of(Config config) {
        return new EncodingConfig(
                Math.min(config.get(HASH_MAX_LISTPACK_ENTRIES), LISTPACK_ELEMENTS_MAX),
                config.get(HASH_MAX_LISTPACK_VALUE),
                config.get(LIST_MAX_LISTPACK_SIZE),
                Math.min(config.get(SET_MAX_INTSET_ENTRIES), INTSET_MEMBERS_MAX),
                Math.min(config.get(SET_MAX_LISTPACK_ENTRIES), LISTPACK_ELEMENTS_MAX),
                config.get(SET_MAX_LISTPACK_VALUE),
                Math.min(config.get(ZSET_MAX_LISTPACK_ENTRIES), LISTPACK_ELEMENTS_MAX),
                config.get(ZSET_MAX_LISTPACK_VALUE),
                config.get(STREAM_NODE_MAX_BYTES),
                config.get(STREAM_NODE_MAX_ENTRIES),
                config.get(STREAM_IDMP_DURATION),
                config.get(STREAM_IDMP_MAXSIZE),
                config.get(HLL_SPARSE_MAX_BYTES));
    }

    /// The most bytes in a list's node.
    public int listNodeBytesMax() {
        // As in Redis: −1 is 4 KiB and each further step doubles it; 0 allows one element (quicklist.c).
        return listMaxListpackSize >= 0
                ? COUNT_LIMITED_LIST_NODE_BYTES_MAX
                : SMALLEST_LIST_NODE_LIMIT_BYTES << (-1 - Math.max(listMaxListpackSize, LIST_NODE_SIZE_SETTING_MIN));
    }

    /// The most elements in a list's node.
    public int listNodeEntriesMax() {
        return listMaxListpackSize < 0 ? Integer.MAX_VALUE : Math.max(1, listMaxListpackSize);
    }
}
