package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;

/// Lists: a [Listpack], or a [ChunkChain].
final class ListType implements ValueType {

    @Override
    public String name() {
        return "list";
    }

    @Override
    public String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits) {
        return encoding == Encoding.QUICKLIST ? "quicklist" : "listpack";
    }

    @Override
    public long estimateElements(int encoding, long valueAddress) {
        return ChunkChain.elementCount(valueAddress);
    }

    @Override
    public long estimateBlocks(int encoding, long valueAddress) {
        return ChunkChain.chunkCount(valueAddress);
    }

    @Override
    public long externalBytes(int encoding, long valueAddress, long sampleCountMax) {
        return ChunkChain.estimateChunkBytes(valueAddress, sampleCountMax);
    }

    @Override
    public void free(SlabCache cache, int encoding, long valueAddress) {
        ChunkChain.free(cache, valueAddress);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long valueAddress) {
        ChunkChain.copyChunks(cache, valueAddress);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long valueAddress, long position) {
        return mover.moveChunkChain(valueAddress, (int) position);
    }
}
