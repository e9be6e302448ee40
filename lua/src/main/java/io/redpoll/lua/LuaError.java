package io.redpoll.lua;

import org.jspecify.annotations.Nullable;

/// An error of a script, which can be any Lua value. `pcall` catches it.
public final class LuaError extends RuntimeException {
    // Shared, because a script gets these texts without a charge.
    private static final LuaString NO_MEMORY_MESSAGE = LuaString.of("not enough memory");
    private static final LuaString HANDLER_FAILED_MESSAGE = LuaString.of("error in error handling");

    private final transient @Nullable Object value;
    private transient @Nullable LuaString chunkName;
    private int line = -1;
    private boolean invokesErrorHandler = true;

    public LuaError(@Nullable Object value) {
        super(null, null, false, false);
        this.value = value;
    }

    /// An error whose value is exactly this text, without a position. [HostCall#error] creates one with a position.
    public LuaError(String message) {
        this(LuaString.of(message));
    }

    /// The error for the memory limit. No handler of `xpcall` is called for it.
    static LuaError outOfMemory() {
        return bypassingErrorHandler(NO_MEMORY_MESSAGE);
    }

    /// The error that is raised if an error handler itself fails.
    static LuaError ofHandlerFailure() {
        return bypassingErrorHandler(HANDLER_FAILED_MESSAGE);
    }

    private static LuaError bypassingErrorHandler(LuaString message) {
        var error = new LuaError(message);
        error.invokesErrorHandler = false;
        return error;
    }

    boolean invokesErrorHandler() {
        return invokesErrorHandler;
    }

    public @Nullable Object value() {
        return value;
    }

    /// The value if it is a string or a number, otherwise the message that the stand-alone Lua interpreter would print.
    @Override
    public String getMessage() {
        var text = LuaNumbers.asString(value);
        return text == null ? "(error object is a " + LuaValues.typeName(value) + " value)" : text.toString();
    }

    /// The name of the chunk of the innermost Lua function, such as `@user_script`; null if there was none. Available
    /// once the error has propagated out of the run.
    public @Nullable String chunkName() {
        return chunkName == null ? null : chunkName.excerpt();
    }

    /// The current line of the innermost Lua function; -1 if there was none.
    public int line() {
        return line;
    }

    void setPositionIfAbsent(LuaString chunk, int atLine) {
        if (chunkName == null) {
            chunkName = chunk;
            line = atLine;
        }
    }
}
