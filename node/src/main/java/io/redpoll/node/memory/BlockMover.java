package io.redpoll.node.memory;

import io.redpoll.platform.bytes.Memory;

/// Moves blocks out of memory regions that are being emptied. The caller then updates the references to a moved block.
///
/// Used by one thread, whose two memory caches must be empty at first. It must hold the lock of the block's slot.
public final class BlockMover {
    /// How many blocks to check in one step.
    public static final int STEP = 256;

    private final SlabCache cache;

    /// The cache to which old blocks are freed. It is separate from `cache`, which would otherwise reuse the blocks
    /// that were just freed.
    private final SlabCache freed;

    private final Evacuation evacuation;
    private long moved;
    private long stayed;

    public BlockMover(SlabCache cache, SlabCache freed, Evacuation evacuation) {
        this.cache = cache;
        this.freed = freed;
        this.evacuation = evacuation;
    }

    /// How many blocks were moved.
    public long moved() {
        return moved;
    }

    /// How many blocks did not have to be moved.
    public long stayed() {
        return stayed;
    }

    /// How many blocks were checked.
    public long seen() {
        return moved + stayed;
    }

    /// Returns a copy of the block, or the block itself if it need not be moved.
    ///
    /// @param bytes the allocated size
    public long move(long block, long bytes) {
        long copy = copy(block, bytes);
        free(block, copy, bytes);
        return copy;
    }

    /// Like [#move(long, long)], but the caller must [free][#free(long, long, long)] the old block.
    public long copy(long block, long bytes) {
        if (!evacuation.concerns(block)) {
            evacuation.keep(block, bytes);
            stayed++;
            return block;
        }
        long copy = cache.allocate(bytes);
        Memory.copy(block, copy, bytes);
        moved++;
        return copy;
    }

    /// Frees a block if it was copied.
    public void free(long block, long copy, long bytes) {
        if (copy != block) {
            freed.free(block, bytes);
        }
    }
}
