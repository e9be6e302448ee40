package io.redpoll.node.rdb;

import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.store.HyperLogLogs;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntFunction;

/// A 64-bit digest that is the same for equal values, however they are encoded in an RDB file, and almost certainly
/// differs for different values.
///
/// Unordered elements are added up; ordered elements are mixed in, so that each step depends on the previous ones. The
/// digest includes the names and pending entries of a stream's groups. It omits what may differ on the replicas of
/// Redis: the times and counters of groups, consumers without pending entries, and the cached count of a HyperLogLog.
final class ValueDigest implements RdbSink {
    private long digest;
    private long groupHash;
    private long consumerHash;

    long value() {
        return digest;
    }

    private static long mix(long hashSoFar, long nextValue) {
        long mixed = (Long.rotateLeft(hashSoFar, 23) ^ nextValue) * 0x9e37_79b9_7f4a_7c15L;
        mixed = (mixed ^ (mixed >>> 32)) * 0xd6e8_feb8_6659_fd93L;
        return mixed ^ (mixed >>> 29);
    }

    private static long mix(long hashSoFar, StreamId id) {
        return mix(mix(hashSoFar, id.ms()), id.seq());
    }

    @Override
    public void onString(Slice value) {
        digest = mix(
                mix(1, value.length()), HyperLogLogs.withoutCachedCount(value).hash());
    }

    @Override
    public void onListElement(Slice element) {
        digest = mix(digest + 2, element.hash());
    }

    @Override
    public void onSetMember(Slice member) {
        digest += mix(3, member.hash());
    }

    @Override
    public void onSortedSetMember(Slice member, double score) {
        digest += mix(mix(4, member.hash()), Double.doubleToLongBits(score + 0.0)); // turns −0 into 0
    }

    @Override
    public void onHashField(Slice field, Slice value, long expiresAtMs) {
        digest += mix(mix(mix(5, field.hash()), value.hash()), expiresAtMs);
    }

    @Override
    public void onModuleValue(RdbModuleValue value) throws RdbException {
        digest = mix(9, value.type().typeCode());
        value.writeTo(new ModuleOutput() {
            @Override
            public void writeUnsigned(long number) {
                digest = mix(digest, number);
            }

            @Override
            public void writeDouble(double number) {
                writeUnsigned(Double.doubleToLongBits(number));
            }

            @Override
            public void writeString(Slice text) {
                writeUnsigned(text.hash());
            }
        });
    }

    @Override
    public void onStreamEntry(StreamId id, IntFunction<Slice> fieldsAndValues, int fieldCount) {
        digest = mix(digest + 6, id);
        for (int i = 0; i < 2 * fieldCount; i++) {
            digest = mix(digest, fieldsAndValues.apply(i).hash());
        }
    }

    @Override
    public void onStreamMetadata(StreamId lastId, StreamId maxDeletedId, long entriesAdded, boolean hasEntriesRead) {
        digest = mix(digest + 7, lastId);
    }

    @Override
    public void onConsumerGroup(Slice name, StreamId lastDeliveredId, long entriesRead) {
        groupHash = mix(mix(8, name.hash()), lastDeliveredId);
        digest += groupHash;
    }

    @Override
    public void onConsumer(Slice name, long seenMs, long activeMs) {
        consumerHash = mix(groupHash, name.hash());
    }

    @Override
    public void onPendingEntry(StreamId id, long deliveredMs, long deliveryCount) {
        digest += mix(consumerHash, id);
    }

    /// Counts as pending for the consumer with the empty name, which has such entries in the other formats.
    @Override
    public void onReleasedEntry(StreamId id, long deliveryCount) {
        digest += mix(mix(groupHash, new Slice().hash()), id);
    }
}
