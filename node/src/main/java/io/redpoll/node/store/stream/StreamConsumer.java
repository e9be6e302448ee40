package io.redpoll.node.store.stream;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A view of one consumer of a group. Its fields in [NamedBlocks]:
///
/// ```
/// 8   long  when it was last seen, in milliseconds since 1970
/// 16  long  when an entry last became pending for it; −1 if none ever did
/// 24  long  its pending entries: the root of a [CountedTree] from ids to records of [PendingEntries]
/// ```
public final class StreamConsumer {
    static final int FIXED_FIELDS_BYTES = 24;
    static final int PENDING_ROOT_OFFSET = 24;

    private static final int SEEN_MS_OFFSET = 8;
    private static final int ACTIVE_MS_OFFSET = 16;

    private final Slice nameView = new Slice();
    private final PendingEntries pendingEntries = new PendingEntries();
    private long blockAddress;

    static long create(SlabCache cache, Slice name, long seenMs) {
        long blockAddress = NamedBlocks.create(cache, FIXED_FIELDS_BYTES, name);
        Memory.putLong(blockAddress + SEEN_MS_OFFSET, seenMs);
        Memory.putLong(blockAddress + ACTIVE_MS_OFFSET, -1);
        Memory.putLong(blockAddress + PENDING_ROOT_OFFSET, 0);
        return blockAddress;
    }

    StreamConsumer pointAt(long newBlockAddress) {
        blockAddress = newBlockAddress;
        return this;
    }

    long blockAddress() {
        return blockAddress;
    }

    public Slice name() {
        return NamedBlocks.name(blockAddress, nameView);
    }

    public long seenTimeMs() {
        return Memory.getLong(blockAddress + SEEN_MS_OFFSET);
    }

    /// When an entry last became pending for it; −1 if none ever did.
    public long activeTimeMs() {
        return Memory.getLong(blockAddress + ACTIVE_MS_OFFSET);
    }

    public void setSeenTimeMs(long nowMs) {
        Memory.putLong(blockAddress + SEEN_MS_OFFSET, nowMs);
    }

    public void setActiveTimeMs(long nowMs) {
        Memory.putLong(blockAddress + ACTIVE_MS_OFFSET, nowMs);
    }

    public long pendingCount() {
        return CountedTree.count(pendingTreeRoot());
    }

    /// An iterator over the consumer's pending entries. All calls return the same object.
    public PendingEntries pendingEntries() {
        return pendingEntries.openAll(pendingTreeRoot());
    }

    long pendingTreeRoot() {
        return Memory.getLong(blockAddress + PENDING_ROOT_OFFSET);
    }
}
