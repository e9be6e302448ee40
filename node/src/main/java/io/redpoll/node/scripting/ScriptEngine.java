package io.redpoll.node.scripting;

import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.process.HeapBudget;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// What one thread needs to run scripts: its buffers, and the table of globals that holds KEYS and ARGV. A script that
/// ends leaves nothing behind, and no value that a library of functions can keep refers to an engine.
final class ScriptEngine {
    /// The limit for an error or another line of a reply. Its copies do not count towards the script's memory.
    static final int REPLY_LINE_BYTES_MAX = (int) Math.min(1 << 20, HeapBudget.COMMANDS.bytesMax() / 128);

    private static final LuaString ERR_FIELD = LuaString.of("err");
    private static final LuaString IGNORE_ERROR_STATS_FIELD = LuaString.of("ignore_error_stats_update");
    private static final LuaString KEYS_VARIABLE = LuaString.of("KEYS");
    private static final LuaString ARGV_VARIABLE = LuaString.of("ARGV");

    private static final LuaTable EMPTY_TABLE = new LuaTable();

    private final ScriptGlobals sharedGlobals;
    private final LuaTable evalGlobals;

    final CommandArguments commandArguments = new CommandArguments();
    final LuaReplyReader replyReader = new LuaReplyReader();
    final ScriptQuota memoryQuota = new ScriptQuota();

    /// The slot through which other threads can see the script that this thread runs.
    final RunningScripts.Slot runningScriptSlot;

    ScriptEngine(ScriptGlobals sharedGlobals, RunningScripts.Slot runningScriptSlot) {
        this.sharedGlobals = sharedGlobals;
        this.runningScriptSlot = runningScriptSlot;
        evalGlobals = sharedGlobals.copyWithVariables(EMPTY_TABLE, KEYS_VARIABLE, ARGV_VARIABLE);
    }

    /// Prepares a run of a script. Only one at a time, until [#endRun].
    LuaRun newScriptRun(long memoryBytesMax, @Nullable Object[] keys, @Nullable Object[] argv) {
        var run = sharedGlobals.newRun(evalGlobals, memoryBytesMax);
        evalGlobals.replaceExistingValue(KEYS_VARIABLE, LuaTable.of(run, keys));
        evalGlobals.replaceExistingValue(ARGV_VARIABLE, LuaTable.of(run, argv));
        return run;
    }

    /// Prepares a run of a library's function.
    LuaRun newFunctionRun(long memoryBytesMax) {
        return sharedGlobals.newRun(sharedGlobals.globalsTable(), memoryBytesMax);
    }

    /// Prepares the run that loads a library: the only global variable is `redis`, with functions that have no effect
    /// on data.
    ///
    /// @param registerFunction `redis.register_function`
    LuaRun newLibraryLoadRun(long memoryBytesMax, HostFunction registerFunction) {
        return sharedGlobals.newLibraryLoadRun(memoryBytesMax, registerFunction);
    }

    /// Drops the arguments of a script that has ended, so that they can be garbage-collected.
    void endRun() {
        memoryQuota.releaseAll();
        evalGlobals.replaceExistingValue(KEYS_VARIABLE, EMPTY_TABLE);
        evalGlobals.replaceExistingValue(ARGV_VARIABLE, EMPTY_TABLE);
    }

    /// The reply for an error that nothing caught: what went wrong, in which script, and where. In Latin-1.
    ///
    /// @param name the SHA1 of the script, or the name of the function; null to leave it out
    static String formatUncaughtError(LuaError error, @Nullable String name) {
        var text = new StringBuilder(errorMessage(error)).append(" script: ").append(name == null ? "" : name);
        if (error.chunkName() != null) {
            text.append(name == null ? "on " : ", on ")
                    .append(error.chunkName())
                    .append(':')
                    .append(error.line());
        }
        return text.append('.').toString();
    }

    /// The error that a script returned as its result; null if it returned something else.
    static @Nullable CommandException errorReply(@Nullable Object result) {
        if (result instanceof LuaTable table && table.get(ERR_FIELD) instanceof LuaString text) {
            return CommandException.fromScriptError(toLatin1(text), isErrorAlreadyCounted(table));
        }
        return null;
    }

    /// Whether the value represents an error of a command, which was already counted.
    static boolean isErrorAlreadyCounted(@Nullable Object value) {
        return value instanceof LuaTable table && Boolean.TRUE.equals(table.get(IGNORE_ERROR_STATS_FIELD));
    }

    /// The error message, preceded by an error code. In Latin-1.
    static String errorMessage(LuaError error) {
        if (error.value() instanceof LuaTable table) {
            var text = LuaNumbers.asString(table.get(ERR_FIELD));
            return text == null ? "ERR unknown error" : toLatin1(text);
        }
        var text = LuaNumbers.asString(error.value());
        if (text != null) {
            return "ERR " + toLatin1(text);
        }
        return "ERR " + (error.value() == null ? "nil" : error.getMessage());
    }

    /// The bytes as text with one character for each, because Lua's strings need not be valid UTF-8. A longer string
    /// than [#REPLY_LINE_BYTES_MAX] is truncated.
    static String toLatin1(LuaString text) {
        return new String(text.bytes(), 0, Math.min(text.length(), REPLY_LINE_BYTES_MAX), StandardCharsets.ISO_8859_1);
    }
}
