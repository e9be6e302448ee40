package io.redpoll.node.memory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Chooses the regions for an [Evacuation]: those with the least data, as long as their blocks fit into the free space
/// of the others and one new region. So the moved blocks need hardly any further memory.
///
/// It is an estimate, because other threads allocate meanwhile.
final class EvacuationPlan {
    private record Region(int number, long bytesTaken, int freeSpans) {}

    private final Slab slab;
    private final Spans spans;

    /// For each size class, the bytes of the free blocks in the regions that stay.
    private long[] room = new long[SizeClass.BLOCK_CLASSES];

    /// The free small spans in the regions that stay, and in the new one.
    private long freeSpans = Spans.SPANS_PER_REGION;

    EvacuationPlan(Slab slab, Spans spans) {
        this.slab = slab;
        this.spans = spans;
    }

    /// Returns the numbers of the regions. See [Slab#evacuate(double, long)] for the parameters.
    List<Integer> choose(double share, long bytesMax) {
        var regions = new ArrayList<Region>();
        for (int number = spans.regions() - 1; number >= 0; number--) {
            if (spans.isInUse(number)) {
                regions.add(measure(number));
            }
        }
        regions.sort(Comparator.comparingLong(Region::bytesTaken));
        var chosen = new ArrayList<Integer>();
        long bytes = 0;
        for (var region : regions) {
            if (region.bytesTaken() >= share * Spans.LARGE_BYTES || bytes + region.bytesTaken() > bytesMax) {
                break;
            }
            if (tryRemove(region)) {
                chosen.add(region.number());
                bytes += region.bytesTaken();
            }
        }
        boolean needsNewRegion = freeSpans < Spans.SPANS_PER_REGION;
        return needsNewRegion && chosen.size() == 1 ? List.of() : chosen;
    }

    private Region measure(int number) {
        long taken = 0;
        long freeBytes = Spans.LARGE_BYTES;
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int owner = spans.owner(number, spanIndex);
            if (owner != Spans.NO_OWNER) {
                var blocks = slab.blocks(owner);
                long ofSpan = Math.clamp(blocks.bytesTaken(number, spanIndex), 0, blocks.capacityBytes());
                taken += ofSpan;
                room[owner] += blocks.capacityBytes() - ofSpan;
                freeBytes -= blocks.spanBytes();
            }
        }
        int free = (int) (Math.max(0, freeBytes) / Spans.SMALL_BYTES);
        freeSpans += free;
        return new Region(number, taken, free);
    }

    /// Takes a region out of those that stay, if its blocks fit into the rest. Its free blocks are lost, and its used
    /// ones need room, so each span costs its whole capacity.
    private boolean tryRemove(Region region) {
        long[] roomLeft = room.clone();
        long spansLeft = freeSpans - region.freeSpans();
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int owner = spans.owner(region.number(), spanIndex);
            if (owner == Spans.NO_OWNER) {
                continue;
            }
            var blocks = slab.blocks(owner);
            if (roomLeft[owner] >= blocks.capacityBytes()) {
                roomLeft[owner] -= blocks.capacityBytes();
            } else if (blocks.spanBytes() == Spans.SMALL_BYTES) {
                spansLeft--;
            } else {
                return false;
            }
        }
        if (spansLeft < 0) {
            return false;
        }
        room = roomLeft;
        freeSpans = spansLeft;
        return true;
    }
}
