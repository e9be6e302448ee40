package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaNull;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.lua.LuaValues;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Writes a value as JSON. Nested values are kept in a list, not on Java's stack.
final class JsonWriter {
    private static final int STACK_SLOTS_MAX = 8000;
    private static final int STACK_SLOTS_PER_TABLE = 3;
    /// The replacement for each byte of a string, null if the byte stays.
    private static final @Nullable String[] ESCAPES = buildEscapes();

    /// A table that is being written.
    private static final class Level {
        final LuaTable table;
        /// Number of items in an array; 0 for an object.
        final int arrayLength;
        int index;
        int tableSlot = -1;

        Level(LuaTable table, int arrayLength) {
            this.table = table;
            this.arrayLength = arrayLength;
        }

        boolean isArray() {
            return arrayLength > 0;
        }

        /// How many stack slots the reference implementation uses while it writes an item.
        int stackSlots() {
            return isArray() ? 1 : 2;
        }
    }

    private final HostCall call;
    private final JsonSettings settings;
    private final ByteText text;
    private final ArrayDeque<Level> openTables = new ArrayDeque<>();
    private int usedStackSlots = 1;

    JsonWriter(HostCall call, JsonSettings settings) {
        this.call = call;
        this.settings = settings;
        this.text = new ByteText(call.run());
    }

    private static @Nullable String[] buildEscapes() {
        var escapes = new @Nullable String[256];
        for (int c = 0; c < ' '; c++) {
            escapes[c] = unicodeEscape(c);
        }
        escapes['\b'] = "\\b";
        escapes['\t'] = "\\t";
        escapes['\n'] = "\\n";
        escapes['\f'] = "\\f";
        escapes['\r'] = "\\r";
        escapes['"'] = "\\\"";
        escapes['/'] = "\\/";
        escapes['\\'] = "\\\\";
        escapes[0x7f] = unicodeEscape(0x7f);
        return escapes;
    }

    private static String unicodeEscape(int c) {
        return "\\u00" + Character.forDigit(c >> 4, 16) + Character.forDigit(c & 0xf, 16);
    }

    LuaString write(@Nullable Object value) {
        beginValue(value);
        for (var level = openTables.peek(); level != null; level = openTables.peek()) {
            call.run().checkpoint();
            if (level.isArray()) {
                writeNextArrayItem(level);
            } else {
                writeNextObjectMember(level);
            }
        }
        return text.toLuaString();
    }

    private void writeNextArrayItem(Level level) {
        if (level.index == level.arrayLength) {
            endTable(level, ']');
            return;
        }
        if (level.index++ > 0) {
            text.add(',');
        }
        beginValue(level.table.get(level.index));
    }

    private void writeNextObjectMember(Level level) {
        int previousSlot = level.tableSlot;
        level.tableSlot = level.table.nextSlot(previousSlot);
        if (level.tableSlot < 0) {
            endTable(level, '}');
            return;
        }
        if (previousSlot >= 0) {
            text.add(',');
        }
        switch (level.table.keyAt(level.tableSlot)) {
            case Double number -> {
                text.add('"');
                write(number.doubleValue());
                text.add("\":");
            }
            case LuaString string -> {
                write(string);
                text.add(':');
            }
            case null, default ->
                throw serializationError(level.table.keyAt(level.tableSlot), "table key must be a number or string");
        }
        beginValue(level.table.valueAt(level.tableSlot));
    }

    private void endTable(Level level, char bracket) {
        text.add(bracket);
        openTables.pop();
        usedStackSlots -= level.stackSlots();
    }

    /// Writes a value; for a table, only its beginning.
    private void beginValue(@Nullable Object value) {
        switch (value) {
            case LuaString string -> write(string);
            case Double number -> write(number.doubleValue());
            case Boolean flag -> text.add(flag ? "true" : "false");
            case LuaTable table -> beginTable(table);
            case LuaNull _ -> text.add("null");
            case null -> text.add("null");
            default -> throw serializationError(value, "type not supported");
        }
    }

    private void beginTable(LuaTable table) {
        int depth = openTables.size() + 1;
        if (depth > settings.encodeDepthMax() || usedStackSlots + STACK_SLOTS_PER_TABLE > STACK_SLOTS_MAX) {
            throw call.error("Cannot serialise, excessive nesting (" + depth + ")");
        }
        var level = new Level(table, Math.max(lengthIfArray(table), 0));
        text.add(level.isArray() ? '[' : '{');
        openTables.push(level);
        usedStackSlots += level.stackSlots();
    }

    /// The greatest index if all keys are whole numbers from 1 on, otherwise -1.
    private int lengthIfArray(LuaTable table) {
        int indexMax = 0;
        int items = 0;
        for (int slot = table.nextSlot(-1); slot >= 0; slot = table.nextSlot(slot)) {
            call.run().checkpoint();
            if (!(table.keyAt(slot) instanceof Double key) || key < 1 || Math.floor(key) != key) {
                return -1;
            }
            if (key > indexMax) {
                indexMax = StringFormat.toInt(key);
            }
            items++;
        }
        if (settings.isTooSparse(indexMax, items)) {
            if (!settings.convertsSparseArrays()) {
                throw serializationError(table, "excessively sparse array");
            }
            return -1;
        }
        return indexMax;
    }

    private LuaError serializationError(@Nullable Object value, String reason) {
        return call.error("Cannot serialise " + LuaValues.typeName(value) + ": " + reason);
    }

    private void write(double number) {
        if (!Double.isFinite(number)) {
            writeNanOrInfinity(number);
        } else {
            text.add(LuaNumbers.format(number, settings.numberPrecision()));
        }
    }

    private void writeNanOrInfinity(double number) {
        switch (settings.invalidNumberEncoding()) {
            case 0 -> throw serializationError(number, "must not be NaN or Inf");
            case JsonSettings.INVALID_AS_NULL -> text.add("null");
            default -> text.add(Double.isNaN(number) ? "nan" : LuaNumbers.format(number));
        }
    }

    private void write(LuaString string) {
        byte[] bytes = string.bytes();
        text.add('"');
        int from = 0;
        for (int i = 0; i < bytes.length; i++) {
            var escape = ESCAPES[bytes[i] & 0xff];
            if (escape != null) {
                text.add(bytes, from, i).add(escape);
                from = i + 1;
            }
        }
        text.add(bytes, from, bytes.length).add('"');
    }
}
