package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;

/// Strings as arrays of bits that are changed in place. To read them, use [Strings#get(Slice)] and [Bits].
///
/// Every method needs the locks of the keys' slots and, if a key holds another type, throws [WrongTypeException]
/// before it changes anything.
public final class Bitmaps {
    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final Strings strings;
    private final Slice value = new Slice();
    private boolean wasValueExtended;

    private long[] sourceAddresses = new long[8];
    private int[] sourceLengths = new int[8];
    private int sourceCount;

    Bitmaps(RecordAccess access, Strings strings) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.strings = strings;
    }

    /// Sets a bit. A shorter value is extended with zero bytes; the expiry time stays. Nothing changes if the bit
    /// already has this value.
    ///
    /// @param offset from 0
    /// @param bit 0 or 1
    /// @return the former bit
    public int setBit(Slice key, long offset, int bit) {
        long record = strings.findForWrite(key);
        int length = record == 0 ? 0 : KeyRecord.valueLength(record);
        if (offset >>> 3 >= length) {
            record = extendWithZeros(key, record, (offset >>> 3) + 1);
            Bits.put(KeyRecord.valueAddress(record), offset, bit);
            access.reportChange(key, Event.SETBIT);
            return 0;
        }
        long address = KeyRecord.valueAddress(record);
        int before = Bits.get(address, offset);
        if (before != bit) {
            KeyRecord.setKind(record, Strings.EDITED_IN_PLACE_KIND);
            Bits.put(address, offset, bit);
            access.reportChange(key, Event.SETBIT);
        }
        return before;
    }

    /// Returns a key's value for the caller to change in place. If it has fewer than `bits` bits, it is extended with
    /// zero bytes; a missing key is created. The caller must call [#endEdit(Slice, boolean)] next.
    public Slice beginEdit(Slice key, long bits) {
        long record = strings.findForWrite(key);
        long needed = (bits + 7) >>> 3;
        wasValueExtended = record == 0 || KeyRecord.valueLength(record) < needed;
        if (wasValueExtended) {
            record = extendWithZeros(key, record, needed);
        } else {
            KeyRecord.setKind(record, Strings.EDITED_IN_PLACE_KIND);
        }
        return KeyRecord.value(record, value);
    }

    /// Completes a change that [#beginEdit(Slice, long)] began.
    ///
    /// @param isChanged whether the caller changed a bit; if the value was extended, that always counts as a change
    public void endEdit(Slice key, boolean isChanged) {
        if (isChanged || wasValueExtended) {
            access.reportChange(key, Event.SETBIT);
        }
    }

    private long extendWithZeros(Slice key, long record, long length) {
        int before = record == 0 ? 0 : KeyRecord.valueLength(record);
        long grown = record == 0 ? strings.create(key, length) : table.resizeValue(record, length, true);
        KeyRecord.setKind(grown, Strings.EDITED_IN_PLACE_KIND);
        Memory.fill(KeyRecord.valueAddress(grown) + before, length - before, (byte) 0);
        return grown;
    }

    /// Clears the list of sources.
    public void clearSources() {
        sourceCount = 0;
        if (sourceAddresses.length > ScoredSources.REUSED_ARRAY_LENGTH_MAX) {
            sourceAddresses = new long[8];
            sourceLengths = new int[8];
        }
    }

    /// Adds a source for [#combineSourcesInto(BitOperation, Slice)]; a missing key counts as an empty string.
    public void addSource(Slice key) {
        if (sourceCount == sourceAddresses.length) {
            sourceAddresses = Arrays.copyOf(sourceAddresses, sourceCount * 2);
            sourceLengths = Arrays.copyOf(sourceLengths, sourceCount * 2);
        }
        long record = access.readSourceForWrite(key, Type.STRING);
        sourceAddresses[sourceCount] = record == 0 ? 0 : KeyRecord.valueAddress(record);
        sourceLengths[sourceCount++] = record == 0 ? 0 : KeyRecord.valueLength(record);
    }

    /// Total size of all sources in bytes.
    public long totalSourceBytes() {
        long bytes = 0;
        for (int i = 0; i < sourceCount; i++) {
            bytes += sourceLengths[i];
        }
        return bytes;
    }

    /// Stores the result of the operation, and replaces any value of the key; deletes the key if all sources are empty.
    ///
    /// @return the length of the result
    public int combineSourcesInto(BitOperation operation, Slice key) {
        int length = 0;
        for (int i = 0; i < sourceCount; i++) {
            length = Math.max(length, sourceLengths[i]);
        }
        access.beforeAllocation(2L * length);
        long record = access.findForWrite(key);
        if (length == 0) {
            if (record != 0) {
                table.removeFoundRecord();
                access.reportChange(key, Event.DEL);
            }
            return 0;
        }
        if (record != 0) {
            access.reportOverwrite(key, record, Type.STRING);
        }
        if (record != 0 && isSource(KeyRecord.valueAddress(record))) {
            long result = cache.allocate(length);
            operation.apply(sourceAddresses, sourceLengths, sourceCount, result, length);
            Memory.copy(result, replaceValue(key, record, length), length);
            cache.free(result, length);
        } else {
            operation.apply(sourceAddresses, sourceLengths, sourceCount, replaceValue(key, record, length), length);
        }
        access.reportChange(key, Event.SET);
        return length;
    }

    private boolean isSource(long address) {
        for (int i = 0; i < sourceCount; i++) {
            if (sourceAddresses[i] == address) {
                return true;
            }
        }
        return false;
    }

    /// Replaces the value; returns the address at which the new one must be written.
    private long replaceValue(Slice key, long record, int length) {
        long replaced = record == 0
                ? strings.create(key, length)
                : table.replaceRecord(record, key, Type.STRING, length, Strings.NO_EXPIRY);
        KeyRecord.setKind(replaced, Strings.EDITED_IN_PLACE_KIND);
        return KeyRecord.valueAddress(replaced);
    }
}
