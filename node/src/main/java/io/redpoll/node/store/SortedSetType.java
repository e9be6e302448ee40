package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;

/// Sorted sets: a [Listpack], or a [ScoredTable].
final class SortedSetType implements ValueType {

    @Override
    public String name() {
        return "zset";
    }

    @Override
    public String encodingName(int encoding, long value, int length, EncodingConfig limits) {
        return encoding == Encoding.SKIPLIST ? "skiplist" : "listpack";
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
        return MemberTable.estimateBytes(value, samples) + CountedTree.allocatedBytes(ScoredTable.treeRoot(value));
    }

    @Override
    public void free(SlabCache cache, int encoding, long value) {
        ScoredTable.free(cache, value);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long value) {
        ScoredTable.copy(cache, value);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long value, long position) {
        return mover.moveScoredTable(value, position);
    }
}
