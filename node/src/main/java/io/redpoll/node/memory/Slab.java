package io.redpoll.node.memory;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The allocator of all user data: blocks of a few sizes, cut from huge pages.
///
/// A thread allocates and frees through its own [SlabCache], which needs a lock only once for many blocks. The caller
/// that frees a block passes the number of bytes that it had asked for, because blocks have no header. Memory stays
/// mapped for the life of the process, so reading from a freed block returns some bytes and causes no fault.
///
/// At most 12.5 % of a block is lost by rounding; an empty span can be used for any other size; empty regions are
/// returned to the system.
public final class Slab {
    private static final long ADDRESS_SPACE_BYTES_MIN = 64L << 30;
    private static final long ADDRESS_SPACE_BYTES_MAX = 16L << 40;
    private static final int REGIONS_PER_SWAP_OUT = 4;

    private final AddressSpace addressSpace;
    private final Spans spans;
    private final LargePieces largeBlockAllocator;
    private final BlockList[] blockListsBySizeClass = new BlockList[SizeClass.SMALL_CLASS_COUNT];
    private final Set<SlabCache> threadCaches = ConcurrentHashMap.newKeySet();
    private final AtomicLong usedBytesInSpans = new AtomicLong();
    private final AtomicInteger evacuationPhase = new AtomicInteger();

    /// Reserves addresses for many times the machine's memory, more than [LargePieces] can fragment.
    public Slab() {
        this(Math.clamp(
                64 * Long.highestOneBit(physicalMemoryBytes()), ADDRESS_SPACE_BYTES_MIN, ADDRESS_SPACE_BYTES_MAX));
    }

    /// @param addressSpaceBytes how much address space to reserve; this limits the memory that can ever be in use
    public Slab(long addressSpaceBytes) {
        addressSpace = new AddressSpace(addressSpaceBytes);
        spans = new Spans(addressSpace);
        largeBlockAllocator = new LargePieces(addressSpace);
        for (int sizeClass = 0; sizeClass < blockListsBySizeClass.length; sizeClass++) {
            blockListsBySizeClass[sizeClass] = new BlockList(spans, sizeClass);
        }
    }

    /// Creates a cache for one thread, which must close it when it ends.
    public SlabCache openThreadCache() {
        var cache = new SlabCache(this);
        threadCaches.add(cache);
        return cache;
    }

    /// Bytes in use, including rounding. Cheap, and inexact by at most [SlabCache#UNREPORTED_BYTES_MAX] for each cache.
    public long usedBytes() {
        return usedBytesInSpans.get() + largeBlockAllocator.reservedBytes();
    }

    /// Like [#usedBytes()], exact if no thread is allocating.
    public long exactUsedBytes() {
        long sum = usedBytes();
        for (var cache : threadCaches) {
            sum += cache.unreportedUsedBytes();
        }
        return sum;
    }

    /// Bytes that the allocator has reserved from the operating system.
    public long reservedBytes() {
        return spans.reservedBytes() + largeBlockAllocator.reservedBytes();
    }

    /// The [reserved][#reservedBytes()] bytes that are not [in use][#usedBytes()]. Unlike the difference of two
    /// calls, this never includes a large piece that is being allocated or freed.
    public long unusedBytesInSpans() {
        return spans.reservedBytes() - usedBytesInSpans.get();
    }

    /// Whether the 64 bytes at the address can be read without a fault: for prefetching without a lock, when the
    /// address may be out of date.
    public boolean isSafeToRead(long address) {
        return addressSpace.isSafeToRead(address);
    }

    /// Begins to empty regions that are mostly free, so that they can be returned to the system. Only one evacuation
    /// may run at a time.
    ///
    /// @param usedFractionMax a region is not emptied if at least this fraction of it (0 to 1) is in use
    /// @param movedBytesMax the limit for the total used bytes of the chosen regions
    /// @return null if there are no regions to empty
    public @Nullable Evacuation beginEvacuation(double usedFractionMax, long movedBytesMax) {
        var regions = new EvacuationPlan(this, spans).chooseRegionsToEmpty(usedFractionMax, movedBytesMax);
        return regions.isEmpty() ? null : new Evacuation(this, spans, regions, false);
    }

    /// Like [#beginEvacuation(double, long)], but moves some resident data into [Swap]. The regions are random,
    /// because some blocks cannot move.
    ///
    /// @return null if the process is below its limit, or the disk has no room
    public @Nullable Evacuation beginSwapOut() {
        if (!Swap.PROCESS.needsSwapOut(REGIONS_PER_SWAP_OUT * Spans.LARGE_SPAN_BYTES)) {
            return null;
        }
        var regions = new ArrayList<>(spans.residentRegions());
        Collections.shuffle(regions);
        return new Evacuation(
                this, spans, regions.stream().limit(REGIONS_PER_SWAP_OUT).toList(), true);
    }

    /// The part of the [waste][#unusedBytesInSpans()] that [#returnEmptyRegionsToOs()] would return.
    public long emptyRegionBytes() {
        return spans.emptyRegionBytes();
    }

    /// Returns the pages of the empty regions that are kept for reuse to the system.
    public void returnEmptyRegionsToOs() {
        spans.discardEmptyRegions();
    }

    /// Returns free pages of regions that an evacuation could not empty. These regions lose their huge pages, so
    /// this is only for a process that is short of memory.
    public void returnFreePagesToOs() {
        spans.discardFreeSpans();
        for (var list : blockListsBySizeClass) {
            list.discardPagesOfFreeBlocks();
        }
    }

    /// A number that grows at the beginning and at the end of each evacuation, so it is odd during one.
    int evacuationPhase() {
        return evacuationPhase.get();
    }

    void advanceEvacuationPhase() {
        evacuationPhase.incrementAndGet();
    }

    boolean isEvacuating(long address) {
        return spans.isEvacuating(address);
    }

    BlockList blockListOf(int sizeClass) {
        return blockListsBySizeClass[sizeClass];
    }

    LargePieces largeBlockAllocator() {
        return largeBlockAllocator;
    }

    void addUsedBytes(long bytes) {
        usedBytesInSpans.addAndGet(bytes);
    }

    void unregisterCache(SlabCache cache) {
        threadCaches.remove(cache);
    }

    private static long physicalMemoryBytes() {
        return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                .getTotalMemorySize();
    }
}
