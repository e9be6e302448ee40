package io.redpoll.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A Lua string: immutable bytes without a character set.
public final class LuaString implements Comparable<LuaString> {
    /// The memory of a string besides its bytes.
    static final long OBJECT_OVERHEAD_BYTES = 40;

    static final int EXCERPT_BYTES_MAX = 16 << 10;

    public static final LuaString EMPTY = new LuaString(new byte[0]);

    private final byte[] bytes;
    /// The cached hash; 0 if it was not computed yet, unless [#isHashZero].
    private int cachedHash;

    private boolean isHashZero;

    /// The traversal that last counted this string. See [LiveMemory]. Runs that share the string may each count it.
    int lastTraversalId;

    private LuaString(byte[] bytes) {
        this.bytes = bytes;
    }

    /// The text in UTF-8.
    public static LuaString of(String text) {
        return new LuaString(text.getBytes(StandardCharsets.UTF_8));
    }

    /// Uses the bytes without a copy: they must not be changed any more.
    public static LuaString wrap(byte[] bytes) {
        return new LuaString(bytes);
    }

    public static LuaString copyOf(byte[] bytes, int from, int to) {
        return from == to ? EMPTY : new LuaString(Arrays.copyOfRange(bytes, from, to));
    }

    public int length() {
        return bytes.length;
    }

    /// The byte at an index from 0, as 0–255.
    public int byteAt(int index) {
        return bytes[index] & 0xff;
    }

    /// The bytes from one index up to, but not including, another.
    public LuaString substring(int from, int to) {
        return from == 0 && to == bytes.length ? this : copyOf(bytes, from, to);
    }

    /// The bytes without a copy, for reading only.
    public byte[] bytes() {
        return bytes;
    }

    public byte[] toByteArray() {
        return bytes.clone();
    }

    public void copyTo(byte[] target, int targetOffset) {
        System.arraycopy(bytes, 0, target, targetOffset, bytes.length);
    }

    /// The same hash as in Redis's Lua, computed over all bytes from the last to the first. It determines the order of
    /// `pairs`.
    @Override
    public int hashCode() {
        int result = cachedHash;
        if (result == 0 && !isHashZero) {
            result = bytes.length;
            for (int i = bytes.length - 1; i >= 0; i--) {
                result ^= (result << 5) + (result >>> 2) + (bytes[i] & 0xff);
            }
            cachedHash = result;
            isHashZero = result == 0;
        }
        return result;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof LuaString string && Arrays.equals(bytes, string.bytes));
    }

    /// Compares unsigned bytes, like `strcoll` in the C locale.
    @Override
    public int compareTo(LuaString other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    /// Like [#toString()], but truncated. For error messages, whose copies are not charged to the script.
    public String excerpt() {
        return new String(bytes, 0, Math.min(bytes.length, EXCERPT_BYTES_MAX), StandardCharsets.UTF_8);
    }

    /// The bytes decoded as UTF-8, for people. Not every string is valid text.
    @Override
    public String toString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
