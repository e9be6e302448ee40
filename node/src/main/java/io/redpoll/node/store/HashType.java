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
    public String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits) {
        return switch (encoding) {
            case Encoding.TABLE -> "hashtable";
            case Encoding.TABLE_WITH_EXPIRY -> fitsListpack(valueAddress, limits) ? "listpackex" : "hashtable";
            default -> "listpack";
        };
    }

    /// Whether Redis would store this hash with expiring fields in a listpack.
    private static boolean fitsListpack(long headerAddress, EncodingConfig limits) {
        if (MemberTable.count(headerAddress) > limits.hashListpackEntriesMax()) {
            return false;
        }
        var valueView = new Slice();
        int[] longestLength = {0};
        SegmentedHashTable.forEachRecord(MemberTable.root(headerAddress), field -> {
            int length = Math.max(
                    MemberRecord.nameLength(field),
                    MemberRecord.value(field, valueView).length());
            longestLength[0] = Math.max(longestLength[0], length);
        });
        return longestLength[0] <= limits.hashListpackValueBytesMax();
    }

    @Override
    public long estimateElements(int encoding, long valueAddress) {
        return MemberTable.count(valueAddress);
    }

    @Override
    public long estimateBlocks(int encoding, long valueAddress) {
        return MemberTable.count(valueAddress);
    }

    @Override
    public long externalBytes(int encoding, long valueAddress, long sampleCountMax) {
        return MemberTable.estimateBytes(valueAddress, sampleCountMax);
    }

    @Override
    public void free(SlabCache cache, int encoding, long valueAddress) {
        MemberTable.free(cache, valueAddress);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long valueAddress) {
        if (encoding == Encoding.TABLE_WITH_EXPIRY) {
            FieldTimes.copy(cache, valueAddress);
        } else {
            MemberTable.copy(cache, valueAddress);
        }
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long valueAddress, long position) {
        return mover.moveTable(valueAddress, position);
    }
}
