package io.redpoll.node.store;

/// The histograms of key sizes that each database has, in the order of `INFO keysizes`.
///
/// Bucket 0 counts the size 0, and bucket n the sizes from 2ⁿ⁻¹ to 2ⁿ − 1.
public enum SizeHistogram {
    STRING_BYTES(Type.STRING, false),
    LIST_ELEMENTS(Type.LIST, false),
    SET_MEMBERS(Type.SET, false),
    SORTED_SET_MEMBERS(Type.SORTED_SET, false),
    HASH_FIELDS(Type.HASH, false),

    // Memory use, only with `key-memory-histograms`.
    LIST_MEMORY(Type.LIST, true),
    SET_MEMORY(Type.SET, true),
    SORTED_SET_MEMORY(Type.SORTED_SET, true),
    HASH_MEMORY(Type.HASH, true);

    public static final int BUCKET_COUNT = 36;

    /// A histogram of lengths has its [Type] as its index. One of memory has this much more.
    static final int MEMORY_INDEX_OFFSET = Type.HASH;

    private final int type;
    private final boolean isMemory;

    SizeHistogram(int type, boolean isMemory) {
        this.type = type;
        this.isMemory = isMemory;
    }

    /// Whether it counts the memory of keys, and not their length.
    public boolean isMemory() {
        return isMemory;
    }

    /// Its position in [SizeCounts].
    int index() {
        return isMemory ? MEMORY_INDEX_OFFSET + type : type;
    }

    /// The bucket of a size. The last one also has all larger sizes.
    static int bucketOf(long size) {
        return Math.min(Long.SIZE - Long.numberOfLeadingZeros(size), BUCKET_COUNT - 1);
    }
}
