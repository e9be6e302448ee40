package io.redpoll.node.scripting;

import static io.redpoll.node.scripting.ReplyFields.BIG_NUMBER;
import static io.redpoll.node.scripting.ReplyFields.DOUBLE;
import static io.redpoll.node.scripting.ReplyFields.ERR;
import static io.redpoll.node.scripting.ReplyFields.FORMAT;
import static io.redpoll.node.scripting.ReplyFields.MAP;
import static io.redpoll.node.scripting.ReplyFields.OK;
import static io.redpoll.node.scripting.ReplyFields.SET;
import static io.redpoll.node.scripting.ReplyFields.STRING;
import static io.redpoll.node.scripting.ReplyFields.VERBATIM;

import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.proto.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/// Converts a command's reply to a Lua value, by Redis's rules (Lua API reference, "Data type conversion"). The bytes
/// were written by this node, so only the number of values is checked. Used by one thread.
final class LuaReplyReader {
    private static final LuaString STATUS_OK = LuaString.of("OK");
    private static final LuaString IGNORE = LuaString.of("ignore_error_stats_update");
    /// the length of `txt:`
    private static final int FORMAT_BYTES = 4;

    /// The heap memory of a value without its bytes, and the further memory of one that becomes a table.
    private static final int VALUE_BYTES = 40;

    private static final int TABLE_BYTES = 120;

    private long at;
    private long end;

    /// The size of the values so far. The script cannot reach them yet, so the run would not find them.
    private long heldBytes;

    @Nullable
    Object read(LuaRun run, RespWriter reply) {
        at = reply.address();
        end = at + reply.size();
        try {
            return value(run);
        } finally {
            hold(run, -heldBytes);
        }
    }

    private void hold(LuaRun run, long bytes) {
        heldBytes += bytes;
        run.holdBytes(bytes);
    }

    private @Nullable Object value(LuaRun run) {
        if (at >= end) {
            throw new IllegalStateException("a reply has fewer values than it announces");
        }
        byte kind = Memory.getByte(at++);
        hold(run, VALUE_BYTES + (kind == '$' || kind == ':' ? 0 : TABLE_BYTES));
        return switch (kind) {
            case '+' -> tableWithField(run, OK, line(run));
            case '-' -> error(run, line(run));
            case ':' -> (double) integer();
            case '$' -> bulk(run);
            case '*' -> array(run);
            case '_' -> readNull();
            case '#' -> bool();
            case ',' -> tableWithField(run, DOUBLE, readDouble());
            case '(' -> tableWithField(run, BIG_NUMBER, line(run));
            case '=' -> verbatim(run);
            case '%' -> map(run);
            case '|' -> {
                map(run); // attributes are not passed to scripts
                yield value(run);
            }
            case '~' -> set(run);
            default -> throw new IllegalStateException("a reply begins with " + kind);
        };
    }

    private static LuaTable tableWithField(LuaRun run, LuaString name, @Nullable Object value) {
        var table = new LuaTable(run, 0, 1);
        table.put(run, name, value);
        return table;
    }

    /// The error table that scripts get instead of an error reply. The error was already counted for the command.
    static LuaTable error(LuaRun run, LuaString text) {
        var table = new LuaTable(run, 0, 2);
        table.put(run, ERR, text);
        table.put(run, IGNORE, true);
        return table;
    }

    private LuaString line(LuaRun run) {
        long from = at;
        while (Memory.getByte(at) != '\r') {
            at++;
        }
        int length = (int) (at - from);
        at += 2;
        if (length == 2 && Memory.getByte(from) == 'O' && Memory.getByte(from + 1) == 'K') {
            return STATUS_OK;
        }
        return string(run, from, length);
    }

    private LuaString string(LuaRun run, long from, int length) {
        run.charge(VALUE_BYTES + (long) length);
        hold(run, length);
        var bytes = new byte[length];
        Memory.copy(from, bytes, 0, length);
        return LuaString.wrap(bytes);
    }

    private double readDouble() {
        long from = at;
        while (Memory.getByte(at) != '\r') {
            at++;
        }
        int length = (int) (at - from);
        at += 2;
        return Doubles.parse(from, length);
    }

    private long integer() {
        boolean negative = Memory.getByte(at) == '-';
        if (negative) {
            at++;
        }
        long value = 0;
        for (byte digit = Memory.getByte(at); digit != '\r'; digit = Memory.getByte(++at)) {
            // computed as a negative number, because the range below zero is larger by one
            value = value * 10 - (digit - '0');
        }
        at += 2;
        return negative ? value : -value;
    }

    private Object bulk(LuaRun run) {
        int length = (int) integer();
        if (length < 0) {
            return false;
        }
        var text = string(run, at, length);
        at += length + 2;
        return text;
    }

    private Object array(LuaRun run) {
        int count = (int) integer();
        if (count < 0) {
            return false;
        }
        var table = new LuaTable(run, count, 0);
        for (int i = 1; i <= count; i++) {
            table.put(run, i, value(run));
        }
        return table;
    }

    private @Nullable Object readNull() {
        at += 2;
        return null;
    }

    private Boolean bool() {
        boolean isTrue = Memory.getByte(at) == 't';
        at += 3;
        return isTrue;
    }

    private LuaTable verbatim(LuaRun run) {
        int length = (int) integer();
        var parts = new LuaTable(run, 0, 2);
        parts.put(run, FORMAT, string(run, at, FORMAT_BYTES - 1));
        parts.put(run, STRING, string(run, at + FORMAT_BYTES, length - FORMAT_BYTES));
        at += length + 2;
        return tableWithField(run, VERBATIM, parts);
    }

    private LuaTable map(LuaRun run) {
        int count = (int) integer();
        var entries = new LuaTable(run, 0, count);
        for (int i = 0; i < count; i++) {
            run.checkpoint(); // the keys may collide
            var key = value(run);
            entries.put(run, key, value(run));
        }
        return tableWithField(run, MAP, entries);
    }

    private LuaTable set(LuaRun run) {
        int count = (int) integer();
        var members = new LuaTable(run, 0, count);
        for (int i = 0; i < count; i++) {
            run.checkpoint();
            members.put(run, value(run), true);
        }
        return tableWithField(run, SET, members);
    }
}
