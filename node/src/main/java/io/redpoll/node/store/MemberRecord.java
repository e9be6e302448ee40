package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A field of a large hash, or a member of a large set or sorted set, in one block of memory. This class defines the
/// layout.
///
/// ```
///   1        head      bit 0 WORD · 1 VALUE · bits 2–3 bytes of the name's length · 4–5 of the value's, as
///                      powers of two
///   1, 2, 4  length of the name
///  (1, 2, 4) length of the value, if VALUE
///  (8)       word, if WORD: when a field expires, in ms since 1970; a member's score
///            name
///            value
/// ```
final class MemberRecord {
    static final int HAS_SCORE_OR_EXPIRY = 1;
    static final int HAS_VALUE = 2;

    private static final int NAME_WIDTH_SHIFT = 2;
    private static final int VALUE_WIDTH_SHIFT = 4;

    private MemberRecord() {}

    /// The size of a record in bytes.
    ///
    /// @param parts [#HAS_SCORE_OR_EXPIRY], [#HAS_VALUE], both or neither
    static long bytes(int parts, int nameLength, int valueLength) {
        long bytes = 1L + (1 << lengthWidthLog2(nameLength)) + nameLength;
        if ((parts & HAS_VALUE) != 0) {
            bytes += (1 << lengthWidthLog2(valueLength)) + (long) valueLength;
        }
        return (parts & HAS_SCORE_OR_EXPIRY) != 0 ? bytes + 8 : bytes;
    }

    static long bytes(long recordAddress) {
        return bytes(optionalParts(recordAddress), nameLength(recordAddress), valueLength(recordAddress));
    }

    /// Writes everything but the word and the value.
    static void writeHeaderAndName(long recordAddress, int parts, Slice name, int valueLength) {
        int nameLength = name.length();
        int nameWidthLog2 = lengthWidthLog2(nameLength);
        boolean hasValue = (parts & HAS_VALUE) != 0;
        int valueWidthLog2 = hasValue ? lengthWidthLog2(valueLength) : 0;
        Memory.putByte(recordAddress, (byte)
                (parts | (nameWidthLog2 << NAME_WIDTH_SHIFT) | (valueWidthLog2 << VALUE_WIDTH_SHIFT)));
        putLength(recordAddress + 1, nameWidthLog2, nameLength);
        if (hasValue) {
            putLength(recordAddress + 1 + (1 << nameWidthLog2), valueWidthLog2, valueLength);
        }
        Memory.copy(name.address(), nameAddress(recordAddress), nameLength);
    }

    static int optionalParts(long recordAddress) {
        return Memory.getByte(recordAddress) & (HAS_SCORE_OR_EXPIRY | HAS_VALUE);
    }

    static boolean hasScoreOrExpiry(long recordAddress) {
        return (Memory.getByte(recordAddress) & HAS_SCORE_OR_EXPIRY) != 0;
    }

    static long scoreOrExpiry(long recordAddress) {
        return Memory.getLong(recordAddress + scoreOrExpiryOffset(Memory.getByte(recordAddress)));
    }

    /// Changes the word of a record for which [#hasScoreOrExpiry(long)] is true.
    static void setScoreOrExpiry(long recordAddress, long scoreBitsOrExpiryMs) {
        Memory.putLong(recordAddress + scoreOrExpiryOffset(Memory.getByte(recordAddress)), scoreBitsOrExpiryMs);
    }

    static int nameLength(long recordAddress) {
        return readLength(recordAddress + 1, (Memory.getByte(recordAddress) >>> NAME_WIDTH_SHIFT) & 3);
    }

    /// The length of the value; 0 if there is none.
    static int valueLength(long recordAddress) {
        int headerByte = Memory.getByte(recordAddress);
        if ((headerByte & HAS_VALUE) == 0) {
            return 0;
        }
        return readLength(
                recordAddress + 1 + (1 << ((headerByte >>> NAME_WIDTH_SHIFT) & 3)),
                (headerByte >>> VALUE_WIDTH_SHIFT) & 3);
    }

    static Slice name(long recordAddress, Slice view) {
        return view.point(nameAddress(recordAddress), nameLength(recordAddress));
    }

    static Slice value(long recordAddress, Slice view) {
        return view.point(valueAddress(recordAddress), valueLength(recordAddress));
    }

    static boolean nameEquals(long recordAddress, long address, int length) {
        return nameLength(recordAddress) == length && Memory.equal(nameAddress(recordAddress), address, length);
    }

    static long nameAddress(long recordAddress) {
        int headerByte = Memory.getByte(recordAddress);
        return recordAddress + scoreOrExpiryOffset(headerByte) + ((headerByte & HAS_SCORE_OR_EXPIRY) != 0 ? 8 : 0);
    }

    static long valueAddress(long recordAddress) {
        return nameAddress(recordAddress) + nameLength(recordAddress);
    }

    private static int scoreOrExpiryOffset(int headerByte) {
        int offset = 1 + (1 << ((headerByte >>> NAME_WIDTH_SHIFT) & 3));
        return (headerByte & HAS_VALUE) != 0 ? offset + (1 << ((headerByte >>> VALUE_WIDTH_SHIFT) & 3)) : offset;
    }

    private static int lengthWidthLog2(int length) {
        if (length < 256) {
            return 0;
        }
        return length < 65536 ? 1 : 2;
    }

    private static int readLength(long lengthAddress, int widthLog2) {
        return switch (widthLog2) {
            case 0 -> Memory.getByte(lengthAddress) & 0xff;
            case 1 -> Memory.getShort(lengthAddress) & 0xffff;
            default -> Memory.getInt(lengthAddress);
        };
    }

    private static void putLength(long lengthAddress, int widthLog2, int length) {
        switch (widthLog2) {
            case 0 -> Memory.putByte(lengthAddress, (byte) length);
            case 1 -> Memory.putShort(lengthAddress, (short) length);
            default -> Memory.putInt(lengthAddress, length);
        }
    }
}
