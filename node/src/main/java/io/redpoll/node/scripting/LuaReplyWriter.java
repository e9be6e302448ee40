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
import io.redpoll.lua.LuaStopped;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.proto.resp.RespWriter;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Converts the result of a script to the reply for the client, by Redis's rules (Lua API reference, "Data type
/// conversion").
final class LuaReplyWriter {
    /// The limit for nested tables. In Redis, the C stack limits them to about the same depth.
    private static final int NESTING_DEPTH_MAX = 1_000;

    private final LuaRun run;
    private final RespWriter reply;
    /// The protocol that the script chose by `redis.setresp`. In protocol 2, false becomes nil and true becomes 1.
    private final int scriptRespVersion;

    LuaReplyWriter(LuaRun run, RespWriter reply, int scriptRespVersion) {
        this.run = run;
        this.reply = reply;
        this.scriptRespVersion = scriptRespVersion;
    }

    void write(@Nullable Object value) {
        write(value, 0);
    }

    /// @throws LuaStopped if the script was killed. The conversion can take a very long time even for a small script,
    ///     because the result may contain the same tables many times.
    private void write(@Nullable Object value, int depth) {
        run.checkpoint();
        if (depth > NESTING_DEPTH_MAX) {
            reply.error("ERR reached lua stack limit");
            return;
        }
        switch (value) {
            case LuaString text -> reply.bulk(text.bytes());
            case Double number -> reply.integer(number.longValue());
            case Boolean flag -> writeBoolean(flag);
            case LuaTable table -> writeTable(table, depth);
            case null, default -> reply.nil();
        }
    }

    private void writeBoolean(boolean value) {
        if (scriptRespVersion >= 3) {
            reply.bool(value);
        } else if (value) {
            reply.integer(1);
        } else {
            reply.nil();
        }
    }

    private void writeTable(LuaTable table, int depth) {
        if (table.get(ERR) instanceof LuaString error) {
            reply.error(toSingleLine(error));
        } else if (table.get(OK) instanceof LuaString status) {
            reply.simple(toSingleLine(status));
        } else if (table.get(DOUBLE) instanceof Double number) {
            reply.real(number);
        } else if (table.get(MAP) instanceof LuaTable map) {
            writeMap(map, depth);
        } else if (table.get(SET) instanceof LuaTable set) {
            writeSet(set, depth);
        } else if (table.get(BIG_NUMBER) instanceof LuaString digits) {
            reply.bigNumber(LuaString.wrap(toSingleLine(digits)).toString());
        } else if (table.get(VERBATIM) instanceof LuaTable parts
                && parts.get(FORMAT) instanceof LuaString format
                && parts.get(STRING) instanceof LuaString text) {
            reply.verbatim((ScriptEngine.toLatin1(format) + "   ").substring(0, 3), text.bytes());
        } else {
            writeArray(table, depth);
        }
    }

    private void writeMap(LuaTable map, int depth) {
        reply.map(countEntries(map));
        for (int slot = map.nextOccupiedSlot(-1); slot >= 0; slot = map.nextOccupiedSlot(slot)) {
            write(map.keyAt(slot), depth + 1);
            write(map.valueAt(slot), depth + 1);
        }
    }

    private void writeSet(LuaTable set, int depth) {
        reply.set(countEntries(set));
        for (int slot = set.nextOccupiedSlot(-1); slot >= 0; slot = set.nextOccupiedSlot(slot)) {
            write(set.keyAt(slot), depth + 1);
        }
    }

    private static int countEntries(LuaTable table) {
        int count = 0;
        for (int slot = table.nextOccupiedSlot(-1); slot >= 0; slot = table.nextOccupiedSlot(slot)) {
            count++;
        }
        return count;
    }

    private void writeArray(LuaTable table, int depth) {
        int count = 0;
        while (table.get(count + 1) != null) {
            run.checkpoint();
            count++;
        }
        reply.array(count);
        for (int i = 1; i <= count; i++) {
            write(table.get(i), depth + 1);
        }
    }

    /// Truncates a long text, and replaces line breaks, which would end the reply.
    private static byte[] toSingleLine(LuaString text) {
        byte[] bytes = Arrays.copyOf(text.bytes(), Math.min(text.length(), ScriptEngine.REPLY_LINE_BYTES_MAX));
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] == '\r' || bytes[i] == '\n') {
                bytes[i] = ' ';
            }
        }
        return bytes;
    }
}
