package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import java.nio.charset.StandardCharsets;

/// `string`, except for functions with patterns or formats: see [PatternFunctions] and [StringFormat].
public final class StringLibrary {
    private StringLibrary() {}

    /// Creates the library's table, and uses it as the metatable of the run's strings.
    public static LuaTable createLibraryTable(LuaRun run) {
        var patterns = new PatternFunctions();
        var gmatch = new HostFunction(patterns::gmatch);
        var table = new LibraryTable(run, 15)
                .add("byte", StringLibrary::toByteValues)
                .add("char", StringLibrary::fromByteValues)
                .add("dump", StringLibrary::dump)
                .add("find", patterns::find)
                .add("format", StringFormat::format)
                .add("gfind", gmatch)
                .add("gmatch", gmatch)
                .add("gsub", patterns::gsub)
                .add("len", call -> call.push((double) call.stringArgument(1).length()))
                .add("lower", call -> convertCase(call, 'A', 'Z', ' '))
                .add("match", patterns::match)
                .add("rep", StringLibrary::rep)
                .add("reverse", StringLibrary::reverse)
                .add("sub", StringLibrary::sub)
                .add("upper", call -> convertCase(call, 'a', 'z', -' '))
                .table();
        run.setStringMetatable(createStringMetatable(run, table));
        return table;
    }

    /// A metatable through which strings have the library's functions as methods.
    public static LuaTable createStringMetatable(LuaRun run, LuaTable library) {
        return new LibraryTable(run, 1).add("__index", library).table();
    }

    /// Converts a position that counts from the end if it is negative; 0 if it is before the start.
    static long absolutePosition(long position, long length) {
        return position >= 0 ? position : Math.max(position + length + 1, 0);
    }

    private static void toByteValues(HostCall call) {
        var string = call.stringArgument(1);
        long length = string.length();
        long first = absolutePosition(call.integerArgument(2, 1), length);
        long last = Math.min(absolutePosition(call.integerArgument(3, first), length), length);
        first = Math.max(first, 1);
        if (first > last) {
            return;
        }
        if (!call.tryReserveResults((int) (last - first + 1))) {
            throw call.error("stack overflow (string slice too long)");
        }
        for (int i = (int) first; i <= last; i++) {
            call.push((double) string.byteAt(i - 1));
        }
    }

    private static void fromByteValues(HostCall call) {
        var text = new ByteText(call.run(), call.argumentCount());
        for (int i = 1; i <= call.argumentCount(); i++) {
            int c = call.int32Argument(i);
            if ((c & 0xff) != c) {
                throw call.argumentError(i, "invalid value");
            }
            text.add(c);
        }
        call.push(text.toLuaString());
    }

    /// Returns only the signature of compiled programs, because there is no bytecode to dump. Like Redis, this engine
    /// does not load any.
    private static void dump(HostCall call) {
        if (call.functionArgument(1) instanceof HostFunction) {
            throw call.error("unable to dump given function");
        }
        call.push(call.run().newString("\033Lua"));
    }

    private static void convertCase(HostCall call, int firstLetter, int lastLetter, int caseOffset) {
        byte[] source = call.stringArgument(1).bytes();
        var text = new ByteText(call.run(), source.length);
        for (byte c : source) {
            text.add(c >= firstLetter && c <= lastLetter ? c + caseOffset : c);
        }
        call.push(text.toLuaString());
    }

    private static void rep(HostCall call) {
        var string = call.stringArgument(1);
        int count = call.int32Argument(2);
        if (count <= 0 || string.length() == 0) {
            call.push(LuaString.EMPTY);
            return;
        }
        var text = new ByteText(call.run(), (long) string.length() * count);
        for (int i = 0; i < count; i++) {
            if ((i & 0xfff) == 0) {
                call.run().checkpoint();
            }
            text.add(string);
        }
        call.push(text.toLuaString());
    }

    private static void reverse(HostCall call) {
        byte[] source = call.stringArgument(1).bytes();
        var text = new ByteText(call.run(), source.length);
        for (int i = source.length - 1; i >= 0; i--) {
            text.add(source[i]);
        }
        call.push(text.toLuaString());
    }

    private static void sub(HostCall call) {
        var string = call.stringArgument(1);
        long length = string.length();
        long first = Math.max(absolutePosition(call.integerArgument(2), length), 1);
        long last = Math.min(absolutePosition(call.integerArgument(3, -1), length), length);
        if (first > last) {
            call.push(LuaString.EMPTY);
            return;
        }
        call.run().chargeString(last - first + 1);
        call.push(string.substring((int) first - 1, (int) last));
    }

    /// Creates an error from a message in Latin-1 (one character for each byte), so that the text need not be valid
    /// UTF-8.
    static LuaError latin1Error(HostCall call, String message) {
        return call.error(LuaString.wrap(message.getBytes(StandardCharsets.ISO_8859_1)));
    }
}
