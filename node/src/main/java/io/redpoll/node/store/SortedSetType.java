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
    public String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits) {
        return encoding == Encoding.SKIPLIST ? "skiplist" : "listpack";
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
    public long externalBytes(int encoding, long valueAddress, long sampleCount) {
        return MemberTable.estimateBytes(valueAddress, sampleCount)
                + CountedTree.allocatedBytes(ScoredTable.treeRoot(valueAddress));
    }

    @Override
    public void free(SlabCache cache, int encoding, long valueAddress) {
        ScoredTable.free(cache, valueAddress);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long valueAddress) {
        ScoredTable.copy(cache, valueAddress);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long valueAddress, long position) {
        return mover.moveScoredTable(valueAddress, position);
    }
}
