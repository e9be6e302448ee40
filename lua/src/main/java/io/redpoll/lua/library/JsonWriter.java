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
    /// A table is written as an array if its metatable has this field.
    static final LuaString ARRAY_MARK = LuaString.of("__is_cjson_array");

    private static final int LUA_STACK_SLOTS_MAX = 8000;
    private static final int STACK_SLOTS_PER_TABLE = 3;
    /// The replacement for each byte of a string, null if the byte stays.
    private static final @Nullable String[] ESCAPE_BY_BYTE = buildEscapes();

    /// A table that is being written.
    private static final class Level {
        final LuaTable table;
        /// Number of items in an array; −1 for an object.
        final int arrayLength;
        int index;
        int currentTableSlot = -1;

        Level(LuaTable table, int arrayLength) {
            this.table = table;
            this.arrayLength = arrayLength;
        }

        boolean isArray() {
            return arrayLength >= 0;
        }

        /// How many stack slots the reference implementation uses while it writes an item.
        int luaStackSlotCount() {
            return isArray() ? 1 : 2;
        }
    }

    private final HostCall call;
    private final JsonSettings settings;
    private final ByteText jsonText;
    private final ArrayDeque<Level> openTables = new ArrayDeque<>();
    private int usedLuaStackSlots = 1;

    JsonWriter(HostCall call, JsonSettings settings) {
        this.call = call;
        this.settings = settings;
        this.jsonText = new ByteText(call.run());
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

    LuaString encode(@Nullable Object value) {
        writeScalarOrBeginTable(value);
        for (var openTable = openTables.peek(); openTable != null; openTable = openTables.peek()) {
            call.run().checkpoint();
            if (openTable.isArray()) {
                writeNextArrayItem(openTable);
            } else {
                writeNextObjectMember(openTable);
            }
        }
        return jsonText.toLuaString();
    }

    private void writeNextArrayItem(Level openTable) {
        if (openTable.index == openTable.arrayLength) {
            endTable(openTable, ']');
            return;
        }
        if (openTable.index++ > 0) {
            jsonText.add(',');
        }
        writeScalarOrBeginTable(openTable.table.get(openTable.index));
    }

    private void writeNextObjectMember(Level openTable) {
        int previousSlot = openTable.currentTableSlot;
        openTable.currentTableSlot = openTable.table.nextOccupiedSlot(previousSlot);
        if (openTable.currentTableSlot < 0) {
            endTable(openTable, '}');
            return;
        }
        if (previousSlot >= 0) {
            jsonText.add(',');
        }
        switch (openTable.table.keyAt(openTable.currentTableSlot)) {
            case Double number -> {
                jsonText.add('"');
                writeNumber(number.doubleValue());
                jsonText.add("\":");
            }
            case LuaString string -> {
                writeQuotedString(string);
                jsonText.add(':');
            }
            case null, default ->
                throw serializationError(
                        openTable.table.keyAt(openTable.currentTableSlot), "table key must be a number or string");
        }
        writeScalarOrBeginTable(openTable.table.valueAt(openTable.currentTableSlot));
    }

    private void endTable(Level openTable, char bracket) {
        jsonText.add(bracket);
        openTables.pop();
        usedLuaStackSlots -= openTable.luaStackSlotCount();
    }

    /// Writes a value; for a table, only its beginning.
    private void writeScalarOrBeginTable(@Nullable Object value) {
        switch (value) {
            case LuaString string -> writeQuotedString(string);
            case Double number -> writeNumber(number.doubleValue());
            case Boolean flag -> jsonText.add(flag ? "true" : "false");
            case LuaTable table -> beginTable(table);
            case LuaNull _ -> jsonText.add("null");
            case null -> jsonText.add("null");
            default -> throw serializationError(value, "type not supported");
        }
    }

    private void beginTable(LuaTable table) {
        int depth = openTables.size() + 1;
        if (depth > settings.encodeDepthMax() || usedLuaStackSlots + STACK_SLOTS_PER_TABLE > LUA_STACK_SLOTS_MAX) {
            throw call.error("Cannot serialise, excessive nesting (" + depth + ")");
        }
        var metatable = table.metatable();
        var mark = metatable == null ? null : metatable.get(ARRAY_MARK);
        boolean isMarked = mark != null && !mark.equals(false);
        int length = isMarked ? table.length() : lengthIfArray(table);
        var openTable = new Level(table, length > 0 || isMarked ? length : -1);
        jsonText.add(openTable.isArray() ? '[' : '{');
        openTables.push(openTable);
        usedLuaStackSlots += openTable.luaStackSlotCount();
    }

    /// The greatest index if all keys are whole numbers from 1 on, otherwise -1.
    private int lengthIfArray(LuaTable table) {
        int indexMax = 0;
        int itemCount = 0;
        for (int slot = table.nextOccupiedSlot(-1); slot >= 0; slot = table.nextOccupiedSlot(slot)) {
            call.run().checkpoint();
            if (!(table.keyAt(slot) instanceof Double key) || key < 1 || Math.floor(key) != key) {
                return -1;
            }
            if (key > indexMax) {
                indexMax = StringFormat.toInt(key);
            }
            itemCount++;
        }
        if (settings.isTooSparse(indexMax, itemCount)) {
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

    private void writeNumber(double number) {
        if (!Double.isFinite(number)) {
            writeNanOrInfinity(number);
        } else {
            jsonText.add(LuaNumbers.format(number, settings.numberPrecision()));
        }
    }

    private void writeNanOrInfinity(double number) {
        switch (settings.invalidNumberEncoding()) {
            case 0 -> throw serializationError(number, "must not be NaN or Inf");
            case JsonSettings.ENCODE_INVALID_NUMBER_AS_NULL -> jsonText.add("null");
            default -> jsonText.add(Double.isNaN(number) ? "nan" : LuaNumbers.format(number));
        }
    }

    private void writeQuotedString(LuaString string) {
        byte[] bytes = string.bytes();
        jsonText.add('"');
        int unwrittenOffset = 0;
        for (int i = 0; i < bytes.length; i++) {
            var escape = ESCAPE_BY_BYTE[bytes[i] & 0xff];
            if (escape != null) {
                jsonText.add(bytes, unwrittenOffset, i).add(escape);
                unwrittenOffset = i + 1;
            }
        }
        jsonText.add(bytes, unwrittenOffset, bytes.length).add('"');
    }
}
