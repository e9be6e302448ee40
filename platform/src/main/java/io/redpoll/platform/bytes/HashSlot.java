package io.redpoll.platform.bytes;

import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;

/// Computes the hash slot of a key, one of 16384: CRC16 of its hash tag, or of the whole key if it has none (Redis
/// cluster specification, "Key distribution model" and "Hash tags").
///
/// CRC16 is the XMODEM one (polynomial 0x1021, most significant bit first, initially 0), computed eight bytes at a time
/// with eight tables ("slicing-by-8").
public final class HashSlot {
    public static final int COUNT = 16384;

    private static final long ONE_IN_EACH_BYTE = 0x0101_0101_0101_0101L;
    private static final char[] CRC_TABLES = buildCrcTables();

    private HashSlot() {}

    /// The slot: 0 to [#COUNT] − 1.
    public static int of(long address, int length) {
        int openBraceIndex = indexOf((byte) '{', address, length);
        if (openBraceIndex < length) {
            int closeBraceIndex = openBraceIndex + 1;
            while (closeBraceIndex < length && Memory.getByte(address + closeBraceIndex) != '}') {
                closeBraceIndex++;
            }
            if (closeBraceIndex < length && closeBraceIndex > openBraceIndex + 1) {
                return crc16(address + openBraceIndex + 1, closeBraceIndex - openBraceIndex - 1) & (COUNT - 1);
            }
        }
        return crc16(address, length) & (COUNT - 1);
    }

    /// Like [#of(long, int)], for a key on the heap. Allocates a copy.
    public static int of(byte[] key) {
        try (var arena = Arena.ofConfined()) {
            return of(arena.allocateFrom(ValueLayout.JAVA_BYTE, key).address(), key.length);
        }
    }

    /// The index of the first byte that equals `wantedByte`, or `length` if there is none. Checks eight bytes at a
    /// time, because hardly any key has a hash tag.
    private static int indexOf(byte wantedByte, long address, int length) {
        long wantedInEachByte = (wantedByte & 0xff) * ONE_IN_EACH_BYTE;
        int offset = 0;
        for (; offset + 8 <= length; offset += 8) {
            long zeroWhereEqual = Memory.getLong(address + offset) ^ wantedInEachByte;
            long matchBits = (zeroWhereEqual - ONE_IN_EACH_BYTE) & ~zeroWhereEqual & (ONE_IN_EACH_BYTE << 7);
            if (matchBits != 0) {
                return offset + (Long.numberOfTrailingZeros(matchBits) >>> 3);
            }
        }
        while (offset < length && Memory.getByte(address + offset) != wantedByte) {
            offset++;
        }
        return offset;
    }

    static int crc16(long address, int length) {
        int crc = 0;
        long nextAddress = address;
        int remainingBytes = length;
        while (remainingBytes >= 8) {
            long word = Memory.getLong(nextAddress);
            int firstTableIndex = ((int) word & 0xff) ^ (crc >>> 8);
            int secondTableIndex = ((int) (word >>> 8) & 0xff) ^ (crc & 0xff);
            crc = CRC_TABLES[7 * 256 + firstTableIndex]
                    ^ CRC_TABLES[6 * 256 + secondTableIndex]
                    ^ CRC_TABLES[5 * 256 + ((int) (word >>> 16) & 0xff)]
                    ^ CRC_TABLES[4 * 256 + ((int) (word >>> 24) & 0xff)]
                    ^ CRC_TABLES[3 * 256 + ((int) (word >>> 32) & 0xff)]
                    ^ CRC_TABLES[2 * 256 + ((int) (word >>> 40) & 0xff)]
                    ^ CRC_TABLES[256 + ((int) (word >>> 48) & 0xff)]
                    ^ CRC_TABLES[(int) (word >>> 56) & 0xff];
            nextAddress += 8;
            remainingBytes -= 8;
        }
        while (remainingBytes > 0) {
            crc = (char) (crc << 8) ^ CRC_TABLES[(crc >>> 8) ^ (Memory.getByte(nextAddress) & 0xff)];
            nextAddress++;
            remainingBytes--;
        }
        return crc;
    }

    /// Table `k` has the CRC of each byte followed by `k` zero bytes.
    private static char[] buildCrcTables() {
        var tables = new char[8 * 256];
        for (int value = 0; value < 256; value++) {
            int crc = value << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
            }
            tables[value] = (char) crc;
        }
        for (int k = 1; k < 8; k++) {
            for (int value = 0; value < 256; value++) {
                int previousTableCrc = tables[(k - 1) * 256 + value];
                tables[k * 256 + value] = (char) ((previousTableCrc << 8) ^ tables[previousTableCrc >>> 8]);
            }
        }
        return tables;
    }
}
