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
    private static final int TRAILER_BYTES = 64;
    private static final int NEXT_SPAN_OFFSET = 0;
    private static final int PREVIOUS_SPAN_OFFSET = 8;
    private static final int FIRST_FREE_BLOCK_OFFSET = 16;
    private static final int USED_BLOCK_COUNT_OFFSET = 24;
    private static final int CARVED_BLOCK_COUNT_OFFSET = 28;
    private static final int EVACUATING_FLAG_OFFSET = 32;

    /// Limits the time for which [#discardPagesOfFreeBlocks()] holds the monitor. An evacuation leaves few spans
    /// with gaps.
    private static final int DISCARDED_SPANS_MAX = 4;

    private final Spans spans;
    private final int sizeClass;
    private final long blockBytes;
    private final long spanBytes;
    private final int blocksPerSpan;

    /// The trailer of the first span with free blocks, or 0.
    private long firstSpanTrailer;

    /// The trailer of a span in that list that is in a file of [Swap], or 0.
    private long swappedSpanTrailer;

    BlockList(Spans spans, int sizeClass) {
        this.spans = spans;
        this.sizeClass = sizeClass;
        this.blockBytes = SizeClass.blockBytes(sizeClass);
        this.spanBytes = blockBytes <= Spans.SMALL_SPAN_BYTES / 16 ? Spans.SMALL_SPAN_BYTES : Spans.LARGE_SPAN_BYTES;
        this.blocksPerSpan = (int) ((spanBytes - TRAILER_BYTES) / blockBytes);
    }

    /// Puts `count` blocks into `target`.
    synchronized void allocateBlocks(long[] target, int from, int count) {
        for (int i = from; i < from + count; i++) {
            target[i] = allocateBlock();
        }
    }

    synchronized void freeBlocks(long[] blockAddresses, int from, int count) {
        for (int i = from; i < from + count; i++) {
            returnBlockToSpan(blockAddresses[i]);
        }
    }

    synchronized void freeBlock(long block) {
        returnBlockToSpan(block);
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
        if ((firstSpanTrailer == 0 || spanBytes == Spans.LARGE_SPAN_BYTES)
                && MemoryCeiling.isNearLimitWith(0)
                && tryFindSwappedSpan()) {
            return swappedSpanTrailer;
        }
        if (firstSpanTrailer == 0) {
            initializeSpan(spans.allocate(spanBytes, sizeClass));
        }
        return firstSpanTrailer;
    }

    private boolean tryFindSwappedSpan() {
        if (firstSpanTrailer != 0 && Swap.PROCESS.hasFileAt(firstSpanTrailer & -Spans.LARGE_SPAN_BYTES)) {
            swappedSpanTrailer = firstSpanTrailer;
        } else if (swappedSpanTrailer == 0) {
            long address = spans.tryAllocateSwapped(spanBytes, sizeClass);
            if (address == 0) {
                return false;
            }
            initializeSpan(address);
            swappedSpanTrailer = firstSpanTrailer;
        }
        return true;
    }

    private long allocateBlock() {
        long span = findSpanWithFreeBlock();
        long block = Memory.getLong(span + FIRST_FREE_BLOCK_OFFSET);
        if (block != 0) {
            Memory.putLong(span + FIRST_FREE_BLOCK_OFFSET, Memory.getLongUnchecked(block));
        } else {
            int cut = Memory.getInt(span + CARVED_BLOCK_COUNT_OFFSET);
            block = span + TRAILER_BYTES - spanBytes + cut * blockBytes;
            Memory.putInt(span + CARVED_BLOCK_COUNT_OFFSET, cut + 1);
        }
        int taken = Memory.getInt(span + USED_BLOCK_COUNT_OFFSET) + 1;
        Memory.putInt(span + USED_BLOCK_COUNT_OFFSET, taken);
        if (taken == blocksPerSpan) {
            unlinkSpan(span);
        }
        return block;
    }

    private void returnBlockToSpan(long block) {
        long span = (block | (spanBytes - 1)) + 1 - TRAILER_BYTES;
        Memory.putLongUnchecked(block, Memory.getLong(span + FIRST_FREE_BLOCK_OFFSET));
        Memory.putLong(span + FIRST_FREE_BLOCK_OFFSET, block);
        int taken = Memory.getInt(span + USED_BLOCK_COUNT_OFFSET) - 1;
        assert taken >= 0 : "block " + block + " was freed twice";
        Memory.putInt(span + USED_BLOCK_COUNT_OFFSET, taken);
        if (isEvacuating(span)) {
            if (taken == 0) {
                releaseSpan(span);
            }
            return;
        }
        if (taken == blocksPerSpan - 1) {
            linkSpan(span);
        }
        boolean isOnlySpan = firstSpanTrailer == span && Memory.getLong(span + NEXT_SPAN_OFFSET) == 0;
        if (taken == 0 && !isOnlySpan) {
            unlinkSpan(span);
            releaseSpan(span);
        }
    }

    private void releaseSpan(long span) {
        assert Memory.reportFreedToChecker(span, TRAILER_BYTES);
        spans.free(span + TRAILER_BYTES - spanBytes, spanBytes);
    }

    /// Returns the whole pages inside the free blocks of large spans to the system. No evacuation can empty the last
    /// span of a size, and these spans add up to 80 MB.
    synchronized void discardPagesOfFreeBlocks() {
        long span = spanBytes == Spans.LARGE_SPAN_BYTES ? firstSpanTrailer : 0;
        for (int i = 0; i < DISCARDED_SPANS_MAX && span != 0; i++) {
            discardPagesOfFreeBlocks(span);
            span = Memory.getLong(span + NEXT_SPAN_OFFSET);
        }
    }

    private void discardPagesOfFreeBlocks(long span) {
        long start = span + TRAILER_BYTES - spanBytes;
        if (Swap.PROCESS.hasFileAt(start)) {
            return;
        }
        spans.useSmallPages(start);
        AddressSpace.discardPagesBetween(start + Memory.getInt(span + CARVED_BLOCK_COUNT_OFFSET) * blockBytes, span);
        for (long block = Memory.getLong(span + FIRST_FREE_BLOCK_OFFSET);
                block != 0;
                block = Memory.getLongUnchecked(block)) {
            AddressSpace.discardPagesBetween(block + Long.BYTES, block + blockBytes);
        }
    }

    /// About how many bytes of a span's blocks are in use; inexact while other threads allocate.
    long usedBytesInSpan(int region, int spanIndex) {
        // An unchecked read, because the span may have been returned meanwhile.
        return (int) Memory.getLongUnchecked(trailerAddress(region, spanIndex) + USED_BLOCK_COUNT_OFFSET) * blockBytes;
    }

    /// Stops allocating from a span so that it can be emptied, if the span belongs to this list.
    synchronized void beginEvacuation(int region, int spanIndex) {
        if (spans.sizeClassOf(region, spanIndex) != sizeClass) {
            return;
        }
        long span = trailerAddress(region, spanIndex);
        int taken = Memory.getInt(span + USED_BLOCK_COUNT_OFFSET);
        if (taken < blocksPerSpan) {
            unlinkSpan(span);
        }
        Memory.putInt(span + EVACUATING_FLAG_OFFSET, 1);
        if (taken == 0) {
            releaseSpan(span);
        }
    }

    /// Resumes allocating from a span, if the span still belongs to this list.
    synchronized void endEvacuation(int region, int spanIndex) {
        long span = trailerAddress(region, spanIndex);
        if (spans.sizeClassOf(region, spanIndex) == sizeClass && isEvacuating(span)) {
            Memory.putInt(span + EVACUATING_FLAG_OFFSET, 0);
            if (Memory.getInt(span + USED_BLOCK_COUNT_OFFSET) < blocksPerSpan) {
                linkSpan(span);
            }
        }
    }

    private static boolean isEvacuating(long span) {
        return Memory.getInt(span + EVACUATING_FLAG_OFFSET) != 0;
    }

    private long trailerAddress(int region, int spanIndex) {
        return spans.spanAddress(region, spanIndex) + spanBytes - TRAILER_BYTES;
    }

    private void initializeSpan(long span) {
        long trailer = span + spanBytes - TRAILER_BYTES;
        assert Memory.reportAllocatedToChecker(trailer, TRAILER_BYTES);
        Memory.fill(trailer, TRAILER_BYTES, (byte) 0);
        linkSpan(trailer);
    }

    private void linkSpan(long span) {
        Memory.putLong(span + PREVIOUS_SPAN_OFFSET, 0);
        Memory.putLong(span + NEXT_SPAN_OFFSET, firstSpanTrailer);
        if (firstSpanTrailer != 0) {
            Memory.putLong(firstSpanTrailer + PREVIOUS_SPAN_OFFSET, span);
        }
        firstSpanTrailer = span;
    }

    private void unlinkSpan(long span) {
        if (span == swappedSpanTrailer) {
            swappedSpanTrailer = 0;
        }
        long next = Memory.getLong(span + NEXT_SPAN_OFFSET);
        long previous = Memory.getLong(span + PREVIOUS_SPAN_OFFSET);
        if (previous == 0) {
            firstSpanTrailer = next;
        } else {
            Memory.putLong(previous + NEXT_SPAN_OFFSET, next);
        }
        if (next != 0) {
            Memory.putLong(next + PREVIOUS_SPAN_OFFSET, previous);
        }
    }
}
