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
    private final PendingEntries pendingEntries = new PendingEntries();
    private final StreamGroup groupView = new StreamGroup();
    private final StreamConsumer createdConsumer = new StreamConsumer();

    StreamGroups(StreamEditor stream, SlabCache cache, CountedTree tree) {
        this.stream = stream;
        this.cache = cache;
        this.tree = tree;
    }

    /// Adds a new group.
    public void create(Slice name, StreamId lastDeliveredId, long entriesRead) {
        long group = StreamGroup.create(cache, name, lastDeliveredId, clampEntriesRead(entriesRead));
        long root = stream.root();
        StreamRoot.setGroupList(root, NamedBlocks.add(cache, StreamRoot.groupList(root), group, name));
        stream.countChange();
    }

    public void destroy(StreamGroup group) {
        long root = stream.root();
        StreamRoot.setGroupList(root, NamedBlocks.remove(cache, StreamRoot.groupList(root), group.block()));
        StreamMemory.freeGroup(cache, group.block());
        stream.countChange();
    }

    /// Sets the id of the last entry that a group has read, and how many entries it has read so far.
    public void setReadPosition(StreamGroup group, StreamId lastDeliveredId, long entriesRead) {
        StreamGroup.setReadPosition(
                group.block(), lastDeliveredId.ms(), lastDeliveredId.seq(), clampEntriesRead(entriesRead));
        stream.countChange();
    }

    /// Lowers each group's count of entries read to the stream's count of entries added.
    void clampAllEntriesRead() {
        long list = StreamRoot.groupList(stream.root());
        for (int i = 0; i < AddressList.count(list); i++) {
            groupView.pointAt(AddressList.at(list, i));
            setReadPosition(groupView, groupView.lastDeliveredId(), groupView.entriesRead());
        }
    }

    /// A group cannot have read more entries than were added: its lag would be negative.
    private long clampEntriesRead(long entriesRead) {
        return Math.max(
                StreamGroup.ENTRIES_READ_UNKNOWN, Math.min(entriesRead, StreamRoot.entriesAdded(stream.root())));
    }

    /// Advances a group to an entry that it has just read, and updates its count of entries read. The id must be
    /// greater than all that the group has read before.
    public void advanceReadPosition(StreamGroup group, long ms, long seq) {
        var content = stream.content();
        var id = new StreamId(ms, seq);
        var last = group.lastDeliveredId();
        boolean skipsNothing = !last.isBefore(content.firstId()) && !content.mayHaveDeletedFrom(last);
        boolean isCounted = group.entriesRead() != StreamGroup.ENTRIES_READ_UNKNOWN && skipsNothing;
        setReadPosition(
                group,
                id,
                isCounted ? StreamEditor.incrementSaturating(group.entriesRead()) : content.entriesAddedUpTo(id));
    }

    /// Adds a new consumer.
    public StreamConsumer createConsumer(StreamGroup group, Slice name, long nowMs) {
        long consumer = StreamConsumer.create(cache, name, nowMs);
        Memory.putLong(
                group.block() + StreamGroup.CONSUMERS_OFFSET,
                NamedBlocks.add(cache, group.consumerList(), consumer, name));
        stream.countChange();
        return createdConsumer.pointAt(consumer);
    }

    /// Removes a consumer with its pending entries.
    public void deleteConsumer(StreamGroup group, StreamConsumer consumer) {
        long consumerPendingRoot = consumer.pendingTreeRoot();
        long groupPendingRoot = group.pendingTreeRoot();
        for (boolean hasEntry = cursor.seekFirst(consumerPendingRoot); hasEntry; hasEntry = cursor.next()) {
            groupPendingRoot = tree.remove(groupPendingRoot, cursor.keyHigh(), cursor.keyLow(), CountedTree.NO_ITEM);
            cache.free(cursor.item(), PendingEntries.RECORD_BYTES);
        }
        Memory.putLong(group.block() + StreamGroup.PENDING_ROOT_OFFSET, groupPendingRoot);
        CountedTree.free(cache, consumerPendingRoot);
        Memory.putLong(
                group.block() + StreamGroup.CONSUMERS_OFFSET,
                NamedBlocks.remove(cache, group.consumerList(), consumer.block()));
        NamedBlocks.free(cache, consumer.block());
        stream.countChange();
    }

    /// The pending entries of a group from an id on.
    public PendingEntries pendingFrom(StreamGroup group, StreamId from) {
        return pendingEntries.openFrom(tree, group.pendingTreeRoot(), from.ms(), from.seq());
    }

    /// The pending entries of a consumer from an id on.
    public PendingEntries pendingFrom(StreamConsumer consumer, StreamId from) {
        return pendingEntries.openFrom(tree, consumer.pendingTreeRoot(), from.ms(), from.seq());
    }

    /// The pending entry with that id; null if there is none.
    public @Nullable PendingEntries findPending(StreamGroup group, StreamId id) {
        var found = pendingFrom(group, id);
        return found.next() && found.idMs() == id.ms() && found.idSeq() == id.seq() ? found : null;
    }

    /// The greatest id of a pending entry; there must be one.
    public StreamId lastPendingId(StreamGroup group) {
        tree.seekLast(group.pendingTreeRoot(), cursor);
        return new StreamId(cursor.keyHigh(), cursor.keyLow());
    }

    /// Records a delivery: the entry becomes pending for this consumer, and for no other one of the group.
    public void recordDelivery(
            StreamGroup group, StreamConsumer consumer, long ms, long seq, long deliveredMs, long deliveryCount) {
        stream.countChange();
        lowerEarliestDelivery(group, deliveredMs);
        long groupPendingRoot = group.pendingTreeRoot();
        if (tree.find(groupPendingRoot, ms, seq, CountedTree.NO_ITEM, cursor)) {
            long record = cursor.item();
            long previousConsumer = PendingEntries.consumerBlock(record);
            PendingEntries.writeRecord(record, consumer.block(), deliveredMs, deliveryCount);
            if (previousConsumer != consumer.block()) {
                removePendingFromConsumer(previousConsumer, ms, seq);
                addPendingToConsumer(consumer.block(), ms, seq, record);
            }
            return;
        }
        long record = PendingEntries.createRecord(cache, consumer.block(), deliveredMs, deliveryCount);
        Memory.putLong(group.block() + StreamGroup.PENDING_ROOT_OFFSET, tree.insert(groupPendingRoot, ms, seq, record));
        addPendingToConsumer(consumer.block(), ms, seq, record);
    }

    /// Records another delivery to the same consumer.
    public void deliverAgain(StreamGroup group, PendingEntries entry, long nowMs) {
        entry.deliverAgain(nowMs);
        lowerEarliestDelivery(group, nowMs);
        stream.countChange();
    }

    private static void lowerEarliestDelivery(StreamGroup group, long deliveredMs) {
        if (deliveredMs < group.earliestDeliveryMs()) {
            setEarliestDeliveryMs(group, deliveredMs);
        }
    }

    /// Sets [StreamGroup#earliestDeliveryMs()], after the caller has looked at all pending entries.
    public static void setEarliestDeliveryMs(StreamGroup group, long ms) {
        Memory.putLong(group.block() + StreamGroup.EARLIEST_DELIVERY_OFFSET, ms);
    }

    private void addPendingToConsumer(long consumer, long ms, long seq, long record) {
        long at = consumer + StreamConsumer.PENDING_ROOT_OFFSET;
        Memory.putLong(at, tree.insert(Memory.getLong(at), ms, seq, record));
    }

    private void removePendingFromConsumer(long consumer, long ms, long seq) {
        long at = consumer + StreamConsumer.PENDING_ROOT_OFFSET;
        Memory.putLong(at, tree.remove(Memory.getLong(at), ms, seq, CountedTree.NO_ITEM));
    }

    /// Removes an entry from a group's pending entries; returns whether it was pending.
    public boolean acknowledge(StreamGroup group, long ms, long seq) {
        return acknowledge(group.block(), ms, seq);
    }

    private boolean acknowledge(long group, long ms, long seq) {
        long at = group + StreamGroup.PENDING_ROOT_OFFSET;
        long groupPendingRoot = tree.remove(Memory.getLong(at), ms, seq, CountedTree.NO_ITEM);
        long record = tree.removedItem();
        if (record == CountedTree.NO_ITEM) {
            return false;
        }
        Memory.putLong(at, groupPendingRoot);
        removePendingFromConsumer(PendingEntries.consumerBlock(record), ms, seq);
        cache.free(record, PendingEntries.RECORD_BYTES);
        stream.countChange();
        return true;
    }

    /// Removes an entry from the pending entries of all groups.
    public void acknowledgeInAllGroups(long ms, long seq) {
        long list = StreamRoot.groupList(stream.root());
        for (int i = 0; i < AddressList.count(list); i++) {
            acknowledge(AddressList.at(list, i), ms, seq);
        }
    }

    /// Whether any group still needs the entry, because it has not received it yet or has not acknowledged it.
    public boolean isNeededByAnyGroup(StreamId id) {
        long list = StreamRoot.groupList(stream.root());
        for (int i = 0; i < AddressList.count(list); i++) {
            groupView.pointAt(AddressList.at(list, i));
            if (id.isAfter(groupView.lastDeliveredId())
                    || tree.find(groupView.pendingTreeRoot(), id.ms(), id.seq(), CountedTree.NO_ITEM, cursor)) {
                return true;
            }
        }
        return false;
    }
}
