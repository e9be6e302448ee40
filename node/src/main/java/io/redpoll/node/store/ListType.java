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
    public String encodingName(int encoding, long value, int length, EncodingConfig limits) {
        return encoding == Encoding.QUICKLIST ? "quicklist" : "listpack";
    }

    @Override
    public long estimateElements(int encoding, long value) {
        return ChunkChain.elementCount(value);
    }

    @Override
    public long estimateBlocks(int encoding, long value) {
        return ChunkChain.chunkCount(value);
    }

    @Override
    public long externalBytes(int encoding, long value, long samples) {
        return ChunkChain.estimateChunkBytes(value, samples);
    }

    @Override
    public void free(SlabCache cache, int encoding, long value) {
        ChunkChain.free(cache, value);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long value) {
        ChunkChain.copyChunks(cache, value);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long value, long position) {
        return mover.moveChunkChain(value, (int) position);
    }
}
