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

    static long bytes(long record) {
        return bytes(optionalParts(record), nameLength(record), valueLength(record));
    }

    /// Writes everything but the word and the value.
    static void writeHeaderAndName(long record, int parts, Slice name, int valueLength) {
        int nameLength = name.length();
        int namePower = lengthWidthLog2(nameLength);
        boolean hasValue = (parts & HAS_VALUE) != 0;
        int valuePower = hasValue ? lengthWidthLog2(valueLength) : 0;
        Memory.putByte(record, (byte) (parts | (namePower << NAME_WIDTH_SHIFT) | (valuePower << VALUE_WIDTH_SHIFT)));
        putLength(record + 1, namePower, nameLength);
        if (hasValue) {
            putLength(record + 1 + (1 << namePower), valuePower, valueLength);
        }
        Memory.copy(name.address(), nameAddress(record), nameLength);
    }

    static int optionalParts(long record) {
        return Memory.getByte(record) & (HAS_SCORE_OR_EXPIRY | HAS_VALUE);
    }

    static boolean hasScoreOrExpiry(long record) {
        return (Memory.getByte(record) & HAS_SCORE_OR_EXPIRY) != 0;
    }

    static long scoreOrExpiry(long record) {
        return Memory.getLong(record + scoreOrExpiryOffset(Memory.getByte(record)));
    }

    /// Changes the word of a record for which [#hasScoreOrExpiry(long)] is true.
    static void setScoreOrExpiry(long record, long bits) {
        Memory.putLong(record + scoreOrExpiryOffset(Memory.getByte(record)), bits);
    }

    static int nameLength(long record) {
        return readLength(record + 1, (Memory.getByte(record) >>> NAME_WIDTH_SHIFT) & 3);
    }

    /// The length of the value; 0 if there is none.
    static int valueLength(long record) {
        int head = Memory.getByte(record);
        if ((head & HAS_VALUE) == 0) {
            return 0;
        }
        return readLength(record + 1 + (1 << ((head >>> NAME_WIDTH_SHIFT) & 3)), (head >>> VALUE_WIDTH_SHIFT) & 3);
    }

    static Slice name(long record, Slice view) {
        return view.point(nameAddress(record), nameLength(record));
    }

    static Slice value(long record, Slice view) {
        return view.point(valueAddress(record), valueLength(record));
    }

    static boolean nameEquals(long record, long address, int length) {
        return nameLength(record) == length && Memory.equal(nameAddress(record), address, length);
    }

    static long nameAddress(long record) {
        int head = Memory.getByte(record);
        return record + scoreOrExpiryOffset(head) + ((head & HAS_SCORE_OR_EXPIRY) != 0 ? 8 : 0);
    }

    static long valueAddress(long record) {
        return nameAddress(record) + nameLength(record);
    }

    private static int scoreOrExpiryOffset(int head) {
        int offset = 1 + (1 << ((head >>> NAME_WIDTH_SHIFT) & 3));
        return (head & HAS_VALUE) != 0 ? offset + (1 << ((head >>> VALUE_WIDTH_SHIFT) & 3)) : offset;
    }

    private static int lengthWidthLog2(int length) {
        if (length < 256) {
            return 0;
        }
        return length < 65536 ? 1 : 2;
    }

    private static int readLength(long at, int widthLog2) {
        return switch (widthLog2) {
            case 0 -> Memory.getByte(at) & 0xff;
            case 1 -> Memory.getShort(at) & 0xffff;
            default -> Memory.getInt(at);
        };
    }

    private static void putLength(long at, int widthLog2, int length) {
        switch (widthLog2) {
            case 0 -> Memory.putByte(at, (byte) length);
            case 1 -> Memory.putShort(at, (short) length);
            default -> Memory.putInt(at, length);
        }
    }
}
