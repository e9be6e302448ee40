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
    public String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits) {
        return "stream";
    }

    @Override
    public long estimateElements(int encoding, long valueAddress) {
        return StreamMemory.estimateBlocks(valueAddress) * ENTRIES_PER_CHUNK;
    }

    @Override
    public long estimateBlocks(int encoding, long valueAddress) {
        return StreamMemory.estimateBlocks(valueAddress);
    }

    @Override
    public long externalBytes(int encoding, long valueAddress, long sampleCount) {
        return StreamMemory.bytes(valueAddress);
    }

    @Override
    public void free(SlabCache cache, int encoding, long valueAddress) {
        StreamMemory.free(cache, valueAddress);
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long valueAddress) {
        StreamMemory.copy(cache, valueAddress);
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long valueAddress, long position) {
        return mover.moveStream(valueAddress, position);
    }
}
