package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// The events for which a metatable can have a handler.
final class Metamethod {
    private static int instanceCount;

    static final Metamethod INDEX = new Metamethod("__index");
    static final Metamethod NEWINDEX = new Metamethod("__newindex");
    static final Metamethod EQ = new Metamethod("__eq");
    static final Metamethod LEN = new Metamethod("__len");
    static final Metamethod CALL = new Metamethod("__call");
    static final Metamethod ADD = new Metamethod("__add");
    static final Metamethod SUB = new Metamethod("__sub");
    static final Metamethod MUL = new Metamethod("__mul");
    static final Metamethod DIV = new Metamethod("__div");
    static final Metamethod MOD = new Metamethod("__mod");
    static final Metamethod POW = new Metamethod("__pow");
    static final Metamethod UNM = new Metamethod("__unm");
    static final Metamethod LT = new Metamethod("__lt");
    static final Metamethod LE = new Metamethod("__le");
    static final Metamethod CONCAT = new Metamethod("__concat");
    static final Metamethod METATABLE = new Metamethod("__metatable");
    static final Metamethod TOSTRING = new Metamethod("__tostring");

    private final LuaString metatableKey;
    private final int absenceBit;

    private Metamethod(String metatableKey) {
        this.metatableKey = LuaString.of(metatableKey);
        this.absenceBit = 1 << instanceCount++;
    }

    /// The handler in a metatable, null if there is none.
    @Nullable
    Object handlerIn(@Nullable LuaTable metatable) {
        if (metatable == null || (metatable.absentMetamethodBits & absenceBit) != 0) {
            return null;
        }
        var handler = metatable.get(metatableKey);
        if (handler == null) {
            metatable.absentMetamethodBits |= absenceBit;
        }
        return handler;
    }

    /// The handler for a value, null if there is none.
    @Nullable
    Object handlerFor(LuaRun run, @Nullable Object value) {
        return handlerIn(run.metatableOf(value));
    }
}
