package io.redpoll.node.rdb;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.module.ModuleInput;
import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.module.ModuleType;
import io.redpoll.node.module.RdbFormat;

/// A value of a [ModuleType] in RDB data, which has passed the type's check. Valid during the call of an [RdbSink].
public final class RdbModuleValue {
    private final ModuleType type;
    private final RdbReader reader;
    private final RdbString stringBuffer;
    private final long startPosition;
    private final long memoryBytes;

    /// Reads the items after the type's number or id.
    ///
    /// @param stringBuffer holds the current string
    RdbModuleValue(ModuleType type, RdbReader reader, RdbString stringBuffer) throws RdbException {
        this.type = type;
        this.reader = reader;
        this.stringBuffer = stringBuffer;
        startPosition = reader.position();
        try {
            memoryBytes = type.validateAndMeasureBytes(newItemReader());
        } catch (ModuleDataException e) {
            throw invalidValueError(type, e);
        }
        readEnd();
    }

    /// Skips the items of a type with an [RDB number of its own][RdbFormat.Core], without decompressing any.
    static void skipCoreValue(ModuleType type, RdbReader reader, RdbString stringBuffer) throws RdbException {
        try {
            type.validateAndMeasureBytes(RdbItemReader.skippingStrings(type.rdbFormat(), reader, stringBuffer));
        } catch (ModuleDataException e) {
            throw invalidValueError(type, e);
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
            long rootAddress = type.loadFromRdb(newItemReader(), cache);
            readEnd();
            return rootAddress;
        } catch (ModuleDataException e) {
            throw invalidValueError(type, e);
        }
    }

    /// Passes on all items, in a form that is the same for equal values.
    void writeTo(ModuleOutput out) throws RdbException {
        reader.seek(startPosition);
        if (type.rdbFormat() instanceof RdbFormat.Core core) {
            try {
                core.normalizer().normalize(newItemReader(), out);
                return;
            } catch (ModuleDataException e) {
                throw invalidValueError(type, e);
            }
        }
        for (long opcode = reader.readCount(); opcode != RdbModules.OPCODE_END; opcode = reader.readCount()) {
            switch ((int) opcode) {
                case RdbModules.OPCODE_UNSIGNED -> out.writeUnsigned(reader.readLength());
                case RdbModules.OPCODE_DOUBLE -> out.writeDouble(Double.longBitsToDouble(reader.readLongLE()));
                default -> out.writeString(reader.readString(stringBuffer));
            }
        }
    }

    private ModuleInput newItemReader() {
        return new RdbItemReader(type.rdbFormat(), reader, stringBuffer);
    }

    private void readEnd() throws RdbException {
        if (type.rdbFormat() instanceof RdbFormat.Module && reader.readCount() != RdbModules.OPCODE_END) {
            throw new RdbException(RdbModules.CORRUPT_DATA_MESSAGE);
        }
    }

    private static RdbException invalidValueError(ModuleType type, ModuleDataException cause) {
        var kind = type.rdbFormat() instanceof RdbFormat.Module ? "module type" : "type";
        return new RdbException("a value of the " + kind + " '" + type.name() + "' is invalid: " + cause.getMessage());
    }
}
