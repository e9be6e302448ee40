package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;

/// Sets: an [Intset], a [Listpack], or a [MemberTable].
final class SetType implements ValueType {

    @Override
    public String name() {
        return "set";
    }

    @Override
    public String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits) {
        return switch (encoding) {
            case Encoding.INTSET -> "intset";
            case Encoding.TABLE -> "hashtable";
            default -> "listpack";
        };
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
        MemberTable.copy(cache, valueAddress);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long valueAddress, long position) {
        return mover.moveTable(valueAddress, position);
    }
}
