package io.redpoll.node.store;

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
        long record = access.read(key, Type.STRING);
        return record == 0 ? null : KeyRecord.value(record, valueView);
    }

    /// Sets the value, and replaces one of any type.
    ///
    /// @param expiresAtMs [#NO_EXPIRY], [#KEEP_EXPIRY] or a time; if it is not in the future, the key is deleted
    public void set(Slice key, Slice value, long expiresAtMs) {
        set(key, value, expiresAtMs, Event.SET);
    }

    /// Like [#set(Slice, Slice, long)], for a command that reports another event.
    public void set(Slice key, Slice value, long expiresAtMs, Event event) {
        long record = access.findForWrite(key);
        long expiresAt = expiresAtMs;
        if (expiresAt == KEEP_EXPIRY) {
            expiresAt = record == 0 ? NO_EXPIRY : KeyRecord.expiresAt(record);
        } else if (expiresAt != NO_EXPIRY && expiresAt <= access.nowMs()) {
            if (record != 0) {
                table.removeFoundRecord();
                access.reportChange(key, Event.DEL);
            }
            return;
        }
        if (record != 0) {
            access.reportOverwrite(key, record, Type.STRING);
        }
        int length = value.length();
        record = record == 0
                ? table.createRecord(key, Type.STRING, length, expiresAt)
                : table.replaceRecord(record, key, Type.STRING, length, expiresAt);
        Memory.copy(value.address(), KeyRecord.valueAddress(record), length);
        access.reportChange(key, event);
        if (expiresAtMs >= 0 && event != Event.RESTORE) {
            access.reportEvent(key, Event.EXPIRE);
        }
    }

    /// Length of the value in bytes; 0 if there is no key.
    public long length(Slice key) {
        long record = access.read(key, Type.STRING);
        return record == 0 ? 0 : KeyRecord.valueLength(record);
    }

    /// Adds bytes at the end, and creates the key if needed; the expiry time stays. On average, the time depends only
    /// on the length of `tail`.
    ///
    /// @return the new length
    public long append(Slice key, Slice tail) {
        long record = findForWrite(key);
        int before = record == 0 ? 0 : KeyRecord.valueLength(record);
        long length = (long) before + tail.length();
        if (record == 0) {
            record = create(key, length);
        } else {
            record = table.resizeValue(record, length, true);
            KeyRecord.setKind(record, EDITED_IN_PLACE_KIND);
        }
        Memory.copy(tail.address(), KeyRecord.valueAddress(record) + before, tail.length());
        access.reportChange(key, Event.APPEND);
        return length;
    }

    /// Adds to a value that is a number; a missing key counts as 0. The expiry time stays.
    ///
    /// @return the sum
    /// @throws NotAnIntegerException if the value is not a whole number
    /// @throws OverflowException if the sum does not fit
    public long increment(Slice key, long delta) {
        long record = findForWrite(key);
        long number = record == 0 ? 0 : parseLong(record);
        long sum = number + delta;
        if (((number ^ sum) & (delta ^ sum)) < 0) {
            throw OverflowException.INSTANCE;
        }
        int length = Numbers.decimalLength(sum);
        record = record == 0 ? create(key, length) : table.resizeValue(record, length, false);
        KeyRecord.setKind(record, Type.STRING);
        Numbers.write(KeyRecord.valueAddress(record), sum);
        access.reportChange(key, Event.INCRBY);
        return sum;
    }

    /// Overwrites from `offset` on, and fills a gap with zero bytes; the expiry time stays. Does nothing if there are
    /// no bytes to write.
    ///
    /// @return the new length
    public long setRange(Slice key, long offset, Slice bytes) {
        long record = findForWrite(key);
        int before = record == 0 ? 0 : KeyRecord.valueLength(record);
        if (bytes.isEmpty()) {
            return before;
        }
        long length = Math.max(before, Math.addExact(offset, bytes.length()));
        record = record == 0 ? create(key, length) : table.resizeValue(record, length, before > 0);
        KeyRecord.setKind(record, EDITED_IN_PLACE_KIND);
        long address = KeyRecord.valueAddress(record);
        if (offset > before) {
            Memory.fill(address + before, offset - before, (byte) 0);
        }
        Memory.copy(bytes.address(), address + offset, bytes.length());
        access.reportChange(key, Event.SETRANGE);
        return length;
    }

    /// Creates a string of that length, at a key that was just not found. The caller must write its bytes.
    long create(Slice key, long length) {
        return table.createRecord(key, Type.STRING, length, NO_EXPIRY);
    }

    /// The record of a string that will be changed, or 0.
    long findForWrite(Slice key) {
        return access.findForWrite(key, Type.STRING);
    }

    private static long parseLong(long record) {
        long address = KeyRecord.valueAddress(record);
        int length = KeyRecord.valueLength(record);
        if (!Numbers.isLong(address, length)) {
            throw NotAnIntegerException.INSTANCE;
        }
        return Numbers.toLong(address, length);
    }
}
