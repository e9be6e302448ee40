package io.redpoll.node.scripting;

import io.redpoll.lua.LuaString;
import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;

/// Parses `numkeys key … arg …`, the arguments of EVAL and FCALL.
final class ScriptArguments {
    private static final int NUMKEYS_INDEX = 2;
    private static final int FIRST_KEY_INDEX = 3;

    /// The heap memory of a string besides its bytes.
    private static final int STRING_OVERHEAD_BYTES = 48;

    private ScriptArguments() {}

    /// The number of keys.
    ///
    /// @throws CommandException if it is not a number, or larger than the number of arguments
    static int parseKeyCount(Call call) {
        long keyCount = call.longAt(NUMKEYS_INDEX);
        if (keyCount > call.count() - FIRST_KEY_INDEX) {
            throw CommandException.error("Number of keys can't be greater than number of args");
        }
        if (keyCount < 0) {
            throw CommandException.error("Number of keys can't be negative");
        }
        return (int) keyCount;
    }

    /// Refuses arguments that need more memory than a script may use, because they are copied to the heap.
    static void requireWithinMemoryLimit(Call call, long memoryBytesMax) {
        long bytes = heapBytes(call);
        if (bytes > memoryBytesMax) {
            throw CommandException.error("not enough memory for the arguments of the script: they take " + bytes
                    + " bytes, more than script-memory-limit");
        }
    }

    /// The heap memory that the arguments need as Lua values.
    static long heapBytes(Call call) {
        return (long) STRING_OVERHEAD_BYTES * (call.count() - FIRST_KEY_INDEX)
                + call.argumentBytesFrom(FIRST_KEY_INDEX);
    }

    /// Converts arguments to Lua values.
    static Object[] toLuaStrings(Call call, int fromIndex, int toIndex) {
        var strings = new Object[toIndex - fromIndex];
        for (int i = fromIndex; i < toIndex; i++) {
            strings[i - fromIndex] = LuaString.wrap(call.at(i).toBytes(Integer.MAX_VALUE));
        }
        return strings;
    }
}
