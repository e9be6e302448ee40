package io.redpoll.node.memory;

import io.redpoll.platform.bytes.Memory;

/// A thread's cache of free blocks, some of each size.
///
/// Used by one thread at a time. Any cache may free a block that another cache allocated. The blocks of one size are
/// always refilled or released half a cache at a time, so that a thread that alternates between allocating and freeing
/// needs no lock.
public final class SlabCache {
    /// The maximum error that each cache adds to [Slab#usedBytes()].
    public static final long UNREPORTED_BYTES_MAX = 16 << 10;

    private static final int BLOCKS_PER_REFILL_MAX = 64;
    private static final long BYTES_PER_REFILL = 16 << 10;

    private final Slab slab;
    private final long[] cachedBlockAddresses = new long[SizeClass.SMALL_CLASS_COUNT * 2 * BLOCKS_PER_REFILL_MAX];
    private final int[] cachedCountByClass = new int[SizeClass.SMALL_CLASS_COUNT];
    private long unreportedUsedBytes;

    /// The last [phase][Slab#evacuationPhase()] without an evacuation that this cache has seen.
    private int lastPhaseWithoutEvacuation;

    /// The last phase with an evacuation that this cache has seen.
    private int lastPhaseWithEvacuation;

    SlabCache(Slab slab) {
        this.slab = slab;
    }

    /// Allocates a block of at least `bytes`, which is not cleared. It is aligned to 8 bytes; to 64 if
    /// [SizeClass#roundUpToBlockBytes(long)] of `bytes` is a multiple of 64.
    /// If the system has no more, [the process ends][OutOfMemoryExit].
    public long allocate(long bytes) {
        int sizeClass = SizeClass.forBytes(bytes);
        long address = sizeClass >= SizeClass.SMALL_CLASS_COUNT
                ? slab.largeBlockAllocator().allocate(sizeClass)
                : allocateBlock(sizeClass);
        assert Memory.reportAllocatedToChecker(address, SizeClass.blockBytes(sizeClass));
        return address;
    }

    private long allocateBlock(int sizeClass) {
        int cachedCount = cachedCountByClass[sizeClass];
        if (cachedCount == 0) {
            cachedCount = refillFromSlab(sizeClass);
        }
        cachedCountByClass[sizeClass] = cachedCount - 1;
        addUsedBytes(SizeClass.blockBytes(sizeClass));
        return cachedBlockAddresses[sizeClass * 2 * BLOCKS_PER_REFILL_MAX + cachedCount - 1];
    }

    /// Frees a block, whichever cache it came from.
    ///
    /// @param bytes the size that was requested, or any size that rounds to the same block size
    public void free(long address, long bytes) {
        int sizeClass = SizeClass.forBytes(bytes);
        assert Memory.reportFreedToChecker(address, SizeClass.blockBytes(sizeClass));
        if (sizeClass >= SizeClass.SMALL_CLASS_COUNT) {
            slab.largeBlockAllocator().free(address, sizeClass);
            return;
        }
        addUsedBytes(-SizeClass.blockBytes(sizeClass));
        if (slab.evacuationPhase() != lastPhaseWithoutEvacuation && freeIfEvacuating(address, sizeClass)) {
            return;
        }
        int cachedCount = cachedCountByClass[sizeClass];
        if (cachedCount == 2 * blocksPerBatch(sizeClass)) {
            cachedCount = releaseOlderHalf(sizeClass);
        }
        cachedBlockAddresses[sizeClass * 2 * BLOCKS_PER_REFILL_MAX + cachedCount] = address;
        cachedCountByClass[sizeClass] = cachedCount + 1;
    }

    /// During an evacuation, a block of a region that is being emptied must not be used again.
    ///
    /// @return whether the block was released to the slab
    private boolean freeIfEvacuating(long address, int sizeClass) {
        int phase = slab.evacuationPhase();
        if (phase % 2 == 0) {
            lastPhaseWithoutEvacuation = phase;
        } else if (phase != lastPhaseWithEvacuation) {
            lastPhaseWithEvacuation = phase;
            releaseCachedBlocks();
        }
        if (!slab.isEvacuating(address)) {
            return false;
        }
        slab.blockListOf(sizeClass).freeBlock(address);
        return true;
    }

    /// Releases all cached blocks to the slab, because each of them may keep a region from being returned to the
    /// system.
    public void releaseCachedBlocks() {
        for (int sizeClass = 0; sizeClass < cachedCountByClass.length; sizeClass++) {
            if (cachedCountByClass[sizeClass] > 0) {
                slab.blockListOf(sizeClass)
                        .freeBlocks(
                                cachedBlockAddresses,
                                sizeClass * 2 * BLOCKS_PER_REFILL_MAX,
                                cachedCountByClass[sizeClass]);
                cachedCountByClass[sizeClass] = 0;
            }
        }
    }

    /// Releases all cached blocks to the slab; nothing may be allocated or freed afterwards.
    public void close() {
        releaseCachedBlocks();
        slab.addUsedBytes(unreportedUsedBytes);
        unreportedUsedBytes = 0;
        slab.unregisterCache(this);
    }

    long unreportedUsedBytes() {
        return unreportedUsedBytes;
    }

    private int refillFromSlab(int sizeClass) {
        int batchBlockCount = blocksPerBatch(sizeClass);
        slab.blockListOf(sizeClass)
                .allocateBlocks(cachedBlockAddresses, sizeClass * 2 * BLOCKS_PER_REFILL_MAX, batchBlockCount);
        return batchBlockCount;
    }

    /// Releases the older half of the cached blocks of a size class, which is at the bottom of the stack.
    private int releaseOlderHalf(int sizeClass) {
        int batchBlockCount = blocksPerBatch(sizeClass);
        int firstIndex = sizeClass * 2 * BLOCKS_PER_REFILL_MAX;
        slab.blockListOf(sizeClass).freeBlocks(cachedBlockAddresses, firstIndex, batchBlockCount);
        System.arraycopy(
                cachedBlockAddresses, firstIndex + batchBlockCount, cachedBlockAddresses, firstIndex, batchBlockCount);
        return batchBlockCount;
    }

    private void addUsedBytes(long bytes) {
        long pendingBytes = unreportedUsedBytes + bytes;
        if (pendingBytes > UNREPORTED_BYTES_MAX || pendingBytes < -UNREPORTED_BYTES_MAX) {
            slab.addUsedBytes(pendingBytes);
            pendingBytes = 0;
        }
        unreportedUsedBytes = pendingBytes;
    }

    private static int blocksPerBatch(int sizeClass) {
        return Math.clamp(BYTES_PER_REFILL / SizeClass.blockBytes(sizeClass), 1, BLOCKS_PER_REFILL_MAX);
    }
}
