package io.redpoll.node.rdb;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntFunction;

/// Estimates the most memory that a value takes in the store, which may be many times its size in RDB.
public final class ValueSize implements RdbSink {
    /// The encoding and the back length of an entry in a listpack.
    private static final int LISTPACK_OVERHEAD_BYTES = 2;

    /// The head of a record, its padding, and its entry in a hash table.
    private static final int MEMBER_OVERHEAD_BYTES = 24;

    /// A score, and an entry in a tree whose nodes are half full.
    private static final int SCORE_BYTES = 40;

    /// A chunk of a list or stream, without its elements.
    private static final int CHUNK_OVERHEAD_BYTES = 64;

    /// A group, a consumer, a pending entry or a producer's id, with its entries in lists and trees.
    private static final int STREAM_OBJECT_OVERHEAD_BYTES = 128;

    /// The flags and the counters of an entry in a stream, and an id that is far from the first of its chunk.
    private static final int STREAM_ENTRY_OVERHEAD_BYTES = 28;

    private final int listElementOverheadBytes;
    private final long streamEntryOverheadBytes;
    private long stringBytes;

    /// The blocks of a collection, each of which the allocator rounds up by at most an eighth.
    private long collectionBytes;

    private int largestStreamEntryStringCount;
    private long largestElementBytes;

    /// The length of the name of the current group or producer.
    private long groupOrProducerNameBytes;

    public ValueSize(EncodingConfig limits) {
        listElementOverheadBytes = LISTPACK_OVERHEAD_BYTES + CHUNK_OVERHEAD_BYTES / limits.listNodeEntriesMax();
        long overheadByEntryLimit =
                limits.streamNodeEntriesMax() == 0 ? 0 : CHUNK_OVERHEAD_BYTES / limits.streamNodeEntriesMax();
        long overheadByByteLimit = limits.streamNodeBytesMax() == 0
                ? 0
                : CHUNK_OVERHEAD_BYTES / Math.ceilDiv(limits.streamNodeBytesMax(), CHUNK_OVERHEAD_BYTES);
        streamEntryOverheadBytes = STREAM_ENTRY_OVERHEAD_BYTES + Math.max(overheadByEntryLimit, overheadByByteLimit);
    }

    public long estimatedBytes() {
        return stringBytes + collectionBytes + collectionBytes / 8;
    }

    /// The most names and values in one entry of a stream.
    public int largestStreamEntryStringCount() {
        return largestStreamEntryStringCount;
    }

    /// The most bytes of several strings that one command must carry together, such as a field and its value.
    public long largestElementBytes() {
        return largestElementBytes;
    }

    private void recordElementSize(long elementBytes) {
        largestElementBytes = Math.max(largestElementBytes, elementBytes);
    }

    @Override
    public void onString(Slice value) {
        stringBytes = value.length();
    }

    @Override
    public void onHashField(Slice field, Slice value, long expiresAtMs) {
        onSetMember(field);
        recordElementSize((long) field.length() + value.length());
        collectionBytes += value.length() + (expiresAtMs == Strings.NO_EXPIRY ? 0 : Long.BYTES);
    }

    @Override
    public void onSetMember(Slice member) {
        collectionBytes += MEMBER_OVERHEAD_BYTES + member.length();
    }

    @Override
    public void onListElement(Slice element) {
        collectionBytes += listElementOverheadBytes + element.length();
    }

    @Override
    public void onSortedSetMember(Slice member, double score) {
        collectionBytes += MEMBER_OVERHEAD_BYTES + SCORE_BYTES + member.length();
    }

    @Override
    public void onModuleValue(RdbModuleValue value) {
        collectionBytes += value.memoryBytes();
    }

    /// Counts shared names for each entry, because the store makes its own chunks, and may not share them.
    @Override
    public void onStreamEntry(StreamId id, IntFunction<Slice> fieldsAndValues, int fieldCount) {
        largestStreamEntryStringCount = Math.max(largestStreamEntryStringCount, 2 * fieldCount);
        long fieldAndValueBytes = 0;
        for (int i = 0; i < 2 * fieldCount; i++) {
            fieldAndValueBytes +=
                    LISTPACK_OVERHEAD_BYTES + fieldsAndValues.apply(i).length();
        }
        recordElementSize(fieldAndValueBytes);
        collectionBytes += streamEntryOverheadBytes + fieldAndValueBytes;
    }

    @Override
    public void onStreamMetadata(StreamId lastId, StreamId maxDeletedId, long entriesAdded, boolean hasEntriesRead) {}

    @Override
    public void onProducer(Slice name) {
        groupOrProducerNameBytes = name.length();
        collectionBytes += name.length();
    }

    @Override
    public void onIdempotencyId(Slice id, StreamId entryId) {
        recordElementSize(groupOrProducerNameBytes + id.length());
        collectionBytes += 2L * STREAM_OBJECT_OVERHEAD_BYTES + id.length();
    }

    @Override
    public void onConsumerGroup(Slice name, StreamId lastDeliveredId, long entriesRead) {
        groupOrProducerNameBytes = name.length();
        collectionBytes += STREAM_OBJECT_OVERHEAD_BYTES + name.length();
    }

    @Override
    public void onConsumer(Slice name, long seenMs, long activeMs) {
        recordElementSize(groupOrProducerNameBytes + name.length());
        collectionBytes += STREAM_OBJECT_OVERHEAD_BYTES + name.length();
    }

    @Override
    public void onPendingEntry(StreamId id, long deliveredMs, long deliveryCount) {
        collectionBytes += STREAM_OBJECT_OVERHEAD_BYTES;
    }

    @Override
    public void onReleasedEntry(StreamId id, long deliveryCount) {
        recordElementSize(groupOrProducerNameBytes);
        collectionBytes += STREAM_OBJECT_OVERHEAD_BYTES;
    }
}
