package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// Type names, truth and raw equality of values. Nil is null, a number is always a Double, a boolean a Boolean.
@SuppressWarnings("ReferenceEquality") // identity is the fast path, and the equality of tables
public final class LuaValues {
    private LuaValues() {}

    public static boolean isTrue(@Nullable Object value) {
        return value != null && value != Boolean.FALSE && !Boolean.FALSE.equals(value);
    }

    /// The name that `type` returns.
    public static String typeName(@Nullable Object value) {
        return switch (value) {
            case null -> "nil";
            case Boolean _ -> "boolean";
            case Double _ -> "number";
            case LuaString _ -> "string";
            case LuaObject object -> object.typeName();
            default -> "userdata";
        };
    }

    /// Equality without metamethods.
    public static boolean rawEquals(@Nullable Object left, @Nullable Object right) {
        if (left == right) {
            return !(left instanceof Double number) || !number.isNaN();
        }
        if (left instanceof Double x && right instanceof Double y) {
            return x.doubleValue() == y.doubleValue();
        }
        return left instanceof LuaString x
                ? right instanceof LuaString y && x.equals(y)
                : left instanceof Boolean && left.equals(right);
    }
}
