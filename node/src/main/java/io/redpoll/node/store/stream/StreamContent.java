package io.redpoll.node.store.stream;

import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// A read-only view of a stream: its metadata, its entries, its groups.
///
/// Used by one thread at a time, with the slot locked; the objects that it returns are reused by the next call.
public final class StreamContent {
    /// Receives chunks, one after another; the slice is valid during the call only.
    @FunctionalInterface
    public interface ChunkVisitor {
        void visit(long ms, long seq, Slice packed);
    }

    private final StreamEntries entries = new StreamEntries();
    private final StreamGroup group = new StreamGroup();
    private final StreamProducers producers = new StreamProducers();
    private long root;

    /// Points this view at the stream whose root is at an address.
    public StreamContent open(long newRoot) {
        root = newRoot;
        return this;
    }

    public long length() {
        return StreamRoot.length(root);
    }

    /// The last id that was assigned.
    public StreamId last() {
        return StreamRoot.id(root, StreamRoot.LAST);
    }

    /// The id of the first entry; 0-0 if there is none.
    public StreamId first() {
        return StreamRoot.id(root, StreamRoot.FIRST);
    }

    /// The greatest id that was deleted.
    public StreamId deleted() {
        return StreamRoot.id(root, StreamRoot.DELETED);
    }

    /// Number of entries that were ever added.
    public long added() {
        return StreamRoot.added(root);
    }

    /// Number of chunks that contain the entries.
    public long chunks() {
        return StreamRoot.hasTree(root) ? CountedTree.count(StreamRoot.chunks(root)) : StreamRoot.chunks(root);
    }

    /// Passes each chunk to the visitor as it is stored: a listpack, and the base id to which the ids of its entries
    /// are relative.
    public void forEachChunk(ChunkVisitor visitor) {
        var packed = new Slice();
        long chunks = StreamRoot.chunks(root);
        if (chunks == StreamRoot.INLINE_CHUNK) {
            long chunk = StreamRoot.inlineChunk(root);
            visitor.visit(
                    StreamRoot.chunkMs(root), StreamRoot.chunkSeq(root), packed.point(chunk, Listpack.bytes(chunk)));
        } else {
            var cursor = new TreeCursor();
            for (boolean hasEntry = cursor.first(chunks); hasEntry; hasEntry = cursor.next()) {
                packed.point(cursor.item(), Listpack.bytes(cursor.item()));
                visitor.visit(cursor.first(), cursor.second(), packed);
            }
        }
    }

    /// Iterates over all entries.
    public StreamEntries entries() {
        return entries.openAll(root);
    }

    public int groups() {
        return AddressList.count(StreamRoot.groups(root));
    }

    /// The group at an index, in the order of the names.
    public StreamGroup group(int index) {
        return group.point(AddressList.at(StreamRoot.groups(root), index));
    }

    /// The group of that name; null if there is none.
    public @Nullable StreamGroup group(Slice name) {
        long found = NamedBlocks.find(StreamRoot.groups(root), name);
        return found == 0 ? null : group.point(found);
    }

    /// The ids of idempotent producers; null if the stream never had any.
    public @Nullable StreamProducers producers() {
        long block = StreamRoot.producers(root);
        return block == 0 ? null : producers.point(block);
    }

    /// How many entries a group has not read yet; [StreamGroup#UNKNOWN] if that cannot be computed.
    public long lag(StreamGroup consumerGroup) {
        if (added() == 0) {
            return 0;
        }
        if (consumerGroup.read() != StreamGroup.UNKNOWN && !hasDeletedFrom(consumerGroup.last())) {
            return added() - consumerGroup.read();
        }
        long read = readUpTo(consumerGroup.last());
        return read == StreamGroup.UNKNOWN ? read : added() - read;
    }

    /// Whether an entry with this id or a greater one may have been deleted.
    boolean hasDeletedFrom(StreamId id) {
        return length() > 0 && !deleted().equals(StreamId.MIN) && !deleted().isBefore(id);
    }

    /// How many entries were added up to and including an id; [StreamGroup#UNKNOWN] if that cannot be computed. It can
    /// be computed only at the ends of the stream, and only if no later entry was deleted. As in Redis (t_stream.c,
    /// streamEstimateDistanceFromFirstEverEntry).
    public long readUpTo(StreamId id) {
        if (added() == 0) {
            return 0;
        }
        if (length() == 0 && !id.isAfter(last())) {
            return added();
        }
        if (!id.equals(StreamId.MIN) && id.isBefore(deleted())) {
            return StreamGroup.UNKNOWN;
        }
        if (id.equals(last())) {
            return added();
        }
        if (id.isAfter(last())) {
            return StreamGroup.UNKNOWN;
        }
        if (deleted().equals(StreamId.MIN) || deleted().isBefore(first())) {
            if (id.isBefore(first())) {
                return added() - length();
            }
            if (id.equals(first())) {
                return added() - length() + 1;
            }
        }
        return StreamGroup.UNKNOWN;
    }
}
