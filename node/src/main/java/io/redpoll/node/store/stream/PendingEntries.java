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
    static final int BYTES = 24;

    private static final int DELIVERED = 8;
    private static final int COUNT = 16;

    private final TreeCursor cursor = new TreeCursor();
    private final StreamIdText idText = new StreamIdText();
    private final Slice name = new Slice();
    private boolean begun;

    static long create(SlabCache cache, long consumer, long deliveredMs, long count) {
        long record = cache.allocate(BYTES);
        set(record, consumer, deliveredMs, count);
        return record;
    }

    static void set(long record, long consumer, long deliveredMs, long count) {
        Memory.putLong(record, consumer);
        Memory.putLong(record + DELIVERED, deliveredMs);
        Memory.putLong(record + COUNT, count < 0 ? Long.MAX_VALUE : count); // negative after an overflow
    }

    static void setConsumer(long record, long consumer) {
        Memory.putLong(record, consumer);
    }

    static long consumer(long record) {
        return Memory.getLong(record);
    }

    static long deliveredMs(long record) {
        return Memory.getLong(record + DELIVERED);
    }

    static long count(long record) {
        return Memory.getLong(record + COUNT);
    }

    /// Begins before the first entry.
    PendingEntries openAll(long root) {
        begun = false;
        cursor.first(root);
        return this;
    }

    /// Begins before the first entry with this id or a greater one.
    PendingEntries open(CountedTree tree, long root, long ms, long seq) {
        begun = false;
        tree.atLeast(root, ms, seq, cursor);
        return this;
    }

    /// Moves to the next pending entry; false at the end.
    public boolean next() {
        if (begun) {
            return cursor.next();
        }
        begun = true;
        return cursor.isAtEntry();
    }

    public long ms() {
        return cursor.first();
    }

    public long seq() {
        return cursor.second();
    }

    public StreamId id() {
        return new StreamId(ms(), seq());
    }

    /// The id as text.
    public Slice idText() {
        return idText.of(ms(), seq());
    }

    /// The name of the entry's consumer.
    public Slice consumer() {
        return NamedBlocks.name(consumer(record()), name);
    }

    public long deliveredMs() {
        return deliveredMs(record());
    }

    /// How often it was delivered.
    public long count() {
        return count(record());
    }

    /// Records another delivery to the same consumer.
    void deliverAgain(long nowMs) {
        set(record(), consumer(record()), nowMs, count() + 1);
    }

    long record() {
        return cursor.item();
    }
}
