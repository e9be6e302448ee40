package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.stream.StreamMemory;

/// Streams, whose record holds their metadata, and refers to their chunks and groups.
final class StreamType implements ValueType {
    private static final int ENTRIES_PER_CHUNK = 100;

    @Override
    public String name() {
        return "stream";
    }

    @Override
    public String encodingName(int encoding, long value, int length, EncodingConfig limits) {
        return "stream";
    }

    @Override
    public long estimateElements(int encoding, long value) {
        return StreamMemory.estimateBlocks(value) * ENTRIES_PER_CHUNK;
    }

    @Override
    public long estimateBlocks(int encoding, long value) {
        return StreamMemory.estimateBlocks(value);
    }

    @Override
    public long externalBytes(int encoding, long value, long samples) {
        return StreamMemory.bytes(value);
    }

    @Override
    public void free(SlabCache cache, int encoding, long value) {
        StreamMemory.free(cache, value);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long value) {
        StreamMemory.copy(cache, value);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long value, long position) {
        return mover.moveStream(value, position);
    }
}
