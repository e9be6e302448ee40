package io.redpoll.node.store.stream;

import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Slice;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A read-only view of a stream: its metadata, its entries, its groups.
///
/// Used by one thread at a time, with the slot locked; the objects that it returns are reused by the next call.
public final class StreamContent {
    /// Receives chunks, one after another; the slice is valid during the call only.
    @FunctionalInterface
    public interface ChunkVisitor {
        void visit(long ms, long seq, Slice listpack);
    }

    private final StreamEntries entries = new StreamEntries();
    private final StreamGroup groupView = new StreamGroup();
    private final StreamProducers producers = new StreamProducers();
    private long rootAddress;

    /// Points this view at the stream whose root is at an address.
    public StreamContent open(long newRoot) {
        rootAddress = newRoot;
        return this;
    }

    public long length() {
        return StreamRoot.length(rootAddress);
    }

    /// The last id that was assigned.
    public StreamId lastId() {
        return StreamRoot.id(rootAddress, StreamRoot.LAST_ID_OFFSET);
    }

    /// The id of the first entry; 0-0 if there is none.
    public StreamId firstId() {
        return StreamRoot.id(rootAddress, StreamRoot.FIRST_ID_OFFSET);
    }

    /// The greatest id that was deleted.
    public StreamId maxDeletedId() {
        return StreamRoot.id(rootAddress, StreamRoot.MAX_DELETED_ID_OFFSET);
    }

    /// Number of entries that were ever added.
    public long entriesAdded() {
        return StreamRoot.entriesAdded(rootAddress);
    }

    /// Number of chunks that contain the entries.
    public long chunkCount() {
        return StreamRoot.hasChunkTree(rootAddress)
                ? CountedTree.count(StreamRoot.chunkTreeOrMarker(rootAddress))
                : StreamRoot.chunkTreeOrMarker(rootAddress);
    }

    /// Passes each chunk to the visitor as it is stored: a listpack, and the base id to which the ids of its entries
    /// are relative.
    public void forEachChunk(ChunkVisitor visitor) {
        var listpackView = new Slice();
        long chunkTreeOrMarker = StreamRoot.chunkTreeOrMarker(rootAddress);
        if (chunkTreeOrMarker == StreamRoot.INLINE_CHUNK) {
            long chunk = StreamRoot.inlineChunkAddress(rootAddress);
            visitor.visit(
                    StreamRoot.inlineChunkIdMs(rootAddress),
                    StreamRoot.inlineChunkIdSeq(rootAddress),
                    listpackView.point(chunk, Listpack.bytes(chunk)));
        } else {
            var cursor = new TreeCursor();
            for (boolean hasEntry = cursor.seekFirst(chunkTreeOrMarker); hasEntry; hasEntry = cursor.next()) {
                listpackView.point(cursor.item(), Listpack.bytes(cursor.item()));
                visitor.visit(cursor.keyHigh(), cursor.keyLow(), listpackView);
            }
        }
    }

    /// Iterates over all entries.
    public StreamEntries entries() {
        return entries.openAll(rootAddress);
    }

    public int groupCount() {
        return AddressList.count(StreamRoot.groupList(rootAddress));
    }

    /// The group at an index, in the order of the names.
    public StreamGroup group(int index) {
        return groupView.pointAt(AddressList.at(StreamRoot.groupList(rootAddress), index));
    }

    /// The group of that name; null if there is none.
    public @Nullable StreamGroup findGroup(Slice name) {
        long groupAddress = NamedBlocks.find(StreamRoot.groupList(rootAddress), name);
        return groupAddress == 0 ? null : groupView.pointAt(groupAddress);
    }

    /// Whether any group has a pending entry without a consumer.
    public boolean hasReleasedEntries() {
        for (int i = 0; i < groupCount(); i++) {
            if (group(i).releasedCount() > 0) {
                return true;
            }
        }
        return false;
    }

    /// The ids of idempotent producers; null if the stream never had any.
    public @Nullable StreamProducers producers() {
        long producersBlockAddress = StreamRoot.producersBlock(rootAddress);
        return producersBlockAddress == 0 ? null : producers.pointTo(producersBlockAddress);
    }

    /// How many entries a group has not read yet; empty if that cannot be computed. It is negative if the group
    /// counts more entries read than were added.
    public OptionalLong lag(StreamGroup consumerGroup) {
        if (entriesAdded() == 0) {
            return OptionalLong.of(0);
        }
        long entriesRead = consumerGroup.entriesRead();
        if (entriesRead == StreamGroup.ENTRIES_READ_UNKNOWN
                || mayHaveDeletionsAtOrAfter(consumerGroup.lastDeliveredId())) {
            entriesRead = entriesAddedUpTo(consumerGroup.lastDeliveredId());
        }
        return entriesRead == StreamGroup.ENTRIES_READ_UNKNOWN
                ? OptionalLong.empty()
                : OptionalLong.of(entriesAdded() - entriesRead);
    }

    /// Like [#lag(StreamGroup)], but the length of the stream if the group has read none of its entries and there
    /// are no gaps. So entries that were trimmed before the group read them do not count.
    public OptionalLong lagWithoutTrimmedEntries(StreamGroup consumerGroup) {
        boolean isAllUnread = length() == 0
                || (consumerGroup.lastDeliveredId().isBefore(firstId())
                        && maxDeletedId().isBefore(firstId()));
        return isAllUnread ? OptionalLong.of(length()) : lag(consumerGroup);
    }

    /// Whether an entry with this id or a greater one may have been deleted.
    boolean mayHaveDeletionsAtOrAfter(StreamId id) {
        return length() > 0
                && !maxDeletedId().equals(StreamId.MIN)
                && !maxDeletedId().isBefore(id);
    }

    /// How many entries were added up to and including an id; [StreamGroup#ENTRIES_READ_UNKNOWN] if that cannot be
    /// computed. It can be computed only at the ends of the stream, and only if no later entry was deleted. As in
    /// Redis (t_stream.c, streamEstimateDistanceFromFirstEverEntry).
    public long entriesAddedUpTo(StreamId id) {
        if (entriesAdded() == 0) {
            return 0;
        }
        if (length() == 0 && !id.isAfter(lastId())) {
            return entriesAdded();
        }
        if (!id.equals(StreamId.MIN) && id.isBefore(maxDeletedId())) {
            return StreamGroup.ENTRIES_READ_UNKNOWN;
        }
        if (id.equals(lastId())) {
            return entriesAdded();
        }
        if (id.isAfter(lastId())) {
            return StreamGroup.ENTRIES_READ_UNKNOWN;
        }
        if (maxDeletedId().equals(StreamId.MIN) || maxDeletedId().isBefore(firstId())) {
            if (id.isBefore(firstId())) {
                return entriesAdded() - length();
            }
            if (id.equals(firstId())) {
                return entriesAdded() - length() + 1;
            }
        }
        return StreamGroup.ENTRIES_READ_UNKNOWN;
    }
}
