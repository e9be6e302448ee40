package io.redpoll.lua.library;

import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import org.jspecify.annotations.Nullable;

/// Writes values as MessagePack: a table whose keys are 1 to n as an array, others as a map.
final class MessagePackWriter {
    /// Tables that are nested more deeply become nil.
    private static final int NESTING_MAX = 16;

    private final LuaRun run;
    private final ByteText output;

    MessagePackWriter(LuaRun run) {
        this.run = run;
        this.output = new ByteText(run);
    }

    ByteText output() {
        return output;
    }

    void write(@Nullable Object value, int level) {
        run.checkpoint();
        switch (value) {
            case LuaString string -> write(string);
            case Boolean flag -> output.add(flag ? 0xc3 : 0xc2);
            case Double number -> write(number.doubleValue());
            case LuaTable table when level < NESTING_MAX -> write(table, level);
            case null, default -> output.add(0xc0);
        }
    }

    private void write(LuaString string) {
        int length = string.length();
        if (length < 32) {
            output.add(0xa0 | length);
        } else if (length <= 0xff) {
            writeTagged(0xd9, length, 1);
        } else if (length <= 0xffff) {
            writeTagged(0xda, length, 2);
        } else {
            writeTagged(0xdb, length, 4);
        }
        output.add(string);
    }

    private void writeTagged(int tag, long value, int bytes) {
        output.add(tag).addInteger(value, bytes, true);
    }

    private void write(double number) {
        long whole = (long) number;
        if (whole == number && number < 0x1p63) {
            write(whole);
        } else if ((float) number == number) {
            writeTagged(0xca, Float.floatToRawIntBits((float) number), 4);
        } else {
            writeTagged(0xcb, Double.doubleToRawLongBits(number), 8);
        }
    }

    private void write(long whole) {
        if (whole >= 0) {
            writeUnsigned(whole);
        } else if (whole >= -32) {
            output.add((int) whole);
        } else if (whole >= Byte.MIN_VALUE) {
            writeTagged(0xd0, whole, 1);
        } else if (whole >= Short.MIN_VALUE) {
            writeTagged(0xd1, whole, 2);
        } else if (whole >= Integer.MIN_VALUE) {
            writeTagged(0xd2, whole, 4);
        } else {
            writeTagged(0xd3, whole, 8);
        }
    }

    private void writeUnsigned(long whole) {
        if (whole <= 0x7f) {
            output.add((int) whole);
        } else if (whole <= 0xff) {
            writeTagged(0xcc, whole, 1);
        } else if (whole <= 0xffff) {
            writeTagged(0xcd, whole, 2);
        } else if (whole <= 0xffff_ffffL) {
            writeTagged(0xce, whole, 4);
        } else {
            writeTagged(0xcf, whole, 8);
        }
    }

    private void write(LuaTable table, int level) {
        int count = countIfArray(table);
        if (count < 0) {
            writeMap(table, level);
            return;
        }
        writeContainerHeader(0x90, 0xdc, count);
        for (int i = 1; i <= count; i++) {
            write(table.get(i), level + 1);
        }
    }

    /// The number of keys if they are 1 to n, otherwise -1.
    private int countIfArray(LuaTable table) {
        int count = 0;
        int indexMax = 0;
        for (int slot = table.nextSlot(-1); slot >= 0; slot = table.nextSlot(slot)) {
            run.checkpoint();
            if (!(table.keyAt(slot) instanceof Double key) || key <= 0 || key.intValue() != key) {
                return -1;
            }
            indexMax = Math.max(indexMax, key.intValue());
            count++;
        }
        return indexMax == count ? count : -1;
    }

    private void writeMap(LuaTable table, int level) {
        int count = 0;
        for (int slot = table.nextSlot(-1); slot >= 0; slot = table.nextSlot(slot)) {
            count++;
        }
        writeContainerHeader(0x80, 0xde, count);
        for (int slot = table.nextSlot(-1); slot >= 0; slot = table.nextSlot(slot)) {
            write(table.keyAt(slot), level + 1);
            write(table.valueAt(slot), level + 1);
        }
    }

    private void writeContainerHeader(int shortTag, int tag, int count) {
        if (count <= 0xf) {
            output.add(shortTag | count);
        } else if (count <= 0xffff) {
            writeTagged(tag, count, 2);
        } else {
            writeTagged(tag + 1, count, 4);
        }
    }
}
