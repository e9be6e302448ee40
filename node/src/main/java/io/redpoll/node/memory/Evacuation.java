package io.redpoll.node.memory;

import io.redpoll.platform.process.MemoryCeiling;
import java.util.List;

/// A set of regions that are being emptied to defragment memory. They hand out no more blocks, and are returned to the
/// system when their last block is freed. The caller moves their content.
///
/// After many random deletions, almost every region still has some blocks in use. Emptying the regions with the fewest
/// blocks is cheap, because only those blocks must be copied.
///
/// Used by one thread.
public final class Evacuation {
    /// How much the allocator may grow above the process's ceiling. The plan needs one region, but clients can fill the
    /// free blocks that it counts on.
    private static final long RESIDENT_GROWTH_BYTES_MAX = 4 * Spans.LARGE_SPAN_BYTES;

    private final Slab slab;
    private final Spans spans;
    private final List<Integer> regionIndexesToEmpty;
    private final long unswappedBytesMax;
    private final boolean movesBlocksToSwap;

    /// Begins to empty the regions with these numbers.
    Evacuation(Slab slab, Spans spans, List<Integer> regionIndexesToEmpty, boolean movesBlocksToSwap) {
        this.movesBlocksToSwap = movesBlocksToSwap;
        this.slab = slab;
        this.spans = spans;
        this.regionIndexesToEmpty = regionIndexesToEmpty;
        unswappedBytesMax = unswappedBytes() + RESIDENT_GROWTH_BYTES_MAX;
        markSpansEvacuating();
        slab.advanceEvacuationPhase();
    }

    private long unswappedBytes() {
        return slab.reservedBytes() - Swap.PROCESS.swappedBytes();
    }

    private void markSpansEvacuating() {
        for (int region : regionIndexesToEmpty) {
            if (spans.beginEvacuation(region)) {
                forEachSpan(region, BlockList::beginEvacuation);
            }
        }
    }

    private interface Step {
        void apply(BlockList blocks, int regionIndex, int spanIndex);
    }

    private void forEachSpan(int regionIndex, Step step) {
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int sizeClass = spans.sizeClassOf(regionIndex, spanIndex);
            if (sizeClass != Spans.NO_SIZE_CLASS) {
                step.apply(slab.blockListOf(sizeClass), regionIndex, spanIndex);
            }
        }
    }

    /// Whether a block must be moved, and there is room for that. Called by the thread that began the evacuation, for a
    /// block that nobody frees meanwhile.
    public boolean shouldMove(long address) {
        return spans.isEvacuating(address)
                && (MemoryCeiling.PROCESS.availableBytes() > 0 || unswappedBytes() <= unswappedBytesMax);
    }

    /// Called for a block that does not move, while nobody writes to it. A large piece belongs to no region, so a
    /// [swap-out][Slab#beginSwapOut()] takes it in place.
    public void onBlockNotMoved(long address, long bytes) {
        if (movesBlocksToSwap && SizeClass.forBytes(bytes) >= SizeClass.SMALL_CLASS_COUNT) {
            Swap.PROCESS.swapOutIfNeeded(address, LargePieces.pageAlignedBlockBytes(SizeClass.forBytes(bytes)));
        }
    }

    /// How many regions were chosen.
    public int regionCount() {
        return regionIndexesToEmpty.size();
    }

    /// Makes regions that were not emptied usable again. Called once, at the end.
    ///
    /// @return how many were emptied
    public int endAndCountEmptiedRegions() {
        int emptiedRegionCount = 0;
        for (int region : regionIndexesToEmpty) {
            forEachSpan(region, BlockList::endEvacuation);
            emptiedRegionCount += spans.endEvacuation(region) ? 1 : 0;
        }
        slab.advanceEvacuationPhase();
        return emptiedRegionCount;
    }
}
