package io.redpoll.node.memory;

import io.redpoll.platform.bytes.Memory;

/// A thread's cache of free blocks, some of each size.
///
/// Used by one thread at a time. Any cache may free a block that another cache allocated. The blocks of one size are
/// always refilled or released half a cache at a time, so that a thread that alternates between allocating and freeing
/// needs no lock.
public final class SlabCache {
    /// The maximum error that each cache adds to [Slab#used()].
    public static final long UNREPORTED_BYTES_MAX = 16 << 10;

    private static final int BATCH_MAX = 64;
    private static final long BATCH_BYTES = 16 << 10;

    private final Slab slab;
    private final long[] cachedBlocks = new long[SizeClass.BLOCK_CLASSES * 2 * BATCH_MAX];
    private final int[] counts = new int[SizeClass.BLOCK_CLASSES];
    private long unreported;

    /// The last [phase][Slab#phase()] without an evacuation that this cache has seen.
    private int quietPhase;

    /// The last phase with an evacuation that this cache has seen.
    private int seenPhase;

    SlabCache(Slab slab) {
        this.slab = slab;
    }

    /// Allocates a block of at least `bytes`, which is not cleared. It is aligned to 8 bytes; to 64 if
    /// [SizeClass#round(long)] of `bytes` is a multiple of 64.
    /// If the system has no more, [the process ends][OutOfMemoryExit].
    public long allocate(long bytes) {
        int sizeClass = SizeClass.of(bytes);
        long address = sizeClass >= SizeClass.BLOCK_CLASSES ? slab.pieces().take(sizeClass) : allocateBlock(sizeClass);
        assert Memory.reportAllocated(address, SizeClass.bytes(sizeClass));
        return address;
    }

    private long allocateBlock(int sizeClass) {
        int count = counts[sizeClass];
        if (count == 0) {
            count = fill(sizeClass);
        }
        counts[sizeClass] = count - 1;
        report(SizeClass.bytes(sizeClass));
        return cachedBlocks[sizeClass * 2 * BATCH_MAX + count - 1];
    }

    /// Frees a block, whichever cache it came from.
    ///
    /// @param bytes the size that was requested, or any size that rounds to the same block size
    public void free(long address, long bytes) {
        int sizeClass = SizeClass.of(bytes);
        assert Memory.reportFreed(address, SizeClass.bytes(sizeClass));
        if (sizeClass >= SizeClass.BLOCK_CLASSES) {
            slab.pieces().giveBack(address, sizeClass);
            return;
        }
        report(-SizeClass.bytes(sizeClass));
        if (slab.phase() != quietPhase && freeIfLeaving(address, sizeClass)) {
            return;
        }
        int count = counts[sizeClass];
        if (count == 2 * batch(sizeClass)) {
            count = spill(sizeClass);
        }
        cachedBlocks[sizeClass * 2 * BATCH_MAX + count] = address;
        counts[sizeClass] = count + 1;
    }

    /// During an evacuation, a block of a region that is being emptied must not be used again.
    ///
    /// @return whether the block was released to the slab
    private boolean freeIfLeaving(long address, int sizeClass) {
        int phase = slab.phase();
        if (phase % 2 == 0) {
            quietPhase = phase;
        } else if (phase != seenPhase) {
            seenPhase = phase;
            releaseCachedBlocks();
        }
        if (!slab.isLeaving(address)) {
            return false;
        }
        slab.blocks(sizeClass).giveBack(address);
        return true;
    }

    /// Releases all cached blocks to the slab, because each of them may keep a region from being returned to the
    /// system.
    public void releaseCachedBlocks() {
        for (int sizeClass = 0; sizeClass < counts.length; sizeClass++) {
            if (counts[sizeClass] > 0) {
                slab.blocks(sizeClass).giveBack(cachedBlocks, sizeClass * 2 * BATCH_MAX, counts[sizeClass]);
                counts[sizeClass] = 0;
            }
        }
    }

    /// Releases all cached blocks to the slab; nothing may be allocated or freed afterwards.
    public void close() {
        releaseCachedBlocks();
        slab.report(unreported);
        unreported = 0;
        slab.forget(this);
    }

    long unreportedBytes() {
        return unreported;
    }

    private int fill(int sizeClass) {
        int batch = batch(sizeClass);
        slab.blocks(sizeClass).take(cachedBlocks, sizeClass * 2 * BATCH_MAX, batch);
        return batch;
    }

    /// Releases the older half of the cached blocks of a size class, which is at the bottom of the stack.
    private int spill(int sizeClass) {
        int batch = batch(sizeClass);
        int bottom = sizeClass * 2 * BATCH_MAX;
        slab.blocks(sizeClass).giveBack(cachedBlocks, bottom, batch);
        System.arraycopy(cachedBlocks, bottom + batch, cachedBlocks, bottom, batch);
        return batch;
    }

    private void report(long bytes) {
        long sum = unreported + bytes;
        if (sum > UNREPORTED_BYTES_MAX || sum < -UNREPORTED_BYTES_MAX) {
            slab.report(sum);
            sum = 0;
        }
        unreported = sum;
    }

    private static int batch(int sizeClass) {
        return Math.clamp(BATCH_BYTES / SizeClass.bytes(sizeClass), 1, BATCH_MAX);
    }
}
