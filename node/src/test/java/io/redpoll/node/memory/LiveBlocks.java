package io.redpoll.node.memory;

import io.redpoll.platform.bytes.MemoryChecker;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// A [MemoryChecker] with two bits for each 8 bytes of the slab: whether they are allocated, and whether a block
/// begins there. It finds accesses to free memory and beyond the end of a block, and blocks that are freed twice
/// or with another size.
///
/// ```
/// address  bits 34–46 page · 21–33 region · 3–20 granule
/// ```
///
/// A region that has never had a block is ignored. Bits of adjacent blocks may change at the same time; those of a
/// block are visible to all its users, because they are set before it is returned by the allocator.
public final class LiveBlocks implements MemoryChecker {
    /// No system uses addresses below this one.
    private static final long ADDRESS_MIN = 1 << 16;

    /// Addresses have only 47 bits.
    private static final long ADDRESS_MAX = 1L << 47;

    private static final int GRANULE_SHIFT = 3;
    private static final int REGION_SHIFT = 21;
    private static final int PAGE_SHIFT = 34;
    private static final int INDEX_MASK = (1 << (PAGE_SHIFT - REGION_SHIFT)) - 1;
    private static final int GRANULE_MASK = (1 << (REGION_SHIFT - GRANULE_SHIFT)) - 1;
    private static final int WORDS = (GRANULE_MASK + 1) / 64;

    private static final VarHandle BITS = MethodHandles.arrayElementVarHandle(long[].class);

    /// The bits of each region: first those of allocated granules, then those of granules where blocks begin.
    private final long[] @Nullable [] @Nullable [] regions = new long[INDEX_MASK + 1][][];

    /// The first invalid access. It is kept here because the thread that caused it may not report the error.
    private final AtomicReference<@Nullable AssertionError> first = new AtomicReference<>();

    /// Returns the first error since the last call, or null.
    @Nullable
    AssertionError takeFirst() {
        return first.getAndSet(null);
    }

    @Override
    public void requireAllocated(long address, long length) {
        if (length == 0) {
            return;
        }
        if (length < 0 || address < ADDRESS_MIN || address >= ADDRESS_MAX - length) {
            throw wrong("no memory", address, length);
        }
        long granule = address >>> GRANULE_SHIFT;
        var bits = region(granule);
        if (bits == null) {
            return;
        }
        long end = (address + length - 1) >>> GRANULE_SHIFT;
        if (granule == end && isSet(bits, granule, 0)) {
            return;
        }
        requireWhole(bits, granule, end, address, length);
    }

    private void requireWhole(long[] first, long from, long end, long address, long length) {
        long granule = from;
        var bits = first;
        if (!isSet(bits, granule, 0)) {
            throw wrong("free memory", address, length);
        }
        while (granule < end) {
            granule++;
            if ((granule & GRANULE_MASK) == 0) {
                bits = region(granule);
            }
            if (bits == null || !isSet(bits, granule, 0) || isSet(bits, granule, WORDS)) {
                throw wrong("memory behind the end of a block", address, length);
            }
            granule = skipWhole(bits, granule, end);
        }
    }

    /// Skips whole 64-bit words of granules that are allocated and begin no block, up to `end`. Returns the last
    /// granule skipped, or `from` if none was.
    private static long skipWhole(long[] bits, long from, long end) {
        long granule = from;
        while ((granule & 63) == 63 && (granule & GRANULE_MASK) != GRANULE_MASK && granule + 64 <= end) {
            int word = (int) ((granule + 1) & GRANULE_MASK) >>> 6;
            if (bits[word] != -1L || bits[WORDS + word] != 0) {
                break;
            }
            granule += 64;
        }
        return granule;
    }

    @Override
    public void onAllocated(long address, long length) {
        long granule = address >>> GRANULE_SHIFT;
        long end = (address + length - 1) >>> GRANULE_SHIFT;
        BITS.getAndBitwiseOr(regionOrNew(granule), WORDS + word(granule), 1L << granule);
        for (long each = granule; each <= end; each = nextWord(each)) {
            var bits = regionOrNew(each);
            long mask = mask(each, end);
            long before = bits[word(each)];
            if (mask == -1L) {
                bits[word(each)] = mask; // no other block has bits here
            } else {
                before = (long) BITS.getAndBitwiseOr(bits, word(each), mask);
            }
            if ((before & mask) != 0) {
                throw wrong("memory that is allocated already", address, length);
            }
        }
    }

    @Override
    public void onFreed(long address, long length) {
        long granule = address >>> GRANULE_SHIFT;
        long end = (address + length - 1) >>> GRANULE_SHIFT;
        var begins = regionOrNew(granule);
        if (!isSet(begins, granule, WORDS)) {
            throw wrong("a block that is freed, but not allocated", address, length);
        }
        requireAllocated(address, length);
        boolean seemsLonger = goesOn(end + 1);
        if (seemsLonger && goesOn(end + 1)) {
            throw wrong("a block that is freed with a smaller size", address, length);
        }
        for (long each = granule; each <= end; each = nextWord(each)) {
            long mask = mask(each, end);
            if (mask == -1L) {
                regionOrNew(each)[word(each)] = 0;
            } else {
                BITS.getAndBitwiseAnd(regionOrNew(each), word(each), ~mask);
            }
        }
        BITS.getAndBitwiseAnd(begins, WORDS + word(granule), ~(1L << granule));
    }

    /// Whether a block that began earlier continues here. May be wrong for a moment, while another thread frees a block
    /// that begins here.
    private boolean goesOn(long granule) {
        var bits = region(granule);
        return bits != null && isSet(bits, granule, 0) && !isSet(bits, granule, WORDS);
    }

    private static boolean isSet(long[] bits, long granule, int offset) {
        return (bits[offset + word(granule)] & (1L << granule)) != 0;
    }

    private static int word(long granule) {
        return (int) (granule & GRANULE_MASK) >>> 6;
    }

    /// The first granule of the next word.
    private static long nextWord(long granule) {
        return (granule | 63) + 1;
    }

    /// A mask of the bits from `granule` to `end`, inclusive, within the word of `granule`. `end` may be in a later
    /// word.
    private static long mask(long granule, long end) {
        long mask = -1L << granule;
        return end < nextWord(granule) ? mask & (-1L >>> (63 - end)) : mask;
    }

    private long @Nullable [] region(long granule) {
        long region = granule >>> (REGION_SHIFT - GRANULE_SHIFT);
        var page = regions[(int) (region >>> (PAGE_SHIFT - REGION_SHIFT)) & INDEX_MASK];
        return page == null ? null : page[(int) region & INDEX_MASK];
    }

    private long[] regionOrNew(long granule) {
        var known = region(granule);
        return known == null ? addRegion(granule >>> (REGION_SHIFT - GRANULE_SHIFT)) : known;
    }

    private synchronized long[] addRegion(long region) {
        int pageIndex = (int) (region >>> (PAGE_SHIFT - REGION_SHIFT)) & INDEX_MASK;
        var page = regions[pageIndex];
        if (page == null) {
            page = new long[INDEX_MASK + 1][];
            regions[pageIndex] = page;
        }
        int index = (int) region & INDEX_MASK;
        var bits = page[index];
        if (bits == null) {
            bits = new long[2 * WORDS];
            VarHandle.releaseFence();
            page[index] = bits;
        }
        return bits;
    }

    private AssertionError wrong(String what, long address, long length) {
        var error = new AssertionError("%s: %d bytes at %x".formatted(what, length, address));
        first.compareAndSet(null, error);
        return error;
    }
}
