package io.redpoll.node.store.stream;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// A read-only view of one consumer group of a stream. Its fields in [NamedBlocks]:
///
/// ```
/// 8   id    of the last entry that was delivered
/// 24  long  how many entries were read; −1 if unknown
/// 32  long  pending entries: the root of a [CountedTree] from ids to records of [PendingEntries]
/// 40  long  consumers: [NamedBlocks] of [StreamConsumer], or 0
/// 48  long  no pending entry was delivered before this time, except for deleted ones; in milliseconds since 1970
/// 56  long  released entries: the root of a [CountedTree] from their order to records of [PendingEntries]
/// ```
public final class StreamGroup {
    /// Receives the released entries of a group.
    @FunctionalInterface
    public interface ReleasedEntryVisitor {
        void visit(StreamId id, long deliveryCount);
    }

    /// The number of entries that were read is unknown.
    public static final long ENTRIES_READ_UNKNOWN = -1;

    static final int FIXED_FIELDS_BYTES = 56;
    static final int PENDING_ROOT_OFFSET = 32;
    static final int CONSUMERS_OFFSET = 40;
    static final int EARLIEST_DELIVERY_OFFSET = 48;
    static final int RELEASED_ROOT_OFFSET = 56;

    private static final int LAST_ID_OFFSET = 8;
    private static final int ENTRIES_READ_OFFSET = 24;

    private final Slice nameView = new Slice();
    private final PendingEntries pendingEntries = new PendingEntries();
    private final StreamConsumer consumerView = new StreamConsumer();
    private long blockAddress;

    static long create(SlabCache cache, Slice name, StreamId lastDeliveredId, long entriesRead) {
        long blockAddress = NamedBlocks.create(cache, FIXED_FIELDS_BYTES, name);
        setReadPosition(blockAddress, lastDeliveredId.ms(), lastDeliveredId.seq(), entriesRead);
        Memory.putLong(blockAddress + PENDING_ROOT_OFFSET, 0);
        Memory.putLong(blockAddress + CONSUMERS_OFFSET, 0);
        Memory.putLong(blockAddress + EARLIEST_DELIVERY_OFFSET, Long.MAX_VALUE);
        Memory.putLong(blockAddress + RELEASED_ROOT_OFFSET, 0);
        return blockAddress;
    }

    static void setReadPosition(long blockAddress, long ms, long seq, long entriesRead) {
        Memory.putLong(blockAddress + LAST_ID_OFFSET, ms);
        Memory.putLong(blockAddress + LAST_ID_OFFSET + 8, seq);
        Memory.putLong(blockAddress + ENTRIES_READ_OFFSET, entriesRead);
    }

    /// Adds a released entry to both trees of a group, for which it is not pending yet.
    static void addReleasedEntry(
            SlabCache cache, CountedTree tree, TreeCursor cursor, long groupAddress, StreamId id, long deliveryCount) {
        long releasedRoot = releasedTreeRoot(groupAddress);
        long releaseOrder = tree.seekLast(releasedRoot, cursor) ? cursor.keyLow() + 1 : 0;
        long recordAddress = PendingEntries.createReleasedRecord(cache, id, releaseOrder, deliveryCount);
        Memory.putLong(groupAddress + RELEASED_ROOT_OFFSET, tree.insert(releasedRoot, 0, releaseOrder, recordAddress));
        long pendingRootFieldAddress = groupAddress + PENDING_ROOT_OFFSET;
        Memory.putLong(
                pendingRootFieldAddress,
                tree.insert(Memory.getLong(pendingRootFieldAddress), id.ms(), id.seq(), recordAddress));
    }

    StreamGroup pointAt(long newBlockAddress) {
        blockAddress = newBlockAddress;
        return this;
    }

    long blockAddress() {
        return blockAddress;
    }

    public Slice name() {
        return NamedBlocks.name(blockAddress, nameView);
    }

    /// The last id that was delivered.
    public StreamId lastDeliveredId() {
        return new StreamId(lastDeliveredIdMs(), lastDeliveredIdSeq());
    }

    long lastDeliveredIdMs() {
        return Memory.getLong(blockAddress + LAST_ID_OFFSET);
    }

    long lastDeliveredIdSeq() {
        return Memory.getLong(blockAddress + LAST_ID_OFFSET + 8);
    }

    /// How many entries were read, or [#ENTRIES_READ_UNKNOWN].
    public long entriesRead() {
        return Memory.getLong(blockAddress + ENTRIES_READ_OFFSET);
    }

    /// A lower bound for the delivery times of the pending entries, in milliseconds since 1970. It ignores entries
    /// that were deleted from the stream, and is [Long#MAX_VALUE] if no other entry is pending. The bound may be
    /// too early, because acknowledging an entry does not change it.
    public long earliestDeliveryMs() {
        return Memory.getLong(blockAddress + EARLIEST_DELIVERY_OFFSET);
    }

    public long pendingCount() {
        return CountedTree.count(pendingTreeRoot());
    }

    /// An iterator over all pending entries of the group. All calls return the same object.
    public PendingEntries pendingEntries() {
        return pendingEntries.openAll(pendingTreeRoot());
    }

    /// How many of the pending entries were released, so that they have no consumer.
    public long releasedCount() {
        return CountedTree.count(releasedTreeRoot(blockAddress));
    }

    /// Visits the released entries, in the order in which they were released.
    public void forEachReleasedEntry(ReleasedEntryVisitor visitor) {
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.seekFirst(releasedTreeRoot(blockAddress)); hasEntry; hasEntry = cursor.next()) {
            visitor.visit(PendingEntries.releasedId(cursor.item()), PendingEntries.deliveryCount(cursor.item()));
        }
    }

    static long releasedTreeRoot(long blockAddress) {
        return Memory.getLong(blockAddress + RELEASED_ROOT_OFFSET);
    }

    public int consumerCount() {
        return AddressList.count(consumerListAddress());
    }

    /// The consumer at an index, in the order of the names. All calls return the same object.
    public StreamConsumer consumer(int index) {
        return consumerView.pointAt(AddressList.at(consumerListAddress(), index));
    }

    /// Like [#consumer(int)]; null if there is none of that name.
    public @Nullable StreamConsumer findConsumer(Slice consumerName) {
        long consumerAddress = NamedBlocks.find(consumerListAddress(), consumerName);
        return consumerAddress == 0 ? null : consumerView.pointAt(consumerAddress);
    }

    long pendingTreeRoot() {
        return Memory.getLong(blockAddress + PENDING_ROOT_OFFSET);
    }

    long consumerListAddress() {
        return Memory.getLong(blockAddress + CONSUMERS_OFFSET);
    }
}
