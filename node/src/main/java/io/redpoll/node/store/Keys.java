package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// Operations on keys of any type. Expired keys count as missing.
///
/// Methods that take keys or a slot need the slot locks; [#scan(long, int, Visitor)] and [#visitRandomKey(Visitor)]
/// take them themselves.
public final class Keys {

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final Scan keyScan;
    private final ElementIterator elements = new ElementIterator();
    private final RecordExporter exporter = new RecordExporter();

    Keys(RecordAccess access, SlotLocks locks) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.keyScan = new Scan(access, locks);
    }

    public boolean exists(Slice key) {
        return access.readWithoutTouch(key) != 0;
    }

    /// Like [#exists(Slice)], but in any database. The current database of the access does not change.
    public boolean existsIn(int database, Slice key) {
        int currentDatabase = access.database();
        access.selectDatabase(database);
        boolean exists = peekRecord(key) != 0;
        access.selectDatabase(currentDatabase);
        return exists;
    }

    /// Deletes a key; returns whether it existed.
    public boolean delete(Slice key) {
        if (access.findForWrite(key) == 0) {
            return false;
        }
        table.removeFoundRecord();
        access.reportChange(key, Event.DEL);
        return true;
    }

    /// The type of the key's value, one of the numbers in [Type]. Does not count as a use.
    public int type(Slice key) {
        long recordAddress = access.readWithoutTouch(key);
        return recordAddress == 0 ? Type.NONE : KeyRecord.type(recordAddress);
    }

    /// When the key expires, in milliseconds since 1970; -1 if it does not expire, -2 if there is no key. Does not
    /// count as a use.
    public long expiresAt(Slice key) {
        long recordAddress = access.readWithoutTouch(key);
        return recordAddress == 0 ? -2 : KeyRecord.expiresAt(recordAddress);
    }

    /// Memory that the key uses, including its value and its entry in the table; -1 if there is no key. Does not count
    /// as a use.
    ///
    /// @param sampleCountMax how many elements of a large value to measure; the others are assumed to have the
    ///     same size
    public long memoryUsageBytes(Slice key, long sampleCountMax) {
        long recordAddress = peekRecord(key);
        return recordAddress == 0 ? -1 : SizeCounter.memoryBytes(recordAddress, sampleCountMax);
    }

    /// An estimate of the work for a command that reads the whole value: the number of elements of a large collection,
    /// or bytes / 128 of any other value; 0 if there is no key. Does not count as a use.
    public long estimateReadWork(Slice key) {
        long recordAddress = peekRecord(key);
        return recordAddress == 0 ? 0 : ValueWork.stepsToRead(recordAddress);
    }

    /// Whether a snapshot is in progress that may [need][#estimateSnapshotWork(Slice)] values before they change.
    public boolean isSnapshotRunning() {
        return table.isSnapshotRunning();
    }

    /// An estimate of the work if the next change must first copy the value to the snapshot in progress; otherwise
    /// 0. The value may have expired.
    public long estimateSnapshotWork(Slice key) {
        return table.find(key) == 0 ? 0 : table.estimateSnapshotWork();
    }

    /// Passes a key with its value to a sink; does nothing if there is no key. Does not count as a use.
    public void exportKey(Slice key, SnapshotSink sink) {
        long recordAddress = peekRecord(key);
        if (recordAddress != 0) {
            exporter.export(access.database(), recordAddress, sink);
        }
    }

    /// Sets the expiry time of a key. If it is in the past, the key is deleted.
    ///
    /// @return whether the key existed
    public boolean expireAt(Slice key, long atMs) {
        long recordAddress = access.findForWrite(key);
        if (recordAddress == 0) {
            return false;
        }
        if (atMs <= access.nowMs()) {
            access.removeForPastTime(key);
        } else {
            table.setExpiry(recordAddress, atMs);
            access.reportChange(key, Event.EXPIRE);
        }
        return true;
    }

    /// Like [#expireAt(Slice, long)] for a time in the future, but without an event, because the command already
    /// reports one for the value.
    public void expireSilently(Slice key, long atMs) {
        long recordAddress = access.findForWrite(key);
        if (recordAddress != 0) {
            table.setExpiry(recordAddress, atMs);
        }
    }

    /// Removes the value of a key without an event, because a new value with its own event follows.
    public void deleteSilently(Slice key) {
        if (access.findForWrite(key) != 0) {
            table.removeFoundRecord();
        }
    }

    /// Like [#deleteSilently(Slice)], but the key is reported as overwritten, and then not as new.
    ///
    /// @param type the type of the value that follows
    public void deleteForOverwrite(Slice key, int type) {
        long recordAddress = access.findForWrite(key);
        if (recordAddress != 0) {
            access.reportOverwrite(key, recordAddress, type);
            access.markNextKeyAsReplacement();
            table.removeFoundRecord();
        }
    }

    /// Removes the expiry time of a key; returns whether it had one.
    public boolean persist(Slice key) {
        long recordAddress = access.findForWrite(key);
        if (recordAddress == 0 || !KeyRecord.expires(recordAddress)) {
            return false;
        }
        table.setExpiry(recordAddress, Strings.NO_EXPIRY);
        access.reportChange(key, Event.PERSIST);
        return true;
    }

    /// Moves the value and the expiry of a key to another name, replacing any value there. Both slots are locked.
    /// Renaming a key to itself changes nothing.
    ///
    /// @return whether the key existed
    public boolean rename(Slice sourceKey, Slice targetKey) {
        long renamedRecord = access.findForWrite(sourceKey);
        if (renamedRecord == 0) {
            return false;
        }
        if (sourceKey.sameAs(targetKey)) {
            return true;
        }
        access.beforeStringCopy(renamedRecord);
        int type = KeyRecord.type(renamedRecord);
        int replacedType = removeReplacedValue(targetKey);
        long sourceRecord = table.find(sourceKey);
        table.find(targetKey);
        long targetRecord = table.createRecord(
                targetKey,
                KeyRecord.kind(sourceRecord),
                KeyRecord.valueLength(sourceRecord),
                KeyRecord.expiresAt(sourceRecord));
        Memory.copy(
                KeyRecord.valueAddress(sourceRecord),
                KeyRecord.valueAddress(targetRecord),
                KeyRecord.valueLength(sourceRecord));
        table.noteFieldExpiry(targetRecord);
        table.recountSize(targetRecord);
        table.find(sourceKey);
        table.copyToSnapshotBeforeChange();
        table.removeKeepingValue();
        access.reportChange(sourceKey, Event.RENAME_FROM);
        access.reportChange(targetKey, Event.RENAME_TO);
        access.reportReplacedType(targetKey, replacedType, type);
        return true;
    }

    /// Removes a key without an event, and returns its type; [Type#NONE] if there is no key.
    private int removeReplacedValue(Slice key) {
        long recordAddress = access.findForWrite(key);
        if (recordAddress == 0) {
            return Type.NONE;
        }
        int type = KeyRecord.type(recordAddress);
        table.removeFoundRecord();
        return type;
    }

    /// Copies the value and the expiry time to another key, in any database, replacing any value there. Both slots are
    /// locked. The current database of the access does not change.
    ///
    /// @return whether the key existed
    public boolean copy(Slice sourceKey, Slice targetKey, int toDatabase) {
        long sourceRecord = access.readSourceForWrite(sourceKey);
        if (sourceRecord == 0) {
            return false;
        }
        assert toDatabase != access.database() || !sourceKey.sameAs(targetKey) : "a key is copied to itself";
        access.beforeStringCopy(sourceRecord);
        long expiresAt = KeyRecord.expiresAt(sourceRecord);
        int currentDatabase = access.database();
        access.selectDatabase(toDatabase);
        int replacedType = removeReplacedValue(targetKey);
        putDeepCopy(
                targetKey,
                KeyRecord.kind(sourceRecord),
                KeyRecord.valueAddress(sourceRecord),
                KeyRecord.valueLength(sourceRecord),
                expiresAt);
        access.reportChange(targetKey, Event.COPY_TO);
        access.reportReplacedType(targetKey, replacedType, KeyRecord.type(sourceRecord));
        access.selectDatabase(currentDatabase);
        return true;
    }

    /// Moves a key to another database, where it must not exist. The slot is locked.
    ///
    /// @return whether the key existed here and not there
    public boolean moveToDatabase(Slice key, int toDatabase) {
        if (access.findForWrite(key) == 0) {
            return false;
        }
        int currentDatabase = access.database();
        access.selectDatabase(toDatabase);
        boolean isFreeInTarget = access.findForWrite(key) == 0;
        access.selectDatabase(currentDatabase);
        if (!isFreeInTarget) {
            return false;
        }
        long sourceRecord = table.find(key);
        access.beforeStringCopy(sourceRecord);
        table.copyToSnapshotBeforeChange();
        access.selectDatabase(toDatabase);
        table.find(key);
        int length = KeyRecord.valueLength(sourceRecord);
        long targetRecord =
                table.createRecord(key, KeyRecord.kind(sourceRecord), length, KeyRecord.expiresAt(sourceRecord));
        Memory.copy(KeyRecord.valueAddress(sourceRecord), KeyRecord.valueAddress(targetRecord), length);
        table.noteFieldExpiry(targetRecord);
        table.recountSize(targetRecord);
        access.selectDatabase(currentDatabase);
        table.find(key);
        table.removeKeepingValue();
        access.reportChange(key, Event.MOVE_FROM);
        access.selectDatabase(toDatabase);
        access.reportChange(key, Event.MOVE_TO);
        access.selectDatabase(currentDatabase);
        return true;
    }

    /// Copies a value's bytes, and all memory that they point to, to a key that does not exist.
    private void putDeepCopy(Slice key, int kind, long valueAddress, int length, long expiresAt) {
        table.find(key);
        long targetRecord = table.createRecord(key, kind, length, expiresAt);
        Memory.copy(valueAddress, KeyRecord.valueAddress(targetRecord), length);
        ExternalValues.copy(cache, kind, KeyRecord.valueAddress(targetRecord));
        table.noteFieldExpiry(targetRecord);
        table.recountSize(targetRecord);
    }

    /// Returns an iterator over the elements of a key's value. Null if the value is a string, if there is no key, or if
    /// all fields of a hash have expired. All calls return the same object.
    public @Nullable ElementIterator elements(Slice key) {
        long recordAddress = access.read(key);
        if (recordAddress == 0 || KeyRecord.isString(recordAddress)) {
            return null;
        }
        Hashes.offloadIfManyExpiredFields(access, recordAddress);
        elements.open(KeyRecord.kind(recordAddress), KeyRecord.valueAddress(recordAddress), access.nowMs());
        return elements.hasFieldExpiry() && elements.count() == 0 ? null : elements;
    }

    /// How often the key is used, from 0 to 255 on a logarithmic scale; −1 if there is no key. Does not count as a use.
    public int lfuCounter(Slice key) {
        long recordAddress = peekRecord(key);
        return recordAddress == 0 ? -1 : access.lfuCounter(recordAddress);
    }

    /// The encoding of the value, with Redis's names for OBJECT ENCODING; null if there is no key. Does not count as a
    /// use.
    public @Nullable String encodingName(Slice key) {
        long recordAddress = peekRecord(key);
        if (recordAddress == 0) {
            return null;
        }
        var type = Type.ofCode(KeyRecord.type(recordAddress));
        long valueAddress = KeyRecord.valueAddress(recordAddress);
        var name = type.encodingName(
                KeyRecord.encoding(recordAddress),
                valueAddress,
                KeyRecord.valueLength(recordAddress),
                access.encodingLimits());
        return EncodingNames.inDialect(name, recordAddress, access.dialect());
    }

    /// Sets the idle time of a key, in seconds. Does nothing if there is no key, or with an LFU policy.
    public void setIdleSeconds(Slice key, long seconds) {
        long recordAddress = peekRecord(key);
        if (recordAddress != 0 && !access.isLfuPolicy()) {
            KeyRecord.setUsageMark(recordAddress, (int) (access.usageMark() - seconds) & KeyRecord.USAGE_MARK_MASK);
        }
    }

    /// Sets the LFU counter of a key, from 0 to 255. Does nothing if there is no key, or without an LFU policy.
    public void setLfuCounter(Slice key, int count) {
        long recordAddress = peekRecord(key);
        if (recordAddress != 0 && access.isLfuPolicy()) {
            KeyRecord.setUsageMark(recordAddress, Frequency.encodeLfuValue(access.usageMark(), count));
        }
    }

    /// Marks the key as used now, even if reads currently do not mark keys; returns whether it exists.
    public boolean touch(Slice key) {
        long recordAddress = access.readWithoutTouch(key);
        if (recordAddress == 0) {
            return false;
        }
        KeyRecord.setUsageMark(recordAddress, access.usageMarkAfterUse(recordAddress));
        return true;
    }

    /// Whole seconds since the key was read or written; -1 if there is no key.
    public long idleSeconds(Slice key) {
        long recordAddress = peekRecord(key);
        return recordAddress == 0 ? -1 : KeyRecord.idleSeconds(recordAddress, access.usageMark());
    }

    /// Passes a random key to the visitor; all are about equally likely. Takes the lock itself, so the caller must hold
    /// no lock or [all][Access#setHoldsAllLocks(boolean)].
    ///
    /// @return whether there was a key
    public boolean visitRandomKey(Visitor visitor) {
        return keyScan.visitRandomKey(visitor);
    }

    /// Passes about `count` keys to the visitor, possibly a few more, starting at `cursor`. Returns the next
    /// cursor; 0 means both the start and the end. A key that exists during the whole scan is returned exactly
    /// once. Takes the locks itself, one at a time, so the caller must hold no lock or
    /// [all][Access#setHoldsAllLocks(boolean)].
    public long scan(long cursor, int count, Visitor visitor) {
        return keyScan.scanBatch(cursor, count, visitor);
    }

    /// Like [#scan(long, int, Visitor)], from a position in a slot that the caller has locked. Ends before the first
    /// slot for which `mayContinue` is false or whose lock another thread holds.
    ///
    /// @return the cursor to continue with; −1 at the end
    public long scanFrom(int slot, long position, int count, IntPredicate mayContinue, Visitor visitor) {
        return keyScan.scanFrom(slot, position, count, mayContinue, visitor);
    }

    /// Number of keys in the database: see [Keyspace#keyCount(int)].
    public long count() {
        return table.database().keyCount();
    }

    /// Passes the next batch of a slot's keys with their values to a sink, including expired ones that are not removed
    /// yet. The slot may be unlocked between two calls. A batch then may repeat keys whose
    /// [hash][Slice#hash()] is below the position.
    ///
    /// @param position 0 for the first call, then the result of the previous call
    /// @return the position for the next call; 0 if there are no more keys
    public long exportSlotBatch(int slot, long position, SnapshotSink sink) {
        return exporter.exportSegment(table.database(), slot, position, sink);
    }

    /// Number of keys in a slot, including expired ones that are not removed yet.
    public long countInSlot(int slot) {
        return table.database().keyCountsBySlot.get(slot);
    }

    /// Passes at most `keyCountMax` keys of a slot to the visitor; returns how many.
    public int visitKeysInSlot(int slot, int keyCountMax, Visitor visitor) {
        return keyScan.visitKeysInSlot(slot, keyCountMax, visitor);
    }

    /// Like [RecordAccess#readWithoutTouch(Slice)], but without statistics and events.
    private long peekRecord(Slice key) {
        long recordAddress = table.find(key);
        return recordAddress == 0 || KeyRecord.isExpired(recordAddress, access.nowMs()) ? 0 : recordAddress;
    }
}
