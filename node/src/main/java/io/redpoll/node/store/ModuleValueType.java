package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.ModuleType;
import io.redpoll.platform.bytes.Memory;

/// The values of a [ModuleType]. The record holds the address of the value's root.
record ModuleValueType(ModuleType moduleType) implements ValueType {
    @Override
    public String name() {
        return moduleType.name();
    }

    @Override
    public String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits) {
        return moduleType.encodingName();
    }

    @Override
    public long estimateElements(int encoding, long valueAddress) {
        return estimateBlocks(encoding, valueAddress);
    }

    @Override
    public long estimateBlocks(int encoding, long valueAddress) {
        return moduleType.allocatedBlockCount(Memory.getLong(valueAddress));
    }

    @Override
    public long externalBytes(int encoding, long valueAddress, long sampleCountMax) {
        return moduleType.memoryBytes(Memory.getLong(valueAddress));
    }

    @Override
    public void free(SlabCache cache, int encoding, long valueAddress) {
        moduleType.free(cache, Memory.getLong(valueAddress));
    }

    @Override
    public void copyExternalBlocks(SlabCache cache, int encoding, long valueAddress) {
        Memory.putLong(valueAddress, moduleType.copy(cache, Memory.getLong(valueAddress)));
    }

    @Override
    public long defrag(ValueMover mover, int encoding, long valueAddress, long position) {
        var step = mover.moveModuleValue(moduleType, Memory.getLong(valueAddress), position);
        Memory.putLong(valueAddress, step.rootAddress());
        return step.nextPosition();
    }
}
