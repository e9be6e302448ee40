package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.ModuleType;
import io.redpoll.platform.bytes.Memory;

/// The values of a [ModuleType]. The record holds the address of the value's root.
record ModuleValueType(ModuleType module) implements ValueType {
    @Override
    public String name() {
        return module.name();
    }

    @Override
    public String encodingName(int encoding, long value, int length, EncodingConfig limits) {
        return "raw";
    }

    @Override
    public long estimateElements(int encoding, long value) {
        return estimateBlocks(encoding, value);
    }

    @Override
    public long estimateBlocks(int encoding, long value) {
        return module.allocatedBlockCount(Memory.getLong(value));
    }

    @Override
    public long externalBytes(int encoding, long value, long samples) {
        return module.memoryBytes(Memory.getLong(value));
    }

    @Override
    public void free(SlabCache cache, int encoding, long value) {
        module.free(cache, Memory.getLong(value));
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long value) {
        Memory.putLong(value, module.copy(cache, Memory.getLong(value)));
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long value, long position) {
        Memory.putLong(value, module.moveBlocks(mover.blockMover()::moveIfEvacuating, Memory.getLong(value)));
        return 0;
    }
}
