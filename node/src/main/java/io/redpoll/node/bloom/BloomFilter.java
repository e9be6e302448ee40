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

    /// The most bytes of a [#scanDumpChunkFrom(long)].
    private static final int SCANDUMP_CHUNK_BYTES_MAX = 256 << 10;

    private static final long HASH_SEED = 0xc6a4a7935bd1e995L;

    // The root block.
    private static final int SUB_FILTER_COUNT_OFFSET = 0;
    private static final int IS_SCALING_OFFSET = 4;
    private static final int EXPANSION_OFFSET = 8;
    private static final int SUB_FILTER_ENTRIES_OFFSET = 16;

    // The entry of a sub-filter in the root block. Its array of bits is a block of its own.
    private static final int BIT_ARRAY_ADDRESS_OFFSET = 0;
    private static final int BIT_COUNT_OFFSET = 8;
    private static final int HASH_COUNT_OFFSET = 16;
    private static final int ITEM_COUNT_OFFSET = 24;
    private static final int CAPACITY_OFFSET = 32;
    private static final int ERROR_RATE_OFFSET = 40;
    private static final int BITS_PER_ITEM_OFFSET = 48;
    private static final int SUB_FILTER_ENTRY_BYTES = 56;

    private long headerAddress;

    public BloomFilter(long headerAddress) {
        this.headerAddress = headerAddress;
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
    /// @param bitArrayAddressOf returns the address for the index of a sub-filter
    static BloomFilter fromBitArrays(SlabCache cache, BloomLayout layout, IntToLongFunction bitArrayAddressOf) {
        var subFilters = layout.subFilters();
        var filter = new BloomFilter(cache.allocate(headerBytes(subFilters.size())));
        Memory.putInt(filter.headerAddress + SUB_FILTER_COUNT_OFFSET, subFilters.size());
        Memory.putInt(filter.headerAddress + IS_SCALING_OFFSET, layout.isScaling() ? 1 : 0);
        Memory.putLong(filter.headerAddress + EXPANSION_OFFSET, layout.expansion());
        for (int i = 0; i < subFilters.size(); i++) {
            filter.writeSubFilterEntry(i, subFilters.get(i), bitArrayAddressOf.applyAsLong(i));
        }
        return filter;
    }

    private static long allocateBitArray(SlabCache cache, SubFilter filter) {
        long bitArrayAddress = cache.allocate(filter.bitArrayBytes());
        Memory.fill(bitArrayAddress, filter.bitArrayBytes(), (byte) 0);
        return bitArrayAddress;
    }

    private void writeSubFilterEntry(int subFilterIndex, SubFilter filter, long bitArrayAddress) {
        writeEntryField(subFilterIndex, BIT_ARRAY_ADDRESS_OFFSET, bitArrayAddress);
        writeEntryField(subFilterIndex, BIT_COUNT_OFFSET, filter.bitCount());
        writeEntryField(subFilterIndex, HASH_COUNT_OFFSET, filter.hashCount());
        writeEntryField(subFilterIndex, ITEM_COUNT_OFFSET, filter.itemCount());
        writeEntryField(subFilterIndex, CAPACITY_OFFSET, filter.capacity());
        writeEntryField(subFilterIndex, ERROR_RATE_OFFSET, Double.doubleToRawLongBits(filter.errorRate()));
        writeEntryField(subFilterIndex, BITS_PER_ITEM_OFFSET, Double.doubleToRawLongBits(filter.bitsPerItem()));
    }

    /// The address of the root block, which changes when the filter grows.
    public long headerAddress() {
        return headerAddress;
    }

    public BloomLayout layout() {
        return new BloomLayout(
                isScaling(),
                Memory.getLong(headerAddress + EXPANSION_OFFSET),
                IntStream.range(0, subFilterCount()).mapToObj(this::subFilter).toList());
    }

    private SubFilter subFilter(int subFilterIndex) {
        return new SubFilter(
                readEntryField(subFilterIndex, CAPACITY_OFFSET),
                Double.longBitsToDouble(readEntryField(subFilterIndex, ERROR_RATE_OFFSET)),
                Double.longBitsToDouble(readEntryField(subFilterIndex, BITS_PER_ITEM_OFFSET)),
                readEntryField(subFilterIndex, HASH_COUNT_OFFSET),
                readEntryField(subFilterIndex, BIT_COUNT_OFFSET),
                readEntryField(subFilterIndex, ITEM_COUNT_OFFSET));
    }

    /// Whether this many new items fit without another sub-filter.
    public boolean hasRoomFor(long newItemCount) {
        int lastSubFilterIndex = subFilterCount() - 1;
        return readEntryField(lastSubFilterIndex, ITEM_COUNT_OFFSET) + newItemCount
                <= readEntryField(lastSubFilterIndex, CAPACITY_OFFSET);
    }

    /// Like [BloomLayout#bitProbesPerLookupMax()], without allocating.
    public long bitProbesPerLookupMax() {
        long probes = 0;
        for (int i = 0; i < subFilterCount(); i++) {
            probes += readEntryField(i, HASH_COUNT_OFFSET);
        }
        return probes;
    }

    /// False if the item was certainly never added.
    public boolean mayContain(Slice item) {
        long firstHash = hash(item, HASH_SEED);
        return mayContain(firstHash, hash(item, firstHash));
    }

    private boolean mayContain(long firstHash, long secondHash) {
        for (int i = subFilterCount() - 1; i >= 0; i--) {
            if (areAllBitsSet(i, firstHash, secondHash)) {
                return true;
            }
        }
        return false;
    }

    private boolean areAllBitsSet(int subFilterIndex, long firstHash, long secondHash) {
        long bitArrayAddress = readEntryField(subFilterIndex, BIT_ARRAY_ADDRESS_OFFSET);
        long bitCount = readEntryField(subFilterIndex, BIT_COUNT_OFFSET);
        long hashCount = readEntryField(subFilterIndex, HASH_COUNT_OFFSET);
        for (long i = 0; i < hashCount; i++) {
            long bitIndex = Long.remainderUnsigned(firstHash + i * secondHash, bitCount);
            if ((Memory.getByte(bitArrayAddress + (bitIndex >>> 3)) & (1 << (bitIndex & 7))) == 0) {
                return false;
            }
        }
        return true;
    }

    /// Adds an item, and a sub-filter if necessary. The caller has checked that there is
    /// [memory for that][BloomLayout#withRoomFor(long)].
    public Outcome add(Slice item, SlabCache cache) {
        long firstHash = hash(item, HASH_SEED);
        long secondHash = hash(item, firstHash);
        if (mayContain(firstHash, secondHash)) {
            return Outcome.PRESENT;
        }
        if (!hasRoomFor(1) && !tryAddSubFilter(cache)) {
            return isScaling() ? Outcome.TOO_LARGE : Outcome.FULL;
        }
        int lastSubFilterIndex = subFilterCount() - 1;
        long bitArrayAddress = readEntryField(lastSubFilterIndex, BIT_ARRAY_ADDRESS_OFFSET);
        long bitCount = readEntryField(lastSubFilterIndex, BIT_COUNT_OFFSET);
        long hashCount = readEntryField(lastSubFilterIndex, HASH_COUNT_OFFSET);
        for (long i = 0; i < hashCount; i++) {
            long bitIndex = Long.remainderUnsigned(firstHash + i * secondHash, bitCount);
            long byteAddress = bitArrayAddress + (bitIndex >>> 3);
            Memory.putByte(byteAddress, (byte) (Memory.getByte(byteAddress) | (1 << (bitIndex & 7))));
        }
        writeEntryField(
                lastSubFilterIndex, ITEM_COUNT_OFFSET, readEntryField(lastSubFilterIndex, ITEM_COUNT_OFFSET) + 1);
        return Outcome.ADDED;
    }

    private boolean tryAddSubFilter(SlabCache cache) {
        var grownLayout = layout().withNextSubFilter();
        if (grownLayout == null) {
            return false;
        }
        int count = subFilterCount();
        long newHeaderAddress = cache.allocate(headerBytes(count + 1));
        Memory.copy(headerAddress, newHeaderAddress, headerBytes(count));
        cache.free(headerAddress, headerBytes(count));
        headerAddress = newHeaderAddress;
        Memory.putInt(headerAddress + SUB_FILTER_COUNT_OFFSET, count + 1);
        var newSubFilter = grownLayout.subFilters().getLast();
        writeSubFilterEntry(count, newSubFilter, allocateBitArray(cache, newSubFilter));
        return true;
    }

    private static long hash(Slice item, long seed) {
        return MurmurHash.of(item.address(), item.length(), seed);
    }

    /// The bits from an offset to the end of its sub-filter, in place; empty if no sub-filter has this offset.
    ///
    /// @param byteOffset in bytes, as if all arrays followed each other
    public Slice bitArrayRestFrom(long byteOffset) {
        long remainingOffset = byteOffset;
        for (int i = 0; i < subFilterCount() && remainingOffset >= 0; i++) {
            if (remainingOffset < bitArrayBytes(i)) {
                return new Slice().point(readEntryField(i, BIT_ARRAY_ADDRESS_OFFSET) + remainingOffset, (int)
                        (bitArrayBytes(i) - remainingOffset));
            }
            remainingOffset -= bitArrayBytes(i);
        }
        return new Slice().point(headerAddress, 0);
    }

    /// Like [#bitArrayRestFrom(long)], but short enough for one reply or command.
    public Slice scanDumpChunkFrom(long byteOffset) {
        var bits = bitArrayRestFrom(byteOffset);
        return bits.point(bits.address(), Math.min(bits.length(), SCANDUMP_CHUNK_BYTES_MAX));
    }

    /// The number of sub-filters.
    int subFilterCount() {
        return Memory.getInt(headerAddress + SUB_FILTER_COUNT_OFFSET);
    }

    /// The memory of all blocks.
    long allocatedBytes() {
        long bytes = SizeClass.roundUpToBlockBytes(headerBytes(subFilterCount()));
        for (int i = 0; i < subFilterCount(); i++) {
            bytes += SizeClass.roundUpToBlockBytes(bitArrayBytes(i));
        }
        return bytes;
    }

    /// Replaces each block by the result of a function of its address and its size; the root block first.
    void relocateBlocks(LongBinaryOperator newAddressOfBlock) {
        headerAddress = newAddressOfBlock.applyAsLong(headerAddress, headerBytes(subFilterCount()));
        for (int i = 0; i < subFilterCount(); i++) {
            writeEntryField(
                    i,
                    BIT_ARRAY_ADDRESS_OFFSET,
                    newAddressOfBlock.applyAsLong(readEntryField(i, BIT_ARRAY_ADDRESS_OFFSET), bitArrayBytes(i)));
        }
    }

    void free(SlabCache cache) {
        for (int i = 0; i < subFilterCount(); i++) {
            cache.free(readEntryField(i, BIT_ARRAY_ADDRESS_OFFSET), bitArrayBytes(i));
        }
        cache.free(headerAddress, headerBytes(subFilterCount()));
    }

    private boolean isScaling() {
        return Memory.getInt(headerAddress + IS_SCALING_OFFSET) != 0;
    }

    private long bitArrayBytes(int subFilterIndex) {
        return readEntryField(subFilterIndex, BIT_COUNT_OFFSET) / Byte.SIZE;
    }

    static long headerBytes(int subFilterCount) {
        return SUB_FILTER_ENTRIES_OFFSET + (long) SUB_FILTER_ENTRY_BYTES * subFilterCount;
    }

    private long readEntryField(int subFilterIndex, int fieldOffset) {
        return Memory.getLong(headerAddress + headerBytes(subFilterIndex) + fieldOffset);
    }

    private void writeEntryField(int subFilterIndex, int fieldOffset, long value) {
        Memory.putLong(headerAddress + headerBytes(subFilterIndex) + fieldOffset, value);
    }
}
