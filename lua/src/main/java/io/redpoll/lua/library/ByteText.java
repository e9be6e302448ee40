package io.redpoll.lua.library;

import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import java.util.Arrays;

/// Builds a string within one host function. Its memory is charged to the run before it is allocated.
final class ByteText {
    private static final int INITIAL_CAPACITY = 64;
    private static final int CAPACITY_MAX = Integer.MAX_VALUE - 16;

    private final LuaRun run;
    private byte[] bytes;
    private int size;

    ByteText(LuaRun run) {
        this(run, INITIAL_CAPACITY);
    }

    /// @param capacity the expected number of bytes
    ByteText(LuaRun run, long capacity) {
        this.run = run;
        run.chargeAndHold(capacity);
        this.bytes = new byte[checkedCapacity(capacity)];
    }

    private static int checkedCapacity(long capacity) {
        if (capacity > CAPACITY_MAX) {
            throw new LuaError("not enough memory");
        }
        return (int) capacity;
    }

    ByteText add(int byteValue) {
        if (size == bytes.length) {
            ensureRoom(1);
        }
        bytes[size++] = (byte) byteValue;
        return this;
    }

    ByteText add(byte[] source, int from, int to) {
        int count = to - from;
        ensureRoom(count);
        System.arraycopy(source, from, bytes, size, count);
        size += count;
        return this;
    }

    ByteText add(LuaString string) {
        return add(string.bytes(), 0, string.length());
    }

    /// Adds text with characters below 256.
    @SuppressWarnings("deprecation") // the only way without another copy
    ByteText add(String text) {
        int count = text.length();
        ensureRoom(count);
        text.getBytes(0, count, bytes, size);
        size += count;
        return this;
    }

    ByteText addRepeated(int byteValue, int count) {
        if (count > 0) {
            ensureRoom(count);
            Arrays.fill(bytes, size, size + count, (byte) byteValue);
            size += count;
        }
        return this;
    }

    /// Adds the lowest bytes of a number, in little-endian or big-endian order.
    ByteText addInteger(long value, int byteCount, boolean isBigEndian) {
        ensureRoom(byteCount);
        for (int i = 0; i < byteCount; i++) {
            int shift = 8 * (isBigEndian ? byteCount - 1 - i : i);
            bytes[size++] = (byte) (shift < Long.SIZE ? value >>> shift : 0);
        }
        return this;
    }

    private void ensureRoom(int additionalBytes) {
        long neededCapacity = (long) size + additionalBytes;
        if (neededCapacity > bytes.length) {
            run.checkpoint();
            long capacity = Math.max(neededCapacity, Math.min(2L * bytes.length, CAPACITY_MAX));
            run.charge(capacity);
            run.adjustHostHeldBytes(capacity - bytes.length);
            bytes = Arrays.copyOf(bytes, checkedCapacity(capacity));
        }
    }

    /// Returns the string. This object must not be used any more.
    LuaString toLuaString() {
        if (size == 0) {
            return LuaString.EMPTY;
        }
        boolean isFull = size == bytes.length;
        run.chargeString(isFull ? 0 : size);
        run.adjustHostHeldBytes(-bytes.length);
        return isFull ? LuaString.wrap(bytes) : LuaString.copyOf(bytes, 0, size);
    }
}
