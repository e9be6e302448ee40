package io.redpoll.node.store.stream;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// Iterates over the pending entries of a group or of one consumer, in the order of their ids.
///
/// Each has one record, which both the group's tree and the consumer's tree refer to:
///
/// ```
/// record  0  long  the consumer's block
///         8  long  when it was last delivered, in milliseconds since 1970
///        16  long  how often it was delivered
/// ```
///
/// An entry that was *released* (XNACK) has no consumer and no delivery time. The group's tree of released entries
/// refers to its record, instead of a consumer's tree:
///
/// ```
/// record  0  long  0
///         8  long  its key in that tree: entries that were released later have greater ones
///        16  long  how often it was delivered
///        24  id    of the entry
/// ```
///
/// During the iteration, only the times and counts of the records may change. Used by one thread at a time.
public final class PendingEntries {
    static final int RECORD_BYTES = 24;
    static final int RELEASED_RECORD_BYTES = 40;

    private static final int DELIVERED_AT_OFFSET = 8;
    private static final int DELIVERY_COUNT_OFFSET = 16;
    private static final int RELEASE_ORDER_OFFSET = 8;
    private static final int RELEASED_ID_OFFSET = 24;

    private final TreeCursor cursor = new TreeCursor();
    private final StreamIdText idText = new StreamIdText();
    private final Slice consumerNameView = new Slice();
    private boolean isStarted;

    static long createRecord(SlabCache cache, long consumerAddress, long deliveredMs, long deliveryCount) {
        long recordAddress = cache.allocate(RECORD_BYTES);
        writeRecord(recordAddress, consumerAddress, deliveredMs, deliveryCount);
        return recordAddress;
    }

    static long createReleasedRecord(SlabCache cache, StreamId id, long releaseOrder, long deliveryCount) {
        long recordAddress = cache.allocate(RELEASED_RECORD_BYTES);
        setConsumer(recordAddress, 0);
        Memory.putLong(recordAddress + RELEASE_ORDER_OFFSET, releaseOrder);
        Memory.putLong(recordAddress + DELIVERY_COUNT_OFFSET, deliveryCount);
        Memory.putLong(recordAddress + RELEASED_ID_OFFSET, id.ms());
        Memory.putLong(recordAddress + RELEASED_ID_OFFSET + 8, id.seq());
        return recordAddress;
    }

    static void freeRecord(SlabCache cache, long recordAddress) {
        cache.free(recordAddress, isReleased(recordAddress) ? RELEASED_RECORD_BYTES : RECORD_BYTES);
    }

    static boolean isReleased(long recordAddress) {
        return consumerBlock(recordAddress) == 0;
    }

    static long releaseOrder(long releasedRecordAddress) {
        return Memory.getLong(releasedRecordAddress + RELEASE_ORDER_OFFSET);
    }

    static StreamId releasedId(long releasedRecordAddress) {
        long idAddress = releasedRecordAddress + RELEASED_ID_OFFSET;
        return new StreamId(Memory.getLong(idAddress), Memory.getLong(idAddress + 8));
    }

    static void writeRecord(long recordAddress, long consumerAddress, long deliveredMs, long deliveryCount) {
        Memory.putLong(recordAddress, consumerAddress);
        Memory.putLong(recordAddress + DELIVERED_AT_OFFSET, deliveredMs);
        Memory.putLong(
                recordAddress + DELIVERY_COUNT_OFFSET,
                deliveryCount < 0 ? Long.MAX_VALUE : deliveryCount); // negative after an overflow
    }

    static void setConsumer(long recordAddress, long consumerAddress) {
        Memory.putLong(recordAddress, consumerAddress);
    }

    static long consumerBlock(long recordAddress) {
        return Memory.getLong(recordAddress);
    }

    static long deliveredAtMs(long recordAddress) {
        return Memory.getLong(recordAddress + DELIVERED_AT_OFFSET);
    }

    static long deliveryCount(long recordAddress) {
        return Memory.getLong(recordAddress + DELIVERY_COUNT_OFFSET);
    }

    /// Begins before the first entry.
    PendingEntries openAll(long treeRootAddress) {
        isStarted = false;
        cursor.seekFirst(treeRootAddress);
        return this;
    }

    /// Begins before the first entry with this id or a greater one.
    PendingEntries openFrom(CountedTree tree, long treeRootAddress, long ms, long seq) {
        isStarted = false;
        tree.seekAtLeast(treeRootAddress, ms, seq, cursor);
        return this;
    }

    /// Moves to the next pending entry; false at the end.
    public boolean next() {
        if (isStarted) {
            return cursor.next();
        }
        isStarted = true;
        return cursor.isAtEntry();
    }

    public long idMs() {
        return cursor.keyHigh();
    }

    public long idSeq() {
        return cursor.keyLow();
    }

    public StreamId id() {
        return new StreamId(idMs(), idSeq());
    }

    /// The id as text.
    public Slice idText() {
        return idText.of(idMs(), idSeq());
    }

    /// Whether the entry was released, so that it has no consumer.
    public boolean isReleased() {
        return isReleased(recordAddress());
    }

    /// A number that is greater for entries that were released later, and greatest for those that have a consumer.
    public long releaseOrder() {
        return isReleased() ? releaseOrder(recordAddress()) : Long.MAX_VALUE;
    }

    /// The name of the entry's consumer; empty if it was released.
    public Slice consumerName() {
        return isReleased()
                ? consumerNameView.point(recordAddress(), 0)
                : NamedBlocks.name(consumerBlock(recordAddress()), consumerNameView);
    }

    /// When it was last delivered; 0 if it was released.
    public long deliveredAtMs() {
        return isReleased() ? 0 : deliveredAtMs(recordAddress());
    }

    /// How often it was delivered.
    public long deliveryCount() {
        return deliveryCount(recordAddress());
    }

    /// The count after another delivery. The maximum, with which XNACK marks an entry as fatal, stays.
    public static long nextDeliveryCount(long deliveryCount) {
        return deliveryCount == Long.MAX_VALUE ? deliveryCount : deliveryCount + 1;
    }

    /// Records another delivery to the same consumer.
    void recordRedelivery(long nowMs) {
        writeRecord(recordAddress(), consumerBlock(recordAddress()), nowMs, nextDeliveryCount(deliveryCount()));
    }

    long recordAddress() {
        return cursor.item();
    }
}
