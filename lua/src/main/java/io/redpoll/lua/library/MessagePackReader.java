package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Reads values from MessagePack. Nested values are kept in a list, not on Java's stack. The nesting limit is that of
/// the reference implementation's stack. Lengths in the input are checked against the number of bytes.
final class MessagePackReader {
    private static final int STACK_SLOTS_MAX = 8000;
    private static final String TOO_MANY_VALUES_MESSAGE =
            "too many return values at once; use unpack_one or unpack_limit instead.";

    /// An array or a map that is being filled.
    private static final class Container {
        final LuaTable table;
        final boolean isMap;
        long remainingElements;
        int nextIndex = 1;
        boolean hasKey;

        @Nullable
        Object key;

        Container(LuaTable table, boolean isMap, long remainingElements) {
            this.table = table;
            this.isMap = isMap;
            this.remainingElements = remainingElements;
        }

        /// How many stack slots the reference implementation uses for this container while its next element is read.
        int stackSlots() {
            return isMap && !hasKey ? 1 : 2;
        }
    }

    private final HostCall call;
    private final byte[] packed;
    private final ArrayDeque<Container> containers = new ArrayDeque<>();
    private int position;
    private int usedStackSlots;

    /// @param argumentCount number of values that are already on the stack
    MessagePackReader(HostCall call, byte[] packed, int from, int argumentCount) {
        this.call = call;
        this.packed = packed;
        this.position = from;
        this.usedStackSlots = argumentCount;
    }

    boolean hasMore() {
        return position < packed.length;
    }

    int position() {
        return position;
    }

    /// Reads one value and pushes it. A table is pushed, and added to its parent, before it is filled, so that its
    /// memory counts.
    void pushNextValue() {
        do {
            call.run().checkpoint();
            requireBytes(1);
            checkStack(TOO_MANY_VALUES_MESSAGE);
            readElement();
        } while (!containers.isEmpty());
        usedStackSlots++;
    }

    private void checkStack(String errorDetail) {
        if (usedStackSlots + 1 > STACK_SLOTS_MAX) {
            throw call.error("stack overflow (" + errorDetail + ")");
        }
    }

    private void requireBytes(long count) {
        if (packed.length - position < count) {
            throw call.error("Missing bytes in input.");
        }
    }

    private void readElement() {
        int tag = packed[position] & 0xff;
        switch (tag) {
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
            default -> readFixFormat(tag);
        }
    }

    private void readFixFormat(int tag) {
        if (tag < 0x80) {
            finishScalar((double) tag);
        } else if (tag >= 0xe0) {
            finishScalar((double) (byte) tag);
        } else if (tag >= 0xc0) {
            throw call.error("Bad data format in input.");
        } else if (tag >= 0xa0) {
            readString(tag & 0x1f);
        } else {
            beginContainer(tag < 0x90, tag & 0xf);
        }
    }

    /// Reads a big-endian number after the tag.
    private long readBigEndian(int byteCount) {
        requireBytes(byteCount + 1L);
        long value = 0;
        for (int i = 1; i <= byteCount; i++) {
            value = value << 8 | (packed[position + i] & 0xff);
        }
        position += byteCount;
        return value;
    }

    private void finishScalar(@Nullable Object value) {
        position++;
        addValue(value);
    }

    private void readString(long length) {
        requireBytes(length + 1);
        call.run().chargeString(length);
        int from = position + 1;
        position = from + (int) length;
        addValue(LuaString.copyOf(packed, from, position));
    }

    private void beginContainer(boolean isMap, long count) {
        position++;
        var table = new LuaTable(call.run(), 0, 0);
        usedStackSlots++;
        if (!isMap) {
            checkStack("in function mp_decode_to_lua_array");
        }
        usedStackSlots--;
        if (count == 0) {
            addValue(table);
            return;
        }
        addToParent(table);
        var container = new Container(table, isMap, count);
        containers.push(container);
        usedStackSlots += container.stackSlots();
    }

    /// Adds a new table to its parent. If the parent is a map that waits for a key, the table is its key.
    private void addToParent(LuaTable table) {
        var parent = containers.peek();
        if (parent == null) {
            call.push(table);
        } else if (!parent.isMap) {
            parent.table.put(call.run(), parent.nextIndex, table);
        } else if (parent.hasKey) {
            if (isValidKey(parent.key)) {
                parent.table.put(call.run(), parent.key, table);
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
        Object complete = value;
        for (var parent = containers.peek(); parent != null; parent = containers.peek()) {
            usedStackSlots -= parent.stackSlots();
            if (parent.isMap && !parent.hasKey) {
                parent.key = complete;
                parent.hasKey = true;
                usedStackSlots += parent.stackSlots();
                return;
            }
            parent.table.put(call.run(), parent.isMap ? parent.key : Double.valueOf(parent.nextIndex++), complete);
            parent.hasKey = false;
            parent.key = null;
            if (--parent.remainingElements > 0) {
                usedStackSlots += parent.stackSlots();
                return;
            }
            containers.pop();
            complete = parent.table;
            if (containers.isEmpty()) {
                return;
            }
        }
        call.push(complete);
    }
}
