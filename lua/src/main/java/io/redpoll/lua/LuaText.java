package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// Converts values to text, without metamethods.
final class LuaText {
    private LuaText() {}

    static LuaString of(@Nullable Object value) {
        return switch (value) {
            case null -> LuaString.of("nil");
            case LuaString string -> string;
            case Double number -> LuaString.of(LuaNumbers.format(number));
            case Boolean flag -> LuaString.of(flag ? "true" : "false");
            case LuaNull _ -> LuaString.of("userdata: (nil)");
            default ->
                LuaString.of(LuaValues.typeName(value) + ": 0x"
                        + String.format(java.util.Locale.ROOT, "%012x", System.identityHashCode(value)));
        };
    }

    static LuaString concat(LuaString left, LuaString right) {
        byte[] bytes = new byte[left.length() + right.length()];
        left.copyTo(bytes, 0);
        right.copyTo(bytes, left.length());
        return LuaString.wrap(bytes);
    }
}
