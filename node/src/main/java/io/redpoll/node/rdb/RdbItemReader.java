package io.redpoll.node.rdb;

import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.module.ModuleInput;
import io.redpoll.node.module.RdbFormat;
import io.redpoll.platform.bytes.Slice;

/// Reads the items of a module type's value from RDB data, in either [RdbFormat].
class RdbItemReader implements ModuleInput {
    private final RdbReader reader;
    private final RdbString stringBuffer;
    private final boolean hasOpcodes;

    /// @param stringBuffer holds the current string
    RdbItemReader(RdbFormat format, RdbReader reader, RdbString stringBuffer) {
        this.reader = reader;
        this.stringBuffer = stringBuffer;
        this.hasOpcodes = format instanceof RdbFormat.Module;
    }

    /// Like the constructor, but strings are skipped and seem empty, so that nothing is decompressed.
    static ModuleInput skippingStrings(RdbFormat format, RdbReader reader, RdbString stringBuffer) {
        return new RdbItemReader(format, reader, stringBuffer) {
            @Override
            Slice readStringContent() throws RdbException {
                reader.skipString();
                return stringBuffer.viewOf(0, 0);
            }
        };
    }

    @Override
    public long readUnsigned() throws ModuleDataException {
        return readNumber(RdbModules.OPCODE_UNSIGNED, false);
    }

    @Override
    public long readSigned() throws ModuleDataException {
        return readNumber(RdbModules.OPCODE_SIGNED, !hasOpcodes);
    }

    @Override
    public double readDouble() throws ModuleDataException {
        return Double.longBitsToDouble(readNumber(RdbModules.OPCODE_DOUBLE, true));
    }

    @Override
    public Slice readString() throws ModuleDataException {
        try {
            readOpcode(RdbModules.OPCODE_STRING);
            return readStringContent();
        } catch (RdbException e) {
            throw new ModuleDataException(String.valueOf(e.getMessage()));
        }
    }

    Slice readStringContent() throws RdbException {
        return reader.readString(stringBuffer);
    }

    @Override
    public Slice scratchBuffer(int length) {
        return stringBuffer.reserveBuffer(length);
    }

    private long readNumber(int opcode, boolean hasEightBytes) throws ModuleDataException {
        try {
            readOpcode(opcode);
            return hasEightBytes ? reader.readLongLE() : reader.readLength();
        } catch (RdbException e) {
            throw new ModuleDataException(String.valueOf(e.getMessage()));
        }
    }

    private void readOpcode(int expectedOpcode) throws RdbException {
        if (hasOpcodes && reader.readCount() != expectedOpcode) {
            throw new RdbException("an item is missing, or has another kind");
        }
    }
}
