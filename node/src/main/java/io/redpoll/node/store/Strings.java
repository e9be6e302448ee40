package io.redpoll.node.store;

import io.redpoll.node.config.Behavior;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// String values: plain bytes and decimal numbers.
///
/// Every method needs the lock of the key's slot and, if the key has another type, throws a [WrongTypeException] before
/// it changes anything. Only [#set(Slice, Slice, long)] replaces values of any type. Arguments must not point into the
/// store.
public final class Strings {
    /// The key does not expire.
    public static final long NO_EXPIRY = ExpiryTime.NONE;

    /// The key keeps its present expiry time.
    public static final long KEEP_EXPIRY = -2;

    /// The kind of a string that was changed in place.
    static final int EDITED_IN_PLACE_KIND = Encoding.kind(Type.STRING, Encoding.EDITED_STRING);

    private final RecordAccess access;
    private final KeyTable table;
    private final Slice valueView = new Slice();

    Strings(RecordAccess access) {
        this.access = access;
        this.table = access.table();
    }

    /// The value, or null if there is no key. It is valid until the lock is released, or until the next call on this
    /// [Access].
    public @Nullable Slice get(Slice key) {
        long recordAddress = access.read(key, Type.STRING);
        return recordAddress == 0 ? null : KeyRecord.value(recordAddress, valueView);
    }

    /// Sets the value, and replaces one of any type.
    ///
    /// @param expiresAtMs [#NO_EXPIRY], [#KEEP_EXPIRY] or a time; if it is not in the future, the key is deleted
    public void set(Slice key, Slice value, long expiresAtMs) {
        set(key, value, expiresAtMs, Event.SET);
    }

    /// Like [#set(Slice, Slice, long)], for a command that reports another event.
    public void set(Slice key, Slice value, long expiresAtMs, Event event) {
        long recordAddress = access.findForWrite(key);
        long expiresAt = expiresAtMs;
        if (expiresAt == KEEP_EXPIRY) {
            expiresAt = recordAddress == 0 ? NO_EXPIRY : KeyRecord.expiresAt(recordAddress);
        } else if (expiresAt != NO_EXPIRY && expiresAt <= access.nowMs()) {
            if (recordAddress != 0) {
                access.removeForPastTime(key);
            }
            access.countDiscardedWrite();
            return;
        }
        if (recordAddress != 0) {
            access.reportOverwrite(key, recordAddress, Type.STRING);
        }
        write(key, recordAddress, value, expiresAt);
        access.reportChange(key, event);
        if (expiresAtMs >= 0 && event != Event.RESTORE) {
            access.reportEvent(key, Event.EXPIRE);
        }
    }

    /// Like [#set(Slice, Slice, long)], for a key of MSETEX. If the time is in the past, the value is stored and
    /// expires like any other.
    public void setExpiring(Slice key, Slice value, long expiresAtMs) {
        long recordAddress = access.findForWrite(key);
        if (recordAddress != 0) {
            access.reportOverwrite(key, recordAddress, Type.STRING);
        }
        write(key, recordAddress, value, expiresAtMs);
        if (access.dialect().has(Behavior.MSETEX_SENDS_EXPIRE_FIRST)) {
            access.reportEvent(key, Event.EXPIRE);
            access.reportChange(key, Event.SET);
        } else {
            access.reportChange(key, Event.SET);
            access.reportEvent(key, Event.EXPIRE);
        }
    }

    /// Stores the new value of a counter. The expiry time stays, and the key does not count as overwritten.
    public void setNumber(Slice key, Slice number, Event event) {
        long recordAddress = findForWrite(key);
        long expiresAtMs = recordAddress == 0 ? NO_EXPIRY : KeyRecord.expiresAt(recordAddress);
        recordAddress = write(key, recordAddress, number, expiresAtMs);
        if (event == Event.INCRBYFLOAT) {
            KeyRecord.setKind(recordAddress, Encoding.kind(Type.STRING, Encoding.FLOAT_STRING));
        }
        access.reportChange(key, event);
    }

    /// Stores the value, and returns its record.
    ///
    /// @param foundRecord the key's record, which was just found; 0 if there is none
    private long write(Slice key, long foundRecord, Slice value, long expiresAtMs) {
        int length = value.length();
        long recordAddress = foundRecord == 0
                ? table.createRecord(key, Type.STRING, length, expiresAtMs)
                : table.replaceRecord(foundRecord, key, Type.STRING, length, expiresAtMs);
        Memory.copy(value.address(), KeyRecord.valueAddress(recordAddress), length);
        return recordAddress;
    }

    /// Length of the value in bytes; 0 if there is no key.
    public long length(Slice key) {
        long recordAddress = access.read(key, Type.STRING);
        return recordAddress == 0 ? 0 : KeyRecord.valueLength(recordAddress);
    }

    /// Adds bytes at the end, and creates the key if needed; the expiry time stays. On average, the time depends only
    /// on the length of `tail`.
    ///
    /// @return the new length
    public long append(Slice key, Slice tail) {
        long recordAddress = findForWrite(key);
        int oldLength = recordAddress == 0 ? 0 : KeyRecord.valueLength(recordAddress);
        long length = (long) oldLength + tail.length();
        if (recordAddress == 0) {
            recordAddress = createStringRecord(key, length);
        } else {
            recordAddress = table.resizeValue(recordAddress, length, true);
            KeyRecord.setKind(recordAddress, EDITED_IN_PLACE_KIND);
        }
        Memory.copy(tail.address(), KeyRecord.valueAddress(recordAddress) + oldLength, tail.length());
        access.reportChange(key, Event.APPEND);
        return length;
    }

    /// Adds to a value that is a number; a missing key counts as 0. The expiry time stays.
    ///
    /// @return the sum
    /// @throws NotAnIntegerException if the value is not a whole number
    /// @throws OverflowException if the sum does not fit
    public long increment(Slice key, long delta) {
        long recordAddress = findForWrite(key);
        long oldValue = recordAddress == 0 ? 0 : parseLong(recordAddress);
        long sum = oldValue + delta;
        if (((oldValue ^ sum) & (delta ^ sum)) < 0) {
            throw OverflowException.INSTANCE;
        }
        int length = Numbers.decimalLength(sum);
        recordAddress =
                recordAddress == 0 ? createStringRecord(key, length) : table.resizeValue(recordAddress, length, false);
        KeyRecord.setKind(recordAddress, Type.STRING);
        Numbers.write(KeyRecord.valueAddress(recordAddress), sum);
        access.reportChange(key, Event.INCRBY);
        return sum;
    }

    /// Overwrites from `offset` on, and fills a gap with zero bytes; the expiry time stays. Does nothing if there are
    /// no bytes to write.
    ///
    /// @return the new length
    public long setRange(Slice key, long offset, Slice replacement) {
        long recordAddress = findForWrite(key);
        int oldLength = recordAddress == 0 ? 0 : KeyRecord.valueLength(recordAddress);
        if (replacement.isEmpty()) {
            return oldLength;
        }
        long length = Math.max(oldLength, Math.addExact(offset, replacement.length()));
        recordAddress = recordAddress == 0
                ? createStringRecord(key, length)
                : table.resizeValue(recordAddress, length, oldLength > 0);
        KeyRecord.setKind(recordAddress, EDITED_IN_PLACE_KIND);
        long address = KeyRecord.valueAddress(recordAddress);
        if (offset > oldLength) {
            Memory.fill(address + oldLength, offset - oldLength, (byte) 0);
        }
        Memory.copy(replacement.address(), address + offset, replacement.length());
        access.reportChange(key, Event.SETRANGE);
        return length;
    }

    /// Creates a string of that length, at a key that was just not found. The caller must write its bytes.
    long createStringRecord(Slice key, long length) {
        return table.createRecord(key, Type.STRING, length, NO_EXPIRY);
    }

    /// The record of a string that will be changed, or 0.
    long findForWrite(Slice key) {
        return access.findForWrite(key, Type.STRING);
    }

    private static long parseLong(long recordAddress) {
        long address = KeyRecord.valueAddress(recordAddress);
        int length = KeyRecord.valueLength(recordAddress);
        if (!Numbers.isLong(address, length)) {
            throw NotAnIntegerException.INSTANCE;
        }
        return Numbers.toLong(address, length);
    }
}
