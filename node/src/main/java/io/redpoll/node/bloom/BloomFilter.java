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

    /// The most bytes of a [#chunkFrom(long)].
    private static final int CHUNK_BYTES_MAX = 256 << 10;

    private static final long HASH_SEED = 0xc6a4a7935bd1e995L;

    // The root block.
    private static final int SUB_FILTER_COUNT_AT = 0;
    private static final int IS_SCALING_AT = 4;
    private static final int EXPANSION_AT = 8;
    private static final int SUB_FILTER_ENTRIES_AT = 16;

    // The entry of a sub-filter in the root block. Its array of bits is a block of its own.
    private static final int BIT_ARRAY_AT = 0;
    private static final int BIT_COUNT_AT = 8;
    private static final int HASH_COUNT_AT = 16;
    private static final int ITEM_COUNT_AT = 24;
    private static final int CAPACITY_AT = 32;
    private static final int ERROR_RATE_AT = 40;
    private static final int BITS_PER_ITEM_AT = 48;
    private static final int SUB_FILTER_ENTRY_BYTES = 56;

    private long rootAddress;

    public BloomFilter(long rootAddress) {
        this.rootAddress = rootAddress;
    }

    /// Allocates a filter in which no bit is set.
    public static BloomFilter create(SlabCache cache, BloomLayout layout) {
        return fromBitArrays(
                cache,
                layout,
                index -> allocateBitArray(cache, layout.subFilters().get(index)));
    }

    /// Allocates the root block of a filter, which takes over the arrays of bits.
    ///
    /// @param arrays returns the address for the index of a sub-filter
    static BloomFilter fromBitArrays(SlabCache cache, BloomLayout layout, IntToLongFunction arrays) {
        var subFilters = layout.subFilters();
        var filter = new BloomFilter(cache.allocate(rootBytes(subFilters.size())));
        Memory.putInt(filter.rootAddress + SUB_FILTER_COUNT_AT, subFilters.size());
        Memory.putInt(filter.rootAddress + IS_SCALING_AT, layout.isScaling() ? 1 : 0);
        Memory.putLong(filter.rootAddress + EXPANSION_AT, layout.expansion());
        for (int i = 0; i < subFilters.size(); i++) {
            filter.writeSubFilterEntry(i, subFilters.get(i), arrays.applyAsLong(i));
        }
        return filter;
    }

    private static long allocateBitArray(SlabCache cache, SubFilter filter) {
        long array = cache.allocate(filter.bitArrayBytes());
        Memory.fill(array, filter.bitArrayBytes(), (byte) 0);
        return array;
    }

    private void writeSubFilterEntry(int index, SubFilter filter, long array) {
        writeEntryField(index, BIT_ARRAY_AT, array);
        writeEntryField(index, BIT_COUNT_AT, filter.bitCount());
        writeEntryField(index, HASH_COUNT_AT, filter.hashCount());
        writeEntryField(index, ITEM_COUNT_AT, filter.itemCount());
        writeEntryField(index, CAPACITY_AT, filter.capacity());
        writeEntryField(index, ERROR_RATE_AT, Double.doubleToRawLongBits(filter.errorRate()));
        writeEntryField(index, BITS_PER_ITEM_AT, Double.doubleToRawLongBits(filter.bitsPerItem()));
    }

    /// The address of the root block, which changes when the filter grows.
    public long rootAddress() {
        return rootAddress;
    }

    public BloomLayout layout() {
        return new BloomLayout(
                isScaling(),
                Memory.getLong(rootAddress + EXPANSION_AT),
                IntStream.range(0, subFilterCount()).mapToObj(this::subFilter).toList());
    }

    private SubFilter subFilter(int index) {
        return new SubFilter(
                readEntryField(index, CAPACITY_AT),
                Double.longBitsToDouble(readEntryField(index, ERROR_RATE_AT)),
                Double.longBitsToDouble(readEntryField(index, BITS_PER_ITEM_AT)),
                readEntryField(index, HASH_COUNT_AT),
                readEntryField(index, BIT_COUNT_AT),
                readEntryField(index, ITEM_COUNT_AT));
    }

    /// Whether this many new items fit without another sub-filter.
    public boolean hasRoomFor(long items) {
        int last = subFilterCount() - 1;
        return readEntryField(last, ITEM_COUNT_AT) + items <= readEntryField(last, CAPACITY_AT);
    }

    /// Like [BloomLayout#probesMax()], without allocating.
    public long probesMax() {
        long probes = 0;
        for (int i = 0; i < subFilterCount(); i++) {
            probes += readEntryField(i, HASH_COUNT_AT);
        }
        return probes;
    }

    /// False if the item was certainly never added.
    public boolean mayContain(Slice item) {
        long a = hash(item, HASH_SEED);
        return mayContain(a, hash(item, a));
    }

    private boolean mayContain(long firstHash, long secondHash) {
        for (int i = subFilterCount() - 1; i >= 0; i--) {
            if (areAllBitsSet(i, firstHash, secondHash)) {
                return true;
            }
        }
        return false;
    }

    private boolean areAllBitsSet(int index, long firstHash, long secondHash) {
        long array = readEntryField(index, BIT_ARRAY_AT);
        long bits = readEntryField(index, BIT_COUNT_AT);
        long hashes = readEntryField(index, HASH_COUNT_AT);
        for (long i = 0; i < hashes; i++) {
            long bit = Long.remainderUnsigned(firstHash + i * secondHash, bits);
            if ((Memory.getByte(array + (bit >>> 3)) & (1 << (bit & 7))) == 0) {
                return false;
            }
        }
        return true;
    }

    /// Adds an item, and a sub-filter if necessary. The caller has checked that there is
    /// [memory for that][BloomLayout#withRoomFor(long)].
    public Outcome add(Slice item, SlabCache cache) {
        long a = hash(item, HASH_SEED);
        long b = hash(item, a);
        if (mayContain(a, b)) {
            return Outcome.PRESENT;
        }
        if (!hasRoomFor(1) && !tryGrow(cache)) {
            return isScaling() ? Outcome.TOO_LARGE : Outcome.FULL;
        }
        int last = subFilterCount() - 1;
        long array = readEntryField(last, BIT_ARRAY_AT);
        long bits = readEntryField(last, BIT_COUNT_AT);
        long hashes = readEntryField(last, HASH_COUNT_AT);
        for (long i = 0; i < hashes; i++) {
            long bit = Long.remainderUnsigned(a + i * b, bits);
            long at = array + (bit >>> 3);
            Memory.putByte(at, (byte) (Memory.getByte(at) | (1 << (bit & 7))));
        }
        writeEntryField(last, ITEM_COUNT_AT, readEntryField(last, ITEM_COUNT_AT) + 1);
        return Outcome.ADDED;
    }

    private boolean tryGrow(SlabCache cache) {
        var grown = layout().withNextSubFilter();
        if (grown == null) {
            return false;
        }
        int count = subFilterCount();
        long larger = cache.allocate(rootBytes(count + 1));
        Memory.copy(rootAddress, larger, rootBytes(count));
        cache.free(rootAddress, rootBytes(count));
        rootAddress = larger;
        Memory.putInt(rootAddress + SUB_FILTER_COUNT_AT, count + 1);
        var added = grown.subFilters().getLast();
        writeSubFilterEntry(count, added, allocateBitArray(cache, added));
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
        for (int i = 0; i < subFilterCount() && left >= 0; i++) {
            if (left < bitArrayBytes(i)) {
                return new Slice().point(readEntryField(i, BIT_ARRAY_AT) + left, (int) (bitArrayBytes(i) - left));
            }
            left -= bitArrayBytes(i);
        }
        return new Slice().point(rootAddress, 0);
    }

    /// Like [#bitsFrom(long)], but short enough for one reply or command.
    public Slice chunkFrom(long offset) {
        var bits = bitsFrom(offset);
        return bits.point(bits.address(), Math.min(bits.length(), CHUNK_BYTES_MAX));
    }

    /// The number of sub-filters.
    int subFilterCount() {
        return Memory.getInt(rootAddress + SUB_FILTER_COUNT_AT);
    }

    /// The memory of all blocks.
    long allocatedBytes() {
        long bytes = SizeClass.roundUp(rootBytes(subFilterCount()));
        for (int i = 0; i < subFilterCount(); i++) {
            bytes += SizeClass.roundUp(bitArrayBytes(i));
        }
        return bytes;
    }

    /// Replaces each block by the result of a function of its address and its size; the root block first.
    void replaceBlocks(LongBinaryOperator replacement) {
        rootAddress = replacement.applyAsLong(rootAddress, rootBytes(subFilterCount()));
        for (int i = 0; i < subFilterCount(); i++) {
            writeEntryField(
                    i, BIT_ARRAY_AT, replacement.applyAsLong(readEntryField(i, BIT_ARRAY_AT), bitArrayBytes(i)));
        }
    }

    void free(SlabCache cache) {
        for (int i = 0; i < subFilterCount(); i++) {
            cache.free(readEntryField(i, BIT_ARRAY_AT), bitArrayBytes(i));
        }
        cache.free(rootAddress, rootBytes(subFilterCount()));
    }

    private boolean isScaling() {
        return Memory.getInt(rootAddress + IS_SCALING_AT) != 0;
    }

    private long bitArrayBytes(int index) {
        return readEntryField(index, BIT_COUNT_AT) / Byte.SIZE;
    }

    static long rootBytes(int subFilterCount) {
        return SUB_FILTER_ENTRIES_AT + (long) SUB_FILTER_ENTRY_BYTES * subFilterCount;
    }

    private long readEntryField(int index, int field) {
        return Memory.getLong(rootAddress + rootBytes(index) + field);
    }

    private void writeEntryField(int index, int field, long value) {
        Memory.putLong(rootAddress + rootBytes(index) + field, value);
    }
}
