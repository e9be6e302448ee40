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
    private boolean isGrown;

    private long[] sources = new long[8];
    private int[] lengths = new int[8];
    private int count;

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
    public int set(Slice key, long offset, int bit) {
        long record = strings.claim(key);
        int length = record == 0 ? 0 : KeyRecord.valueLength(record);
        if (offset >>> 3 >= length) {
            record = grow(key, record, (offset >>> 3) + 1);
            Bits.put(KeyRecord.valueAddress(record), offset, bit);
            access.changed(key, Event.SETBIT);
            return 0;
        }
        long address = KeyRecord.valueAddress(record);
        int before = Bits.get(address, offset);
        if (before != bit) {
            KeyRecord.setKind(record, Strings.EDITED);
            Bits.put(address, offset, bit);
            access.changed(key, Event.SETBIT);
        }
        return before;
    }

    /// Returns a key's value for the caller to change in place. If it has fewer than `bits` bits, it is extended with
    /// zero bytes; a missing key is created. The caller must call [#written(Slice, boolean)] next.
    public Slice writable(Slice key, long bits) {
        long record = strings.claim(key);
        long needed = (bits + 7) >>> 3;
        isGrown = record == 0 || KeyRecord.valueLength(record) < needed;
        if (isGrown) {
            record = grow(key, record, needed);
        } else {
            KeyRecord.setKind(record, Strings.EDITED);
        }
        return KeyRecord.value(record, value);
    }

    /// Completes a change that [#writable(Slice, long)] began.
    ///
    /// @param isChanged whether the caller changed a bit; if the value was extended, that always counts as a change
    public void written(Slice key, boolean isChanged) {
        if (isChanged || isGrown) {
            access.changed(key, Event.SETBIT);
        }
    }

    private long grow(Slice key, long record, long length) {
        int before = record == 0 ? 0 : KeyRecord.valueLength(record);
        long grown = record == 0 ? strings.create(key, length) : table.resize(record, length, true);
        KeyRecord.setKind(grown, Strings.EDITED);
        Memory.fill(KeyRecord.valueAddress(grown) + before, length - before, (byte) 0);
        return grown;
    }

    /// Clears the list of sources.
    public void begin() {
        count = 0;
        if (sources.length > ScoredSources.KEPT_MAX) {
            sources = new long[8];
            lengths = new int[8];
        }
    }

    /// Adds a source for [#combine(BitOperation, Slice)]; a missing key counts as an empty string.
    public void source(Slice key) {
        if (count == sources.length) {
            sources = Arrays.copyOf(sources, count * 2);
            lengths = Arrays.copyOf(lengths, count * 2);
        }
        long record = access.readToStore(key, Type.STRING);
        sources[count] = record == 0 ? 0 : KeyRecord.valueAddress(record);
        lengths[count++] = record == 0 ? 0 : KeyRecord.valueLength(record);
    }

    /// Total size of all sources in bytes.
    public long bytes() {
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            bytes += lengths[i];
        }
        return bytes;
    }

    /// Stores the result of the operation, and replaces any value of the key; deletes the key if all sources are empty.
    ///
    /// @return the length of the result
    public int combine(BitOperation operation, Slice key) {
        int length = 0;
        for (int i = 0; i < count; i++) {
            length = Math.max(length, lengths[i]);
        }
        access.allocating(2L * length);
        long record = access.claim(key);
        if (length == 0) {
            if (record != 0) {
                table.remove();
                access.changed(key, Event.DEL);
            }
            return 0;
        }
        if (record != 0) {
            access.overwriting(key, record, Type.STRING);
        }
        if (record != 0 && isSource(KeyRecord.valueAddress(record))) {
            long result = cache.allocate(length);
            operation.apply(sources, lengths, count, result, length);
            Memory.copy(result, replace(key, record, length), length);
            cache.free(result, length);
        } else {
            operation.apply(sources, lengths, count, replace(key, record, length), length);
        }
        access.changed(key, Event.SET);
        return length;
    }

    private boolean isSource(long address) {
        for (int i = 0; i < count; i++) {
            if (sources[i] == address) {
                return true;
            }
        }
        return false;
    }

    /// Replaces the value; returns the address at which the new one must be written.
    private long replace(Slice key, long record, int length) {
        long replaced = record == 0
                ? strings.create(key, length)
                : table.replace(record, key, Type.STRING, length, Strings.NO_EXPIRY);
        KeyRecord.setKind(replaced, Strings.EDITED);
        return KeyRecord.valueAddress(replaced);
    }
}
