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

    private final @Nullable T[] valueByBucket;
    private final long[] packedNames;
    private final int bucketIndexMask;

    /// @param nameOf the name by which a value is found. Error messages show the value itself
    @SuppressWarnings("unchecked") // the array never leaves this class
    NameTable(List<T> entries, Function<T, String> nameOf) {
        int bucketCount = Integer.highestOneBit(Math.max(4, entries.size()) * 4);
        valueByBucket = (@Nullable T[]) new Object[bucketCount];
        packedNames = new long[bucketCount * LONGS_PER_NAME];
        bucketIndexMask = bucketCount - 1;
        for (var value : entries) {
            add(Slice.of(nameOf.apply(value)), value);
        }
    }

    private void add(Slice name, T value) {
        int length = name.length();
        if (length == 0 || length > NAME_LENGTH_MAX) {
            throw new IllegalArgumentException(value + ": a name has 1 to " + NAME_LENGTH_MAX + " bytes");
        }
        long firstBytes = firstEightBytes(name.address(), length);
        long middleBytes = middleEightBytes(name.address(), length);
        long lastBytes = lastEightBytes(name.address(), length);
        int bucketIndex = firstProbeIndex(firstBytes, lastBytes, length);
        while (valueByBucket[bucketIndex] != null) {
            if (bucketHasName(bucketIndex, firstBytes, middleBytes, lastBytes, length)) {
                throw new IllegalArgumentException(value + " is declared twice");
            }
            bucketIndex = (bucketIndex + 1) & bucketIndexMask;
        }
        valueByBucket[bucketIndex] = value;
        packedNames[bucketIndex * LONGS_PER_NAME] = firstBytes;
        packedNames[bucketIndex * LONGS_PER_NAME + 1] = middleBytes;
        packedNames[bucketIndex * LONGS_PER_NAME + 2] = lastBytes;
        packedNames[bucketIndex * LONGS_PER_NAME + 3] = length;
    }

    @Nullable
    T find(Slice name) {
        int length = name.length();
        if (length == 0 || length > NAME_LENGTH_MAX) {
            return null;
        }
        long firstBytes = firstEightBytes(name.address(), length);
        long middleBytes = middleEightBytes(name.address(), length);
        long lastBytes = lastEightBytes(name.address(), length);
        int bucketIndex = firstProbeIndex(firstBytes, lastBytes, length);
        while (valueByBucket[bucketIndex] != null) {
            if (bucketHasName(bucketIndex, firstBytes, middleBytes, lastBytes, length)) {
                return valueByBucket[bucketIndex];
            }
            bucketIndex = (bucketIndex + 1) & bucketIndexMask;
        }
        return null;
    }

    private boolean bucketHasName(int bucketIndex, long firstBytes, long middleBytes, long lastBytes, int length) {
        int packedNameOffset = bucketIndex * LONGS_PER_NAME;
        return packedNames[packedNameOffset] == firstBytes
                && packedNames[packedNameOffset + 1] == middleBytes
                && packedNames[packedNameOffset + 2] == lastBytes
                && packedNames[packedNameOffset + 3] == length;
    }

    private int firstProbeIndex(long firstBytes, long lastBytes, int length) {
        long hash = (firstBytes ^ Long.rotateLeft(lastBytes, 29) ^ length) * 0x9e37_79b9_7f4a_7c15L;
        return (int) (hash >>> 40) & bucketIndexMask;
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
        long lowSevenBits = bytes & 0x7f7f_7f7f_7f7f_7f7fL;
        long atLeastABits = lowSevenBits + 0x3f3f_3f3f_3f3f_3f3fL; // 0x80 − 'A': the highest bit is set from A on
        long aboveZBits = lowSevenBits + 0x2525_2525_2525_2525L; // 0x7f − 'Z': the highest bit is set after Z
        long upperCaseBits = (atLeastABits ^ aboveZBits) & ~bytes & 0x8080_8080_8080_8080L;
        return bytes | upperCaseBits >>> 2;
    }
}
