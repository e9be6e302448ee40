package io.redpoll.node.memory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Chooses the regions for an [Evacuation]: those with the least data, as long as their blocks fit into the free space
/// of the others and one new region. So the moved blocks need hardly any further memory.
///
/// It is an estimate, because other threads allocate meanwhile.
final class EvacuationPlan {
    private record Region(int index, long usedBytes, int freeSpanCount) {}

    private final Slab slab;
    private final Spans spans;

    /// For each size class, the bytes of the free blocks in the regions that stay.
    private long[] freeBytesBySizeClass = new long[SizeClass.SMALL_CLASS_COUNT];

    /// The free small spans in the regions that stay, and in the new one.
    private long freeSpanCount = Spans.SPANS_PER_REGION;

    EvacuationPlan(Slab slab, Spans spans) {
        this.slab = slab;
        this.spans = spans;
    }

    /// Returns the numbers of the regions. See [Slab#beginEvacuation(double, long)] for the parameters.
    List<Integer> chooseRegionsToEmpty(double usedFractionMax, long movedBytesMax) {
        var regions = new ArrayList<Region>();
        for (int regionIndex = spans.regionCount() - 1; regionIndex >= 0; regionIndex--) {
            if (spans.isRegionInUse(regionIndex)) {
                regions.add(measureRegion(regionIndex));
            }
        }
        regions.sort(Comparator.comparingLong(Region::usedBytes));
        var chosen = new ArrayList<Integer>();
        long bytesToMove = 0;
        for (var region : regions) {
            if (region.usedBytes() >= usedFractionMax * Spans.LARGE_SPAN_BYTES
                    || bytesToMove + region.usedBytes() > movedBytesMax) {
                break;
            }
            if (tryReserveRoomForRegion(region)) {
                chosen.add(region.index());
                bytesToMove += region.usedBytes();
            }
        }
        boolean needsNewRegion = freeSpanCount < Spans.SPANS_PER_REGION;
        return needsNewRegion && chosen.size() == 1 ? List.of() : chosen;
    }

    private Region measureRegion(int regionIndex) {
        long usedBytes = 0;
        long freeBytes = Spans.LARGE_SPAN_BYTES;
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int sizeClass = spans.sizeClassOf(regionIndex, spanIndex);
            if (sizeClass != Spans.NO_SIZE_CLASS) {
                var blocks = slab.blockListOf(sizeClass);
                long usedBytesInSpan =
                        Math.clamp(blocks.usedBytesInSpan(regionIndex, spanIndex), 0, blocks.spanCapacityBytes());
                usedBytes += usedBytesInSpan;
                freeBytesBySizeClass[sizeClass] += blocks.spanCapacityBytes() - usedBytesInSpan;
                freeBytes -= blocks.spanBytes();
            }
        }
        int freeSpansInRegion = (int) (Math.max(0, freeBytes) / Spans.SMALL_SPAN_BYTES);
        freeSpanCount += freeSpansInRegion;
        return new Region(regionIndex, usedBytes, freeSpansInRegion);
    }

    /// Takes a region out of those that stay, if its blocks fit into the rest. Its free blocks are lost, and its used
    /// ones need room, so each span costs its whole capacity.
    private boolean tryReserveRoomForRegion(Region region) {
        long[] remainingBytesBySizeClass = freeBytesBySizeClass.clone();
        long spansLeft = freeSpanCount - region.freeSpanCount();
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int sizeClass = spans.sizeClassOf(region.index(), spanIndex);
            if (sizeClass == Spans.NO_SIZE_CLASS) {
                continue;
            }
            var blocks = slab.blockListOf(sizeClass);
            if (remainingBytesBySizeClass[sizeClass] >= blocks.spanCapacityBytes()) {
                remainingBytesBySizeClass[sizeClass] -= blocks.spanCapacityBytes();
            } else if (blocks.spanBytes() == Spans.SMALL_SPAN_BYTES) {
                spansLeft--;
            } else {
                return false;
            }
        }
        if (spansLeft < 0) {
            return false;
        }
        freeBytesBySizeClass = remainingBytesBySizeClass;
        freeSpanCount = spansLeft;
        return true;
    }
}
