package io.redpoll.node.store;

import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// One thread's view of the hash tables of a database, one for each slot. Finds, creates, replaces and removes records;
/// segments grow, split and shrink as needed.
///
/// [#find(Slice)] remembers the position of the record, or where it would be. Methods that change the table use that
/// position, so call them directly after it, with the slot still locked.
///
/// [SegmentedHashTable] explains how segments grow.
final class KeyTable {
    /// The record of a longer key shrinks only when half of it is free. Otherwise one command could copy the key for
    /// each of its elements.
    private static final int EAGER_SHRINK_KEY_BYTES_MAX = 4 << 10;

    private final RecordAccess access;
    private final Databases databases;
    private final Reclaimer reclaimer;
    private final SlabCache cache;
    private final SegmentedHashTable segments;
    private final Slice hashedKey = new Slice();

    private Database database;

    // The result of the last search.
    private int foundSlot;
    private long foundSegment;
    private long foundCellAddress;
    private long foundRecord;

    /// Passes records to a snapshot; created when it is first needed.
    private @Nullable RecordExporter exporter;

    KeyTable(RecordAccess access, Databases databases, Reclaimer reclaimer, SlabCache cache) {
        this.access = access;
        this.databases = databases;
        this.cache = cache;
        this.segments = new SegmentedHashTable(
                cache, record -> KeyRecord.key(record, hashedKey).hash());
        this.reclaimer = reclaimer;
        this.database = databases.getOrCreate(0);
    }

    /// Sets the initial capacity of new slot tables, in keys.
    void setInitialCapacity(int keys) {
        segments.setInitialCapacity(keys);
    }

    Database database() {
        return database;
    }

    void selectDatabase(Database database) {
        this.database = database;
    }

    /// The key's record, or 0.
    long find(Slice key) {
        foundSlot = key.slot();
        long hash = key.hash();
        long word = segmentAt(foundSlot, hash);
        foundSegment = word;
        foundRecord = 0;
        if (word == 0) {
            return 0;
        }
        int buckets = Segment.bucketCount(word);
        long tag = Segment.tagOfHash(word, hash);
        long first = Segment.bucketAddress(word, 0);
        long end = first + Segment.totalBucketBytes(buckets);
        long bucket = first + (long) Segment.homeBucket(tag, buckets) * Segment.BUCKET_BYTES;
        long keyAddress = key.address();
        int keyLength = key.length();
        for (int left = buckets; left > 0; left--) {
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(bucket + i);
                if (Segment.tagOfEntry(entry) == tag) {
                    long record = Segment.record(entry);
                    if (record != 0 && KeyRecord.keyEquals(record, keyAddress, keyLength)) {
                        foundCellAddress = bucket + i;
                        foundRecord = record;
                        return record;
                    }
                }
            }
            if (!Segment.isOverflowed(bucket)) {
                return 0;
            }
            bucket += Segment.BUCKET_BYTES;
            if (bucket == end) {
                bucket = first;
            }
        }
        return 0;
    }

    /// Like [#find(Slice)], for a record whose entry is known to be in the segment at `segmentWord`.
    void locateEntry(int slot, long segmentWord, long wantedEntry) {
        this.foundSlot = slot;
        this.foundSegment = segmentWord;
        int buckets = Segment.bucketCount(segmentWord);
        int bucket = Segment.homeBucket(Segment.tagOfEntry(wantedEntry), buckets);
        long record = Segment.record(wantedEntry);
        foundRecord = record;
        for (int left = buckets; left > 0; left--) {
            long address = Segment.bucketAddress(segmentWord, bucket);
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                if (Segment.record(Memory.getLong(address + i)) == record) {
                    foundCellAddress = address + i;
                    return;
                }
            }
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
        }
        throw new AssertionError("an entry of slot " + slot + " is gone");
    }

    /// The segment that contains a hash position; 0 if the slot is empty.
    long segmentAt(int slot, long position) {
        return SegmentedHashTable.segmentAt(database.tableRoots.get(slot), position);
    }

    boolean isSnapshotRunning() {
        return databases.snapshot() != null;
    }

    /// An estimate of the work of [#copyToSnapshotBeforeChange()]; 0 if no snapshot needs the found record.
    long estimateSnapshotWork() {
        return estimateSnapshotWork(foundSegment, foundRecord);
    }

    /// Like [#estimateSnapshotWork()], for any record of a segment.
    long estimateSnapshotWork(long segmentWord, long record) {
        var snapshot = databases.snapshot();
        return snapshot == null || snapshot.isRecordSaved(segmentWord, record) ? 0 : ValueWork.stepsToCopy(record);
    }

    /// Passes the found record to the snapshot in progress, unless the snapshot already has it. Call it before anything
    /// in the record changes.
    void copyToSnapshotBeforeChange() {
        var snapshot = databases.snapshot();
        if (snapshot != null && foundRecord != 0) {
            if (exporter == null) {
                exporter = new RecordExporter();
            }
            snapshot.saveRecord(database.number, foundSegment, foundRecord, exporter);
        }
    }

    /// Marks a record in the found segment so that it is not part of a snapshot: it is new, or its old state was
    /// already saved.
    private void excludeFromSnapshot(long record) {
        foundRecord = record;
        var snapshot = databases.snapshot();
        if (snapshot != null) {
            snapshot.skipRecord(foundSegment, record);
        }
    }

    /// Creates a record for a key that was not found. The caller must write the value's bytes.
    ///
    /// @throws ValueTooLongException before anything was changed; also thrown by [#replaceRecord] and
    ///     [#resizeValue]
    long createRecord(Slice key, int kind, long newLength, long expiresAtMs) {
        int valueLength = KeyRecord.checkedLength(newLength);
        int keyLength = key.length();
        boolean expires = expiresAtMs != ExpiryTime.NONE;
        long options = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, false);
        long record = cache.allocate(KeyRecord.neededBytes(options, keyLength, valueLength));
        KeyRecord.writeMetadata(record, kind, options, keyLength, valueLength, expiresAtMs, 0, access.usageMark());
        Memory.copy(key.address(), KeyRecord.keyAddress(record), keyLength);

        foundSegment =
                segments.segmentWithRoom(database.tableRoots.get(foundSlot), key.hash(), databases.snapshotVersion());
        database.tableRoots.set(foundSlot, segments.root());
        Segment.insert(foundSegment, Segment.tagOfHash(foundSegment, key.hash()), record);
        Segment.setCount(foundSegment, Segment.count(foundSegment) + 1);
        excludeFromSnapshot(record);
        database.keyCounts.add(foundSlot, 1);
        updateHashesWithExpiringFields(0, Encoding.encodingOfKind(kind));
        if (expires) {
            database.volatileKeyCounts.add(foundSlot, 1);
            noteKeyExpiry(expiresAtMs);
        }
        access.reportNewKey(key);
        return record;
    }

    /// Changes the type, length and expiry time of the found record. The caller must write the value's bytes.
    long replaceRecord(long record, Slice key, int kind, long newLength, long expiresAtMs) {
        int valueLength = KeyRecord.checkedLength(newLength);
        copyToSnapshotBeforeChange();
        reclaimer.freeValue(cache, record);
        int usageMark = KeyRecord.usageMark(record);
        int keyLength = key.length();
        boolean expires = expiresAtMs != ExpiryTime.NONE;
        updateVolatileKeyCount(KeyRecord.expires(record), expires);
        updateHashesWithExpiringFields(KeyRecord.encoding(record), Encoding.encodingOfKind(kind));
        long before = KeyRecord.layoutFlags(record);
        long options = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, false);
        long bytes = KeyRecord.neededBytes(options, keyLength, valueLength);
        long written = record;
        if ((before & KeyRecord.HAS_SPARE_CAPACITY) != 0
                || SizeClass.forBytes(bytes) != SizeClass.forBytes(KeyRecord.allocatedBytes(record))) {
            written = cache.allocate(bytes);
            replaceBlock(record, written);
        }
        KeyRecord.writeMetadata(written, kind, options, keyLength, valueLength, expiresAtMs, 0, usageMark);
        excludeFromSnapshot(written);
        if (written != record || options != before) {
            Memory.copy(key.address(), KeyRecord.keyAddress(written), keyLength);
        }
        if (expires) {
            noteKeyExpiry(expiresAtMs);
        }
        return written;
    }

    /// Changes the length of the found record's value. The existing bytes are kept as far as they fit; the caller must
    /// write the rest.
    ///
    /// @param growing whether the value will probably keep growing, in which case a long value gets up to 50 %
    ///     spare capacity
    long resizeValue(long record, long newLength, boolean growing) {
        int valueLength = KeyRecord.checkedLength(newLength);
        int keyLength = KeyRecord.keyLength(record);
        long before = KeyRecord.layoutFlags(record);
        boolean hasSpare = (before & KeyRecord.HAS_SPARE_CAPACITY) != 0;
        boolean expires = KeyRecord.expires(record);
        long options = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, hasSpare);
        long bytes = KeyRecord.neededBytes(options, keyLength, valueLength);
        boolean fits = hasSpare
                ? bytes <= KeyRecord.allocatedBytes(record) && bytes > KeyRecord.allocatedBytes(record) / 2
                : options == before
                        && SizeClass.forBytes(bytes) == SizeClass.forBytes(KeyRecord.allocatedBytes(record));
        if (!fits || (hasSpare && needsCopyWithoutSpareCapacity(record, valueLength))) {
            access.beforeStringCopy(record);
        }
        copyToSnapshotBeforeChange();
        if (fits) {
            KeyRecord.setValueLength(record, valueLength);
            return record;
        }
        boolean grows = growing && valueLength > KeyRecord.SHORT_VALUE_LENGTH_MAX;
        boolean spare = grows || keyLength > EAGER_SHRINK_KEY_BYTES_MAX;
        options = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, spare);
        bytes = KeyRecord.neededBytes(options, keyLength, valueLength);
        if (grows) {
            // The capacity depends only on the length, so that a replay never gets more than its master had.
            long step = Long.highestOneBit(bytes) >>> 1;
            bytes = Math.ceilDiv(bytes, step) * step;
        } else if (spare) {
            bytes = SizeClass.roundUpToBlockBytes(bytes);
        }
        long written = cache.allocate(bytes);
        KeyRecord.writeMetadata(
                written,
                KeyRecord.kind(record),
                options,
                keyLength,
                valueLength,
                KeyRecord.expiresAt(record),
                bytes,
                KeyRecord.usageMark(record));
        Memory.copy(
                KeyRecord.keyAddress(record),
                KeyRecord.keyAddress(written),
                keyLength + (long) Math.min(valueLength, KeyRecord.valueLength(record)));
        excludeFromSnapshot(written);
        replaceBlock(record, written);
        return written;
    }

    /// A snapshot does not keep the spare capacity. So a replica or a restart may need room for a copy where this node
    /// does not, and this node must not accept more than they can repeat.
    private static boolean needsCopyWithoutSpareCapacity(long record, int newLength) {
        int keyLength = KeyRecord.keyLength(record);
        long options = KeyRecord.layoutFlags(record) & ~KeyRecord.HAS_SPARE_CAPACITY;
        return SizeClass.forBytes(KeyRecord.neededBytes(options, keyLength, newLength))
                != SizeClass.forBytes(KeyRecord.neededBytes(options, keyLength, KeyRecord.valueLength(record)));
    }

    /// Changes the encoding and the length of the found record's value. The existing bytes are kept as far as they fit;
    /// the caller must write the rest.
    long convertEncoding(long record, int kind, int valueLength) {
        long written = resizeValue(record, valueLength, false);
        updateHashesWithExpiringFields(KeyRecord.encoding(written), Encoding.encodingOfKind(kind));
        KeyRecord.setKind(written, kind);
        return written;
    }

    /// If the found record is a hash with expiring fields, updates the lower bounds for their expiry times.
    void noteFieldExpiry(long record) {
        if (KeyRecord.encoding(record) == Encoding.TABLE_WITH_EXPIRY) {
            lowerEarliestExpiry(FieldTimes.earliest(KeyRecord.valueAddress(record)));
        }
    }

    /// Changes or removes the expiry time of the found record.
    void setExpiry(long record, long expiresAtMs) {
        boolean expires = expiresAtMs != ExpiryTime.NONE;
        if (KeyRecord.expires(record) != expires) {
            access.beforeStringCopy(record);
        }
        copyToSnapshotBeforeChange();
        updateVolatileKeyCount(KeyRecord.expires(record), expires);
        if (KeyRecord.expires(record) && expires) {
            KeyRecord.setExpiresAt(record, expiresAtMs);
        } else if (KeyRecord.expires(record) || expires) {
            int keyLength = KeyRecord.keyLength(record);
            int valueLength = KeyRecord.valueLength(record);
            long options = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, false);
            long written = cache.allocate(KeyRecord.neededBytes(options, keyLength, valueLength));
            int kind = KeyRecord.kind(record);
            int usageMark = KeyRecord.usageMark(record);
            KeyRecord.writeMetadata(written, kind, options, keyLength, valueLength, expiresAtMs, 0, usageMark);
            Memory.copy(KeyRecord.keyAddress(record), KeyRecord.keyAddress(written), keyLength + (long) valueLength);
            excludeFromSnapshot(written);
            replaceBlock(record, written);
        }
        if (expires) {
            noteKeyExpiry(expiresAtMs);
        }
    }

    /// Removes the found record and its value.
    void removeFoundRecord() {
        copyToSnapshotBeforeChange();
        reclaimer.freeValue(cache, Segment.record(Memory.getLong(foundCellAddress)));
        removeKeepingValue();
    }

    /// Removes the found record, but not the data that its value refers to, because that belongs to another record now.
    /// [#copyToSnapshotBeforeChange()] must have been called.
    void removeKeepingValue() {
        long record = Segment.record(Memory.getLong(foundCellAddress));
        Segment.remove(foundSegment, foundCellAddress);
        int count = Segment.count(foundSegment) - 1;
        Segment.setCount(foundSegment, count);
        database.keyCounts.add(foundSlot, -1);
        updateVolatileKeyCount(KeyRecord.expires(record), false);
        updateHashesWithExpiringFields(KeyRecord.encoding(record), 0);
        cache.free(record, KeyRecord.allocatedBytes(record));
        if (database.keyCounts.get(foundSlot) == 0) {
            SegmentedHashTable.free(cache, database.tableRoots.get(foundSlot));
            database.tableRoots.set(foundSlot, 0);
            database.earliest.set(foundSlot, ExpiryTime.NEVER);
        } else {
            foundSegment = segments.shrinkIfSparse(database.tableRoots.get(foundSlot), foundSegment);
            database.tableRoots.set(foundSlot, segments.root());
        }
    }

    /// Replaces the block of the found entry by another one, and frees the old block.
    private void replaceBlock(long record, long written) {
        Segment.setEntryRecord(foundCellAddress, written);
        cache.free(record, KeyRecord.allocatedBytes(record));
    }

    private void updateVolatileKeyCount(boolean hadExpiry, boolean hasExpiry) {
        if (hadExpiry != hasExpiry) {
            database.volatileKeyCounts.add(foundSlot, hasExpiry ? 1 : -1);
        }
    }

    /// Updates the slot's count of hashes with expiring fields when a record's [Encoding] changes from `before` to
    /// `after`.
    private void updateHashesWithExpiringFields(int before, int after) {
        if (before == Encoding.TABLE_WITH_EXPIRY || after == Encoding.TABLE_WITH_EXPIRY) {
            database.hashesWithExpiringFieldsBySlot.add(
                    foundSlot,
                    (after == Encoding.TABLE_WITH_EXPIRY ? 1 : 0) - (before == Encoding.TABLE_WITH_EXPIRY ? 1 : 0));
        }
    }

    private void noteKeyExpiry(long atMs) {
        Segment.setMayHaveVolatileKeys(foundSegment, true);
        lowerEarliestExpiry(atMs);
    }

    private void lowerEarliestExpiry(long atMs) {
        if (atMs < Segment.earliest(foundSegment)) {
            Segment.setEarliestExpiryMs(foundSegment, atMs);
            if (atMs < database.earliest.get(foundSlot)) {
                database.earliest.set(foundSlot, atMs);
                database.expiryAlarm.onEarliestExpiryLowered(atMs);
            }
        }
    }
}
