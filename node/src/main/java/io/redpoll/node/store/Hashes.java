package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.listpack.ListpackSearch;
import io.redpoll.node.store.listpack.ListpackText;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Hashes: values by field. One is opened at a time: [#open(Slice)] opens it for reading, [#openForWrite(Slice)] for
/// changes. The other methods apply to the opened one.
///
/// A hash with few, short fields is packed in the key's record. A larger one, or one with fields that expire, has a
/// table with a record for each field. Expired fields count as missing; they are removed when the hash is written. Used
/// by one thread, with the slot of the opened key locked. Arguments must not point into the store.
public final class Hashes {
    /// The maximum expiry time of a field. Redis has 48 bits for it, but uses only 46 (t_hash.c).
    public static final long FIELD_EXPIRY_MS_MAX = (1L << 46) - 1;

    private static final int LISTPACK_KIND = Encoding.kind(Type.HASH, Encoding.LISTPACK);
    private static final int TABLE_KIND = Encoding.kind(Type.HASH, Encoding.TABLE);
    private static final int TABLE_WITH_EXPIRY_KIND = Encoding.kind(Type.HASH, Encoding.TABLE_WITH_EXPIRY);
    private static final int RANDOM_DRAWS_MAX = 128;

    /// The most fields that [#randomUnexpiredField()] collects in the heap.
    private static final int UNEXPIRED_SAMPLE_SIZE_MAX = 32_768;

    /// Receives fields of a hash, one after another; the slices are valid during the call only.
    @FunctionalInterface
    public interface FieldVisitor {
        void visit(Slice field, Slice value);
    }

    /// A command removes up to this many expired fields on its event loop; if there are more, it moves to a worker
    /// thread. Removing a field takes a few hundred nanoseconds.
    private static final int EVENT_LOOP_REMOVALS_MAX = 1000;

    /// A command that must check more fields than this, to find those that have not expired, moves to a worker thread.
    /// Checking a field takes a few tens of nanoseconds.
    private static final int EVENT_LOOP_EXPIRY_CHECKS_MAX = 50_000;

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final MemberTable fieldTable;
    private final FieldExpiry fieldExpiry;
    private final SplittableRandom random = new SplittableRandom();
    private final ListpackText fieldDecoder = new ListpackText();
    private final ListpackText valueDecoder = new ListpackText();
    private final ListpackSearch listpackSearch = new ListpackSearch(2);
    private final Slice fieldView = new Slice();
    private final Slice valueView = new Slice();
    private final ElementIterator elements = new ElementIterator();

    // The key of the opened hash.
    private Slice currentKey = new Slice();
    private long currentRecord;
    private boolean hasExpiredFields;

    /// Whether the hash was opened for reading.
    private boolean isOpenForRead;

    /// The records of the fields that have not expired; null unless [#randomUnexpiredField()] needed them.
    private long @Nullable [] unexpiredRecords;

    private int changeCount;

    Hashes(RecordAccess access, SegmentedHashTable segments, FieldExpiry fieldExpiry) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.fieldTable = new MemberTable(cache, segments);
        this.fieldExpiry = fieldExpiry;
    }

    /// Opens the hash at a key for reading.
    ///
    /// @return false if there is no key: the hash is empty
    /// @throws WrongTypeException if the key holds another type
    public boolean open(Slice newKey) {
        boolean exists = open(newKey, access.read(newKey, Type.HASH));
        isOpenForRead = true;
        if (hasExpiredFields && !hasUnexpiredField()) {
            currentRecord = 0;
            return false;
        }
        return exists;
    }

    /// Opens the hash at a key for changes; the key need not exist. Afterwards, [#finishChanges(Event)] reports
    /// the changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean openForWrite(Slice newKey) {
        changeCount = 0;
        boolean exists = open(newKey, access.findForWrite(newKey, Type.HASH));
        return hasExpiredFields ? removeExpiredAndReopen() : exists;
    }

    /// Whether at least one field has not expired. Usually, such a field is among the first ones that are checked.
    private boolean hasUnexpiredField() {
        if (fieldTable.count() > FieldTimes.expiringFieldCount(headerAddress())
                || FieldTimes.hasUnexpiredField(headerAddress(), access.nowMs(), EVENT_LOOP_EXPIRY_CHECKS_MAX)) {
            return true;
        }
        if (fieldTable.count() > EVENT_LOOP_EXPIRY_CHECKS_MAX) {
            access.beforeSlowExpiryWork();
        }
        return FieldTimes.hasUnexpiredField(headerAddress(), access.nowMs(), Integer.MAX_VALUE);
    }

    private boolean removeExpiredAndReopen() {
        if (FieldTimes.hasMoreExpiredThan(headerAddress(), access.nowMs(), EVENT_LOOP_REMOVALS_MAX)) {
            access.beforeSlowExpiryWork();
        }
        long remainingRecord = fieldExpiry.removeExpiredFields(currentKey, currentRecord, FieldExpiry.ALL_FIELDS);
        if (remainingRecord == 0) {
            table.find(currentKey);
        }
        return open(currentKey, remainingRecord);
    }

    private boolean open(Slice newKey, long foundRecord) {
        currentKey = newKey;
        currentRecord = foundRecord;
        hasExpiredFields = false;
        isOpenForRead = false;
        unexpiredRecords = null;
        listpackSearch.reset();
        if (foundRecord == 0) {
            return false;
        }
        int kind = KeyRecord.kind(foundRecord);
        if (kind != LISTPACK_KIND) {
            fieldTable.open(KeyRecord.valueAddress(foundRecord));
            hasExpiredFields = kind == TABLE_WITH_EXPIRY_KIND
                    && FieldTimes.earliest(KeyRecord.valueAddress(foundRecord)) <= access.nowMs();
        }
        return true;
    }

    private boolean isPacked() {
        return KeyRecord.kind(currentRecord) == LISTPACK_KIND;
    }

    private long listpackAddress() {
        return KeyRecord.valueAddress(currentRecord);
    }

    private long headerAddress() {
        return KeyRecord.valueAddress(currentRecord);
    }

    /// Number of fields.
    public int count() {
        if (currentRecord == 0) {
            return 0;
        }
        if (isPacked()) {
            return Listpack.count(listpackAddress()) / 2;
        }
        if (!hasExpiredFields) {
            return fieldTable.count();
        }
        if (isOpenForRead && fieldTable.count() > EVENT_LOOP_EXPIRY_CHECKS_MAX) {
            access.beforeSlowExpiryWork();
        }
        return fieldTable.count() - FieldTimes.countExpired(headerAddress(), access.nowMs());
    }

    /// The value of a field, valid until the next call; null if there is none.
    public @Nullable Slice get(Slice name) {
        if (currentRecord == 0) {
            return null;
        }
        if (isPacked()) {
            long entryAddress = findPackedField(name);
            return entryAddress == 0 ? null : valueDecoder.ofEntry(Listpack.next(entryAddress));
        }
        long fieldRecord = findUnexpiredField(name);
        return fieldRecord == 0 ? null : MemberRecord.value(fieldRecord, valueView);
    }

    public boolean has(Slice name) {
        return currentRecord != 0 && (isPacked() ? findPackedField(name) != 0 : findUnexpiredField(name) != 0);
    }

    /// The record of a field that has not expired, or 0.
    private long findUnexpiredField(Slice name) {
        long fieldRecord = fieldTable.find(name);
        return hasExpiredFields && fieldRecord != 0 && FieldTimes.isExpired(fieldRecord, access.nowMs())
                ? 0
                : fieldRecord;
    }

    /// When a field expires, in milliseconds since 1970; -1 if it does not expire, -2 if there is no such field.
    public long expiresAt(Slice name) {
        if (!hasFieldExpiry()) {
            return has(name) ? Strings.NO_EXPIRY : -2;
        }
        long fieldRecord = findUnexpiredField(name);
        if (fieldRecord == 0) {
            return -2;
        }
        return MemberRecord.hasScoreOrExpiry(fieldRecord) ? MemberRecord.scoreOrExpiry(fieldRecord) : Strings.NO_EXPIRY;
    }

    private boolean hasFieldExpiry() {
        return currentRecord != 0 && KeyRecord.kind(currentRecord) == TABLE_WITH_EXPIRY_KIND;
    }

    private long findPackedField(Slice name) {
        return listpackSearch.find(listpackAddress(), name);
    }

    /// Iterates over all fields, in no order.
    public ElementIterator elements() {
        offloadIfManyExpiredFields(access, currentRecord);
        return elements.open(KeyRecord.kind(currentRecord), KeyRecord.valueAddress(currentRecord), access.nowMs());
    }

    /// Called before an iteration over any value. The count of a hash leaves out its expired fields, but they are
    /// work, too.
    static void offloadIfManyExpiredFields(RecordAccess access, long recordAddress) {
        long headerAddress = KeyRecord.valueAddress(recordAddress);
        if (KeyRecord.encoding(recordAddress) == Encoding.TABLE_WITH_EXPIRY
                && FieldTimes.earliest(headerAddress) <= access.nowMs()
                && MemberTable.count(headerAddress) > EVENT_LOOP_EXPIRY_CHECKS_MAX) {
            access.beforeSlowExpiryWork();
        }
    }

    /// Passes a random field to the visitor; all are about equally likely. The hash must have fields.
    public void visitRandomField(FieldVisitor visitor) {
        if (isPacked()) {
            long entryAddress = Listpack.seek(listpackAddress(), 2L * random.nextInt(count()));
            visitor.visit(fieldDecoder.ofEntry(entryAddress), valueDecoder.ofEntry(Listpack.next(entryAddress)));
        } else {
            visitField(hasExpiredFields ? randomUnexpiredField() : fieldTable.randomRecord(), visitor);
        }
    }

    /// A random field that has not expired. If most fields have expired, collects the remaining ones once and picks
    /// from them, or from a random sample if there are many.
    private long randomUnexpiredField() {
        for (int draw = 0; unexpiredRecords == null && draw < RANDOM_DRAWS_MAX; draw++) {
            long fieldRecord = fieldTable.randomRecord();
            if (!FieldTimes.isExpired(fieldRecord, access.nowMs())) {
                return fieldRecord;
            }
        }
        var records = unexpiredRecords;
        if (records == null) {
            int count = count();
            records = new long[Math.min(count, UNEXPIRED_SAMPLE_SIZE_MAX)];
            var fields = elements();
            for (int i = 0; i < records.length && fields.next(); count--) {
                if (random.nextInt(count) < records.length - i) {
                    records[i++] = fields.memberRecord();
                }
            }
            unexpiredRecords = records;
        }
        return records[random.nextInt(records.length)];
    }

    private void visitField(long fieldRecord, FieldVisitor visitor) {
        visitor.visit(MemberRecord.name(fieldRecord, fieldView), MemberRecord.value(fieldRecord, valueView));
    }

    /// Passes about `count` fields to the visitor, possibly a few more, starting at a cursor. Returns the next
    /// cursor; 0 means both the start and the end. A packed hash is visited completely. Expired fields count
    /// towards `count`, but are not passed to the visitor.
    public long scan(long cursor, int count, FieldVisitor visitor) {
        if (currentRecord == 0) {
            return 0;
        }
        if (isPacked()) {
            for (var fields = elements(); fields.next(); ) {
                visitor.visit(fields.elementName(), fields.fieldValue());
            }
            return 0;
        }
        LongPredicate visitIfUnexpired = member -> {
            if (!(hasExpiredFields && FieldTimes.isExpired(member, access.nowMs()))) {
                visitField(member, visitor);
            }
            return true;
        };
        return fieldTable.scan(cursor, count, visitIfUnexpired);
    }

    /// Sets a field of the current hash, without an expiry time.
    ///
    /// @return whether the field is new
    public boolean put(Slice name, Slice newValue) {
        return put(name, newValue, false);
    }

    /// Like [#put(Slice, Slice)], but the field keeps its expiry time.
    public boolean putKeepingExpiry(Slice name, Slice newValue) {
        return put(name, newValue, true);
    }

    private boolean put(Slice name, Slice newValue, boolean keepsExpiry) {
        changeCount++;
        if (currentRecord == 0) {
            createEmptyHash();
        }
        if (isPacked() && !staysPackedWith(name, newValue)) {
            convertListpackToTable(TABLE_KIND, MemberTable.HEADER_BYTES);
        }
        return isPacked() ? putPacked(name, newValue) : putInTable(name, newValue, keepsExpiry);
    }

    private void createEmptyHash() {
        table.createRecord(currentKey, LISTPACK_KIND, Listpack.EMPTY_BYTES, Strings.NO_EXPIRY);
        currentRecord = table.find(currentKey);
        Listpack.create(listpackAddress());
    }

    /// Whether the hash can stay packed with this field.
    private boolean staysPackedWith(Slice name, Slice newValue) {
        var limits = access.encodingLimits();
        return name.length() <= limits.hashListpackValueBytesMax()
                && newValue.length() <= limits.hashListpackValueBytesMax()
                && Listpack.canGrow(Listpack.bytes(listpackAddress()), name.length() + (long) newValue.length(), 2)
                && (count() < limits.hashListpackEntriesMax()
                        || (count() == limits.hashListpackEntriesMax() && has(name)));
    }

    private void appendPacked(Slice name, Slice newValue) {
        resizeListpack(
                Listpack.bytes(listpackAddress()) + Listpack.entryBytesFor(name) + Listpack.entryBytesFor(newValue));
        Listpack.insert(listpackAddress(), Listpack.entriesEndAddress(listpackAddress()), name);
        Listpack.insert(listpackAddress(), Listpack.entriesEndAddress(listpackAddress()), newValue);
        listpackSearch.onNameAdded(name);
    }

    private boolean putPacked(Slice name, Slice newValue) {
        long entryAddress = findPackedField(name);
        if (entryAddress == 0) {
            appendPacked(name, newValue);
            return true;
        }
        int newEntryBytes = Listpack.entryBytesFor(newValue);
        int listpackBytes = Listpack.bytes(listpackAddress());
        long valueOffset = Listpack.next(entryAddress) - listpackAddress();
        int growthBytes = newEntryBytes - Listpack.storedEntryBytes(listpackAddress() + valueOffset);
        if (growthBytes > 0) {
            resizeListpack(listpackBytes + growthBytes);
        }
        Listpack.replace(listpackAddress(), listpackAddress() + valueOffset, newValue);
        if (growthBytes < 0) {
            resizeListpack(listpackBytes + growthBytes);
        }
        return false;
    }

    private void resizeListpack(int bytes) {
        currentRecord = table.resizeValue(currentRecord, bytes, false);
    }

    private boolean putInTable(Slice name, Slice newValue, boolean keepsExpiry) {
        long fieldRecord = fieldTable.find(name);
        if (fieldRecord != 0 && MemberRecord.hasScoreOrExpiry(fieldRecord)) {
            replaceExpiringField(fieldRecord, name, newValue, keepsExpiry);
            return false;
        }
        boolean isNew = fieldRecord == 0;
        long newRecordAddress = isNew
                ? fieldTable.add(name, MemberRecord.HAS_VALUE, newValue.length())
                : fieldTable.replace(fieldRecord, name, MemberRecord.HAS_VALUE, newValue.length());
        Memory.copy(newValue.address(), MemberRecord.valueAddress(newRecordAddress), newValue.length());
        return isNew;
    }

    private void replaceExpiringField(long fieldRecord, Slice name, Slice newValue, boolean keepsExpiry) {
        long expiresAtMs = MemberRecord.scoreOrExpiry(fieldRecord);
        int optionalParts =
                keepsExpiry ? MemberRecord.HAS_VALUE | MemberRecord.HAS_SCORE_OR_EXPIRY : MemberRecord.HAS_VALUE;
        long newRecordAddress = fieldTable.replace(fieldRecord, name, optionalParts, newValue.length());
        Memory.copy(newValue.address(), MemberRecord.valueAddress(newRecordAddress), newValue.length());
        if (keepsExpiry) {
            MemberRecord.setScoreOrExpiry(newRecordAddress, expiresAtMs);
        } else {
            FieldTimes.setExpiringFieldCount(headerAddress(), FieldTimes.expiringFieldCount(headerAddress()) - 1);
            convertIfNoFieldExpires();
        }
    }

    /// Converts the hash to the encoding without expiry times, if no field has an expiry time any more.
    private void convertIfNoFieldExpires() {
        if (FieldTimes.expiringFieldCount(headerAddress()) == 0) {
            currentRecord = table.convertEncoding(currentRecord, TABLE_KIND, MemberTable.HEADER_BYTES);
            fieldTable.open(headerAddress());
        }
    }

    /// Sets the expiry time, which must be in the future, of an existing field of the current hash.
    public void expireAt(Slice name, long atMs) {
        changeCount++;
        if (!hasFieldExpiry()) {
            convertToTableWithExpiry();
        }
        long fieldRecord = fieldTable.find(name);
        if (!MemberRecord.hasScoreOrExpiry(fieldRecord)) {
            fieldRecord = fieldTable.replaceKeepingValue(
                    fieldRecord, name, MemberRecord.HAS_VALUE | MemberRecord.HAS_SCORE_OR_EXPIRY);
            FieldTimes.setExpiringFieldCount(headerAddress(), FieldTimes.expiringFieldCount(headerAddress()) + 1);
        }
        MemberRecord.setScoreOrExpiry(fieldRecord, atMs);
        fieldTable.lowerEarliestExpiry(atMs);
        table.noteFieldExpiry(currentRecord);
    }

    private void convertToTableWithExpiry() {
        if (isPacked()) {
            convertListpackToTable(TABLE_WITH_EXPIRY_KIND, FieldTimes.HEADER_BYTES);
        } else {
            currentRecord = table.convertEncoding(currentRecord, TABLE_WITH_EXPIRY_KIND, FieldTimes.HEADER_BYTES);
            fieldTable.open(headerAddress());
        }
        FieldTimes.create(headerAddress());
    }

    /// Removes the expiry time of a field of the current hash; returns whether it had one.
    public boolean persist(Slice name) {
        if (expiresAt(name) < 0) {
            return false;
        }
        changeCount++;
        fieldTable.replaceKeepingValue(fieldTable.find(name), name, MemberRecord.HAS_VALUE);
        FieldTimes.setExpiringFieldCount(headerAddress(), FieldTimes.expiringFieldCount(headerAddress()) - 1);
        convertIfNoFieldExpires();
        return true;
    }

    /// Converts a packed hash to a table, in which each field has its own record.
    private void convertListpackToTable(int kind, int headerBytes) {
        int listpackBytes = Listpack.bytes(listpackAddress());
        long copyAddress = cache.allocate(listpackBytes);
        Memory.copy(listpackAddress(), copyAddress, listpackBytes);
        currentRecord =
                table.replaceRecord(currentRecord, currentKey, kind, headerBytes, KeyRecord.expiresAt(currentRecord));
        fieldTable.create(KeyRecord.valueAddress(currentRecord));
        for (var fields = elements.open(LISTPACK_KIND, copyAddress); fields.next(); ) {
            putInTable(fields.elementName(), fields.fieldValue(), false);
        }
        cache.free(copyAddress, listpackBytes);
    }

    /// Removes a field of the current hash; returns whether it existed.
    public boolean remove(Slice name) {
        if (currentRecord == 0) {
            return false;
        }
        if (isPacked()) {
            long entryAddress = findPackedField(name);
            if (entryAddress == 0) {
                return false;
            }
            Listpack.remove(listpackAddress(), entryAddress, 2);
            resizeListpack(Listpack.bytes(listpackAddress()));
        } else {
            long fieldRecord = fieldTable.find(name);
            if (fieldRecord == 0) {
                return false;
            }
            if (MemberRecord.hasScoreOrExpiry(fieldRecord)) {
                fieldTable.removeFoundExpiringMember();
                convertIfNoFieldExpires();
            } else {
                fieldTable.removeFoundMember();
            }
        }
        changeCount++;
        return true;
    }

    /// Like [#remove(Slice)], for an existing field that gets an expiry time in the past. It counts as expired.
    public void removeForPastTime(Slice name) {
        remove(name);
        access.countFieldExpiredAtOnce();
    }

    /// Completes the changes of the current hash: reports them as one event, and removes the key if no field is left.
    /// Does nothing if nothing was changed.
    public void finishChanges(Event event, FieldNames changedFields) {
        if (changeCount > 0) {
            reportChanges(event, changedFields);
            removeKeyIfEmpty();
        }
    }

    /// Like [#finishChanges(Event, FieldNames)], for an event of the whole key.
    public void finishChanges(Event event) {
        if (changeCount > 0) {
            access.reportChange(currentKey, event);
            removeKeyIfEmpty();
        }
    }

    /// The first step of [#finishChanges(Event, FieldNames)], for a command with several events.
    public void reportChanges(Event event, FieldNames changedFields) {
        access.reportChange(currentKey, event);
        access.reportFields(currentKey, event, changedFields);
    }

    /// Reports another event after [#reportChanges(Event, FieldNames)].
    public void reportAdditionalEvent(Event event, FieldNames changedFields) {
        access.reportEvent(currentKey, event);
        access.reportFields(currentKey, event, changedFields);
    }

    /// The last step of [#finishChanges(Event, FieldNames)].
    public void removeKeyIfEmpty() {
        if (count() == 0) {
            table.find(currentKey);
            table.removeFoundRecord();
            currentRecord = 0;
            access.reportEvent(currentKey, Event.DEL);
        }
        table.recountSize(currentRecord);
    }
}
