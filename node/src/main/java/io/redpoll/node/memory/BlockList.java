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
    private static final int NEXT = 0;
    private static final int PREVIOUS = 8;
    private static final int FREE = 16;
    private static final int TAKEN = 24;
    private static final int CUT = 28;
    private static final int LEAVING = 32;

    /// Limits the time for which [#discardFreeBlocks()] holds the monitor. An evacuation leaves few spans with gaps.
    private static final int DISCARDED_SPANS_MAX = 4;

    private final Spans spans;
    private final int sizeClass;
    private final long blockBytes;
    private final long spanBytes;
    private final int blocks;

    /// The trailer of the first span with free blocks, or 0.
    private long first;

    /// The trailer of a span in that list that is in a file of [Swap], or 0.
    private long swapped;

    BlockList(Spans spans, int sizeClass) {
        this.spans = spans;
        this.sizeClass = sizeClass;
        this.blockBytes = SizeClass.bytes(sizeClass);
        this.spanBytes = blockBytes <= Spans.SMALL_BYTES / 16 ? Spans.SMALL_BYTES : Spans.LARGE_BYTES;
        this.blocks = (int) ((spanBytes - TRAILER_BYTES) / blockBytes);
    }

    /// Puts `count` blocks into `target`.
    synchronized void take(long[] target, int from, int count) {
        for (int i = from; i < from + count; i++) {
            target[i] = takeOne();
        }
    }

    synchronized void giveBack(long[] target, int from, int count) {
        for (int i = from; i < from + count; i++) {
            giveBackOne(target[i]);
        }
    }

    synchronized void giveBack(long block) {
        giveBackOne(block);
    }

    /// The size of each span.
    long spanBytes() {
        return spanBytes;
    }

    /// The size of all blocks of one span.
    long capacityBytes() {
        return blocks * blockBytes;
    }

    /// At the memory limit, even free memory must not be used if its pages may have been discarded or never
    /// touched. That is so for free spans, and for the blocks of large spans.
    private long spanWithRoom() {
        if ((first == 0 || spanBytes == Spans.LARGE_BYTES) && MemoryCeiling.isAtLimitWith(0) && tryFindSwapped()) {
            return swapped;
        }
        if (first == 0) {
            start(spans.take(spanBytes, sizeClass));
        }
        return first;
    }

    private boolean tryFindSwapped() {
        if (first != 0 && Swap.PROCESS.contains(first & -Spans.LARGE_BYTES)) {
            swapped = first;
        } else if (swapped == 0) {
            long address = spans.tryTakeSwapped(spanBytes, sizeClass);
            if (address == 0) {
                return false;
            }
            start(address);
            swapped = first;
        }
        return true;
    }

    private long takeOne() {
        long span = spanWithRoom();
        long block = Memory.getLong(span + FREE);
        if (block != 0) {
            Memory.putLong(span + FREE, Memory.getLongUnchecked(block));
        } else {
            int cut = Memory.getInt(span + CUT);
            block = span + TRAILER_BYTES - spanBytes + cut * blockBytes;
            Memory.putInt(span + CUT, cut + 1);
        }
        int taken = Memory.getInt(span + TAKEN) + 1;
        Memory.putInt(span + TAKEN, taken);
        if (taken == blocks) {
            unlink(span);
        }
        return block;
    }

    private void giveBackOne(long block) {
        long span = (block | (spanBytes - 1)) + 1 - TRAILER_BYTES;
        Memory.putLongUnchecked(block, Memory.getLong(span + FREE));
        Memory.putLong(span + FREE, block);
        int taken = Memory.getInt(span + TAKEN) - 1;
        assert taken >= 0 : "block " + block + " was freed twice";
        Memory.putInt(span + TAKEN, taken);
        if (isLeaving(span)) {
            if (taken == 0) {
                release(span);
            }
            return;
        }
        if (taken == blocks - 1) {
            link(span);
        }
        boolean isOnlySpan = first == span && Memory.getLong(span + NEXT) == 0;
        if (taken == 0 && !isOnlySpan) {
            unlink(span);
            release(span);
        }
    }

    private void release(long span) {
        assert Memory.reportFreed(span, TRAILER_BYTES);
        spans.giveBack(span + TRAILER_BYTES - spanBytes, spanBytes);
    }

    /// Returns the whole pages inside the free blocks of large spans to the system. No evacuation can empty the last
    /// span of a size, and these spans add up to 80 MB.
    synchronized void discardFreeBlocks() {
        long span = spanBytes == Spans.LARGE_BYTES ? first : 0;
        for (int i = 0; i < DISCARDED_SPANS_MAX && span != 0; i++) {
            discardFreeBlocks(span);
            span = Memory.getLong(span + NEXT);
        }
    }

    private void discardFreeBlocks(long span) {
        long start = span + TRAILER_BYTES - spanBytes;
        if (Swap.PROCESS.contains(start)) {
            return;
        }
        spans.useSmallPages(start);
        AddressSpace.discardPagesBetween(start + Memory.getInt(span + CUT) * blockBytes, span);
        for (long block = Memory.getLong(span + FREE); block != 0; block = Memory.getLongUnchecked(block)) {
            AddressSpace.discardPagesBetween(block + Long.BYTES, block + blockBytes);
        }
    }

    /// About how many bytes of a span's blocks are in use; inexact while other threads allocate.
    long bytesTaken(int region, int spanIndex) {
        // An unchecked read, because the span may have been returned meanwhile.
        return (int) Memory.getLongUnchecked(trailer(region, spanIndex) + TAKEN) * blockBytes;
    }

    /// Stops allocating from a span so that it can be emptied, if the span belongs to this list.
    synchronized void beginEvacuation(int region, int spanIndex) {
        if (spans.owner(region, spanIndex) != sizeClass) {
            return;
        }
        long span = trailer(region, spanIndex);
        int taken = Memory.getInt(span + TAKEN);
        if (taken < blocks) {
            unlink(span);
        }
        Memory.putInt(span + LEAVING, 1);
        if (taken == 0) {
            release(span);
        }
    }

    /// Resumes allocating from a span, if the span still belongs to this list.
    synchronized void endEvacuation(int region, int spanIndex) {
        long span = trailer(region, spanIndex);
        if (spans.owner(region, spanIndex) == sizeClass && isLeaving(span)) {
            Memory.putInt(span + LEAVING, 0);
            if (Memory.getInt(span + TAKEN) < blocks) {
                link(span);
            }
        }
    }

    private static boolean isLeaving(long span) {
        return Memory.getInt(span + LEAVING) != 0;
    }

    private long trailer(int region, int spanIndex) {
        return spans.address(region, spanIndex) + spanBytes - TRAILER_BYTES;
    }

    private void start(long span) {
        long trailer = span + spanBytes - TRAILER_BYTES;
        assert Memory.reportAllocated(trailer, TRAILER_BYTES);
        Memory.fill(trailer, TRAILER_BYTES, (byte) 0);
        link(trailer);
    }

    private void link(long span) {
        Memory.putLong(span + PREVIOUS, 0);
        Memory.putLong(span + NEXT, first);
        if (first != 0) {
            Memory.putLong(first + PREVIOUS, span);
        }
        first = span;
    }

    private void unlink(long span) {
        if (span == swapped) {
            swapped = 0;
        }
        long next = Memory.getLong(span + NEXT);
        long previous = Memory.getLong(span + PREVIOUS);
        if (previous == 0) {
            first = next;
        } else {
            Memory.putLong(previous + NEXT, next);
        }
        if (next != 0) {
            Memory.putLong(next + PREVIOUS, previous);
        }
    }
}
