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
    private long[] freeBytesByClass = new long[SizeClass.SMALL_CLASS_COUNT];

    /// The free small spans in the regions that stay, and in the new one.
    private long freeSpanCount = Spans.SPANS_PER_REGION;

    EvacuationPlan(Slab slab, Spans spans) {
        this.slab = slab;
        this.spans = spans;
    }

    /// Returns the numbers of the regions. See [Slab#beginEvacuation(double, long)] for the parameters.
    List<Integer> chooseRegions(double usedFractionMax, long bytesMax) {
        var regions = new ArrayList<Region>();
        for (int number = spans.regionCount() - 1; number >= 0; number--) {
            if (spans.isInUse(number)) {
                regions.add(measureRegion(number));
            }
        }
        regions.sort(Comparator.comparingLong(Region::usedBytes));
        var chosen = new ArrayList<Integer>();
        long bytes = 0;
        for (var region : regions) {
            if (region.usedBytes() >= usedFractionMax * Spans.LARGE_SPAN_BYTES
                    || bytes + region.usedBytes() > bytesMax) {
                break;
            }
            if (tryPlanEvacuation(region)) {
                chosen.add(region.index());
                bytes += region.usedBytes();
            }
        }
        boolean needsNewRegion = freeSpanCount < Spans.SPANS_PER_REGION;
        return needsNewRegion && chosen.size() == 1 ? List.of() : chosen;
    }

    private Region measureRegion(int number) {
        long taken = 0;
        long freeBytes = Spans.LARGE_SPAN_BYTES;
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int owner = spans.sizeClassOf(number, spanIndex);
            if (owner != Spans.NO_SIZE_CLASS) {
                var blocks = slab.blockListOf(owner);
                long ofSpan = Math.clamp(blocks.usedBytesInSpan(number, spanIndex), 0, blocks.spanCapacityBytes());
                taken += ofSpan;
                freeBytesByClass[owner] += blocks.spanCapacityBytes() - ofSpan;
                freeBytes -= blocks.spanBytes();
            }
        }
        int free = (int) (Math.max(0, freeBytes) / Spans.SMALL_SPAN_BYTES);
        freeSpanCount += free;
        return new Region(number, taken, free);
    }

    /// Takes a region out of those that stay, if its blocks fit into the rest. Its free blocks are lost, and its used
    /// ones need room, so each span costs its whole capacity.
    private boolean tryPlanEvacuation(Region region) {
        long[] roomLeft = freeBytesByClass.clone();
        long spansLeft = freeSpanCount - region.freeSpanCount();
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int owner = spans.sizeClassOf(region.index(), spanIndex);
            if (owner == Spans.NO_SIZE_CLASS) {
                continue;
            }
            var blocks = slab.blockListOf(owner);
            if (roomLeft[owner] >= blocks.spanCapacityBytes()) {
                roomLeft[owner] -= blocks.spanCapacityBytes();
            } else if (blocks.spanBytes() == Spans.SMALL_SPAN_BYTES) {
                spansLeft--;
            } else {
                return false;
            }
        }
        if (spansLeft < 0) {
            return false;
        }
        freeBytesByClass = roomLeft;
        freeSpanCount = spansLeft;
        return true;
    }
}
