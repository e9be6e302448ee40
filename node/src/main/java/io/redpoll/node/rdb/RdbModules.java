package io.redpoll.node.rdb;

import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.module.ModuleType;
import io.redpoll.node.module.RdbFormat;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// The format of the data of modules (Redis's module.c).
///
/// ```
/// id: 9 characters of 6 bits, 10 bits for the version · for each item: its kind, its content · END
/// ```
///
/// A type with an [RDB number of its own][RdbFormat.Core] has only the contents of the items.
final class RdbModules {
    static final int OPCODE_END = 0;
    static final int OPCODE_SIGNED = 1;
    static final int OPCODE_UNSIGNED = 2;
    static final int OPCODE_FLOAT = 3;
    static final int OPCODE_DOUBLE = 4;
    static final int OPCODE_STRING = 5;

    static final String CORRUPT_DATA_MESSAGE = "data of a module is damaged";

    private static final String TYPE_NAME_ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private static final int TYPE_NAME_LENGTH = 9;
    private static final int METADATA_NAME_LENGTH = 4;
    private static final int VERSION_BITS = 10;

    private RdbModules() {}

    private static long typeId(ModuleType type, int encodingVersion) {
        long moduleTypeId = 0;
        for (int i = 0; i < TYPE_NAME_LENGTH; i++) {
            moduleTypeId =
                    moduleTypeId << 6 | TYPE_NAME_ALPHABET.indexOf(type.name().charAt(i));
        }
        return moduleTypeId << VERSION_BITS | encodingVersion;
    }

    static String typeName(long moduleTypeId) {
        return decodeName(moduleTypeId, TYPE_NAME_LENGTH);
    }

    /// The name of a class of [key metadata][RdbOpcode#MODULE_KEY_METADATA].
    static String metadataName(int descriptor) {
        return decodeName((long) descriptor << Integer.SIZE, METADATA_NAME_LENGTH);
    }

    /// Decodes the characters in the highest bits.
    private static String decodeName(long bits, int length) {
        var name = new StringBuilder();
        for (int i = 1; i <= length; i++) {
            name.append(TYPE_NAME_ALPHABET.charAt((int) (bits >>> (Long.SIZE - 6 * i)) & 63));
        }
        return name.toString();
    }

    /// The name and version of a type, for messages.
    static String describeType(long moduleTypeId) {
        return "the module type '%s' in version %d"
                .formatted(typeName(moduleTypeId), moduleTypeId & ((1 << VERSION_BITS) - 1));
    }

    /// The type with this name and version; null if the node has none.
    static @Nullable ModuleType findType(long moduleTypeId) {
        return Type.moduleTypes().stream()
                .filter(type -> type.rdbFormat() instanceof RdbFormat.Module(int version)
                        && typeId(type, version) == moduleTypeId)
                .findFirst()
                .orElse(null);
    }

    /// The type that has this RDB number of its own; null if the node has none.
    static @Nullable ModuleType findCoreType(int rdbType) {
        return Type.moduleTypes().stream()
                .filter(type -> type.rdbFormat() instanceof RdbFormat.Core core && core.typeNumber() == rdbType)
                .findFirst()
                .orElse(null);
    }

    /// Writes a value, beginning with the number of its type.
    static void writeValue(ModuleType type, long rootAddress, RdbWriter out) {
        switch (type.rdbFormat()) {
            case RdbFormat.Module(int version) -> {
                out.writeTypeAndKey(RdbType.MODULE);
                out.writeLength(typeId(type, version));
                type.saveToRdb(rootAddress, new ItemWriter(out, out::writeLength));
                out.writeLength(OPCODE_END);
            }
            case RdbFormat.Core core -> {
                out.writeTypeAndKey(core.typeNumber());
                type.saveToRdb(rootAddress, new ItemWriter(out, _ -> {}));
            }
        }
    }

    private record ItemWriter(RdbWriter out, IntConsumer opcodeWriter) implements ModuleOutput {
        @Override
        public void writeUnsigned(long value) {
            opcodeWriter.accept(OPCODE_UNSIGNED);
            out.writeLength(value);
        }

        @Override
        public void writeDouble(double value) {
            opcodeWriter.accept(OPCODE_DOUBLE);
            out.writeLittleEndian(Double.doubleToRawLongBits(value), Double.BYTES);
        }

        @Override
        public void writeString(Slice value) {
            opcodeWriter.accept(OPCODE_STRING);
            out.writeString(value);
        }
    }

    /// The error for a value whose id has no [#findType(long)].
    static RdbException unsupportedTypeError(long moduleTypeId) {
        return new RdbException("it is a value of " + describeType(moduleTypeId) + ", which is not supported");
    }
}
