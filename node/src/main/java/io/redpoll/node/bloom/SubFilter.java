package io.redpoll.node.bloom;

/// The parameters of one array of bits in a [BloomFilter].
///
/// @param capacity how many items fit before the false positive rate exceeds `errorRate`
/// @param hashCount how many bits each item sets
/// @param bitCount a multiple of 8
/// @param itemCount how many items have set a bit
public record SubFilter(
        long capacity, double errorRate, double bitsPerItem, long hashCount, long bitCount, long itemCount) {
    // ln 2 and its square, with as few digits as Redis uses, so that both compute the same sizes.
    private static final double LN_2 = 0.693147180559945;
    private static final double LN_2_SQUARED = 0.480453013918201;

    /// What the smallest positive `double` needs as an error rate.
    private static final int HASH_COUNT_MAX = 1075;

    /// An empty sub-filter of the best size. It is not [valid][#isValid()] if it would be too large.
    static SubFilter of(long capacity, double errorRate) {
        double bitsPerItem = -StrictMath.log(errorRate) / LN_2_SQUARED;
        long bitCount = Math.clamp((long) (capacity * bitsPerItem), 1, 1L << 62);
        long longWordCount = Math.ceilDiv(bitCount, Long.SIZE);
        return new SubFilter(capacity, errorRate, bitsPerItem, hashCountFor(bitsPerItem), longWordCount * Long.SIZE, 0);
    }

    private static long hashCountFor(double bitsPerItem) {
        return (long) Math.ceil(LN_2 * bitsPerItem);
    }

    public long bitArrayBytes() {
        return bitCount / Byte.SIZE;
    }

    boolean isValid() {
        return errorRate > 0
                && errorRate < 1
                && hashCount == hashCountFor(bitsPerItem)
                && hashCount >= 1
                && hashCount <= HASH_COUNT_MAX
                && bitCount > 0
                && bitCount % Byte.SIZE == 0
                && bitArrayBytes() <= BloomLayout.TOTAL_BIT_ARRAY_BYTES_MAX
                && capacity > 0
                && capacity <= BloomLayout.ITEMS_MAX
                && itemCount >= 0
                && itemCount <= BloomLayout.ITEMS_MAX;
    }
}
