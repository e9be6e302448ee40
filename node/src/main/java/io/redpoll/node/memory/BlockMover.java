package io.redpoll.node.memory;

import io.redpoll.platform.bytes.Memory;

/// Moves blocks out of memory regions that are being emptied. The caller then updates the references to a moved block.
///
/// Used by one thread, whose two memory caches must be empty at first. It must hold the lock of the block's slot.
public final class BlockMover {
    /// How many blocks to check in one step.
    public static final int BLOCKS_PER_STEP = 256;

    private final SlabCache allocationCache;

    /// The cache to which old blocks are freed. It is separate from `allocationCache`, which would otherwise
    /// reuse the blocks that were just freed.
    private final SlabCache cacheForFreedBlocks;

    private final Evacuation evacuation;
    private long movedCount;
    private long skippedCount;

    public BlockMover(SlabCache allocationCache, SlabCache cacheForFreedBlocks, Evacuation evacuation) {
        this.allocationCache = allocationCache;
        this.cacheForFreedBlocks = cacheForFreedBlocks;
        this.evacuation = evacuation;
    }

    /// How many blocks were moved.
    public long movedCount() {
        return movedCount;
    }

    /// How many blocks did not have to be moved.
    public long skippedCount() {
        return skippedCount;
    }

    /// How many blocks were checked.
    public long checkedCount() {
        return movedCount + skippedCount;
    }

    /// Returns a copy of the block, or the block itself if it need not be moved.
    ///
    /// @param bytes the allocated size
    public long moveIfNeeded(long block, long bytes) {
        long copy = copyIfNeeded(block, bytes);
        freeIfCopied(block, copy, bytes);
        return copy;
    }

    /// Like [#moveIfNeeded(long, long)], but the caller must [free][#freeIfCopied(long, long, long)] the old
    /// block.
    public long copyIfNeeded(long block, long bytes) {
        if (!evacuation.shouldMove(block)) {
            evacuation.onBlockNotMoved(block, bytes);
            skippedCount++;
            return block;
        }
        long copy = allocationCache.allocate(bytes);
        Memory.copy(block, copy, bytes);
        movedCount++;
        return copy;
    }

    /// Frees a block if it was copied.
    public void freeIfCopied(long block, long copy, long bytes) {
        if (copy != block) {
            cacheForFreedBlocks.free(block, bytes);
        }
    }
}
