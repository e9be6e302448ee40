package io.redpoll.lua.library;

import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import org.jspecify.annotations.Nullable;

/// Writes values as MessagePack: a table whose keys are 1 to n as an array, others as a map.
final class MessagePackWriter {
    /// Tables that are nested more deeply become nil.
    private static final int NESTING_DEPTH_MAX = 16;

    private final LuaRun run;
    private final ByteText output;

    MessagePackWriter(LuaRun run) {
        this.run = run;
        this.output = new ByteText(run);
    }

    ByteText output() {
        return output;
    }

    void write(@Nullable Object value, int nestingDepth) {
        run.checkpoint();
        switch (value) {
            case LuaString string -> writeString(string);
            case Boolean flag -> output.add(flag ? 0xc3 : 0xc2);
            case Double number -> writeNumber(number.doubleValue());
            case LuaTable table when nestingDepth < NESTING_DEPTH_MAX -> writeTable(table, nestingDepth);
            case null, default -> output.add(0xc0);
        }
    }

    private void writeString(LuaString string) {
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

    private void writeTagged(int tag, long value, int byteCount) {
        output.add(tag).addInteger(value, byteCount, true);
    }

    private void writeNumber(double number) {
        long integer = (long) number;
        if (integer == number && number < 0x1p63) {
            writeInteger(integer);
        } else if ((float) number == number) {
            writeTagged(0xca, Float.floatToRawIntBits((float) number), 4);
        } else {
            writeTagged(0xcb, Double.doubleToRawLongBits(number), 8);
        }
    }

    private void writeInteger(long integer) {
        if (integer >= 0) {
            writeUnsigned(integer);
        } else if (integer >= -32) {
            output.add((int) integer);
        } else if (integer >= Byte.MIN_VALUE) {
            writeTagged(0xd0, integer, 1);
        } else if (integer >= Short.MIN_VALUE) {
            writeTagged(0xd1, integer, 2);
        } else if (integer >= Integer.MIN_VALUE) {
            writeTagged(0xd2, integer, 4);
        } else {
            writeTagged(0xd3, integer, 8);
        }
    }

    private void writeUnsigned(long integer) {
        if (integer <= 0x7f) {
            output.add((int) integer);
        } else if (integer <= 0xff) {
            writeTagged(0xcc, integer, 1);
        } else if (integer <= 0xffff) {
            writeTagged(0xcd, integer, 2);
        } else if (integer <= 0xffff_ffffL) {
            writeTagged(0xce, integer, 4);
        } else {
            writeTagged(0xcf, integer, 8);
        }
    }

    private void writeTable(LuaTable table, int nestingDepth) {
        int count = lengthIfArray(table);
        if (count < 0) {
            writeMap(table, nestingDepth);
            return;
        }
        writeContainerHeader(0x90, 0xdc, count);
        for (int i = 1; i <= count; i++) {
            write(table.get(i), nestingDepth + 1);
        }
    }

    /// The number of keys if they are 1 to n, otherwise -1.
    private int lengthIfArray(LuaTable table) {
        int count = 0;
        int indexMax = 0;
        for (int slot = table.nextOccupiedSlot(-1); slot >= 0; slot = table.nextOccupiedSlot(slot)) {
            run.checkpoint();
            if (!(table.keyAt(slot) instanceof Double key) || key <= 0 || key.intValue() != key) {
                return -1;
            }
            indexMax = Math.max(indexMax, key.intValue());
            count++;
        }
        return indexMax == count ? count : -1;
    }

    private void writeMap(LuaTable table, int nestingDepth) {
        int count = 0;
        for (int slot = table.nextOccupiedSlot(-1); slot >= 0; slot = table.nextOccupiedSlot(slot)) {
            count++;
        }
        writeContainerHeader(0x80, 0xde, count);
        for (int slot = table.nextOccupiedSlot(-1); slot >= 0; slot = table.nextOccupiedSlot(slot)) {
            write(table.keyAt(slot), nestingDepth + 1);
            write(table.valueAt(slot), nestingDepth + 1);
        }
    }

    private void writeContainerHeader(int fixFormatTag, int length16Tag, int count) {
        if (count <= 0xf) {
            output.add(fixFormatTag | count);
        } else if (count <= 0xffff) {
            writeTagged(length16Tag, count, 2);
        } else {
            writeTagged(length16Tag + 1, count, 4);
        }
    }
}
