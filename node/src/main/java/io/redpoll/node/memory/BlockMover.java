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
    private long movedBlockCount;
    private long skippedBlockCount;

    public BlockMover(SlabCache allocationCache, SlabCache cacheForFreedBlocks, Evacuation evacuation) {
        this.allocationCache = allocationCache;
        this.cacheForFreedBlocks = cacheForFreedBlocks;
        this.evacuation = evacuation;
    }

    /// How many blocks were moved.
    public long movedBlockCount() {
        return movedBlockCount;
    }

    /// How many blocks did not have to be moved.
    public long skippedBlockCount() {
        return skippedBlockCount;
    }

    /// How many blocks were checked.
    public long checkedBlockCount() {
        return movedBlockCount + skippedBlockCount;
    }

    /// Returns a copy of the block, or the block itself if it need not be moved.
    ///
    /// @param bytes the allocated size
    public long moveIfEvacuating(long blockAddress, long bytes) {
        long newAddress = copyIfEvacuating(blockAddress, bytes);
        freeIfCopied(blockAddress, newAddress, bytes);
        return newAddress;
    }

    /// Like [#moveIfEvacuating(long, long)], but the caller must [free][#freeIfCopied(long, long, long)] the old
    /// block.
    public long copyIfEvacuating(long blockAddress, long bytes) {
        if (!evacuation.shouldMove(blockAddress)) {
            evacuation.onBlockNotMoved(blockAddress, bytes);
            skippedBlockCount++;
            return blockAddress;
        }
        long newAddress = allocationCache.allocate(bytes);
        Memory.copy(blockAddress, newAddress, bytes);
        movedBlockCount++;
        return newAddress;
    }

    /// Frees a block if it was copied.
    public void freeIfCopied(long blockAddress, long newAddress, long bytes) {
        if (newAddress != blockAddress) {
            cacheForFreedBlocks.free(blockAddress, bytes);
        }
    }
}
