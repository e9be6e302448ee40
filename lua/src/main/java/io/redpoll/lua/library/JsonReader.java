package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaNull;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaTable;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Reads a value from JSON. Nested values are kept in a list, not on Java's stack. The nesting limit is that of the
/// reference implementation's stack.
final class JsonReader {
    private static final int LUA_STACK_SLOTS_MAX = 8000;
    private static final LuaTable ARRAY_METATABLE = createArrayMetatable();

    /// An object or array that is being read.
    private static final class Container {
        final LuaTable table;
        final boolean isObject;
        int index = 1;
        boolean hasElements;

        @Nullable
        Object pendingKey;

        Container(LuaTable table, boolean isObject) {
            this.table = table;
            this.isObject = isObject;
        }

        /// How many stack slots the reference implementation uses for this container while a nested value is read.
        int luaStackSlotCount() {
            return isObject ? 2 : 1;
        }
    }

    private final HostCall call;
    private final JsonSettings settings;
    private final JsonTokens tokens;
    private final ArrayDeque<Container> openContainers = new ArrayDeque<>();
    private int usedLuaStackSlots = 1;

    JsonReader(HostCall call, JsonSettings settings, byte[] json) {
        this.call = call;
        this.settings = settings;
        if (json.length >= 2 && (json[0] == 0 || json[1] == 0)) {
            throw call.error("JSON parser does not support UTF-16 or UTF-32");
        }
        this.tokens = new JsonTokens(call.run(), settings, json);
    }

    /// Reads the single top-level value of the text and pushes it.
    void decodeAndPushValue() {
        tokens.readNextToken();
        readValue();
        for (var container = openContainers.peek(); container != null; container = openContainers.peek()) {
            call.run().checkpoint();
            readElementOrContainerEnd(container);
        }
        tokens.readNextToken();
        if (tokens.tokenType() != JsonTokens.Type.END) {
            throw unexpectedTokenError("the end");
        }
    }

    /// Reads the next element of a container, or its closing bracket.
    private void readElementOrContainerEnd(Container container) {
        tokens.readNextToken();
        boolean isObject = container.isObject;
        if (tokens.tokenType() == (isObject ? JsonTokens.Type.OBJECT_END : JsonTokens.Type.ARRAY_END)) {
            usedLuaStackSlots -= openContainers.pop().luaStackSlotCount();
            return;
        }
        if (container.hasElements) {
            if (tokens.tokenType() != JsonTokens.Type.COMMA) {
                throw unexpectedTokenError(isObject ? "comma or object end" : "comma or array end");
            }
            tokens.readNextToken();
        }
        container.hasElements = true;
        readElement(container);
    }

    /// Reads one element of an array, or one key and value of an object. The first token has already been read.
    private void readElement(Container container) {
        if (container.isObject) {
            if (tokens.tokenType() != JsonTokens.Type.STRING) {
                throw unexpectedTokenError("object key string");
            }
            container.pendingKey = tokens.tokenValue();
            tokens.readNextToken();
            if (tokens.tokenType() != JsonTokens.Type.COLON) {
                throw unexpectedTokenError("colon");
            }
            tokens.readNextToken();
        }
        readValue();
    }

    private void readValue() {
        switch (tokens.tokenType()) {
            case STRING, NUMBER, BOOLEAN -> addValueToParentOrPush(tokens.tokenValue());
            case NULL -> addValueToParentOrPush(LuaNull.VALUE);
            case OBJECT_BEGIN -> beginContainer(true);
            case ARRAY_BEGIN -> beginContainer(false);
            default -> throw unexpectedTokenError("value");
        }
    }

    private void beginContainer(boolean isObject) {
        int depth = openContainers.size() + 1;
        int neededStackSlots = isObject ? 3 : 2;
        if (depth > settings.decodeDepthMax() || usedLuaStackSlots + neededStackSlots > LUA_STACK_SLOTS_MAX) {
            throw call.error(
                    "Found too many nested data structures (" + depth + ") at character " + tokens.readOffset());
        }
        var container = new Container(new LuaTable(call.run(), 0, 0), isObject);
        addValueToParentOrPush(container.table);
        if (!isObject && settings.marksDecodedArrays()) {
            container.table.setMetatable(ARRAY_METATABLE);
        }
        openContainers.push(container);
        usedLuaStackSlots += container.luaStackSlotCount();
    }

    /// Adds a value to the current container, or makes it the result. A table is added before it is filled, so that its
    /// memory counts.
    private void addValueToParentOrPush(@Nullable Object value) {
        var parent = openContainers.peek();
        if (parent == null) {
            call.push(value);
        } else if (parent.isObject) {
            parent.table.put(call.run(), parent.pendingKey, value);
        } else {
            parent.table.put(call.run(), parent.index++, value);
        }
    }

    private LuaError unexpectedTokenError(String expected) {
        return call.error("Expected " + expected + " but found " + tokens.tokenDescription() + " at character "
                + (tokens.index() + 1));
    }

    private static LuaTable createArrayMetatable() {
        var metatable = new LuaTable();
        metatable.put(LuaRun.unlimitedForSetup(), JsonWriter.ARRAY_MARK, true);
        metatable.setReadonly(true);
        return metatable;
    }
}
