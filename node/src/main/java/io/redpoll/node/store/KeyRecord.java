package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// The layout of a key's record: the key with all that belongs to it, in one block of memory.
///
/// ```
///   8   header    bits 0–3 type · 4–7 encoding · 8–10 options · 11 already in the snapshot
///                 · 12–22 size mark, see SizeCounter · 23–31 key length and 32–39 value length if not LONG
///                 · 40–63 time of last use in seconds, modulo 2²⁴
///  (8)  expiry    milliseconds since 1970, if EXPIRES
///  (8)  lengths   32 bits key · 32 bits value, if LONG: a key above 511 or a value above 255 bytes
///  (8)  capacity  bytes of the whole block, if SPARE: room for the value to grow
///       key
///       value
/// ```
///
/// So a key and a value of 16 bytes each need 40 bytes.
final class KeyRecord {
    static final int SHORT_KEY_LENGTH_MAX = 511;
    static final int SHORT_VALUE_LENGTH_MAX = 255;

    static final long HAS_EXPIRY = 1 << 8;
    static final long HAS_LONG_LENGTHS = 1 << 9;
    static final long HAS_SPARE_CAPACITY = 1 << 10;

    private static final long LAYOUT_FLAGS_MASK = HAS_EXPIRY | HAS_LONG_LENGTHS | HAS_SPARE_CAPACITY;

    /// The current snapshot has this record already, or does not need it because the record is newer.
    private static final long IS_IN_SNAPSHOT = 1 << 11;
    private static final int HEADER_BYTES = 8;
    private static final int SIZE_MARK_SHIFT = 12;
    private static final long SIZE_MARK_MASK = 0x7ffL << SIZE_MARK_SHIFT;
    private static final int KEY_LENGTH_SHIFT = 23;
    private static final int USAGE_MARK_SHIFT = 40;
    static final int USAGE_MARK_MASK = 0xff_ffff;
    private static final int SECONDS_PER_DAY = 24 * 3600;

    private KeyRecord() {}

    static long header(long recordAddress) {
        return Memory.getLong(recordAddress);
    }

    static int type(long recordAddress) {
        return (int) header(recordAddress) & 15;
    }

    static int encoding(long recordAddress) {
        return (int) (header(recordAddress) >>> 4) & 15;
    }

    /// The type and encoding of the record, see [Encoding#kind(int, int)].
    static int kind(long recordAddress) {
        return (int) header(recordAddress) & 0xff;
    }

    /// Changes the kind. The bytes of the value must already match it.
    static void setKind(long recordAddress, int kind) {
        Memory.putByte(recordAddress, (byte) kind);
    }

    static boolean isString(long recordAddress) {
        return type(recordAddress) == Type.STRING;
    }

    static boolean expires(long recordAddress) {
        return (header(recordAddress) & HAS_EXPIRY) != 0;
    }

    /// [ExpiryTime#NONE] if the key does not expire.
    static long expiresAt(long recordAddress) {
        return expires(recordAddress) ? Memory.getLong(recordAddress + HEADER_BYTES) : ExpiryTime.NONE;
    }

    /// Changes the expiry time. The key must have one already.
    static void setExpiresAt(long recordAddress, long atMs) {
        Memory.putLong(recordAddress + HEADER_BYTES, atMs);
    }

    static boolean isInSnapshot(long recordAddress) {
        return (header(recordAddress) & IS_IN_SNAPSHOT) != 0;
    }

    static void setInSnapshot(long recordAddress, boolean isInSnapshot) {
        long headerBits = header(recordAddress);
        Memory.putLong(recordAddress, isInSnapshot ? headerBits | IS_IN_SNAPSHOT : headerBits & ~IS_IN_SNAPSHOT);
    }

    static boolean isExpired(long recordAddress, long nowMs) {
        return expires(recordAddress) && Memory.getLong(recordAddress + HEADER_BYTES) <= nowMs;
    }

    static int keyLength(long recordAddress) {
        return keyLength(recordAddress, header(recordAddress));
    }

    private static int keyLength(long recordAddress, long headerBits) {
        return (headerBits & HAS_LONG_LENGTHS) != 0
                ? Memory.getInt(lengthsAddress(recordAddress, headerBits))
                : (int) (headerBits >>> KEY_LENGTH_SHIFT) & SHORT_KEY_LENGTH_MAX;
    }

    static int valueLength(long recordAddress) {
        long headerBits = header(recordAddress);
        return (headerBits & HAS_LONG_LENGTHS) != 0
                ? Memory.getInt(lengthsAddress(recordAddress, headerBits) + 4)
                : (int) (headerBits >>> 32) & 0xff;
    }

    static long keyAddress(long recordAddress) {
        return recordAddress + keyOffset(header(recordAddress));
    }

    static long valueAddress(long recordAddress) {
        return keyAddress(recordAddress) + keyLength(recordAddress);
    }

    static boolean keyEquals(long recordAddress, long address, int length) {
        long headerBits = header(recordAddress);
        return keyLength(recordAddress, headerBits) == length
                && Memory.equal(recordAddress + keyOffset(headerBits), address, length);
    }

    static Slice key(long recordAddress, Slice view) {
        return view.point(keyAddress(recordAddress), keyLength(recordAddress));
    }

    static Slice value(long recordAddress, Slice view) {
        return view.point(valueAddress(recordAddress), valueLength(recordAddress));
    }

    /// The allocated size of the record in bytes.
    static long allocatedBytes(long recordAddress) {
        long headerBits = header(recordAddress);
        if ((headerBits & HAS_SPARE_CAPACITY) != 0) {
            return Memory.getLong(lengthsAddress(recordAddress, headerBits) + 8);
        }
        return keyOffset(headerBits) + (long) keyLength(recordAddress) + valueLength(recordAddress);
    }

    /// Converts a value's length to an int, after checking that a record can hold it.
    ///
    /// @throws ValueTooLongException if it cannot
    static int checkedLength(long valueLength) {
        assert valueLength >= 0 : "a length overflowed: " + valueLength;
        if (valueLength > Slice.VALUE_BYTES_MAX) {
            throw ValueTooLongException.INSTANCE;
        }
        return (int) valueLength;
    }

    /// The size in bytes that a record with these properties needs.
    static long neededBytes(long layoutFlags, int keyLength, long valueLength) {
        return keyOffset(layoutFlags) + keyLength + valueLength;
    }

    /// The options that a record needs for these lengths.
    static long layoutFlagsFor(int keyLength, long valueLength, boolean expires, boolean hasSpareCapacity) {
        boolean hasLongLengths =
                hasSpareCapacity || keyLength > SHORT_KEY_LENGTH_MAX || valueLength > SHORT_VALUE_LENGTH_MAX;
        return (expires ? HAS_EXPIRY : 0)
                | (hasLongLengths ? HAS_LONG_LENGTHS : 0)
                | (hasSpareCapacity ? HAS_SPARE_CAPACITY : 0);
    }

    static long layoutFlags(long recordAddress) {
        return header(recordAddress) & LAYOUT_FLAGS_MASK;
    }

    /// Writes everything except the key and the value, whose addresses are then [#keyAddress(long)] and
    /// [#valueAddress(long)].
    ///
    /// @param kind the result of [Encoding#kind(int, int)]; for a string, [Type#STRING] or
    ///     [Strings#EDITED_IN_PLACE_KIND]
    static void writeMetadata(
            long recordAddress,
            int kind,
            long layoutFlags,
            int keyLength,
            int valueLength,
            long expiresAtMs,
            long capacityBytes,
            int usageMark) {
        boolean hasLongLengths = (layoutFlags & HAS_LONG_LENGTHS) != 0;
        long writeAddress = recordAddress + HEADER_BYTES;
        Memory.putLong(
                recordAddress,
                kind
                        | layoutFlags
                        | (hasLongLengths ? 0 : ((long) keyLength << KEY_LENGTH_SHIFT) | ((long) valueLength << 32))
                        | ((long) (usageMark & USAGE_MARK_MASK) << USAGE_MARK_SHIFT));
        if ((layoutFlags & HAS_EXPIRY) != 0) {
            Memory.putLong(writeAddress, expiresAtMs);
            writeAddress += 8;
        }
        if (hasLongLengths) {
            Memory.putInt(writeAddress, keyLength);
            Memory.putInt(writeAddress + 4, valueLength);
            if ((layoutFlags & HAS_SPARE_CAPACITY) != 0) {
                Memory.putLong(writeAddress + 8, capacityBytes);
            }
        }
    }

    /// Changes the length of the value. The options for the new length must be the same, and the block must have room.
    static void setValueLength(long recordAddress, int length) {
        long headerBits = header(recordAddress);
        if ((headerBits & HAS_LONG_LENGTHS) != 0) {
            Memory.putInt(lengthsAddress(recordAddress, headerBits) + 4, length);
        } else {
            Memory.putByte(recordAddress + 4, (byte) length);
        }
    }

    /// The buckets in which the [SizeCounter] has counted a collection; 0 after [#writeMetadata].
    static int sizeMark(long recordAddress) {
        return (int) ((header(recordAddress) & SIZE_MARK_MASK) >>> SIZE_MARK_SHIFT);
    }

    static void setSizeMark(long recordAddress, int mark) {
        Memory.putLong(recordAddress, (header(recordAddress) & ~SIZE_MARK_MASK) | ((long) mark << SIZE_MARK_SHIFT));
    }

    /// When the key was last used, in seconds modulo 2²⁴.
    static int usageMark(long recordAddress) {
        return (int) (header(recordAddress) >>> USAGE_MARK_SHIFT);
    }

    /// Marks the record as used. Writes only if the time has changed.
    static void setUsageMark(long recordAddress, int usageMark) {
        long headerBits = header(recordAddress);
        if ((int) (headerBits >>> USAGE_MARK_SHIFT) != usageMark) {
            Memory.putLong(
                    recordAddress,
                    (headerBits & ~((long) USAGE_MARK_MASK << USAGE_MARK_SHIFT))
                            | ((long) usageMark << USAGE_MARK_SHIFT));
        }
    }

    static int usageMarkAt(long nowMs) {
        return (int) ((nowMs / 1000) & USAGE_MARK_MASK);
    }

    /// Whole seconds from the last use to `usageMark`; correct up to 193 days.
    static int idleSeconds(long recordAddress, int usageMark) {
        return secondsBetween(usageMark(recordAddress), usageMark);
    }

    /// Whole seconds from one time to another, both modulo 2²⁴; 0 if the clock was set back by up to a day meanwhile.
    static int secondsBetween(int earlierMark, int laterMark) {
        int seconds = (laterMark - earlierMark) & USAGE_MARK_MASK;
        return seconds > USAGE_MARK_MASK - SECONDS_PER_DAY ? 0 : seconds;
    }

    private static int keyOffset(long headerBits) {
        return HEADER_BYTES + (Long.bitCount(headerBits & LAYOUT_FLAGS_MASK) << 3);
    }

    private static long lengthsAddress(long recordAddress, long headerBits) {
        return recordAddress + HEADER_BYTES + ((headerBits & HAS_EXPIRY) != 0 ? 8 : 0);
    }
}
