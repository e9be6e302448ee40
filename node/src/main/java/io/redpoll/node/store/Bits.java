package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;

/// Bits of off-heap bytes. They are counted from 0, the highest bit of each byte first, as SETBIT counts them.
///
/// Works on words of eight bytes if it can. There are no checks: the caller must stay within the bytes.
public final class Bits {
    private Bits() {}

    /// The bit at an offset: 0 or 1.
    public static int get(long address, long bitOffset) {
        return (Memory.getByte(address + (bitOffset >>> 3)) >> (7 - (bitOffset & 7))) & 1;
    }

    /// @param bit 0 or 1
    static void put(long address, long bitOffset, int bit) {
        long byteAddress = address + (bitOffset >>> 3);
        int shift = 7 - (int) (bitOffset & 7);
        Memory.putByte(byteAddress, (byte) ((Memory.getByte(byteAddress) & ~(1 << shift)) | (bit << shift)));
    }

    /// Number of set bits from `startBit` (inclusive) to `endBit` (exclusive).
    public static long countSetBits(long address, long startBit, long endBit) {
        if (startBit >= endBit) {
            return 0;
        }
        long byteAddress = address + (startBit >>> 3);
        long lastByteAddress = address + ((endBit - 1) >>> 3);
        int headMask = firstByteMask(startBit);
        int tailMask = lastByteMask(endBit);
        if (byteAddress == lastByteAddress) {
            return Integer.bitCount(Memory.getByte(byteAddress) & headMask & tailMask);
        }
        long count = Integer.bitCount(Memory.getByte(byteAddress++) & headMask);
        for (; byteAddress + 8 <= lastByteAddress; byteAddress += 8) {
            count += Long.bitCount(Memory.getLong(byteAddress));
        }
        for (; byteAddress < lastByteAddress; byteAddress++) {
            count += Integer.bitCount(Memory.getByte(byteAddress) & 0xff);
        }
        return count + Integer.bitCount(Memory.getByte(lastByteAddress) & tailMask);
    }

    /// The index of the first bit that equals `bit`, from `startBit` (inclusive) to `endBit` (exclusive); -1 if
    /// there is none.
    ///
    /// @param bit 0 or 1
    public static long indexOfFirst(long address, int bit, long startBit, long endBit) {
        if (startBit >= endBit) {
            return -1;
        }
        long invertMask = bit == 1 ? 0 : -1;
        long byteAddress = address + (startBit >>> 3);
        long lastByteAddress = address + ((endBit - 1) >>> 3);
        int mask = firstByteMask(startBit);
        while (byteAddress < lastByteAddress) {
            int matchingBits = (int) (Memory.getByte(byteAddress) ^ invertMask) & mask;
            if (matchingBits != 0) {
                return offsetOfHighestSetBit(address, byteAddress, matchingBits);
            }
            mask = 0xff;
            byteAddress++;
            for (; byteAddress + 8 <= lastByteAddress; byteAddress += 8) {
                long word = Memory.getLong(byteAddress) ^ invertMask;
                if (word != 0) {
                    return ((byteAddress - address) << 3) + Long.numberOfLeadingZeros(Long.reverseBytes(word));
                }
            }
        }
        int matchingBits = (int) (Memory.getByte(byteAddress) ^ invertMask) & mask & lastByteMask(endBit);
        return matchingBits == 0 ? -1 : offsetOfHighestSetBit(address, byteAddress, matchingBits);
    }

    /// The bits from `bitOffset` on as a number, its highest bit first; bits after the end of the bytes are 0.
    ///
    /// @param length the number of bytes at `address`
    /// @param fieldBits 1–64
    public static long getField(long address, int length, long bitOffset, int fieldBits) {
        long firstByteIndex = bitOffset >>> 3;
        int shift = (int) (bitOffset & 7);
        long fieldValue = bigEndianWord(address, length, firstByteIndex) << shift;
        if (shift + fieldBits > 64 && firstByteIndex + 8 < length) {
            fieldValue |= (Memory.getByte(address + firstByteIndex + 8) & 0xff) >>> (8 - shift);
        }
        return fieldValue >>> (64 - fieldBits);
    }

    /// Overwrites bits from `bitOffset` on with the low bits of a number. All of them must exist.
    ///
    /// @param fieldBits 1–64
    public static void putField(long address, long bitOffset, int fieldBits, long fieldValue) {
        long unwrittenValue = fieldValue;
        long endBit = bitOffset + fieldBits;
        while (endBit > bitOffset) {
            long byteAddress = address + ((endBit - 1) >>> 3);
            int trailingBits = (int) (-endBit & 7);
            int bitsInByte = (int) Math.min(endBit - bitOffset, 8 - trailingBits);
            int mask = ((1 << bitsInByte) - 1) << trailingBits;
            Memory.putByte(byteAddress, (byte)
                    ((Memory.getByte(byteAddress) & ~mask) | (((int) unwrittenValue << trailingBits) & mask)));
            unwrittenValue >>>= bitsInByte;
            endBit -= bitsInByte;
        }
    }

    /// Eight bytes from `firstByteIndex` on as a number, the first byte as the highest.
    private static long bigEndianWord(long address, int length, long firstByteIndex) {
        if (firstByteIndex + 8 <= length) {
            return Long.reverseBytes(Memory.getLong(address + firstByteIndex));
        }
        long word = 0;
        for (long byteIndex = firstByteIndex; byteIndex < length; byteIndex++) {
            word |= (Memory.getByte(address + byteIndex) & 0xffL) << (56 - ((byteIndex - firstByteIndex) << 3));
        }
        return word;
    }

    /// A mask for the bits of a byte from `startBit` on.
    private static int firstByteMask(long startBit) {
        return 0xff >>> (startBit & 7);
    }

    /// A mask for the bits of the last byte before `endBit`.
    private static int lastByteMask(long endBit) {
        return (0xff << (-endBit & 7)) & 0xff;
    }

    private static long offsetOfHighestSetBit(long address, long byteAddress, int byteBits) {
        return ((byteAddress - address) << 3) + Integer.numberOfLeadingZeros(byteBits) - 24;
    }
}
