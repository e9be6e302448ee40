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
    private static final long GROWTH_BYTES_MAX = 4 * Spans.LARGE_SPAN_BYTES;

    private final Slab slab;
    private final Spans spans;
    private final List<Integer> regions;
    private final long unswappedBytesMax;
    private final boolean isSwapOut;

    /// Begins to empty the regions with these numbers.
    Evacuation(Slab slab, Spans spans, List<Integer> regions, boolean isSwapOut) {
        this.isSwapOut = isSwapOut;
        this.slab = slab;
        this.spans = spans;
        this.regions = regions;
        unswappedBytesMax = unswappedBytes() + GROWTH_BYTES_MAX;
        markSpansEvacuating();
        slab.advanceEvacuationPhase();
    }

    private long unswappedBytes() {
        return slab.reservedBytes() - Swap.PROCESS.swappedBytes();
    }

    private void markSpansEvacuating() {
        for (int region : regions) {
            if (spans.beginEvacuation(region)) {
                forEachSpan(region, BlockList::beginEvacuation);
            }
        }
    }

    private interface Step {
        void apply(BlockList blocks, int region, int spanIndex);
    }

    private void forEachSpan(int region, Step step) {
        for (int spanIndex = 0; spanIndex < Spans.SPANS_PER_REGION; spanIndex++) {
            int owner = spans.sizeClassOf(region, spanIndex);
            if (owner != Spans.NO_SIZE_CLASS) {
                step.apply(slab.blockListOf(owner), region, spanIndex);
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
        if (isSwapOut && SizeClass.forBytes(bytes) >= SizeClass.SMALL_CLASS_COUNT) {
            Swap.PROCESS.swapOutIfNeeded(address, LargePieces.pieceBytes(SizeClass.forBytes(bytes)));
        }
    }

    /// How many regions were chosen.
    public int regionCount() {
        return regions.size();
    }

    /// Makes regions that were not emptied usable again. Called once, at the end.
    ///
    /// @return how many were emptied
    public int end() {
        int emptied = 0;
        for (int region : regions) {
            forEachSpan(region, BlockList::endEvacuation);
            emptied += spans.endEvacuation(region) ? 1 : 0;
        }
        slab.advanceEvacuationPhase();
        return emptied;
    }
}
