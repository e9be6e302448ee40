package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Reads values from MessagePack. Nested values are kept in a list, not on Java's stack. The nesting limit is that of
/// the reference implementation's stack. Lengths in the input are checked against the number of bytes.
final class MessagePackReader {
    private static final int LUA_STACK_SLOTS_MAX = 8000;
    private static final String TOO_MANY_VALUES_MESSAGE =
            "too many return values at once; use unpack_one or unpack_limit instead.";

    /// An array or a map that is being filled.
    private static final class Container {
        final LuaTable table;
        final boolean isMap;
        long remainingElements;
        int nextArrayIndex = 1;
        boolean hasPendingKey;

        @Nullable
        Object pendingKey;

        Container(LuaTable table, boolean isMap, long remainingElements) {
            this.table = table;
            this.isMap = isMap;
            this.remainingElements = remainingElements;
        }

        /// How many stack slots the reference implementation uses for this container while its next element is read.
        int luaStackSlotCount() {
            return isMap && !hasPendingKey ? 1 : 2;
        }
    }

    private final HostCall call;
    private final byte[] packedBytes;
    private final ArrayDeque<Container> openContainers = new ArrayDeque<>();
    private int readOffset;
    private int usedLuaStackSlots;

    /// @param argumentCount number of values that are already on the stack
    MessagePackReader(HostCall call, byte[] packedBytes, int startOffset, int argumentCount) {
        this.call = call;
        this.packedBytes = packedBytes;
        this.readOffset = startOffset;
        this.usedLuaStackSlots = argumentCount;
    }

    boolean hasMore() {
        return readOffset < packedBytes.length;
    }

    int readOffset() {
        return readOffset;
    }

    /// Reads one value and pushes it. A table is pushed, and added to its parent, before it is filled, so that its
    /// memory counts.
    void pushNextValue() {
        do {
            call.run().checkpoint();
            requireRemainingBytes(1);
            requireFreeStackSlot(TOO_MANY_VALUES_MESSAGE);
            readElement();
        } while (!openContainers.isEmpty());
        usedLuaStackSlots++;
    }

    private void requireFreeStackSlot(String errorDetail) {
        if (usedLuaStackSlots + 1 > LUA_STACK_SLOTS_MAX) {
            throw call.error("stack overflow (" + errorDetail + ")");
        }
    }

    private void requireRemainingBytes(long count) {
        if (packedBytes.length - readOffset < count) {
            throw call.error("Missing bytes in input.");
        }
    }

    private void readElement() {
        int formatByte = packedBytes[readOffset] & 0xff;
        switch (formatByte) {
            case 0xc0 -> finishScalar(null);
            case 0xc2 -> finishScalar(false);
            case 0xc3 -> finishScalar(true);
            case 0xca -> finishScalar((double) Float.intBitsToFloat((int) readBigEndian(4)));
            case 0xcb -> finishScalar(Double.longBitsToDouble(readBigEndian(8)));
            case 0xcc -> finishScalar((double) readBigEndian(1));
            case 0xcd -> finishScalar((double) readBigEndian(2));
            case 0xce -> finishScalar((double) readBigEndian(4));
            case 0xcf, 0xd3 -> finishScalar((double) readBigEndian(8));
            case 0xd0 -> finishScalar((double) (byte) readBigEndian(1));
            case 0xd1 -> finishScalar((double) (short) readBigEndian(2));
            case 0xd2 -> finishScalar((double) (int) readBigEndian(4));
            case 0xd9 -> readString(readBigEndian(1));
            case 0xda -> readString(readBigEndian(2));
            case 0xdb -> readString(readBigEndian(4));
            case 0xdc -> beginContainer(false, readBigEndian(2));
            case 0xdd -> beginContainer(false, readBigEndian(4));
            case 0xde -> beginContainer(true, readBigEndian(2));
            case 0xdf -> beginContainer(true, readBigEndian(4));
            default -> readFixFormat(formatByte);
        }
    }

    private void readFixFormat(int formatByte) {
        if (formatByte < 0x80) {
            finishScalar((double) formatByte);
        } else if (formatByte >= 0xe0) {
            finishScalar((double) (byte) formatByte);
        } else if (formatByte >= 0xc0) {
            throw call.error("Bad data format in input.");
        } else if (formatByte >= 0xa0) {
            readString(formatByte & 0x1f);
        } else {
            beginContainer(formatByte < 0x90, formatByte & 0xf);
        }
    }

    /// Reads a big-endian number after the tag.
    private long readBigEndian(int byteCount) {
        requireRemainingBytes(byteCount + 1L);
        long value = 0;
        for (int i = 1; i <= byteCount; i++) {
            value = value << 8 | (packedBytes[readOffset + i] & 0xff);
        }
        readOffset += byteCount;
        return value;
    }

    private void finishScalar(@Nullable Object value) {
        readOffset++;
        addValue(value);
    }

    private void readString(long length) {
        requireRemainingBytes(length + 1);
        call.run().chargeString(length);
        int from = readOffset + 1;
        readOffset = from + (int) length;
        addValue(LuaString.copyOf(packedBytes, from, readOffset));
    }

    private void beginContainer(boolean isMap, long elementCount) {
        readOffset++;
        var table = new LuaTable(call.run(), 0, 0);
        usedLuaStackSlots++;
        if (!isMap) {
            requireFreeStackSlot("in function mp_decode_to_lua_array");
        }
        usedLuaStackSlots--;
        if (elementCount == 0) {
            addValue(table);
            return;
        }
        addToParent(table);
        var container = new Container(table, isMap, elementCount);
        openContainers.push(container);
        usedLuaStackSlots += container.luaStackSlotCount();
    }

    /// Adds a new table to its parent. If the parent is a map that waits for a key, the table is its key.
    private void addToParent(LuaTable table) {
        var parent = openContainers.peek();
        if (parent == null) {
            call.push(table);
        } else if (!parent.isMap) {
            parent.table.put(call.run(), parent.nextArrayIndex, table);
        } else if (parent.hasPendingKey) {
            if (isValidKey(parent.pendingKey)) {
                parent.table.put(call.run(), parent.pendingKey, table);
            } else {
                call.push(table); // so that its memory counts until the error is raised
            }
        } else {
            parent.table.put(call.run(), table, true);
        }
    }

    /// Whether a value can be a table key: nil and NaN cannot. For an invalid key, the error is raised only after the
    /// key's value has been read.
    private static boolean isValidKey(@Nullable Object value) {
        return value != null && !(value instanceof Double number && number.isNaN());
    }

    /// Adds a complete value to its container. If that completes the container, continues with the container's parent.
    private void addValue(@Nullable Object value) {
        Object completedValue = value;
        for (var parent = openContainers.peek(); parent != null; parent = openContainers.peek()) {
            usedLuaStackSlots -= parent.luaStackSlotCount();
            if (parent.isMap && !parent.hasPendingKey) {
                parent.pendingKey = completedValue;
                parent.hasPendingKey = true;
                usedLuaStackSlots += parent.luaStackSlotCount();
                return;
            }
            parent.table.put(
                    call.run(),
                    parent.isMap ? parent.pendingKey : Double.valueOf(parent.nextArrayIndex++),
                    completedValue);
            parent.hasPendingKey = false;
            parent.pendingKey = null;
            if (--parent.remainingElements > 0) {
                usedLuaStackSlots += parent.luaStackSlotCount();
                return;
            }
            openContainers.pop();
            completedValue = parent.table;
            if (openContainers.isEmpty()) {
                return;
            }
        }
        call.push(completedValue);
    }
}
