package io.redpoll.node.bloom;

import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.MurmurHash;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntToLongFunction;
import java.util.function.LongBinaryOperator;
import java.util.stream.IntStream;

/// A view of a scalable Bloom filter in the slab (Almeida et al., "Scalable Bloom Filters", 2007). The caller has
/// locked the slot.
///
/// A filter is a chain of [SubFilter]s. New items go to the last one. When that is full, a larger one with half the
/// error rate is added, so that the sum of all rates stays below the requested one.
///
/// An item has two hashes, `a` and `b`, and sets the bits `(a + i × b) mod bits` (Kirsch and Mitzenmacher, "Less
/// Hashing, Same Performance", 2006).
public final class BloomFilter {
    /// What became of an item.
    public enum Outcome {
        ADDED,

        /// It was added before, or is a false positive.
        PRESENT,

        /// The filter is full, and does not scale.
        FULL,

        /// The filter is full, and at its maximum size.
        TOO_LARGE
    }

    /// The most bytes of a [#chunk(long)].
    private static final int CHUNK_BYTES_MAX = 256 << 10;

    private static final long SEED = 0xc6a4a7935bd1e995L;

    // The root block.
    private static final int COUNT_AT = 0;
    private static final int IS_SCALING_AT = 4;
    private static final int EXPANSION_AT = 8;
    private static final int ENTRIES_AT = 16;

    // The entry of a sub-filter in the root block. Its array of bits is a block of its own.
    private static final int ARRAY_AT = 0;
    private static final int BITS_AT = 8;
    private static final int HASHES_AT = 16;
    private static final int ITEMS_AT = 24;
    private static final int CAPACITY_AT = 32;
    private static final int ERROR_RATE_AT = 40;
    private static final int BITS_PER_ITEM_AT = 48;
    private static final int ENTRY_BYTES = 56;

    private long root;

    public BloomFilter(long root) {
        this.root = root;
    }

    /// Allocates a filter in which no bit is set.
    public static BloomFilter create(SlabCache cache, BloomLayout layout) {
        return of(cache, layout, index -> emptyArray(cache, layout.subFilters().get(index)));
    }

    /// Allocates the root block of a filter, which takes over the arrays of bits.
    ///
    /// @param arrays returns the address for the index of a sub-filter
    static BloomFilter of(SlabCache cache, BloomLayout layout, IntToLongFunction arrays) {
        var subFilters = layout.subFilters();
        var filter = new BloomFilter(cache.allocate(rootBytes(subFilters.size())));
        Memory.putInt(filter.root + COUNT_AT, subFilters.size());
        Memory.putInt(filter.root + IS_SCALING_AT, layout.isScaling() ? 1 : 0);
        Memory.putLong(filter.root + EXPANSION_AT, layout.expansion());
        for (int i = 0; i < subFilters.size(); i++) {
            filter.initialize(i, subFilters.get(i), arrays.applyAsLong(i));
        }
        return filter;
    }

    private static long emptyArray(SlabCache cache, SubFilter filter) {
        long array = cache.allocate(filter.bytes());
        Memory.fill(array, filter.bytes(), (byte) 0);
        return array;
    }

    private void initialize(int index, SubFilter filter, long array) {
        put(index, ARRAY_AT, array);
        put(index, BITS_AT, filter.bits());
        put(index, HASHES_AT, filter.hashes());
        put(index, ITEMS_AT, filter.items());
        put(index, CAPACITY_AT, filter.capacity());
        put(index, ERROR_RATE_AT, Double.doubleToRawLongBits(filter.errorRate()));
        put(index, BITS_PER_ITEM_AT, Double.doubleToRawLongBits(filter.bitsPerItem()));
    }

    /// The address of the root block, which changes when the filter grows.
    public long root() {
        return root;
    }

    public BloomLayout layout() {
        return new BloomLayout(
                isScaling(),
                Memory.getLong(root + EXPANSION_AT),
                IntStream.range(0, count()).mapToObj(this::subFilter).toList());
    }

    private SubFilter subFilter(int index) {
        return new SubFilter(
                get(index, CAPACITY_AT),
                Double.longBitsToDouble(get(index, ERROR_RATE_AT)),
                Double.longBitsToDouble(get(index, BITS_PER_ITEM_AT)),
                get(index, HASHES_AT),
                get(index, BITS_AT),
                get(index, ITEMS_AT));
    }

    /// Whether this many new items fit without another sub-filter.
    public boolean hasRoomFor(long items) {
        int last = count() - 1;
        return get(last, ITEMS_AT) + items <= get(last, CAPACITY_AT);
    }

    /// Like [BloomLayout#probesMax()], without allocating.
    public long probesMax() {
        long probes = 0;
        for (int i = 0; i < count(); i++) {
            probes += get(i, HASHES_AT);
        }
        return probes;
    }

    /// False if the item was certainly never added.
    public boolean mayContain(Slice item) {
        long a = hash(item, SEED);
        return mayContain(a, hash(item, a));
    }

    private boolean mayContain(long a, long b) {
        for (int i = count() - 1; i >= 0; i--) {
            if (areAllSet(i, a, b)) {
                return true;
            }
        }
        return false;
    }

    private boolean areAllSet(int index, long a, long b) {
        long array = get(index, ARRAY_AT);
        long bits = get(index, BITS_AT);
        long hashes = get(index, HASHES_AT);
        for (long i = 0; i < hashes; i++) {
            long bit = Long.remainderUnsigned(a + i * b, bits);
            if ((Memory.getByte(array + (bit >>> 3)) & (1 << (bit & 7))) == 0) {
                return false;
            }
        }
        return true;
    }

    /// Adds an item, and a sub-filter if necessary. The caller has checked that there is
    /// [memory for that][BloomLayout#grownFor(long)].
    public Outcome add(Slice item, SlabCache cache) {
        long a = hash(item, SEED);
        long b = hash(item, a);
        if (mayContain(a, b)) {
            return Outcome.PRESENT;
        }
        if (!hasRoomFor(1) && !tryGrow(cache)) {
            return isScaling() ? Outcome.TOO_LARGE : Outcome.FULL;
        }
        int last = count() - 1;
        long array = get(last, ARRAY_AT);
        long bits = get(last, BITS_AT);
        long hashes = get(last, HASHES_AT);
        for (long i = 0; i < hashes; i++) {
            long bit = Long.remainderUnsigned(a + i * b, bits);
            long at = array + (bit >>> 3);
            Memory.putByte(at, (byte) (Memory.getByte(at) | (1 << (bit & 7))));
        }
        put(last, ITEMS_AT, get(last, ITEMS_AT) + 1);
        return Outcome.ADDED;
    }

    private boolean tryGrow(SlabCache cache) {
        var grown = layout().grown();
        if (grown == null) {
            return false;
        }
        int count = count();
        long larger = cache.allocate(rootBytes(count + 1));
        Memory.copy(root, larger, rootBytes(count));
        cache.free(root, rootBytes(count));
        root = larger;
        Memory.putInt(root + COUNT_AT, count + 1);
        var added = grown.subFilters().getLast();
        initialize(count, added, emptyArray(cache, added));
        return true;
    }

    private static long hash(Slice item, long seed) {
        return MurmurHash.of(item.address(), item.length(), seed);
    }

    /// The bits from an offset to the end of its sub-filter, in place; empty if no sub-filter has this offset.
    ///
    /// @param offset in bytes, as if all arrays followed each other
    public Slice bitsFrom(long offset) {
        long left = offset;
        for (int i = 0; i < count() && left >= 0; i++) {
            if (left < arrayBytes(i)) {
                return new Slice().point(get(i, ARRAY_AT) + left, (int) (arrayBytes(i) - left));
            }
            left -= arrayBytes(i);
        }
        return new Slice().point(root, 0);
    }

    /// Like [#bitsFrom(long)], but short enough for one reply or command.
    public Slice chunk(long offset) {
        var bits = bitsFrom(offset);
        return bits.point(bits.address(), Math.min(bits.length(), CHUNK_BYTES_MAX));
    }

    /// The number of sub-filters.
    int count() {
        return Memory.getInt(root + COUNT_AT);
    }

    /// The memory of all blocks.
    long allocatedBytes() {
        long bytes = SizeClass.round(rootBytes(count()));
        for (int i = 0; i < count(); i++) {
            bytes += SizeClass.round(arrayBytes(i));
        }
        return bytes;
    }

    /// Replaces each block by the result of a function of its address and its size; the root block first.
    void replaceBlocks(LongBinaryOperator replacement) {
        root = replacement.applyAsLong(root, rootBytes(count()));
        for (int i = 0; i < count(); i++) {
            put(i, ARRAY_AT, replacement.applyAsLong(get(i, ARRAY_AT), arrayBytes(i)));
        }
    }

    void free(SlabCache cache) {
        for (int i = 0; i < count(); i++) {
            cache.free(get(i, ARRAY_AT), arrayBytes(i));
        }
        cache.free(root, rootBytes(count()));
    }

    private boolean isScaling() {
        return Memory.getInt(root + IS_SCALING_AT) != 0;
    }

    private long arrayBytes(int index) {
        return get(index, BITS_AT) / Byte.SIZE;
    }

    static long rootBytes(int count) {
        return ENTRIES_AT + (long) ENTRY_BYTES * count;
    }

    private long get(int index, int field) {
        return Memory.getLong(root + rootBytes(index) + field);
    }

    private void put(int index, int field, long value) {
        Memory.putLong(root + rootBytes(index) + field, value);
    }
}
