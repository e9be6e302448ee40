package io.redpoll.lua;

/// A compiled Lua program. Immutable, so that runs on any number of threads can share it.
public final class LuaCode {
    final Prototype main;

    private LuaCode(Prototype main) {
        this.main = main;
    }

    /// Compiles a text. Bytecode of the reference implementation is refused like any other invalid text.
    ///
    /// @param name of the chunk, such as `@user_script`, which messages show as `user_script`
    public static LuaCode compile(LuaString source, String name) throws LuaSyntaxError {
        return compile(source, LuaString.of(name), 0);
    }

    /// Compiles a text, and lets the caller interrupt that.
    ///
    /// @param check runs at the start and after each 64 KB of the text; it may throw to end the compilation
    public static LuaCode compile(LuaString source, String name, Runnable check) throws LuaSyntaxError {
        return new LuaCode(new Parser(source, LuaString.of(name), 0, check).chunk());
    }

    /// @param level the nesting depth at which parsing starts; it counts towards the limit on syntax levels
    static LuaCode compile(LuaString source, LuaString name, int level) throws LuaSyntaxError {
        return new LuaCode(new Parser(source, name, level, () -> {}).chunk());
    }

    /// An upper estimate of the heap that compiling a text takes.
    public static long bytesToCompile(LuaString source) {
        return 512 + 32L * source.length();
    }

    /// The approximate size of the compiled code in bytes, without the content of its strings.
    public long bytes() {
        return bytes(main);
    }

    private static long bytes(Prototype function) {
        long bytes = function.bytes() + 40L * (function.constants.length + function.locals.length);
        for (var inner : function.functions) {
            bytes += bytes(inner);
        }
        return bytes;
    }
}
