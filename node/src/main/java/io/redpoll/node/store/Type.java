package io.redpoll.node.store;

import io.redpoll.node.bloom.BloomFilterType;
import io.redpoll.node.module.ModuleType;
import io.redpoll.node.store.array.ArrayType;
import io.redpoll.platform.bytes.Slice;
import java.util.List;

/// The types of values, with the numbers that records contain: Redis's object types (server.h, OBJ_STRING and so on).
///
/// A new data type is registered here, with its number and its [ValueType], or as a [ModuleType].
public final class Type {
    public static final int NONE = -1;
    public static final int STRING = 0;
    public static final int LIST = 1;
    public static final int SET = 2;
    public static final int SORTED_SET = 3;
    public static final int HASH = 4;
    public static final int STREAM = 6;

    private static final List<ModuleType> MODULE_TYPES = List.of(BloomFilterType.INSTANCE, ArrayType.INSTANCE);

    /// A record has four bits for the number.
    private static final ValueType[] BY_CODE = new ValueType[16];

    static {
        BY_CODE[STRING] = new StringType();
        BY_CODE[LIST] = new ListType();
        BY_CODE[SET] = new SetType();
        BY_CODE[SORTED_SET] = new SortedSetType();
        BY_CODE[HASH] = new HashType();
        BY_CODE[STREAM] = new StreamType();
        for (var module : MODULE_TYPES) {
            assert BY_CODE[module.typeCode()] == null : module.name() + " has the number of another type";
            BY_CODE[module.typeCode()] = new ModuleValueType(module);
        }
    }

    private Type() {}

    /// @param code not [#NONE]
    static ValueType ofCode(int code) {
        return BY_CODE[code];
    }

    /// The types whose values the store treats as opaque.
    public static List<ModuleType> moduleTypes() {
        return MODULE_TYPES;
    }

    /// The name for the command TYPE; `none` for [#NONE].
    public static String name(int code) {
        return code == NONE ? "none" : ofCode(code).name();
    }

    /// The type with this name, in any case; [#NONE] if there is none.
    public static int findByName(Slice name) {
        for (int code = 0; code < BY_CODE.length; code++) {
            if (BY_CODE[code] != null && name.is(BY_CODE[code].name())) {
                return code;
            }
        }
        return NONE;
    }
}
