package io.redpoll.lua;

/// A Lua function with the variables that it has captured. Used by one run at a time; its code is shared.
public final class LuaClosure extends LuaFunction {
    final Prototype prototype;
    final Upvalue[] upvalues;

    /// The traversal that last counted this closure. See [LiveMemory].
    int visit;

    LuaClosure(Prototype prototype) {
        this.prototype = prototype;
        this.upvalues = new Upvalue[prototype.upvalueNames.length];
    }
}
