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
    private final RdbString text;
    private final long start;
    private final long bytes;

    /// Reads the items after the id.
    ///
    /// @param text holds the current string
    RdbModuleValue(ModuleType type, RdbReader reader, RdbString text) throws RdbException {
        this.type = type;
        this.reader = reader;
        this.text = text;
        start = reader.position();
        try {
            bytes = type.check(new Items());
        } catch (ModuleDataException e) {
            throw invalid(e);
        }
        if (reader.count() != RdbModules.END) {
            throw new RdbException(RdbModules.DAMAGED);
        }
    }

    ModuleType type() {
        return type;
    }

    /// The memory that the value takes in the store.
    long bytes() {
        return bytes;
    }

    /// Allocates the value, and returns its root.
    long load(SlabCache cache) throws RdbException {
        reader.seek(start);
        try {
            long root = type.load(new Items(), cache);
            reader.count();
            return root;
        } catch (ModuleDataException e) {
            throw invalid(e);
        }
    }

    /// Passes on all items.
    void writeTo(ModuleOutput out) throws RdbException {
        reader.seek(start);
        for (long kind = reader.count(); kind != RdbModules.END; kind = reader.count()) {
            switch ((int) kind) {
                case RdbModules.UNSIGNED -> out.unsigned(reader.length());
                case RdbModules.DOUBLE -> out.real(Double.longBitsToDouble(reader.littleEndian()));
                default -> out.string(reader.string(text));
            }
        }
    }

    private RdbException invalid(ModuleDataException cause) {
        return new RdbException("a value of the module type '" + type.name() + "' is invalid: " + cause.getMessage());
    }

    private interface Item<T> {
        T read() throws RdbException;
    }

    private final class Items implements ModuleInput {
        @Override
        public long unsigned() throws ModuleDataException {
            return next(RdbModules.UNSIGNED, reader::length);
        }

        @Override
        public double real() throws ModuleDataException {
            return Double.longBitsToDouble(next(RdbModules.DOUBLE, reader::littleEndian));
        }

        @Override
        public Slice string() throws ModuleDataException {
            return next(RdbModules.STRING, () -> reader.string(text));
        }

        private <T> T next(int kind, Item<T> item) throws ModuleDataException {
            try {
                if (reader.count() != kind) {
                    throw new ModuleDataException("an item is missing, or has another kind");
                }
                return item.read();
            } catch (RdbException e) {
                throw new ModuleDataException(String.valueOf(e.getMessage()));
            }
        }
    }
}
