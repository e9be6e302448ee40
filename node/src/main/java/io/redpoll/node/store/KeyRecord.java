package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// The layout of a key's record: the key with all that belongs to it, in one block of memory.
///
/// ```
///   8   header    bits 0–3 type · 4–7 encoding · 8–10 options · 11 already in the snapshot
///                 · 16–31 key length, low half · 32–39 value length if not LONG
///                 · 40–63 time of last use in seconds, modulo 2²⁴
///  (8)  expiry    milliseconds since 1970, if EXPIRES
///  (8)  lengths   32 bits key · 32 bits value, if LONG: a key above 65535 or a value above 255 bytes
///  (8)  capacity  bytes of the whole block, if SPARE: room for the value to grow
///       key
///       value
/// ```
///
/// So a key and a value of 16 bytes each need 40 bytes.
final class KeyRecord {
    static final int SHORT_KEY_LENGTH_MAX = 65535;
    static final int SHORT_VALUE_LENGTH_MAX = 255;

    static final long HAS_EXPIRY = 1 << 8;
    static final long HAS_LONG_LENGTHS = 1 << 9;
    static final long HAS_SPARE_CAPACITY = 1 << 10;

    private static final long LAYOUT_FLAGS_MASK = HAS_EXPIRY | HAS_LONG_LENGTHS | HAS_SPARE_CAPACITY;

    /// The current snapshot has this record already, or does not need it because the record is newer.
    private static final long IS_IN_SNAPSHOT = 1 << 11;
    private static final int HEADER_BYTES = 8;
    private static final int USAGE_MARK_SHIFT = 40;
    static final int USAGE_MARK_MASK = 0xff_ffff;
    private static final int SECONDS_PER_DAY = 24 * 3600;

    private KeyRecord() {}

    static long header(long record) {
        return Memory.getLong(record);
    }

    static int type(long record) {
        return (int) header(record) & 15;
    }

    static int encoding(long record) {
        return (int) (header(record) >>> 4) & 15;
    }

    /// The type and encoding of the record, see [Encoding#kind(int, int)].
    static int kind(long record) {
        return (int) header(record) & 0xff;
    }

    /// Changes the kind. The bytes of the value must already match it.
    static void setKind(long record, int kind) {
        Memory.putByte(record, (byte) kind);
    }

    static boolean isString(long record) {
        return type(record) == Type.STRING;
    }

    static boolean expires(long record) {
        return (header(record) & HAS_EXPIRY) != 0;
    }

    /// [ExpiryTime#NONE] if the key does not expire.
    static long expiresAt(long record) {
        return expires(record) ? Memory.getLong(record + HEADER_BYTES) : ExpiryTime.NONE;
    }

    /// Changes the expiry time. The key must have one already.
    static void setExpiresAt(long record, long atMs) {
        Memory.putLong(record + HEADER_BYTES, atMs);
    }

    static boolean isInSnapshot(long record) {
        return (header(record) & IS_IN_SNAPSHOT) != 0;
    }

    static void setInSnapshot(long record, boolean isInSnapshot) {
        long header = header(record);
        Memory.putLong(record, isInSnapshot ? header | IS_IN_SNAPSHOT : header & ~IS_IN_SNAPSHOT);
    }

    static boolean isExpired(long record, long nowMs) {
        return expires(record) && Memory.getLong(record + HEADER_BYTES) <= nowMs;
    }

    static int keyLength(long record) {
        return keyLength(record, header(record));
    }

    private static int keyLength(long record, long header) {
        return (header & HAS_LONG_LENGTHS) != 0
                ? Memory.getInt(lengthsAddress(record, header))
                : (int) (header >>> 16) & 0xffff;
    }

    static int valueLength(long record) {
        long header = header(record);
        return (header & HAS_LONG_LENGTHS) != 0
                ? Memory.getInt(lengthsAddress(record, header) + 4)
                : (int) (header >>> 32) & 0xff;
    }

    static long keyAddress(long record) {
        return record + keyOffset(header(record));
    }

    static long valueAddress(long record) {
        return keyAddress(record) + keyLength(record);
    }

    static boolean keyEquals(long record, long address, int length) {
        long header = header(record);
        return keyLength(record, header) == length && Memory.equal(record + keyOffset(header), address, length);
    }

    static Slice key(long record, Slice view) {
        return view.point(keyAddress(record), keyLength(record));
    }

    static Slice value(long record, Slice view) {
        return view.point(valueAddress(record), valueLength(record));
    }

    /// The allocated size of the record in bytes.
    static long allocatedBytes(long record) {
        long header = header(record);
        if ((header & HAS_SPARE_CAPACITY) != 0) {
            return Memory.getLong(lengthsAddress(record, header) + 8);
        }
        return keyOffset(header) + (long) keyLength(record) + valueLength(record);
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
    static long neededBytes(long options, int keyLength, long valueLength) {
        return keyOffset(options) + keyLength + valueLength;
    }

    /// The options that a record needs for these lengths.
    static long layoutFlagsFor(int keyLength, long valueLength, boolean expires, boolean hasSpareCapacity) {
        boolean isLong = hasSpareCapacity || keyLength > SHORT_KEY_LENGTH_MAX || valueLength > SHORT_VALUE_LENGTH_MAX;
        return (expires ? HAS_EXPIRY : 0)
                | (isLong ? HAS_LONG_LENGTHS : 0)
                | (hasSpareCapacity ? HAS_SPARE_CAPACITY : 0);
    }

    static long layoutFlags(long record) {
        return header(record) & LAYOUT_FLAGS_MASK;
    }

    /// Writes everything except the key and the value, whose addresses are then [#keyAddress(long)] and
    /// [#valueAddress(long)].
    ///
    /// @param kind the result of [Encoding#kind(int, int)]; for a string, [Type#STRING] or
    ///     [Strings#EDITED_IN_PLACE_KIND]
    static void writeMetadata(
            long record,
            int kind,
            long options,
            int keyLength,
            int valueLength,
            long expiresAtMs,
            long capacity,
            int usageMark) {
        boolean isLong = (options & HAS_LONG_LENGTHS) != 0;
        long at = record + HEADER_BYTES;
        Memory.putLong(
                record,
                kind
                        | options
                        | ((keyLength & 0xffffL) << 16)
                        | (isLong ? 0 : ((long) valueLength << 32))
                        | ((long) (usageMark & USAGE_MARK_MASK) << USAGE_MARK_SHIFT));
        if ((options & HAS_EXPIRY) != 0) {
            Memory.putLong(at, expiresAtMs);
            at += 8;
        }
        if (isLong) {
            Memory.putInt(at, keyLength);
            Memory.putInt(at + 4, valueLength);
            if ((options & HAS_SPARE_CAPACITY) != 0) {
                Memory.putLong(at + 8, capacity);
            }
        }
    }

    /// Changes the length of the value. The options for the new length must be the same, and the block must have room.
    static void setValueLength(long record, int length) {
        long header = header(record);
        if ((header & HAS_LONG_LENGTHS) != 0) {
            Memory.putInt(lengthsAddress(record, header) + 4, length);
        } else {
            Memory.putByte(record + 4, (byte) length);
        }
    }

    /// When the key was last used, in seconds modulo 2²⁴.
    static int usageMark(long record) {
        return (int) (header(record) >>> USAGE_MARK_SHIFT);
    }

    /// Marks the record as used. Writes only if the time has changed.
    static void setUsageMark(long record, int usageMark) {
        long header = header(record);
        if ((int) (header >>> USAGE_MARK_SHIFT) != usageMark) {
            Memory.putLong(
                    record,
                    (header & ~((long) USAGE_MARK_MASK << USAGE_MARK_SHIFT)) | ((long) usageMark << USAGE_MARK_SHIFT));
        }
    }

    static int usageMarkAt(long nowMs) {
        return (int) ((nowMs / 1000) & USAGE_MARK_MASK);
    }

    /// Whole seconds from the last use to `usageMark`; correct up to 193 days.
    static int idleSeconds(long record, int usageMark) {
        return secondsBetween(usageMark(record), usageMark);
    }

    /// Whole seconds from one time to another, both modulo 2²⁴; 0 if the clock was set back by up to a day meanwhile.
    static int secondsBetween(int from, int to) {
        int seconds = (to - from) & USAGE_MARK_MASK;
        return seconds > USAGE_MARK_MASK - SECONDS_PER_DAY ? 0 : seconds;
    }

    private static int keyOffset(long header) {
        return HEADER_BYTES + (Long.bitCount(header & LAYOUT_FLAGS_MASK) << 3);
    }

    private static long lengthsAddress(long record, long header) {
        return record + HEADER_BYTES + ((header & HAS_EXPIRY) != 0 ? 8 : 0);
    }
}
