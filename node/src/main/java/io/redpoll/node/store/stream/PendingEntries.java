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
/// During the iteration, only the times and counts of the records may change. Used by one thread at a time.
public final class PendingEntries {
    static final int RECORD_BYTES = 24;

    private static final int DELIVERED_AT_OFFSET = 8;
    private static final int DELIVERY_COUNT_OFFSET = 16;

    private final TreeCursor cursor = new TreeCursor();
    private final StreamIdText idText = new StreamIdText();
    private final Slice consumerNameView = new Slice();
    private boolean isStarted;

    static long createRecord(SlabCache cache, long consumerAddress, long deliveredMs, long deliveryCount) {
        long recordAddress = cache.allocate(RECORD_BYTES);
        writeRecord(recordAddress, consumerAddress, deliveredMs, deliveryCount);
        return recordAddress;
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

    /// The name of the entry's consumer.
    public Slice consumerName() {
        return NamedBlocks.name(consumerBlock(recordAddress()), consumerNameView);
    }

    public long deliveredAtMs() {
        return deliveredAtMs(recordAddress());
    }

    /// How often it was delivered.
    public long deliveryCount() {
        return deliveryCount(recordAddress());
    }

    /// Records another delivery to the same consumer.
    void recordRedelivery(long nowMs) {
        writeRecord(recordAddress(), consumerBlock(recordAddress()), nowMs, deliveryCount() + 1);
    }

    long recordAddress() {
        return cursor.item();
    }
}
