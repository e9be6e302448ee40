package io.redpoll.node.rdb;

import io.redpoll.platform.bytes.Memory;

/// The checksum of Redis's payloads and files: CRC-64 by Jones, reflected, without inversion (crc64.c). Processes eight
/// bytes at a time, with a table for each of them.
public final class Crc64 {
    private static final long POLYNOMIAL = 0x95ac9329ac4bc9b5L;
    private static final int BYTES_PER_STEP = 8;

    /// For each position and byte value: how a byte that is this many positions before the end changes the checksum.
    private static final long[][] LOOKUP_TABLES = new long[BYTES_PER_STEP][256];

    static {
        for (int i = 0; i < 256; i++) {
            long remainder = i;
            for (int bit = 0; bit < 8; bit++) {
                remainder = (remainder & 1) != 0 ? (remainder >>> 1) ^ POLYNOMIAL : remainder >>> 1;
            }
            LOOKUP_TABLES[0][i] = remainder;
        }
        for (int tableIndex = 1; tableIndex < BYTES_PER_STEP; tableIndex++) {
            for (int i = 0; i < 256; i++) {
                long previousTableValue = LOOKUP_TABLES[tableIndex - 1][i];
                LOOKUP_TABLES[tableIndex][i] =
                        LOOKUP_TABLES[0][(int) previousTableValue & 0xff] ^ (previousTableValue >>> 8);
            }
        }
    }

    private Crc64() {}

    /// Continues the checksum `crc` with bytes outside the heap; begin with 0.
    public static long update(long crc, long address, long length) {
        long remainder = crc;
        long nextAddress = address;
        long endAddress = address + length;
        for (; nextAddress + BYTES_PER_STEP <= endAddress; nextAddress += BYTES_PER_STEP) {
            long remainderXorInput = remainder ^ Memory.getLong(nextAddress);
            remainder = LOOKUP_TABLES[7][(int) remainderXorInput & 0xff]
                    ^ LOOKUP_TABLES[6][(int) (remainderXorInput >>> 8) & 0xff]
                    ^ LOOKUP_TABLES[5][(int) (remainderXorInput >>> 16) & 0xff]
                    ^ LOOKUP_TABLES[4][(int) (remainderXorInput >>> 24) & 0xff]
                    ^ LOOKUP_TABLES[3][(int) (remainderXorInput >>> 32) & 0xff]
                    ^ LOOKUP_TABLES[2][(int) (remainderXorInput >>> 40) & 0xff]
                    ^ LOOKUP_TABLES[1][(int) (remainderXorInput >>> 48) & 0xff]
                    ^ LOOKUP_TABLES[0][(int) (remainderXorInput >>> 56)];
        }
        for (; nextAddress < endAddress; nextAddress++) {
            remainder = LOOKUP_TABLES[0][(int) (remainder ^ Memory.getByte(nextAddress)) & 0xff] ^ (remainder >>> 8);
        }
        return remainder;
    }
}
