package io.redpoll.node.store.stream;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// Changes the consumer groups of the stream that a [StreamEditor] has opened.
///
/// One object for each thread; the objects that it returns are valid until the next call.
public final class StreamGroups {
    private final StreamEditor stream;
    private final SlabCache cache;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private final PendingEntries pending = new PendingEntries();
    private final StreamGroup groupView = new StreamGroup();
    private final StreamConsumer created = new StreamConsumer();

    StreamGroups(StreamEditor stream, SlabCache cache, CountedTree tree) {
        this.stream = stream;
        this.cache = cache;
        this.tree = tree;
    }

    /// Adds a new group.
    public void create(Slice name, StreamId last, long read) {
        long group = StreamGroup.create(cache, name, last, limited(read));
        long root = stream.root();
        StreamRoot.setGroups(root, NamedBlocks.add(cache, StreamRoot.groups(root), group, name));
        stream.countChange();
    }

    public void destroy(StreamGroup group) {
        long root = stream.root();
        StreamRoot.setGroups(root, NamedBlocks.remove(cache, StreamRoot.groups(root), group.block()));
        StreamMemory.freeGroup(cache, group.block());
        stream.countChange();
    }

    /// Sets the id of the last entry that a group has read, and how many entries it has read so far.
    public void set(StreamGroup group, StreamId last, long read) {
        StreamGroup.set(group.block(), last.ms(), last.seq(), limited(read));
        stream.countChange();
    }

    /// Lowers each group's count of entries read to the stream's count of entries added.
    void limitReads() {
        long list = StreamRoot.groups(stream.root());
        for (int i = 0; i < AddressList.count(list); i++) {
            groupView.point(AddressList.at(list, i));
            set(groupView, groupView.last(), groupView.read());
        }
    }

    /// A group cannot have read more entries than were added: its lag would be negative.
    private long limited(long read) {
        return Math.max(StreamGroup.UNKNOWN, Math.min(read, StreamRoot.added(stream.root())));
    }

    /// Advances a group to an entry that it has just read, and updates its count of entries read. The id must be
    /// greater than all that the group has read before.
    public void advance(StreamGroup group, long ms, long seq) {
        var content = stream.content();
        var id = new StreamId(ms, seq);
        var last = group.last();
        boolean skipsNothing = !last.isBefore(content.first()) && !content.hasDeletedFrom(last);
        boolean isCounted = group.read() != StreamGroup.UNKNOWN && skipsNothing;
        set(group, id, isCounted ? StreamEditor.incremented(group.read()) : content.readUpTo(id));
    }

    /// Adds a new consumer.
    public StreamConsumer createConsumer(StreamGroup group, Slice name, long nowMs) {
        long consumer = StreamConsumer.create(cache, name, nowMs);
        Memory.putLong(
                group.block() + StreamGroup.CONSUMERS, NamedBlocks.add(cache, group.consumerList(), consumer, name));
        stream.countChange();
        return created.point(consumer);
    }

    /// Removes a consumer with its pending entries.
    public void deleteConsumer(StreamGroup group, StreamConsumer consumer) {
        long own = consumer.pendingRoot();
        long all = group.pendingRoot();
        for (boolean hasEntry = cursor.first(own); hasEntry; hasEntry = cursor.next()) {
            all = tree.remove(all, cursor.first(), cursor.second(), CountedTree.NO_ITEM);
            cache.free(cursor.item(), PendingEntries.BYTES);
        }
        Memory.putLong(group.block() + StreamGroup.PENDING, all);
        CountedTree.free(cache, own);
        Memory.putLong(
                group.block() + StreamGroup.CONSUMERS,
                NamedBlocks.remove(cache, group.consumerList(), consumer.block()));
        NamedBlocks.free(cache, consumer.block());
        stream.countChange();
    }

    /// The pending entries of a group from an id on.
    public PendingEntries pending(StreamGroup group, StreamId from) {
        return pending.open(tree, group.pendingRoot(), from.ms(), from.seq());
    }

    /// The pending entries of a consumer from an id on.
    public PendingEntries pending(StreamConsumer consumer, StreamId from) {
        return pending.open(tree, consumer.pendingRoot(), from.ms(), from.seq());
    }

    /// The pending entry with that id; null if there is none.
    public @Nullable PendingEntries find(StreamGroup group, StreamId id) {
        var found = pending(group, id);
        return found.next() && found.ms() == id.ms() && found.seq() == id.seq() ? found : null;
    }

    /// The greatest id of a pending entry; there must be one.
    public StreamId lastPending(StreamGroup group) {
        tree.last(group.pendingRoot(), cursor);
        return new StreamId(cursor.first(), cursor.second());
    }

    /// Records a delivery: the entry becomes pending for this consumer, and for no other one of the group.
    public void deliver(StreamGroup group, StreamConsumer consumer, long ms, long seq, long deliveredMs, long count) {
        stream.countChange();
        lowerDeliveredFrom(group, deliveredMs);
        long all = group.pendingRoot();
        if (tree.find(all, ms, seq, CountedTree.NO_ITEM, cursor)) {
            long record = cursor.item();
            long before = PendingEntries.consumer(record);
            PendingEntries.set(record, consumer.block(), deliveredMs, count);
            if (before != consumer.block()) {
                removeFromConsumer(before, ms, seq);
                addToConsumer(consumer.block(), ms, seq, record);
            }
            return;
        }
        long record = PendingEntries.create(cache, consumer.block(), deliveredMs, count);
        Memory.putLong(group.block() + StreamGroup.PENDING, tree.insert(all, ms, seq, record));
        addToConsumer(consumer.block(), ms, seq, record);
    }

    /// Records another delivery to the same consumer.
    public void deliverAgain(StreamGroup group, PendingEntries entry, long nowMs) {
        entry.deliverAgain(nowMs);
        lowerDeliveredFrom(group, nowMs);
        stream.countChange();
    }

    private static void lowerDeliveredFrom(StreamGroup group, long deliveredMs) {
        if (deliveredMs < group.deliveredFromMs()) {
            deliveredFrom(group, deliveredMs);
        }
    }

    /// Sets [StreamGroup#deliveredFromMs()], after the caller has looked at all pending entries.
    public static void deliveredFrom(StreamGroup group, long ms) {
        Memory.putLong(group.block() + StreamGroup.DELIVERED_FROM, ms);
    }

    private void addToConsumer(long consumer, long ms, long seq, long record) {
        long at = consumer + StreamConsumer.PENDING;
        Memory.putLong(at, tree.insert(Memory.getLong(at), ms, seq, record));
    }

    private void removeFromConsumer(long consumer, long ms, long seq) {
        long at = consumer + StreamConsumer.PENDING;
        Memory.putLong(at, tree.remove(Memory.getLong(at), ms, seq, CountedTree.NO_ITEM));
    }

    /// Removes an entry from a group's pending entries; returns whether it was pending.
    public boolean acknowledge(StreamGroup group, long ms, long seq) {
        return acknowledge(group.block(), ms, seq);
    }

    private boolean acknowledge(long group, long ms, long seq) {
        long at = group + StreamGroup.PENDING;
        long all = tree.remove(Memory.getLong(at), ms, seq, CountedTree.NO_ITEM);
        long record = tree.removedItem();
        if (record == CountedTree.NO_ITEM) {
            return false;
        }
        Memory.putLong(at, all);
        removeFromConsumer(PendingEntries.consumer(record), ms, seq);
        cache.free(record, PendingEntries.BYTES);
        stream.countChange();
        return true;
    }

    /// Removes an entry from the pending entries of all groups.
    public void forget(long ms, long seq) {
        long list = StreamRoot.groups(stream.root());
        for (int i = 0; i < AddressList.count(list); i++) {
            acknowledge(AddressList.at(list, i), ms, seq);
        }
    }

    /// Whether any group still needs the entry, because it has not received it yet or has not acknowledged it.
    public boolean isReferred(StreamId id) {
        long list = StreamRoot.groups(stream.root());
        for (int i = 0; i < AddressList.count(list); i++) {
            groupView.point(AddressList.at(list, i));
            if (id.isAfter(groupView.last())
                    || tree.find(groupView.pendingRoot(), id.ms(), id.seq(), CountedTree.NO_ITEM, cursor)) {
                return true;
            }
        }
        return false;
    }
}
