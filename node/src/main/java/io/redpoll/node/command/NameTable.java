package io.redpoll.node.command;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Finds a value, such as a command, by its name in any case, without allocation: an open-addressed table, immutable
/// once built.
///
/// A name of up to 24 bytes is distinguished by its length and at most three loads of 8 bytes: the first eight, the
/// second eight if there are more than 16, and the last eight, which may overlap. Case is folded eight bytes at a
/// time: of each byte we compute whether it lies between `A` and `Z`, and set the bit that makes it lower case.
final class NameTable<T> {
    /// The longest name that can be found.
    static final int NAME_LENGTH_MAX = 24;

    private static final int LONGS_PER_NAME = 4;

    private final @Nullable T[] values;
    private final long[] packedNames;
    private final int indexMask;

    /// @param nameOf the name by which a value is found. Error messages show the value itself
    @SuppressWarnings("unchecked") // the array never leaves this class
    NameTable(List<T> entries, Function<T, String> nameOf) {
        int size = Integer.highestOneBit(Math.max(4, entries.size()) * 4);
        values = (@Nullable T[]) new Object[size];
        packedNames = new long[size * LONGS_PER_NAME];
        indexMask = size - 1;
        for (var value : entries) {
            add(Slice.of(nameOf.apply(value)), value);
        }
    }

    private void add(Slice name, T value) {
        int length = name.length();
        if (length == 0 || length > NAME_LENGTH_MAX) {
            throw new IllegalArgumentException(value + ": a name has 1 to " + NAME_LENGTH_MAX + " bytes");
        }
        long first = firstEightBytes(name.address(), length);
        long middle = middleEightBytes(name.address(), length);
        long last = lastEightBytes(name.address(), length);
        int at = firstProbeIndex(first, last, length);
        while (values[at] != null) {
            if (matches(at, first, middle, last, length)) {
                throw new IllegalArgumentException(value + " is declared twice");
            }
            at = (at + 1) & indexMask;
        }
        values[at] = value;
        packedNames[at * LONGS_PER_NAME] = first;
        packedNames[at * LONGS_PER_NAME + 1] = middle;
        packedNames[at * LONGS_PER_NAME + 2] = last;
        packedNames[at * LONGS_PER_NAME + 3] = length;
    }

    @Nullable
    T find(Slice name) {
        int length = name.length();
        if (length == 0 || length > NAME_LENGTH_MAX) {
            return null;
        }
        long first = firstEightBytes(name.address(), length);
        long middle = middleEightBytes(name.address(), length);
        long last = lastEightBytes(name.address(), length);
        int at = firstProbeIndex(first, last, length);
        while (values[at] != null) {
            if (matches(at, first, middle, last, length)) {
                return values[at];
            }
            at = (at + 1) & indexMask;
        }
        return null;
    }

    private boolean matches(int at, long first, long middle, long last, int length) {
        int word = at * LONGS_PER_NAME;
        return packedNames[word] == first
                && packedNames[word + 1] == middle
                && packedNames[word + 2] == last
                && packedNames[word + 3] == length;
    }

    private int firstProbeIndex(long first, long last, int length) {
        long mixed = (first ^ Long.rotateLeft(last, 29) ^ length) * 0x9e37_79b9_7f4a_7c15L;
        return (int) (mixed >>> 40) & indexMask;
    }

    private static long firstEightBytes(long address, int length) {
        if (length >= 8) {
            return toLowerCase(Memory.getLong(address));
        }
        long bytes = 0;
        for (int i = length - 1; i >= 0; i--) {
            bytes = bytes << 8 | (Memory.getByte(address + i) & 0xff);
        }
        return toLowerCase(bytes);
    }

    private static long middleEightBytes(long address, int length) {
        return length > 16 ? toLowerCase(Memory.getLong(address + 8)) : 0;
    }

    private static long lastEightBytes(long address, int length) {
        return length > 8 ? toLowerCase(Memory.getLong(address + length - 8)) : 0;
    }

    private static long toLowerCase(long bytes) {
        long low = bytes & 0x7f7f_7f7f_7f7f_7f7fL;
        long fromA = low + 0x3f3f_3f3f_3f3f_3f3fL; // 0x80 − 'A': the highest bit is set from A on
        long afterZ = low + 0x2525_2525_2525_2525L; // 0x7f − 'Z': the highest bit is set after Z
        long upper = (fromA ^ afterZ) & ~bytes & 0x8080_8080_8080_8080L;
        return bytes | upper >>> 2;
    }
}
