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
    private final StreamConsumer createdConsumerView = new StreamConsumer();

    StreamGroups(StreamEditor stream, SlabCache cache, CountedTree tree) {
        this.stream = stream;
        this.cache = cache;
        this.tree = tree;
    }

    /// Adds a new group.
    public void create(Slice name, StreamId lastDeliveredId, long entriesRead) {
        long groupAddress = StreamGroup.create(cache, name, lastDeliveredId, entriesRead);
        long root = stream.rootAddress();
        StreamRoot.setGroupList(root, NamedBlocks.add(cache, StreamRoot.groupList(root), groupAddress, name));
        stream.countChange();
    }

    public void destroy(StreamGroup group) {
        long root = stream.rootAddress();
        StreamRoot.setGroupList(root, NamedBlocks.remove(cache, StreamRoot.groupList(root), group.blockAddress()));
        StreamMemory.freeGroup(cache, group.blockAddress());
        stream.countChange();
    }

    /// Sets the id of the last entry that a group has read, and how many entries it has read so far.
    public void setReadPosition(StreamGroup group, StreamId lastDeliveredId, long entriesRead) {
        StreamGroup.setReadPosition(group.blockAddress(), lastDeliveredId.ms(), lastDeliveredId.seq(), entriesRead);
        stream.countChange();
    }

    /// Advances a group to an entry that it has just read, and updates its count of entries read. The id must be
    /// greater than all that the group has read before.
    public void advanceReadPosition(StreamGroup group, long ms, long seq) {
        var content = stream.content();
        var id = new StreamId(ms, seq);
        var lastDeliveredId = group.lastDeliveredId();
        boolean skipsNothing =
                !lastDeliveredId.isBefore(content.firstId()) && !content.mayHaveDeletionsAtOrAfter(lastDeliveredId);
        boolean canIncrementEntriesRead = group.entriesRead() != StreamGroup.ENTRIES_READ_UNKNOWN && skipsNothing;
        setReadPosition(
                group,
                id,
                canIncrementEntriesRead
                        ? StreamEditor.incrementSaturating(group.entriesRead())
                        : content.entriesAddedUpTo(id));
    }

    /// Adds a new consumer.
    public StreamConsumer createConsumer(StreamGroup group, Slice name, long nowMs) {
        long consumerAddress = StreamConsumer.create(cache, name, nowMs);
        Memory.putLong(
                group.blockAddress() + StreamGroup.CONSUMERS_OFFSET,
                NamedBlocks.add(cache, group.consumerListAddress(), consumerAddress, name));
        stream.countChange();
        return createdConsumerView.pointAt(consumerAddress);
    }

    /// Sets when a consumer was last seen and last active, as a change that must be journalled.
    public void setTimes(StreamConsumer consumer, long seenMs, long activeMs) {
        consumer.setSeenTimeMs(seenMs);
        consumer.setActiveTimeMs(activeMs);
        stream.countChange();
    }

    /// Removes a consumer with its pending entries.
    public void deleteConsumer(StreamGroup group, StreamConsumer consumer) {
        long consumerPendingRoot = consumer.pendingTreeRoot();
        long groupPendingRoot = group.pendingTreeRoot();
        for (boolean hasEntry = cursor.seekFirst(consumerPendingRoot); hasEntry; hasEntry = cursor.next()) {
            groupPendingRoot = tree.remove(groupPendingRoot, cursor.keyHigh(), cursor.keyLow(), CountedTree.NO_ITEM);
            cache.free(cursor.item(), PendingEntries.RECORD_BYTES);
        }
        Memory.putLong(group.blockAddress() + StreamGroup.PENDING_ROOT_OFFSET, groupPendingRoot);
        CountedTree.free(cache, consumerPendingRoot);
        Memory.putLong(
                group.blockAddress() + StreamGroup.CONSUMERS_OFFSET,
                NamedBlocks.remove(cache, group.consumerListAddress(), consumer.blockAddress()));
        NamedBlocks.free(cache, consumer.blockAddress());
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
        var pendingCursor = pendingFrom(group, id);
        return pendingCursor.next() && pendingCursor.idMs() == id.ms() && pendingCursor.idSeq() == id.seq()
                ? pendingCursor
                : null;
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
        boolean isPending = tree.find(groupPendingRoot, ms, seq, CountedTree.NO_ITEM, cursor);
        if (isPending && PendingEntries.isReleased(cursor.item())) {
            acknowledge(group, ms, seq); // its record has another size
            groupPendingRoot = group.pendingTreeRoot();
        } else if (isPending) {
            long recordAddress = cursor.item();
            long previousConsumerAddress = PendingEntries.consumerBlock(recordAddress);
            PendingEntries.writeRecord(recordAddress, consumer.blockAddress(), deliveredMs, deliveryCount);
            if (previousConsumerAddress != consumer.blockAddress()) {
                removePendingFromConsumer(previousConsumerAddress, ms, seq);
                addPendingToConsumer(consumer.blockAddress(), ms, seq, recordAddress);
            }
            return;
        }
        long recordAddress = PendingEntries.createRecord(cache, consumer.blockAddress(), deliveredMs, deliveryCount);
        Memory.putLong(
                group.blockAddress() + StreamGroup.PENDING_ROOT_OFFSET,
                tree.insert(groupPendingRoot, ms, seq, recordAddress));
        addPendingToConsumer(consumer.blockAddress(), ms, seq, recordAddress);
    }

    /// Makes an entry pending without a consumer, after all that were released before.
    public void release(StreamGroup group, StreamId id, long deliveryCount) {
        acknowledge(group, id.ms(), id.seq());
        StreamGroup.addReleasedEntry(cache, tree, cursor, group.blockAddress(), id, deliveryCount);
        lowerEarliestDelivery(group, 0);
        stream.countChange();
    }

    /// Records another delivery to the same consumer.
    public void recordRedelivery(StreamGroup group, PendingEntries entry, long nowMs) {
        entry.recordRedelivery(nowMs);
        lowerEarliestDelivery(group, nowMs);
        stream.countChange();
    }

    private static void lowerEarliestDelivery(StreamGroup group, long deliveredMs) {
        if (deliveredMs < group.earliestDeliveryMs()) {
            setEarliestDeliveryMs(group, deliveredMs);
        }
    }

    /// Sets [StreamGroup#earliestDeliveryMs()], after the caller has looked at all pending entries.
    public static void setEarliestDeliveryMs(StreamGroup group, long earliestDeliveryMs) {
        Memory.putLong(group.blockAddress() + StreamGroup.EARLIEST_DELIVERY_OFFSET, earliestDeliveryMs);
    }

    private void addPendingToConsumer(long consumerAddress, long ms, long seq, long recordAddress) {
        long pendingRootFieldAddress = consumerAddress + StreamConsumer.PENDING_ROOT_OFFSET;
        Memory.putLong(
                pendingRootFieldAddress, tree.insert(Memory.getLong(pendingRootFieldAddress), ms, seq, recordAddress));
    }

    private void removePendingFromConsumer(long consumerAddress, long ms, long seq) {
        long pendingRootFieldAddress = consumerAddress + StreamConsumer.PENDING_ROOT_OFFSET;
        Memory.putLong(
                pendingRootFieldAddress,
                tree.remove(Memory.getLong(pendingRootFieldAddress), ms, seq, CountedTree.NO_ITEM));
    }

    /// Removes an entry from a group's pending entries; returns whether it was pending.
    public boolean acknowledge(StreamGroup group, long ms, long seq) {
        return acknowledge(group.blockAddress(), ms, seq);
    }

    private boolean acknowledge(long groupAddress, long ms, long seq) {
        long pendingRootFieldAddress = groupAddress + StreamGroup.PENDING_ROOT_OFFSET;
        long groupPendingRoot = tree.remove(Memory.getLong(pendingRootFieldAddress), ms, seq, CountedTree.NO_ITEM);
        long recordAddress = tree.removedItem();
        if (recordAddress == CountedTree.NO_ITEM) {
            return false;
        }
        Memory.putLong(pendingRootFieldAddress, groupPendingRoot);
        if (PendingEntries.isReleased(recordAddress)) {
            long releasedRoot = StreamGroup.releasedTreeRoot(groupAddress);
            Memory.putLong(
                    groupAddress + StreamGroup.RELEASED_ROOT_OFFSET,
                    tree.remove(releasedRoot, 0, PendingEntries.releaseOrder(recordAddress), CountedTree.NO_ITEM));
        } else {
            removePendingFromConsumer(PendingEntries.consumerBlock(recordAddress), ms, seq);
        }
        PendingEntries.freeRecord(cache, recordAddress);
        stream.countChange();
        return true;
    }

    /// Removes an entry from the pending entries of all groups.
    public void acknowledgeInAllGroups(long ms, long seq) {
        long groupListAddress = StreamRoot.groupList(stream.rootAddress());
        for (int i = 0; i < AddressList.count(groupListAddress); i++) {
            acknowledge(AddressList.at(groupListAddress, i), ms, seq);
        }
    }

    /// Whether any group still needs the entry, because it has not received it yet or has not acknowledged it.
    public boolean isNeededByAnyGroup(StreamId id) {
        long groupListAddress = StreamRoot.groupList(stream.rootAddress());
        for (int i = 0; i < AddressList.count(groupListAddress); i++) {
            groupView.pointAt(AddressList.at(groupListAddress, i));
            if (id.isAfter(groupView.lastDeliveredId())
                    || tree.find(groupView.pendingTreeRoot(), id.ms(), id.seq(), CountedTree.NO_ITEM, cursor)) {
                return true;
            }
        }
        return false;
    }
}
