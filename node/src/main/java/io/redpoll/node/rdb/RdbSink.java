package io.redpoll.node.rdb;

import io.redpoll.node.store.stream.SharedNames;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntFunction;

/// Receives a value that an [RdbReader] reads, in order: one call for a string or a module's value, one for each
/// element of a collection, and further calls after the entries of a stream. Slices are valid during the
/// call only.
public interface RdbSink {
    /// Ignores everything: used to find out whether a value can be read, and where it ends.
    RdbSink NO_OP = new RdbSink() {
        @Override
        public void onString(Slice value) {}

        @Override
        public void onHashField(Slice field, Slice value, long expiresAtMs) {}

        @Override
        public void onSetMember(Slice member) {}

        @Override
        public void onListElement(Slice element) {}

        @Override
        public void onSortedSetMember(Slice member, double score) {}

        @Override
        public void onStreamEntry(StreamId id, IntFunction<Slice> fieldsAndValues, int fieldCount) {}

        @Override
        public void onStreamMetadata(
                StreamId lastId, StreamId maxDeletedId, long entriesAdded, boolean hasEntriesRead) {}

        @Override
        public void onConsumerGroup(Slice name, StreamId lastDeliveredId, long entriesRead) {}

        @Override
        public void onConsumer(Slice name, long seenAtMs, long activeAtMs) {}

        @Override
        public void onPendingEntry(StreamId id, long deliveredAtMs, long deliveryCount) {}

        @Override
        public void onModuleValue(RdbModuleValue value) {}
    };

    void onString(Slice value);

    /// A field of a hash.
    ///
    /// @param expiresAtMs [io.redpoll.node.store.Strings#NO_EXPIRY] if it does not expire
    void onHashField(Slice field, Slice value, long expiresAtMs);

    void onSetMember(Slice member);

    void onListElement(Slice element);

    void onSortedSetMember(Slice member, double score);

    void onModuleValue(RdbModuleValue value) throws RdbException;

    /// Begins a chunk of a stream. Its entries follow, if it has any. The names are valid until the next chunk.
    default void onStreamChunk(SharedNames sharedFieldNames) {}

    /// An entry of a stream.
    ///
    /// @param fieldsAndValues returns names and values, alternating, by index; each is valid until the next call.
    ///     Fast if used in ascending order
    void onStreamEntry(StreamId id, IntFunction<Slice> fieldsAndValues, int fieldCount);

    /// The metadata of a stream, after all its entries and before its groups.
    ///
    /// @param entriesAdded how many entries were ever added
    /// @param hasEntriesRead whether groups contain the number of entries that they have read, as in Redis 7 and
    ///     later
    void onStreamMetadata(StreamId lastId, StreamId maxDeletedId, long entriesAdded, boolean hasEntriesRead);

    /// The limits and counters for the ids of idempotent producers, after the groups. The producers follow.
    default void onProducerSettings(int retentionSeconds, int idsPerProducerMax, long idsAdded, long duplicateCount) {}

    /// At least one id follows, and then [#onProducerEnd()].
    default void onProducer(Slice name) {}

    /// The id with which the last producer added an entry.
    default void onIdempotencyId(Slice idempotencyId, StreamId entryId) {}

    default void onProducerEnd() {}

    /// A consumer group. Its consumers follow, each with its pending entries.
    ///
    /// @param lastDeliveredId the last id that was delivered
    /// @param entriesRead how many entries it has read, or
    ///     [io.redpoll.node.store.stream.StreamGroup#ENTRIES_READ_UNKNOWN]
    void onConsumerGroup(Slice name, StreamId lastDeliveredId, long entriesRead);

    void onConsumer(Slice name, long seenAtMs, long activeAtMs);

    /// A pending entry of the consumer that was most recently passed to [#onConsumer].
    void onPendingEntry(StreamId id, long deliveredAtMs, long deliveryCount);

    /// Corrects when a consumer was last active. It follows all groups, and comes for no consumer or for each in
    /// order.
    default void onConsumerActiveTime(long activeAtMs) {}

    /// A pending entry without a consumer. These follow the consumers of their group, in the order of their release.
    default void onReleasedEntry(StreamId id, long deliveryCount) {}
}
