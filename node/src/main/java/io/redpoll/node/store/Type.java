package io.redpoll.node.store;

import io.redpoll.platform.bytes.Slice;
import java.util.List;

/// The types of values, with the numbers that records contain: Redis's object types (server.h, OBJ_STRING and so on).
public final class Type {
    public static final int NONE = -1;
    public static final int STRING = 0;
    public static final int LIST = 1;
    public static final int SET = 2;
    public static final int SORTED_SET = 3;
    public static final int HASH = 4;
    public static final int STREAM = 6;

    private static final List<ValueType> ALL = List.of(
            new StringType(), new ListType(), new SetType(), new SortedSetType(), new HashType(), new StreamType());

    private static final ValueType[] BY_CODE = new ValueType[16];

    static {
        ALL.forEach(type -> BY_CODE[type.code()] = type);
    }

    private Type() {}

    /// @param code not [#NONE]
    static ValueType of(int code) {
        return BY_CODE[code];
    }

    /// The name for the command TYPE; `none` for [#NONE].
    public static String name(int code) {
        return code == NONE ? "none" : of(code).name();
    }

    /// The type with this name, in any case; [#NONE] if there is none.
    public static int named(Slice name) {
        for (var type : ALL) {
            if (name.is(type.name())) {
                return type.code();
            }
        }
        return NONE;
    }
}
