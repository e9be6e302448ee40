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
    private final SlabCache slabCache;
    private final Strings strings;
    private final Slice valueView = new Slice();
    private boolean wasValueExtended;

    private long[] sourceAddresses = new long[8];
    private int[] sourceLengths = new int[8];
    private int sourceCount;

    Bitmaps(RecordAccess access, Strings strings) {
        this.access = access;
        this.table = access.table();
        this.slabCache = access.cache();
        this.strings = strings;
    }

    /// Sets a bit. A shorter value is extended with zero bytes; the expiry time stays. Nothing changes if the bit
    /// already has this value.
    ///
    /// @param bitOffset from 0
    /// @param bit 0 or 1
    /// @return the former bit
    public int setBit(Slice key, long bitOffset, int bit) {
        long recordAddress = strings.findForWrite(key);
        int valueLength = recordAddress == 0 ? 0 : KeyRecord.valueLength(recordAddress);
        if (bitOffset >>> 3 >= valueLength) {
            recordAddress = extendWithZeros(key, recordAddress, (bitOffset >>> 3) + 1);
            Bits.put(KeyRecord.valueAddress(recordAddress), bitOffset, bit);
            access.reportChange(key, Event.SETBIT);
            return 0;
        }
        long valueAddress = KeyRecord.valueAddress(recordAddress);
        int previousBit = Bits.get(valueAddress, bitOffset);
        KeyRecord.setKind(recordAddress, Strings.EDITED_IN_PLACE_KIND);
        if (previousBit != bit) {
            Bits.put(valueAddress, bitOffset, bit);
            access.reportChange(key, Event.SETBIT);
        }
        return previousBit;
    }

    /// Returns a key's value for the caller to change in place. If it has fewer than `lengthInBitsMin` bits, it is
    /// extended with zero bytes; a missing key is created. The caller must call [#endEdit(Slice, boolean)] next.
    public Slice beginEdit(Slice key, long lengthInBitsMin) {
        long recordAddress = strings.findForWrite(key);
        long neededBytes = (lengthInBitsMin + 7) >>> 3;
        wasValueExtended = recordAddress == 0 || KeyRecord.valueLength(recordAddress) < neededBytes;
        if (wasValueExtended) {
            recordAddress = extendWithZeros(key, recordAddress, neededBytes);
        } else {
            KeyRecord.setKind(recordAddress, Strings.EDITED_IN_PLACE_KIND);
        }
        return KeyRecord.value(recordAddress, valueView);
    }

    /// Completes a change that [#beginEdit(Slice, long)] began.
    ///
    /// @param isChanged whether the caller changed a bit; if the value was extended, that always counts as a change
    public void endEdit(Slice key, boolean isChanged) {
        if (isChanged || wasValueExtended) {
            access.reportChange(key, Event.SETBIT);
        }
    }

    private long extendWithZeros(Slice key, long recordAddress, long newLength) {
        int previousLength = recordAddress == 0 ? 0 : KeyRecord.valueLength(recordAddress);
        long grownRecordAddress = recordAddress == 0
                ? strings.createStringRecord(key, newLength)
                : table.resizeValue(recordAddress, newLength, true);
        KeyRecord.setKind(grownRecordAddress, Strings.EDITED_IN_PLACE_KIND);
        Memory.fill(KeyRecord.valueAddress(grownRecordAddress) + previousLength, newLength - previousLength, (byte) 0);
        return grownRecordAddress;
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
        long recordAddress = access.readSourceForWrite(key, Type.STRING);
        sourceAddresses[sourceCount] = recordAddress == 0 ? 0 : KeyRecord.valueAddress(recordAddress);
        sourceLengths[sourceCount++] = recordAddress == 0 ? 0 : KeyRecord.valueLength(recordAddress);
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
    public int combineSourcesInto(BitOperation operation, Slice destinationKey) {
        int resultLength = 0;
        for (int i = 0; i < sourceCount; i++) {
            resultLength = Math.max(resultLength, sourceLengths[i]);
        }
        access.beforeAllocation(2L * resultLength);
        long recordAddress = access.findForWrite(destinationKey);
        if (resultLength == 0) {
            if (recordAddress != 0) {
                table.removeFoundRecord();
                access.reportChange(destinationKey, Event.DEL);
            }
            return 0;
        }
        if (recordAddress != 0) {
            access.reportOverwrite(destinationKey, recordAddress, Type.STRING);
        }
        if (recordAddress != 0 && isSource(KeyRecord.valueAddress(recordAddress))) {
            long resultAddress = slabCache.allocate(resultLength);
            operation.apply(sourceAddresses, sourceLengths, sourceCount, resultAddress, resultLength);
            Memory.copy(resultAddress, replaceValue(destinationKey, recordAddress, resultLength), resultLength);
            slabCache.free(resultAddress, resultLength);
        } else {
            operation.apply(
                    sourceAddresses,
                    sourceLengths,
                    sourceCount,
                    replaceValue(destinationKey, recordAddress, resultLength),
                    resultLength);
        }
        access.reportChange(destinationKey, Event.SET);
        return resultLength;
    }

    private boolean isSource(long valueAddress) {
        for (int i = 0; i < sourceCount; i++) {
            if (sourceAddresses[i] == valueAddress) {
                return true;
            }
        }
        return false;
    }

    /// Replaces the value; returns the address at which the new one must be written.
    private long replaceValue(Slice key, long recordAddress, int length) {
        long newRecordAddress = recordAddress == 0
                ? strings.createStringRecord(key, length)
                : table.replaceRecord(recordAddress, key, Type.STRING, length, Strings.NO_EXPIRY);
        KeyRecord.setKind(newRecordAddress, Strings.EDITED_IN_PLACE_KIND);
        return KeyRecord.valueAddress(newRecordAddress);
    }
}
