package io.redpoll.node.rdb;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.module.ModuleInput;
import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.module.ModuleType;
import io.redpoll.platform.bytes.Slice;

/// A value of a [ModuleType] in RDB data, which has passed the type's check. Valid during the call of an [RdbSink].
public final class RdbModuleValue {
    private final ModuleType type;
    private final RdbReader reader;
    private final RdbString stringBuffer;
    private final long startPosition;
    private final long memoryBytes;

    /// Reads the items after the id.
    ///
    /// @param stringBuffer holds the current string
    RdbModuleValue(ModuleType type, RdbReader reader, RdbString stringBuffer) throws RdbException {
        this.type = type;
        this.reader = reader;
        this.stringBuffer = stringBuffer;
        startPosition = reader.position();
        try {
            memoryBytes = type.validateAndMeasureBytes(new Items());
        } catch (ModuleDataException e) {
            throw invalidValueError(e);
        }
        if (reader.readCount() != RdbModules.OPCODE_END) {
            throw new RdbException(RdbModules.CORRUPT_DATA_MESSAGE);
        }
    }

    ModuleType type() {
        return type;
    }

    /// The memory that the value takes in the store.
    long memoryBytes() {
        return memoryBytes;
    }

    /// Allocates the value, and returns its root.
    long loadAndReturnRootAddress(SlabCache cache) throws RdbException {
        reader.seek(startPosition);
        try {
            long rootAddress = type.loadFromRdb(new Items(), cache);
            reader.readCount();
            return rootAddress;
        } catch (ModuleDataException e) {
            throw invalidValueError(e);
        }
    }

    /// Passes on all items.
    void writeTo(ModuleOutput out) throws RdbException {
        reader.seek(startPosition);
        for (long opcode = reader.readCount(); opcode != RdbModules.OPCODE_END; opcode = reader.readCount()) {
            switch ((int) opcode) {
                case RdbModules.OPCODE_UNSIGNED -> out.writeUnsigned(reader.readLength());
                case RdbModules.OPCODE_DOUBLE -> out.writeDouble(Double.longBitsToDouble(reader.readLongLE()));
                default -> out.writeString(reader.readString(stringBuffer));
            }
        }
    }

    private RdbException invalidValueError(ModuleDataException cause) {
        return new RdbException("a value of the module type '" + type.name() + "' is invalid: " + cause.getMessage());
    }

    private interface Item<T> {
        T read() throws RdbException;
    }

    private final class Items implements ModuleInput {
        @Override
        public long readUnsigned() throws ModuleDataException {
            return readItem(RdbModules.OPCODE_UNSIGNED, reader::readLength);
        }

        @Override
        public double readDouble() throws ModuleDataException {
            return Double.longBitsToDouble(readItem(RdbModules.OPCODE_DOUBLE, reader::readLongLE));
        }

        @Override
        public Slice readString() throws ModuleDataException {
            return readItem(RdbModules.OPCODE_STRING, () -> reader.readString(stringBuffer));
        }

        private <T> T readItem(int expectedOpcode, Item<T> itemReader) throws ModuleDataException {
            try {
                if (reader.readCount() != expectedOpcode) {
                    throw new ModuleDataException("an item is missing, or has another kind");
                }
                return itemReader.read();
            } catch (RdbException e) {
                throw new ModuleDataException(String.valueOf(e.getMessage()));
            }
        }
    }
}
