package io.redpoll.node.memory;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.process.MemoryCeiling;

/// The free blocks of one size, for all threads.
///
/// Blocks are cut from spans. The last 64 bytes of a span are its trailer, so that blocks whose size is a multiple of
/// 64 are aligned to cache lines and a load of some bytes beyond a small block stays inside mapped memory:
///
/// ```
/// span end − 64  long  next span with free blocks, or 0
///          − 56  long  the one before, or 0
///          − 48  long  first free block, linked through the blocks' first words, or 0
///          − 40  int   blocks handed out
///          − 36  int   blocks cut so far; the rest was never touched
///          − 32  int   1 if the span is being emptied: it hands out no blocks
/// ```
///
/// A span without any block in use is returned to [Spans], unless it is the only one with free blocks. A span that is
/// being emptied is not in the list. Guarded by its own monitor.
final class BlockList {
    private static final int SPAN_TRAILER_BYTES = 64;
    private static final int NEXT_SPAN_OFFSET = 0;
    private static final int PREVIOUS_SPAN_OFFSET = 8;
    private static final int FIRST_FREE_BLOCK_OFFSET = 16;
    private static final int USED_BLOCK_COUNT_OFFSET = 24;
    private static final int EVER_USED_BLOCK_COUNT_OFFSET = 28;
    private static final int EVACUATING_FLAG_OFFSET = 32;

    /// Limits the time for which [#discardPagesOfFreeBlocks()] holds the monitor. An evacuation leaves few spans
    /// with gaps.
    private static final int SPANS_PER_PAGE_RELEASE_MAX = 4;

    private final Spans spans;
    private final int sizeClass;
    private final long blockBytes;
    private final long spanBytes;
    private final int blocksPerSpan;

    /// The trailer of the first span with free blocks, or 0.
    private long firstNonFullSpanTrailer;

    /// The trailer of a span in that list that is in a file of [Swap], or 0.
    private long swappedSpanTrailer;

    BlockList(Spans spans, int sizeClass) {
        this.spans = spans;
        this.sizeClass = sizeClass;
        this.blockBytes = SizeClass.blockBytes(sizeClass);
        this.spanBytes = blockBytes <= Spans.SMALL_SPAN_BYTES / 16 ? Spans.SMALL_SPAN_BYTES : Spans.LARGE_SPAN_BYTES;
        this.blocksPerSpan = (int) ((spanBytes - SPAN_TRAILER_BYTES) / blockBytes);
    }

    /// Puts `count` blocks into `blockAddresses`.
    synchronized void allocateBlocks(long[] blockAddresses, int firstIndex, int count) {
        for (int i = firstIndex; i < firstIndex + count; i++) {
            blockAddresses[i] = allocateBlock();
        }
    }

    synchronized void freeBlocks(long[] blockAddresses, int firstIndex, int count) {
        for (int i = firstIndex; i < firstIndex + count; i++) {
            returnBlockToSpan(blockAddresses[i]);
        }
    }

    synchronized void freeBlock(long blockAddress) {
        returnBlockToSpan(blockAddress);
    }

    /// The size of each span.
    long spanBytes() {
        return spanBytes;
    }

    /// The size of all blocks of one span.
    long spanCapacityBytes() {
        return blocksPerSpan * blockBytes;
    }

    /// At the memory limit, even free memory must not be used if its pages may have been discarded or never
    /// touched. That is so for free spans, and for the blocks of large spans.
    private long findSpanWithFreeBlock() {
        if ((firstNonFullSpanTrailer == 0 || spanBytes == Spans.LARGE_SPAN_BYTES)
                && MemoryCeiling.isNearLimitWith(0)
                && tryFindSwappedSpan()) {
            return swappedSpanTrailer;
        }
        if (firstNonFullSpanTrailer == 0) {
            initializeSpan(spans.allocate(spanBytes, sizeClass));
        }
        return firstNonFullSpanTrailer;
    }

    private boolean tryFindSwappedSpan() {
        if (firstNonFullSpanTrailer != 0
                && Swap.PROCESS.isBackedBySwapFile(firstNonFullSpanTrailer & -Spans.LARGE_SPAN_BYTES)) {
            swappedSpanTrailer = firstNonFullSpanTrailer;
        } else if (swappedSpanTrailer == 0) {
            long address = spans.tryAllocateSwapped(spanBytes, sizeClass);
            if (address == 0) {
                return false;
            }
            initializeSpan(address);
            swappedSpanTrailer = firstNonFullSpanTrailer;
        }
        return true;
    }

    private long allocateBlock() {
        long trailerAddress = findSpanWithFreeBlock();
        long blockAddress = Memory.getLong(trailerAddress + FIRST_FREE_BLOCK_OFFSET);
        if (blockAddress != 0) {
            Memory.putLong(trailerAddress + FIRST_FREE_BLOCK_OFFSET, Memory.getLongUnchecked(blockAddress));
        } else {
            int everUsedBlockCount = Memory.getInt(trailerAddress + EVER_USED_BLOCK_COUNT_OFFSET);
            blockAddress = trailerAddress + SPAN_TRAILER_BYTES - spanBytes + everUsedBlockCount * blockBytes;
            Memory.putInt(trailerAddress + EVER_USED_BLOCK_COUNT_OFFSET, everUsedBlockCount + 1);
        }
        int usedBlockCount = Memory.getInt(trailerAddress + USED_BLOCK_COUNT_OFFSET) + 1;
        Memory.putInt(trailerAddress + USED_BLOCK_COUNT_OFFSET, usedBlockCount);
        if (usedBlockCount == blocksPerSpan) {
            unlinkSpan(trailerAddress);
        }
        return blockAddress;
    }

    private void returnBlockToSpan(long blockAddress) {
        long trailerAddress = (blockAddress | (spanBytes - 1)) + 1 - SPAN_TRAILER_BYTES;
        Memory.putLongUnchecked(blockAddress, Memory.getLong(trailerAddress + FIRST_FREE_BLOCK_OFFSET));
        Memory.putLong(trailerAddress + FIRST_FREE_BLOCK_OFFSET, blockAddress);
        int usedBlockCount = Memory.getInt(trailerAddress + USED_BLOCK_COUNT_OFFSET) - 1;
        assert usedBlockCount >= 0 : "block " + blockAddress + " was freed twice";
        Memory.putInt(trailerAddress + USED_BLOCK_COUNT_OFFSET, usedBlockCount);
        if (isEvacuating(trailerAddress)) {
            if (usedBlockCount == 0) {
                releaseSpan(trailerAddress);
            }
            return;
        }
        if (usedBlockCount == blocksPerSpan - 1) {
            linkSpan(trailerAddress);
        }
        boolean isOnlySpan =
                firstNonFullSpanTrailer == trailerAddress && Memory.getLong(trailerAddress + NEXT_SPAN_OFFSET) == 0;
        if (usedBlockCount == 0 && !isOnlySpan) {
            unlinkSpan(trailerAddress);
            releaseSpan(trailerAddress);
        }
    }

    private void releaseSpan(long trailerAddress) {
        assert Memory.reportFreedToChecker(trailerAddress, SPAN_TRAILER_BYTES);
        spans.free(trailerAddress + SPAN_TRAILER_BYTES - spanBytes, spanBytes);
    }

    /// Returns the whole pages inside the free blocks of large spans to the system. No evacuation can empty the last
    /// span of a size, and these spans add up to 80 MB.
    synchronized void discardPagesOfFreeBlocks() {
        long trailerAddress = spanBytes == Spans.LARGE_SPAN_BYTES ? firstNonFullSpanTrailer : 0;
        for (int i = 0; i < SPANS_PER_PAGE_RELEASE_MAX && trailerAddress != 0; i++) {
            discardPagesOfFreeBlocks(trailerAddress);
            trailerAddress = Memory.getLong(trailerAddress + NEXT_SPAN_OFFSET);
        }
    }

    private void discardPagesOfFreeBlocks(long trailerAddress) {
        long spanAddress = trailerAddress + SPAN_TRAILER_BYTES - spanBytes;
        if (Swap.PROCESS.isBackedBySwapFile(spanAddress)) {
            return;
        }
        spans.disableHugePages(spanAddress);
        AddressSpace.discardPagesBetween(
                spanAddress + Memory.getInt(trailerAddress + EVER_USED_BLOCK_COUNT_OFFSET) * blockBytes,
                trailerAddress);
        for (long blockAddress = Memory.getLong(trailerAddress + FIRST_FREE_BLOCK_OFFSET);
                blockAddress != 0;
                blockAddress = Memory.getLongUnchecked(blockAddress)) {
            AddressSpace.discardPagesBetween(blockAddress + Long.BYTES, blockAddress + blockBytes);
        }
    }

    /// About how many bytes of a span's blocks are in use; inexact while other threads allocate.
    long usedBytesInSpan(int regionIndex, int spanIndex) {
        // An unchecked read, because the span may have been returned meanwhile.
        return (int) Memory.getLongUnchecked(trailerAddress(regionIndex, spanIndex) + USED_BLOCK_COUNT_OFFSET)
                * blockBytes;
    }

    /// Stops allocating from a span so that it can be emptied, if the span belongs to this list.
    synchronized void beginEvacuation(int regionIndex, int spanIndex) {
        if (spans.sizeClassOf(regionIndex, spanIndex) != sizeClass) {
            return;
        }
        long trailerAddress = trailerAddress(regionIndex, spanIndex);
        int usedBlockCount = Memory.getInt(trailerAddress + USED_BLOCK_COUNT_OFFSET);
        if (usedBlockCount < blocksPerSpan) {
            unlinkSpan(trailerAddress);
        }
        Memory.putInt(trailerAddress + EVACUATING_FLAG_OFFSET, 1);
        if (usedBlockCount == 0) {
            releaseSpan(trailerAddress);
        }
    }

    /// Resumes allocating from a span, if the span still belongs to this list.
    synchronized void endEvacuation(int regionIndex, int spanIndex) {
        long trailerAddress = trailerAddress(regionIndex, spanIndex);
        if (spans.sizeClassOf(regionIndex, spanIndex) == sizeClass && isEvacuating(trailerAddress)) {
            Memory.putInt(trailerAddress + EVACUATING_FLAG_OFFSET, 0);
            if (Memory.getInt(trailerAddress + USED_BLOCK_COUNT_OFFSET) < blocksPerSpan) {
                linkSpan(trailerAddress);
            }
        }
    }

    private static boolean isEvacuating(long trailerAddress) {
        return Memory.getInt(trailerAddress + EVACUATING_FLAG_OFFSET) != 0;
    }

    private long trailerAddress(int regionIndex, int spanIndex) {
        return spans.spanAddress(regionIndex, spanIndex) + spanBytes - SPAN_TRAILER_BYTES;
    }

    private void initializeSpan(long spanAddress) {
        long trailer = spanAddress + spanBytes - SPAN_TRAILER_BYTES;
        assert Memory.reportAllocatedToChecker(trailer, SPAN_TRAILER_BYTES);
        Memory.fill(trailer, SPAN_TRAILER_BYTES, (byte) 0);
        linkSpan(trailer);
    }

    private void linkSpan(long trailerAddress) {
        Memory.putLong(trailerAddress + PREVIOUS_SPAN_OFFSET, 0);
        Memory.putLong(trailerAddress + NEXT_SPAN_OFFSET, firstNonFullSpanTrailer);
        if (firstNonFullSpanTrailer != 0) {
            Memory.putLong(firstNonFullSpanTrailer + PREVIOUS_SPAN_OFFSET, trailerAddress);
        }
        firstNonFullSpanTrailer = trailerAddress;
    }

    private void unlinkSpan(long trailerAddress) {
        if (trailerAddress == swappedSpanTrailer) {
            swappedSpanTrailer = 0;
        }
        long nextTrailerAddress = Memory.getLong(trailerAddress + NEXT_SPAN_OFFSET);
        long previousTrailerAddress = Memory.getLong(trailerAddress + PREVIOUS_SPAN_OFFSET);
        if (previousTrailerAddress == 0) {
            firstNonFullSpanTrailer = nextTrailerAddress;
        } else {
            Memory.putLong(previousTrailerAddress + NEXT_SPAN_OFFSET, nextTrailerAddress);
        }
        if (nextTrailerAddress != 0) {
            Memory.putLong(nextTrailerAddress + PREVIOUS_SPAN_OFFSET, previousTrailerAddress);
        }
    }
}
