package io.redpoll.lua;

/// A function: written in Lua ([LuaClosure]), or in Java ([HostFunction]).
public abstract class LuaFunction extends LuaObject {
    LuaFunction() {}

    @Override
    final String typeName() {
        return "function";
    }
}
