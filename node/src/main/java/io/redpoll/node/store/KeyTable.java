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
    private static final int EXACT_FIT_KEY_BYTES_MAX = 4 << 10;

    private final RecordAccess access;
    private final Databases databases;
    private final Reclaimer reclaimer;
    private final SlabCache cache;
    private final SizeCounter sizeCounter;
    private final SegmentedHashTable segmentedTable;
    private final Slice keyViewForHashing = new Slice();

    private Database selectedDatabase;

    // The result of the last search.
    private int foundSlot;
    private long foundSegment;
    private long foundCellAddress;
    private long foundRecord;

    /// Passes records to a snapshot; created when it is first needed.
    private @Nullable RecordExporter exporter;

    KeyTable(RecordAccess access, Databases databases, Reclaimer reclaimer, SlabCache cache, SizeCounter sizeCounter) {
        this.access = access;
        this.sizeCounter = sizeCounter;
        this.databases = databases;
        this.cache = cache;
        this.segmentedTable = new SegmentedHashTable(
                cache, record -> KeyRecord.key(record, keyViewForHashing).hash());
        this.reclaimer = reclaimer;
        this.selectedDatabase = databases.getOrCreate(0);
    }

    /// Sets the initial capacity of new slot tables, in keys.
    void setInitialCapacity(int keyCount) {
        segmentedTable.setInitialCapacity(keyCount);
    }

    Database database() {
        return selectedDatabase;
    }

    void selectDatabase(Database database) {
        this.selectedDatabase = database;
    }

    /// The key's record, or 0.
    long find(Slice key) {
        foundSlot = key.slot();
        long hash = key.hash();
        long segmentWord = segmentAt(foundSlot, hash);
        foundSegment = segmentWord;
        foundRecord = 0;
        if (segmentWord == 0) {
            return 0;
        }
        int bucketCount = Segment.bucketCount(segmentWord);
        long tag = Segment.tagOfHash(segmentWord, hash);
        long firstBucketAddress = Segment.bucketAddress(segmentWord, 0);
        long bucketsEndAddress = firstBucketAddress + Segment.totalBucketBytes(bucketCount);
        long bucketAddress = firstBucketAddress + (long) Segment.homeBucket(tag, bucketCount) * Segment.BUCKET_BYTES;
        long keyAddress = key.address();
        int keyLength = key.length();
        for (int left = bucketCount; left > 0; left--) {
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                long entry = Memory.getLong(bucketAddress + i);
                if (Segment.tagOfEntry(entry) == tag) {
                    long recordAddress = Segment.record(entry);
                    if (recordAddress != 0 && KeyRecord.keyEquals(recordAddress, keyAddress, keyLength)) {
                        foundCellAddress = bucketAddress + i;
                        foundRecord = recordAddress;
                        return recordAddress;
                    }
                }
            }
            if (!Segment.isOverflowed(bucketAddress)) {
                return 0;
            }
            bucketAddress += Segment.BUCKET_BYTES;
            if (bucketAddress == bucketsEndAddress) {
                bucketAddress = firstBucketAddress;
            }
        }
        return 0;
    }

    /// Like [#find(Slice)], for a record whose entry is known to be in the segment at `segmentWord`.
    void locateEntry(int slot, long segmentWord, long wantedEntry) {
        this.foundSlot = slot;
        this.foundSegment = segmentWord;
        int bucketCount = Segment.bucketCount(segmentWord);
        int bucketIndex = Segment.homeBucket(Segment.tagOfEntry(wantedEntry), bucketCount);
        long recordAddress = Segment.record(wantedEntry);
        foundRecord = recordAddress;
        for (int left = bucketCount; left > 0; left--) {
            long bucketAddress = Segment.bucketAddress(segmentWord, bucketIndex);
            for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
                if (Segment.record(Memory.getLong(bucketAddress + i)) == recordAddress) {
                    foundCellAddress = bucketAddress + i;
                    return;
                }
            }
            bucketIndex = bucketIndex + 1 == bucketCount ? 0 : bucketIndex + 1;
        }
        throw new AssertionError("an entry of slot " + slot + " is gone");
    }

    /// The segment that contains a hash position; 0 if the slot is empty.
    long segmentAt(int slot, long position) {
        return SegmentedHashTable.segmentAt(selectedDatabase.tableRootsBySlot.get(slot), position);
    }

    boolean isSnapshotRunning() {
        return databases.runningSnapshot() != null;
    }

    /// An estimate of the work of [#copyToSnapshotBeforeChange()]; 0 if no snapshot needs the found record.
    long estimateSnapshotWork() {
        return estimateSnapshotWork(foundSegment, foundRecord);
    }

    /// Like [#estimateSnapshotWork()], for any record of a segment.
    long estimateSnapshotWork(long segmentWord, long recordAddress) {
        var snapshot = databases.runningSnapshot();
        return snapshot == null || snapshot.isRecordSaved(segmentWord, recordAddress)
                ? 0
                : ValueWork.stepsToCopy(recordAddress);
    }

    /// Passes the found record to the snapshot in progress, unless the snapshot already has it. Call it before anything
    /// in the record changes.
    void copyToSnapshotBeforeChange() {
        var snapshot = databases.runningSnapshot();
        if (snapshot != null && foundRecord != 0) {
            if (exporter == null) {
                exporter = new RecordExporter();
            }
            snapshot.saveRecord(selectedDatabase.number, foundSegment, foundRecord, exporter);
        }
    }

    /// Marks a record in the found segment so that it is not part of a snapshot: it is new, or its old state was
    /// already saved.
    private void excludeFromSnapshot(long recordAddress) {
        foundRecord = recordAddress;
        var snapshot = databases.runningSnapshot();
        if (snapshot != null) {
            snapshot.skipRecord(foundSegment, recordAddress);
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
        long layoutFlags = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, false);
        long recordAddress = cache.allocate(KeyRecord.neededBytes(layoutFlags, keyLength, valueLength));
        KeyRecord.writeMetadata(
                recordAddress, kind, layoutFlags, keyLength, valueLength, expiresAtMs, 0, access.usageMark());
        Memory.copy(key.address(), KeyRecord.keyAddress(recordAddress), keyLength);

        foundSegment = segmentedTable.segmentWithRoom(
                selectedDatabase.tableRootsBySlot.get(foundSlot), key.hash(), databases.snapshotVersion());
        selectedDatabase.tableRootsBySlot.set(foundSlot, segmentedTable.updatedRoot());
        Segment.insert(foundSegment, Segment.tagOfHash(foundSegment, key.hash()), recordAddress);
        Segment.setCount(foundSegment, Segment.count(foundSegment) + 1);
        excludeFromSnapshot(recordAddress);
        selectedDatabase.keyCountsBySlot.add(foundSlot, 1);
        sizeCounter.countCreated(selectedDatabase, kind, valueLength);
        updateHashesWithExpiringFields(0, Encoding.encodingOfKind(kind));
        if (expires) {
            selectedDatabase.volatileKeyCountsBySlot.add(foundSlot, 1);
            noteKeyExpiry(expiresAtMs);
        }
        access.reportNewKey(key);
        return recordAddress;
    }

    /// Changes the type, length and expiry time of the found record. The caller must write the value's bytes.
    long replaceRecord(long recordAddress, Slice key, int kind, long newLength, long expiresAtMs) {
        int valueLength = KeyRecord.checkedLength(newLength);
        copyToSnapshotBeforeChange();
        reclaimer.freeValue(cache, recordAddress);
        sizeCounter.countReplaced(selectedDatabase, recordAddress, kind, valueLength);
        int usageMark = KeyRecord.usageMark(recordAddress);
        int keyLength = key.length();
        boolean expires = expiresAtMs != ExpiryTime.NONE;
        updateVolatileKeyCount(KeyRecord.expires(recordAddress), expires);
        updateHashesWithExpiringFields(KeyRecord.encoding(recordAddress), Encoding.encodingOfKind(kind));
        long oldLayoutFlags = KeyRecord.layoutFlags(recordAddress);
        long layoutFlags = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, false);
        long recordBytes = KeyRecord.neededBytes(layoutFlags, keyLength, valueLength);
        long newRecordAddress = recordAddress;
        if ((oldLayoutFlags & KeyRecord.HAS_SPARE_CAPACITY) != 0
                || SizeClass.forBytes(recordBytes) != SizeClass.forBytes(KeyRecord.allocatedBytes(recordAddress))) {
            newRecordAddress = cache.allocate(recordBytes);
            replaceBlock(recordAddress, newRecordAddress);
        }
        KeyRecord.writeMetadata(newRecordAddress, kind, layoutFlags, keyLength, valueLength, expiresAtMs, 0, usageMark);
        excludeFromSnapshot(newRecordAddress);
        if (newRecordAddress != recordAddress || layoutFlags != oldLayoutFlags) {
            Memory.copy(key.address(), KeyRecord.keyAddress(newRecordAddress), keyLength);
        }
        if (expires) {
            noteKeyExpiry(expiresAtMs);
        }
        return newRecordAddress;
    }

    /// Changes the length of the found record's value. The existing bytes are kept as far as they fit; the caller must
    /// write the rest.
    ///
    /// @param expectsFurtherGrowth whether the value will probably keep growing, in which case a long value gets
    ///     up to 50 % spare capacity
    long resizeValue(long recordAddress, long newLength, boolean expectsFurtherGrowth) {
        int valueLength = KeyRecord.checkedLength(newLength);
        int keyLength = KeyRecord.keyLength(recordAddress);
        long oldLayoutFlags = KeyRecord.layoutFlags(recordAddress);
        boolean hasSpareCapacity = (oldLayoutFlags & KeyRecord.HAS_SPARE_CAPACITY) != 0;
        boolean expires = KeyRecord.expires(recordAddress);
        long layoutFlags = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, hasSpareCapacity);
        long recordBytes = KeyRecord.neededBytes(layoutFlags, keyLength, valueLength);
        boolean fitsInPlace = hasSpareCapacity
                ? recordBytes <= KeyRecord.allocatedBytes(recordAddress)
                        && recordBytes > KeyRecord.allocatedBytes(recordAddress) / 2
                : layoutFlags == oldLayoutFlags
                        && SizeClass.forBytes(recordBytes)
                                == SizeClass.forBytes(KeyRecord.allocatedBytes(recordAddress));
        if (!fitsInPlace || (hasSpareCapacity && needsCopyWithoutSpareCapacity(recordAddress, valueLength))) {
            access.beforeStringCopy(recordAddress);
        }
        copyToSnapshotBeforeChange();
        if (fitsInPlace) {
            countResizedString(recordAddress, valueLength);
            KeyRecord.setValueLength(recordAddress, valueLength);
            return recordAddress;
        }
        boolean reservesRoomToGrow = expectsFurtherGrowth && valueLength > KeyRecord.SHORT_VALUE_LENGTH_MAX;
        boolean needsSpareCapacity = reservesRoomToGrow || keyLength > EXACT_FIT_KEY_BYTES_MAX;
        layoutFlags = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, needsSpareCapacity);
        recordBytes = KeyRecord.neededBytes(layoutFlags, keyLength, valueLength);
        if (reservesRoomToGrow) {
            // The capacity depends only on the length, so that a replay never gets more than its master had.
            long growthStepBytes = Long.highestOneBit(recordBytes) >>> 1;
            recordBytes = Math.ceilDiv(recordBytes, growthStepBytes) * growthStepBytes;
        } else if (needsSpareCapacity) {
            recordBytes = SizeClass.roundUpToBlockBytes(recordBytes);
        }
        long newRecordAddress = cache.allocate(recordBytes);
        KeyRecord.writeMetadata(
                newRecordAddress,
                KeyRecord.kind(recordAddress),
                layoutFlags,
                keyLength,
                valueLength,
                KeyRecord.expiresAt(recordAddress),
                recordBytes,
                KeyRecord.usageMark(recordAddress));
        KeyRecord.setSizeMark(newRecordAddress, KeyRecord.sizeMark(recordAddress));
        countResizedString(recordAddress, valueLength);
        Memory.copy(
                KeyRecord.keyAddress(recordAddress),
                KeyRecord.keyAddress(newRecordAddress),
                keyLength + (long) Math.min(valueLength, KeyRecord.valueLength(recordAddress)));
        excludeFromSnapshot(newRecordAddress);
        replaceBlock(recordAddress, newRecordAddress);
        return newRecordAddress;
    }

    private void countResizedString(long recordAddress, int valueLength) {
        if (KeyRecord.isString(recordAddress)) {
            sizeCounter.countReplaced(selectedDatabase, recordAddress, Type.STRING, valueLength);
        }
    }

    /// Updates the histograms of sizes when a collection has its final content. Does nothing for the address 0.
    void recountSize(long recordAddress) {
        if (recordAddress != 0) {
            sizeCounter.recountCollection(selectedDatabase, recordAddress);
        }
    }

    /// See [Databases#acquireWriterNumber()].
    int writerNumber() {
        return sizeCounter.writerNumber();
    }

    /// A snapshot does not keep the spare capacity. So a replica or a restart may need room for a copy where this node
    /// does not, and this node must not accept more than they can repeat.
    private static boolean needsCopyWithoutSpareCapacity(long recordAddress, int newLength) {
        int keyLength = KeyRecord.keyLength(recordAddress);
        long layoutFlags = KeyRecord.layoutFlags(recordAddress) & ~KeyRecord.HAS_SPARE_CAPACITY;
        return SizeClass.forBytes(KeyRecord.neededBytes(layoutFlags, keyLength, newLength))
                != SizeClass.forBytes(
                        KeyRecord.neededBytes(layoutFlags, keyLength, KeyRecord.valueLength(recordAddress)));
    }

    /// Changes the encoding and the length of the found record's value. The existing bytes are kept as far as they fit;
    /// the caller must write the rest.
    long convertEncoding(long recordAddress, int kind, int valueLength) {
        long newRecordAddress = resizeValue(recordAddress, valueLength, false);
        updateHashesWithExpiringFields(KeyRecord.encoding(newRecordAddress), Encoding.encodingOfKind(kind));
        KeyRecord.setKind(newRecordAddress, kind);
        return newRecordAddress;
    }

    /// If the found record is a hash with expiring fields, updates the lower bounds for their expiry times.
    void noteFieldExpiry(long recordAddress) {
        if (KeyRecord.encoding(recordAddress) == Encoding.TABLE_WITH_EXPIRY) {
            lowerEarliestExpiry(FieldTimes.earliest(KeyRecord.valueAddress(recordAddress)));
        }
    }

    /// Changes or removes the expiry time of the found record.
    void setExpiry(long recordAddress, long expiresAtMs) {
        boolean expires = expiresAtMs != ExpiryTime.NONE;
        if (KeyRecord.expires(recordAddress) != expires) {
            access.beforeStringCopy(recordAddress);
        }
        copyToSnapshotBeforeChange();
        updateVolatileKeyCount(KeyRecord.expires(recordAddress), expires);
        if (KeyRecord.expires(recordAddress) && expires) {
            KeyRecord.setExpiresAt(recordAddress, expiresAtMs);
        } else if (KeyRecord.expires(recordAddress) || expires) {
            int keyLength = KeyRecord.keyLength(recordAddress);
            int valueLength = KeyRecord.valueLength(recordAddress);
            long layoutFlags = KeyRecord.layoutFlagsFor(keyLength, valueLength, expires, false);
            long newRecordAddress = cache.allocate(KeyRecord.neededBytes(layoutFlags, keyLength, valueLength));
            int kind = KeyRecord.kind(recordAddress);
            int usageMark = KeyRecord.usageMark(recordAddress);
            KeyRecord.writeMetadata(
                    newRecordAddress, kind, layoutFlags, keyLength, valueLength, expiresAtMs, 0, usageMark);
            Memory.copy(
                    KeyRecord.keyAddress(recordAddress),
                    KeyRecord.keyAddress(newRecordAddress),
                    keyLength + (long) valueLength);
            KeyRecord.setSizeMark(newRecordAddress, KeyRecord.sizeMark(recordAddress));
            recountSize(newRecordAddress);
            excludeFromSnapshot(newRecordAddress);
            replaceBlock(recordAddress, newRecordAddress);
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
        long recordAddress = Segment.record(Memory.getLong(foundCellAddress));
        Segment.remove(foundSegment, foundCellAddress);
        int count = Segment.count(foundSegment) - 1;
        Segment.setCount(foundSegment, count);
        selectedDatabase.keyCountsBySlot.add(foundSlot, -1);
        sizeCounter.countRemoved(selectedDatabase, recordAddress);
        updateVolatileKeyCount(KeyRecord.expires(recordAddress), false);
        updateHashesWithExpiringFields(KeyRecord.encoding(recordAddress), 0);
        cache.free(recordAddress, KeyRecord.allocatedBytes(recordAddress));
        if (selectedDatabase.keyCountsBySlot.get(foundSlot) == 0) {
            SegmentedHashTable.free(cache, selectedDatabase.tableRootsBySlot.get(foundSlot));
            selectedDatabase.tableRootsBySlot.set(foundSlot, 0);
            selectedDatabase.earliest.set(foundSlot, ExpiryTime.NEVER);
        } else {
            foundSegment =
                    segmentedTable.shrinkIfSparse(selectedDatabase.tableRootsBySlot.get(foundSlot), foundSegment);
            selectedDatabase.tableRootsBySlot.set(foundSlot, segmentedTable.updatedRoot());
        }
    }

    /// Replaces the block of the found entry by another one, and frees the old block.
    private void replaceBlock(long recordAddress, long newRecordAddress) {
        Segment.setEntryRecord(foundCellAddress, newRecordAddress);
        cache.free(recordAddress, KeyRecord.allocatedBytes(recordAddress));
    }

    private void updateVolatileKeyCount(boolean hadExpiry, boolean hasExpiry) {
        if (hadExpiry != hasExpiry) {
            selectedDatabase.volatileKeyCountsBySlot.add(foundSlot, hasExpiry ? 1 : -1);
        }
    }

    /// Updates the slot's count of hashes with expiring fields when a record's [Encoding] changes from
    /// `oldEncoding` to `newEncoding`.
    private void updateHashesWithExpiringFields(int oldEncoding, int newEncoding) {
        if (oldEncoding == Encoding.TABLE_WITH_EXPIRY || newEncoding == Encoding.TABLE_WITH_EXPIRY) {
            selectedDatabase.hashesWithExpiringFieldsBySlot.add(
                    foundSlot,
                    (newEncoding == Encoding.TABLE_WITH_EXPIRY ? 1 : 0)
                            - (oldEncoding == Encoding.TABLE_WITH_EXPIRY ? 1 : 0));
        }
    }

    private void noteKeyExpiry(long atMs) {
        Segment.setMayHaveVolatileKeys(foundSegment, true);
        lowerEarliestExpiry(atMs);
    }

    private void lowerEarliestExpiry(long atMs) {
        if (atMs < Segment.earliest(foundSegment)) {
            Segment.setEarliestExpiryMs(foundSegment, atMs);
            if (atMs < selectedDatabase.earliest.get(foundSlot)) {
                selectedDatabase.earliest.set(foundSlot, atMs);
                selectedDatabase.expiryAlarm.onEarliestExpiryLowered(atMs);
            }
        }
    }
}
