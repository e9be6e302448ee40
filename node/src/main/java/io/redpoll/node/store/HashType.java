package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Slice;

/// Hashes: a [Listpack], or a [MemberTable] that may have [FieldTimes].
final class HashType implements ValueType {

    @Override
    public String name() {
        return "hash";
    }

    @Override
    public String encodingName(int encoding, long value, int length, EncodingConfig limits) {
        return switch (encoding) {
            case Encoding.TABLE -> "hashtable";
            case Encoding.TABLE_WITH_EXPIRY -> fitsListpack(value, limits) ? "listpackex" : "hashtable";
            default -> "listpack";
        };
    }

    /// Whether Redis would store this hash with expiring fields in a listpack.
    private static boolean fitsListpack(long header, EncodingConfig limits) {
        if (MemberTable.count(header) > limits.hashListpackEntriesMax()) {
            return false;
        }
        var view = new Slice();
        int[] longest = {0};
        SegmentedHashTable.forEachRecord(MemberTable.root(header), field -> {
            int length = Math.max(
                    MemberRecord.nameLength(field),
                    MemberRecord.value(field, view).length());
            longest[0] = Math.max(longest[0], length);
        });
        return longest[0] <= limits.hashListpackValueBytesMax();
    }

    @Override
    public long estimateElements(int encoding, long value) {
        return MemberTable.count(value);
    }

    @Override
    public long estimateBlocks(int encoding, long value) {
        return MemberTable.count(value);
    }

    @Override
    public long externalBytes(int encoding, long value, long samples) {
        return MemberTable.estimateBytes(value, samples);
    }

    @Override
    public void free(SlabCache cache, int encoding, long value) {
        MemberTable.free(cache, value);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long value) {
        if (encoding == Encoding.TABLE_WITH_EXPIRY) {
            FieldTimes.copy(cache, value);
        } else {
            MemberTable.copy(cache, value);
        }
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long value, long position) {
        return mover.moveTable(value, position);
    }
}
