package io.redpoll.node.memory;

import io.redpoll.platform.process.MemoryCeiling;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/// Hands out spans, the pieces that blocks of one size are cut from: small ones of 64 KiB, 32 to a region, and
/// large ones of a whole region.
///
/// Once all spans of a region are free, it can be used for the other size. Only a few such regions are kept; the pages
/// of others are returned to the system. A region that [is being emptied][#beginEvacuation(int)] hands out no more
/// spans until all of it is free. Guarded by its own monitor; called once in hundreds of allocations.
final class Spans {
    static final long SMALL_SPAN_BYTES = 64 << 10;
    static final long LARGE_SPAN_BYTES = AddressSpace.REGION_BYTES;

    /// The number of small spans in a region.
    static final int SPANS_PER_REGION = (int) (LARGE_SPAN_BYTES / SMALL_SPAN_BYTES);

    /// The owner of a free span.
    static final int NO_SIZE_CLASS = -1;

    private static final int ALL_FREE_MASK = -1;
    private static final int RESIDENT_EMPTY_REGIONS_MAX = 8;

    /// Limits the time for which [#discardFreeSpans()] holds the monitor.
    private static final int REGIONS_PER_DISCARD_MAX = 32;

    /// With less room, a large span gets small pages. Otherwise one block of each size would make 80 MB resident.
    private static final long FREE_BYTES_FOR_HUGE_PAGE_MIN = 96 << 20;

    private final AddressSpace addressSpace;
    private long reservedBytes;
    private int regionCount;

    /// For each region, a bit for each small span that is free.
    private int[] freeSpanMaskByRegion = new int[64];

    /// For each region and each span index in it: the size class of the span's blocks plus 1, or 0 for a free span. A
    /// large span has index 0.
    private byte[] spanSizeClasses = new byte[64 * SPANS_PER_REGION];

    /// For each region, whether it is being emptied. Read without the monitor: an outdated value only keeps a block
    /// from moving, or makes it move in vain.
    private boolean[] isRegionEvacuating = new boolean[64];

    /// Regions with both free and used small spans.
    private final ArrayDeque<Integer> partlyUsedRegions = new ArrayDeque<>();

    /// The regions that have not changed since their free spans were discarded.
    private final BitSet regionsWithFreeSpansDiscarded = new BitSet();

    /// Regions with nothing in use. `residentEmptyRegions` still have their pages; `nonResidentEmptyRegions` have
    /// returned them to the system.
    private final ArrayDeque<Integer> residentEmptyRegions = new ArrayDeque<>();
    private final ArrayDeque<Integer> nonResidentEmptyRegions = new ArrayDeque<>();

    Spans(AddressSpace addressSpace) {
        this.addressSpace = addressSpace;
    }

    synchronized long reservedBytes() {
        return reservedBytes;
    }

    /// @param sizeClass the size class of the blocks in the span
    long allocate(long bytes, int sizeClass) {
        var ceiling = MemoryCeiling.PROCESS;
        long spanAddress = takeFreeSpan(bytes, sizeClass, Swap.PROCESS.isSwapNeededFor(LARGE_SPAN_BYTES));
        if (ceiling.bytes() > 0 && spanAddress % LARGE_SPAN_BYTES == 0) {
            addressSpace.setHugePageAllowed(
                    spanAddress, bytes == SMALL_SPAN_BYTES || ceiling.hasRoom(FREE_BYTES_FOR_HUGE_PAGE_MIN));
        }
        return spanAddress;
    }

    private synchronized long takeFreeSpan(long bytes, int sizeClass, boolean needsSwap) {
        return bytes == SMALL_SPAN_BYTES && !partlyUsedRegions.isEmpty()
                ? takeFromPartlyUsedRegion(sizeClass)
                : takeFromEmptyRegion(takeEmptyRegion(needsSwap), bytes, sizeClass);
    }

    /// Like [#allocate(long, int)], for a span in a file of [Swap]; 0 if the disk has no room.
    synchronized long tryAllocateSwapped(long bytes, int sizeClass) {
        if (bytes == SMALL_SPAN_BYTES
                && !partlyUsedRegions.isEmpty()
                && Swap.PROCESS.isBackedBySwapFile(addressSpace.regionAddress(partlyUsedRegions.getFirst()))) {
            return takeFromPartlyUsedRegion(sizeClass);
        }
        int regionIndex = takeNonResidentRegion();
        if (!Swap.PROCESS.tryBackWithFile(addressSpace.regionAddress(regionIndex), LARGE_SPAN_BYTES)) {
            discardRegion(regionIndex);
            return 0;
        }
        return takeFromEmptyRegion(regionIndex, bytes, sizeClass);
    }

    private long takeFromEmptyRegion(int regionIndex, long bytes, int sizeClass) {
        if (bytes == LARGE_SPAN_BYTES) {
            spanSizeClasses[regionIndex * SPANS_PER_REGION] = (byte) (sizeClass + 1);
            return addressSpace.regionAddress(regionIndex);
        }
        freeSpanMaskByRegion[regionIndex] = ALL_FREE_MASK;
        partlyUsedRegions.addFirst(regionIndex);
        return takeFromPartlyUsedRegion(sizeClass);
    }

    private long takeFromPartlyUsedRegion(int sizeClass) {
        int regionIndex = partlyUsedRegions.getFirst();
        int spanIndex = Integer.numberOfTrailingZeros(freeSpanMaskByRegion[regionIndex]);
        freeSpanMaskByRegion[regionIndex] &= freeSpanMaskByRegion[regionIndex] - 1;
        regionsWithFreeSpansDiscarded.clear(regionIndex);
        if (freeSpanMaskByRegion[regionIndex] == 0) {
            partlyUsedRegions.removeFirst();
        }
        spanSizeClasses[regionIndex * SPANS_PER_REGION + spanIndex] = (byte) (sizeClass + 1);
        return addressSpace.regionAddress(regionIndex) + spanIndex * SMALL_SPAN_BYTES;
    }

    synchronized void free(long address, long bytes) {
        int regionIndex = addressSpace.regionIndexOf(address);
        int spanIndex = (int) ((address - addressSpace.regionAddress(regionIndex)) / SMALL_SPAN_BYTES);
        spanSizeClasses[regionIndex * SPANS_PER_REGION + spanIndex] = 0;
        regionsWithFreeSpansDiscarded.clear(regionIndex);
        if (bytes == SMALL_SPAN_BYTES) {
            int previousFreeMask = freeSpanMaskByRegion[regionIndex];
            freeSpanMaskByRegion[regionIndex] = previousFreeMask | (1 << spanIndex);
            if (freeSpanMaskByRegion[regionIndex] != ALL_FREE_MASK) {
                if (previousFreeMask == 0 && !isRegionEvacuating[regionIndex]) {
                    partlyUsedRegions.addLast(regionIndex);
                }
                return;
            }
            if (!isRegionEvacuating[regionIndex]) {
                partlyUsedRegions.remove(regionIndex);
            }
            freeSpanMaskByRegion[regionIndex] = 0;
        }
        isRegionEvacuating[regionIndex] = false;
        if (residentEmptyRegions.size() < RESIDENT_EMPTY_REGIONS_MAX) {
            residentEmptyRegions.addLast(regionIndex);
        } else {
            discardRegion(regionIndex);
        }
    }

    synchronized long emptyRegionBytes() {
        return residentEmptyRegions.size() * LARGE_SPAN_BYTES;
    }

    synchronized void discardEmptyRegions() {
        residentEmptyRegions.forEach(this::discardRegion);
        residentEmptyRegions.clear();
    }

    /// Returns the pages of the free spans in mostly free regions to the system. They still count as reserved.
    synchronized void discardFreeSpans() {
        partlyUsedRegions.reversed().stream()
                .filter(region -> !regionsWithFreeSpansDiscarded.get(region)
                        && Integer.bitCount(freeSpanMaskByRegion[region]) >= SPANS_PER_REGION / 2)
                .filter(region -> !Swap.PROCESS.isBackedBySwapFile(addressSpace.regionAddress(region)))
                .limit(REGIONS_PER_DISCARD_MAX)
                .forEach(this::discardFreeSpans);
    }

    private void discardFreeSpans(int regionIndex) {
        regionsWithFreeSpansDiscarded.set(regionIndex);
        disableHugePages(addressSpace.regionAddress(regionIndex));
        for (int freeMask = freeSpanMaskByRegion[regionIndex]; freeMask != 0; freeMask &= freeMask - 1) {
            addressSpace.returnPagesToOs(
                    spanAddress(regionIndex, Integer.numberOfTrailingZeros(freeMask)), SMALL_SPAN_BYTES);
        }
    }

    /// Keeps the kernel from filling the discarded pages of the region at this address again.
    void disableHugePages(long address) {
        addressSpace.setHugePageAllowed(address, false);
    }

    private void discardRegion(int regionIndex) {
        addressSpace.returnPagesToOs(addressSpace.regionAddress(regionIndex), LARGE_SPAN_BYTES);
        reservedBytes -= LARGE_SPAN_BYTES;
        nonResidentEmptyRegions.addLast(regionIndex);
    }

    /// The number of regions; they are numbered from 0.
    synchronized int regionCount() {
        return regionCount;
    }

    /// The regions that are in use and not swapped.
    synchronized List<Integer> residentRegions() {
        return IntStream.range(0, regionCount)
                .filter(region ->
                        isRegionInUse(region) && !Swap.PROCESS.isBackedBySwapFile(addressSpace.regionAddress(region)))
                .boxed()
                .toList();
    }

    /// The class of the blocks in the span at an index of a region, or [#NO_SIZE_CLASS].
    synchronized int sizeClassOf(int regionIndex, int spanIndex) {
        return spanSizeClasses[regionIndex * SPANS_PER_REGION + spanIndex] - 1;
    }

    /// Stops handing out spans of a region so that it can be emptied. Does nothing and returns false if none of its
    /// spans is in use.
    synchronized boolean beginEvacuation(int regionIndex) {
        if (!isRegionInUse(regionIndex)) {
            return false;
        }
        partlyUsedRegions.remove(regionIndex);
        isRegionEvacuating[regionIndex] = true;
        return true;
    }

    /// Whether any span of a region has an owner.
    synchronized boolean isRegionInUse(int regionIndex) {
        for (int spanIndex = 0; spanIndex < SPANS_PER_REGION; spanIndex++) {
            if (sizeClassOf(regionIndex, spanIndex) != NO_SIZE_CLASS) {
                return true;
            }
        }
        return false;
    }

    /// Makes a region hand out spans again, unless it has been emptied.
    ///
    /// @return whether it has been emptied
    synchronized boolean endEvacuation(int regionIndex) {
        if (!isRegionEvacuating[regionIndex]) {
            return true;
        }
        isRegionEvacuating[regionIndex] = false;
        if (freeSpanMaskByRegion[regionIndex] != 0) {
            partlyUsedRegions.addLast(regionIndex);
        }
        return false;
    }

    boolean isEvacuating(long address) {
        int regionIndex = addressSpace.regionIndexOf(address);
        var evacuatingFlags = isRegionEvacuating;
        return regionIndex < evacuatingFlags.length && evacuatingFlags[regionIndex];
    }

    long spanAddress(int regionIndex, int spanIndex) {
        return addressSpace.regionAddress(regionIndex) + spanIndex * SMALL_SPAN_BYTES;
    }

    private int takeEmptyRegion(boolean needsSwap) {
        if (!residentEmptyRegions.isEmpty()) {
            return residentEmptyRegions.removeLast();
        }
        int regionIndex = takeNonResidentRegion();
        if (needsSwap) {
            Swap.PROCESS.tryBackWithFile(addressSpace.regionAddress(regionIndex), LARGE_SPAN_BYTES);
        }
        return regionIndex;
    }

    private int takeNonResidentRegion() {
        reservedBytes += LARGE_SPAN_BYTES;
        return nonResidentEmptyRegions.isEmpty() ? newRegion() : nonResidentEmptyRegions.removeLast();
    }

    private int newRegion() {
        int regionIndex = addressSpace.regionIndexOf(addressSpace.allocateRegion());
        if (regionIndex >= freeSpanMaskByRegion.length) {
            int length = freeSpanMaskByRegion.length * 2;
            freeSpanMaskByRegion = Arrays.copyOf(freeSpanMaskByRegion, length);
            spanSizeClasses = Arrays.copyOf(spanSizeClasses, length * SPANS_PER_REGION);
            isRegionEvacuating = Arrays.copyOf(isRegionEvacuating, length);
        }
        regionCount = regionIndex + 1;
        return regionIndex;
    }
}
