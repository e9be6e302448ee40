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
    public String encodingName(int encoding, long value, int length, EncodingConfig limits) {
        return switch (encoding) {
            case Encoding.INTSET -> "intset";
            case Encoding.TABLE -> "hashtable";
            default -> "listpack";
        };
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
        MemberTable.copy(cache, value);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long value, long position) {
        return mover.moveTable(value, position);
    }
}
