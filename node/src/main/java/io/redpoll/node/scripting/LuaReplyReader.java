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
    private static final LuaString IGNORE_ERROR_STATS_FIELD = LuaString.of("ignore_error_stats_update");
    /// the length of `txt:`
    private static final int VERBATIM_PREFIX_BYTES = 4;

    /// The heap memory of a value without its bytes, and the further memory of one that becomes a table.
    private static final int VALUE_OVERHEAD_BYTES = 40;

    private static final int TABLE_OVERHEAD_BYTES = 120;

    private long nextAddress;
    private long endAddress;

    /// The size of the values so far. The script cannot reach them yet, so the run would not find them.
    private long convertedHeapBytes;

    @Nullable
    Object read(LuaRun run, RespWriter reply) {
        nextAddress = reply.address();
        endAddress = nextAddress + reply.size();
        try {
            return readValue(run);
        } finally {
            accountHeapBytes(run, -convertedHeapBytes);
        }
    }

    private void accountHeapBytes(LuaRun run, long bytes) {
        convertedHeapBytes += bytes;
        run.adjustHostHeldBytes(bytes);
    }

    private @Nullable Object readValue(LuaRun run) {
        if (nextAddress >= endAddress) {
            throw new IllegalStateException("a reply has fewer values than it announces");
        }
        byte respTypeByte = Memory.getByte(nextAddress++);
        accountHeapBytes(
                run, VALUE_OVERHEAD_BYTES + (respTypeByte == '$' || respTypeByte == ':' ? 0 : TABLE_OVERHEAD_BYTES));
        return switch (respTypeByte) {
            case '+' -> tableWithField(run, OK, readLine(run));
            case '-' -> errorTable(run, readLine(run));
            case ':' -> (double) readInteger();
            case '$' -> readBulk(run);
            case '*' -> readArray(run);
            case '_' -> readNull();
            case '#' -> readBoolean();
            case ',' -> tableWithField(run, DOUBLE, readDouble());
            case '(' -> tableWithField(run, BIG_NUMBER, readLine(run));
            case '=' -> readVerbatim(run);
            case '%' -> readMap(run);
            case '|' -> {
                readMap(run); // attributes are not passed to scripts
                yield readValue(run);
            }
            case '~' -> readSet(run);
            default -> throw new IllegalStateException("a reply begins with " + respTypeByte);
        };
    }

    private static LuaTable tableWithField(LuaRun run, LuaString name, @Nullable Object value) {
        var table = new LuaTable(run, 0, 1);
        table.put(run, name, value);
        return table;
    }

    /// The error table that scripts get instead of an error reply. The error was already counted for the command.
    static LuaTable errorTable(LuaRun run, LuaString text) {
        var table = new LuaTable(run, 0, 2);
        table.put(run, ERR, text);
        table.put(run, IGNORE_ERROR_STATS_FIELD, true);
        return table;
    }

    private LuaString readLine(LuaRun run) {
        long startAddress = nextAddress;
        while (Memory.getByte(nextAddress) != '\r') {
            nextAddress++;
        }
        int length = (int) (nextAddress - startAddress);
        nextAddress += 2;
        if (length == 2 && Memory.getByte(startAddress) == 'O' && Memory.getByte(startAddress + 1) == 'K') {
            return STATUS_OK;
        }
        return copyString(run, startAddress, length);
    }

    private LuaString copyString(LuaRun run, long startAddress, int length) {
        run.charge(VALUE_OVERHEAD_BYTES + (long) length);
        accountHeapBytes(run, length);
        var bytes = new byte[length];
        Memory.copy(startAddress, bytes, 0, length);
        return LuaString.wrap(bytes);
    }

    private double readDouble() {
        long startAddress = nextAddress;
        while (Memory.getByte(nextAddress) != '\r') {
            nextAddress++;
        }
        int length = (int) (nextAddress - startAddress);
        nextAddress += 2;
        return Doubles.parse(startAddress, length);
    }

    private long readInteger() {
        boolean isNegative = Memory.getByte(nextAddress) == '-';
        if (isNegative) {
            nextAddress++;
        }
        long value = 0;
        for (byte digit = Memory.getByte(nextAddress); digit != '\r'; digit = Memory.getByte(++nextAddress)) {
            // computed as a negative number, because the range below zero is larger by one
            value = value * 10 - (digit - '0');
        }
        nextAddress += 2;
        return isNegative ? value : -value;
    }

    private Object readBulk(LuaRun run) {
        int length = (int) readInteger();
        if (length < 0) {
            return false;
        }
        var text = copyString(run, nextAddress, length);
        nextAddress += length + 2;
        return text;
    }

    private Object readArray(LuaRun run) {
        int count = (int) readInteger();
        if (count < 0) {
            return false;
        }
        var table = new LuaTable(run, count, 0);
        for (int i = 1; i <= count; i++) {
            table.put(run, i, readValue(run));
        }
        return table;
    }

    private @Nullable Object readNull() {
        nextAddress += 2;
        return null;
    }

    private Boolean readBoolean() {
        boolean isTrue = Memory.getByte(nextAddress) == 't';
        nextAddress += 3;
        return isTrue;
    }

    private LuaTable readVerbatim(LuaRun run) {
        int length = (int) readInteger();
        var parts = new LuaTable(run, 0, 2);
        parts.put(run, FORMAT, copyString(run, nextAddress, VERBATIM_PREFIX_BYTES - 1));
        parts.put(run, STRING, copyString(run, nextAddress + VERBATIM_PREFIX_BYTES, length - VERBATIM_PREFIX_BYTES));
        nextAddress += length + 2;
        return tableWithField(run, VERBATIM, parts);
    }

    private LuaTable readMap(LuaRun run) {
        int count = (int) readInteger();
        var entries = new LuaTable(run, 0, count);
        for (int i = 0; i < count; i++) {
            run.checkpoint(); // the keys may collide
            var key = readValue(run);
            entries.put(run, key, readValue(run));
        }
        return tableWithField(run, MAP, entries);
    }

    private LuaTable readSet(LuaRun run) {
        int count = (int) readInteger();
        var members = new LuaTable(run, 0, count);
        for (int i = 0; i < count; i++) {
            run.checkpoint();
            members.put(run, readValue(run), true);
        }
        return tableWithField(run, SET, members);
    }
}
