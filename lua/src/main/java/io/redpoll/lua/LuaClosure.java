package io.redpoll.lua;

/// A Lua function with the variables that it has captured. Used by one run at a time; its code is shared.
public final class LuaClosure extends LuaFunction {
    final FunctionProfile profile;
    /// The prototype of the profile, which saves every call an indirection.
    final Prototype prototype;

    final Upvalue[] upvalues;

    LuaClosure(FunctionProfile profile) {
        this.profile = profile;
        this.prototype = profile.prototype;
        this.upvalues = new Upvalue[prototype.upvalueNames.length];
    }

    /// The memory of a closure of this function, without its code and its variables.
    static long heapBytes(Prototype prototype) {
        return 48 + 8L * prototype.upvalueNames.length;
    }

    @Override
    void countOwnBytes(LiveMemory memory) {
        memory.add(heapBytes(prototype));
        memory.countCode(prototype);
    }

    @Override
    void countReferences(LiveMemory memory) {
        for (var upvalue : upvalues) {
            upvalue.countMemory(memory);
        }
    }
}
