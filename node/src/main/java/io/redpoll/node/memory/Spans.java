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
    static final long SMALL_BYTES = 64 << 10;
    static final long LARGE_BYTES = AddressSpace.REGION_BYTES;

    /// The number of small spans in a region.
    static final int SPANS_PER_REGION = (int) (LARGE_BYTES / SMALL_BYTES);

    /// The owner of a free span.
    static final int NO_OWNER = -1;

    private static final int ALL_FREE = -1;
    private static final int WARM_REGIONS_MAX = 8;

    /// Limits the time for which [#discardFreeSpans()] holds the monitor.
    private static final int SPARSE_REGIONS_MAX = 32;

    /// With less room, a large span gets small pages. Otherwise one block of each size would make 80 MB resident.
    private static final long HUGE_PAGE_ROOM_BYTES_MIN = 96 << 20;

    private final AddressSpace space;
    private long reservedBytes;
    private int regions;

    /// For each region, a bit for each small span that is free.
    private int[] free = new int[64];

    /// For each region and each span index in it: the size class of the span's blocks plus 1, or 0 for a free span. A
    /// large span has index 0.
    private byte[] owners = new byte[64 * SPANS_PER_REGION];

    /// For each region, whether it is being emptied. Read without the monitor: an outdated value only keeps a block
    /// from moving, or makes it move in vain.
    private boolean[] leaving = new boolean[64];

    /// Regions with both free and used small spans.
    private final ArrayDeque<Integer> partlyUsed = new ArrayDeque<>();

    /// The regions that have not changed since their free spans were discarded.
    private final BitSet trimmed = new BitSet();

    /// Regions with nothing in use. `warm` regions still have their pages; `cold` regions have returned them to the
    /// system.
    private final ArrayDeque<Integer> warm = new ArrayDeque<>();
    private final ArrayDeque<Integer> cold = new ArrayDeque<>();

    Spans(AddressSpace space) {
        this.space = space;
    }

    synchronized long reservedBytes() {
        return reservedBytes;
    }

    /// @param sizeClass the size class of the blocks in the span
    long take(long bytes, int sizeClass) {
        var ceiling = MemoryCeiling.PROCESS;
        long span = takeAddress(bytes, sizeClass, Swap.PROCESS.isNeeded(LARGE_BYTES));
        if (ceiling.bytes() > 0 && span % LARGE_BYTES == 0) {
            space.allowHugePage(span, bytes == SMALL_BYTES || ceiling.hasRoom(HUGE_PAGE_ROOM_BYTES_MIN));
        }
        return span;
    }

    private synchronized long takeAddress(long bytes, int sizeClass, boolean needsSwap) {
        return bytes == SMALL_BYTES && !partlyUsed.isEmpty()
                ? takeFromPartlyUsed(sizeClass)
                : takeFromEmpty(region(needsSwap), bytes, sizeClass);
    }

    /// Like [#take(long, int)], for a span in a file of [Swap]; 0 if the disk has no room.
    synchronized long tryTakeSwapped(long bytes, int sizeClass) {
        if (bytes == SMALL_BYTES
                && !partlyUsed.isEmpty()
                && Swap.PROCESS.contains(space.regionAt(partlyUsed.getFirst()))) {
            return takeFromPartlyUsed(sizeClass);
        }
        int region = coldRegion();
        if (!Swap.PROCESS.add(space.regionAt(region), LARGE_BYTES)) {
            discard(region);
            return 0;
        }
        return takeFromEmpty(region, bytes, sizeClass);
    }

    private long takeFromEmpty(int region, long bytes, int sizeClass) {
        if (bytes == LARGE_BYTES) {
            owners[region * SPANS_PER_REGION] = (byte) (sizeClass + 1);
            return space.regionAt(region);
        }
        free[region] = ALL_FREE;
        partlyUsed.addFirst(region);
        return takeFromPartlyUsed(sizeClass);
    }

    private long takeFromPartlyUsed(int sizeClass) {
        int region = partlyUsed.getFirst();
        int span = Integer.numberOfTrailingZeros(free[region]);
        free[region] &= free[region] - 1;
        trimmed.clear(region);
        if (free[region] == 0) {
            partlyUsed.removeFirst();
        }
        owners[region * SPANS_PER_REGION + span] = (byte) (sizeClass + 1);
        return space.regionAt(region) + span * SMALL_BYTES;
    }

    synchronized void giveBack(long address, long bytes) {
        int region = space.regionOf(address);
        int span = (int) ((address - space.regionAt(region)) / SMALL_BYTES);
        owners[region * SPANS_PER_REGION + span] = 0;
        trimmed.clear(region);
        if (bytes == SMALL_BYTES) {
            int before = free[region];
            free[region] = before | (1 << span);
            if (free[region] != ALL_FREE) {
                if (before == 0 && !leaving[region]) {
                    partlyUsed.addLast(region);
                }
                return;
            }
            if (!leaving[region]) {
                partlyUsed.remove(region);
            }
            free[region] = 0;
        }
        leaving[region] = false;
        if (warm.size() < WARM_REGIONS_MAX) {
            warm.addLast(region);
        } else {
            discard(region);
        }
    }

    synchronized long emptyRegionBytes() {
        return warm.size() * LARGE_BYTES;
    }

    synchronized void discardEmptyRegions() {
        warm.forEach(this::discard);
        warm.clear();
    }

    /// Returns the pages of the free spans in mostly free regions to the system. They still count as reserved.
    synchronized void discardFreeSpans() {
        partlyUsed.reversed().stream()
                .filter(region -> !trimmed.get(region) && Integer.bitCount(free[region]) >= SPANS_PER_REGION / 2)
                .filter(region -> !Swap.PROCESS.contains(space.regionAt(region)))
                .limit(SPARSE_REGIONS_MAX)
                .forEach(this::discardFreeSpans);
    }

    private void discardFreeSpans(int region) {
        trimmed.set(region);
        useSmallPages(space.regionAt(region));
        for (int spans = free[region]; spans != 0; spans &= spans - 1) {
            space.discard(address(region, Integer.numberOfTrailingZeros(spans)), SMALL_BYTES);
        }
    }

    /// Keeps the kernel from filling the discarded pages of the region at this address again.
    void useSmallPages(long address) {
        space.allowHugePage(address, false);
    }

    private void discard(int region) {
        space.discard(space.regionAt(region), LARGE_BYTES);
        reservedBytes -= LARGE_BYTES;
        cold.addLast(region);
    }

    /// The number of regions; they are numbered from 0.
    synchronized int regions() {
        return regions;
    }

    /// The regions that are in use and not swapped.
    synchronized List<Integer> residentRegions() {
        return IntStream.range(0, regions)
                .filter(region -> isInUse(region) && !Swap.PROCESS.contains(space.regionAt(region)))
                .boxed()
                .toList();
    }

    /// The class of the blocks in the span at an index of a region, or [#NO_OWNER].
    synchronized int owner(int region, int spanIndex) {
        return owners[region * SPANS_PER_REGION + spanIndex] - 1;
    }

    /// Stops handing out spans of a region so that it can be emptied. Does nothing and returns false if none of its
    /// spans is in use.
    synchronized boolean beginEvacuation(int region) {
        if (!isInUse(region)) {
            return false;
        }
        partlyUsed.remove(region);
        leaving[region] = true;
        return true;
    }

    /// Whether any span of a region has an owner.
    synchronized boolean isInUse(int region) {
        for (int spanIndex = 0; spanIndex < SPANS_PER_REGION; spanIndex++) {
            if (owner(region, spanIndex) != NO_OWNER) {
                return true;
            }
        }
        return false;
    }

    /// Makes a region hand out spans again, unless it has been emptied.
    ///
    /// @return whether it has been emptied
    synchronized boolean endEvacuation(int region) {
        if (!leaving[region]) {
            return true;
        }
        leaving[region] = false;
        if (free[region] != 0) {
            partlyUsed.addLast(region);
        }
        return false;
    }

    boolean isLeaving(long address) {
        int region = space.regionOf(address);
        var known = leaving;
        return region < known.length && known[region];
    }

    long address(int region, int spanIndex) {
        return space.regionAt(region) + spanIndex * SMALL_BYTES;
    }

    private int region(boolean needsSwap) {
        if (!warm.isEmpty()) {
            return warm.removeLast();
        }
        int region = coldRegion();
        if (needsSwap) {
            Swap.PROCESS.add(space.regionAt(region), LARGE_BYTES);
        }
        return region;
    }

    private int coldRegion() {
        reservedBytes += LARGE_BYTES;
        return cold.isEmpty() ? newRegion() : cold.removeLast();
    }

    private int newRegion() {
        int region = space.regionOf(space.region());
        if (region >= free.length) {
            int length = free.length * 2;
            free = Arrays.copyOf(free, length);
            owners = Arrays.copyOf(owners, length * SPANS_PER_REGION);
            leaving = Arrays.copyOf(leaving, length);
        }
        regions = region + 1;
        return region;
    }
}
