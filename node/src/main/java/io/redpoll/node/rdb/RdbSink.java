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
    RdbSink IGNORING = new RdbSink() {
        @Override
        public void string(Slice value) {}

        @Override
        public void field(Slice field, Slice value, long expiresAtMs) {}

        @Override
        public void member(Slice member) {}

        @Override
        public void element(Slice element) {}

        @Override
        public void scored(Slice member, double score) {}

        @Override
        public void entry(StreamId id, IntFunction<Slice> words, int pairs) {}

        @Override
        public void stream(StreamId last, StreamId deleted, long added, boolean knowsReads) {}

        @Override
        public void group(Slice name, StreamId delivered, long read) {}

        @Override
        public void consumer(Slice name, long seenMs, long activeMs) {}

        @Override
        public void pending(StreamId id, long deliveredMs, long deliveries) {}

        @Override
        public void module(RdbModuleValue value) {}
    };

    void string(Slice value);

    /// A field of a hash.
    ///
    /// @param expiresAtMs [io.redpoll.node.store.Strings#NO_EXPIRY] if it does not expire
    void field(Slice field, Slice value, long expiresAtMs);

    void member(Slice member);

    void element(Slice element);

    void scored(Slice member, double score);

    void module(RdbModuleValue value) throws RdbException;

    /// Begins a chunk of a stream. Its entries follow, if it has any. The names are valid until the next chunk.
    default void chunk(SharedNames shared) {}

    /// An entry of a stream.
    ///
    /// @param words returns names and values, alternating, by index; each is valid until the next call. Fast if
    ///     used in ascending order
    void entry(StreamId id, IntFunction<Slice> words, int pairs);

    /// The metadata of a stream, after all its entries and before its groups.
    ///
    /// @param added how many entries were ever added
    /// @param knowsReads whether groups contain the number of entries that they have read, as in Redis 7 and later
    void stream(StreamId last, StreamId deleted, long added, boolean knowsReads);

    /// The limits and counters for the ids of idempotent producers, after the groups. The producers follow.
    default void producers(int seconds, int idsMax, long added, long duplicates) {}

    /// At least one id follows, and then [#endProducer()].
    default void producer(Slice name) {}

    /// The id with which the last producer added an entry.
    default void producerId(Slice id, StreamId entry) {}

    default void endProducer() {}

    /// A consumer group. Its consumers follow, each with its pending entries.
    ///
    /// @param delivered the last id that was delivered
    /// @param read how many entries it has read, or [io.redpoll.node.store.stream.StreamGroup#UNKNOWN]
    void group(Slice name, StreamId delivered, long read);

    void consumer(Slice name, long seenMs, long activeMs);

    /// A pending entry of the consumer that was most recently passed to [#consumer].
    void pending(StreamId id, long deliveredMs, long deliveries);
}
