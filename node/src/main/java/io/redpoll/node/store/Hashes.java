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

/// Hashes: values by field. One is opened at a time: [#open(Slice)] opens it for reading, [#claim(Slice)] for changes.
/// The other methods apply to the opened one.
///
/// A hash with few, short fields is packed in the key's record. A larger one, or one with fields that expire, has a
/// table with a record for each field. Expired fields count as missing; they are removed when the hash is claimed. Used
/// by one thread, with the slot of the opened key locked. Arguments must not point into the store.
public final class Hashes {
    /// The maximum expiry time of a field. Redis has 48 bits for it, but uses only 46 (t_hash.c).
    public static final long EXPIRY_MAX_MS = (1L << 46) - 1;

    private static final int PACKED = Encoding.kind(Type.HASH, Encoding.LISTPACK);
    private static final int TABLE = Encoding.kind(Type.HASH, Encoding.TABLE);
    private static final int TIMED = Encoding.kind(Type.HASH, Encoding.TIMED_TABLE);
    private static final int DRAWS_MAX = 128;

    /// The most fields that [#randomMember()] collects in the heap.
    private static final int UNEXPIRED_MAX = 32_768;

    /// Receives fields of a hash, one after another; the slices are valid during the call only.
    @FunctionalInterface
    public interface FieldVisitor {
        void visit(Slice field, Slice value);
    }

    /// A command removes up to this many expired fields on its event loop; if there are more, it moves to a worker
    /// thread. Removing a field takes a few hundred nanoseconds.
    private static final int REMOVED_ON_LOOP_MAX = 1000;

    /// A command that must check more fields than this, to find those that have not expired, moves to a worker thread.
    /// Checking a field takes a few tens of nanoseconds.
    private static final int CHECKED_ON_LOOP_MAX = 50_000;

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final MemberTable members;
    private final FieldExpiry fieldExpiry;
    private final SplittableRandom random = new SplittableRandom();
    private final ListpackText fieldText = new ListpackText();
    private final ListpackText valueText = new ListpackText();
    private final ListpackSearch search = new ListpackSearch(2);
    private final Slice field = new Slice();
    private final Slice value = new Slice();
    private final ElementIterator elements = new ElementIterator();

    // The key of the opened hash.
    private Slice key = new Slice();
    private long record;
    private boolean hasExpiredFields;

    /// Whether the hash was opened for reading.
    private boolean isRead;

    /// The records of the fields that have not expired; null unless [#randomMember()] needed them.
    private long @Nullable [] unexpired;

    private int changes;

    Hashes(RecordAccess access, SegmentedHashTable segments, FieldExpiry fieldExpiry) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.members = new MemberTable(cache, segments);
        this.fieldExpiry = fieldExpiry;
    }

    /// Opens the hash at a key for reading.
    ///
    /// @return false if there is no key: the hash is empty
    /// @throws WrongTypeException if the key holds another type
    public boolean open(Slice newKey) {
        boolean exists = open(newKey, access.read(newKey, Type.HASH));
        isRead = true;
        if (hasExpiredFields && !isAnyLeft()) {
            record = 0;
            return false;
        }
        return exists;
    }

    /// Opens the hash at a key for changes; the key need not exist. Afterwards, [#changed(Event)] reports the changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean claim(Slice newKey) {
        changes = 0;
        boolean exists = open(newKey, access.claim(newKey, Type.HASH));
        return hasExpiredFields ? removeExpiredAndReopen() : exists;
    }

    /// Whether at least one field has not expired. Usually, such a field is among the first ones that are checked.
    private boolean isAnyLeft() {
        if (members.count() > FieldTimes.count(home())
                || FieldTimes.isAnyLeft(home(), access.nowMs(), CHECKED_ON_LOOP_MAX)) {
            return true;
        }
        if (members.count() > CHECKED_ON_LOOP_MAX) {
            access.removingMany();
        }
        return FieldTimes.isAnyLeft(home(), access.nowMs(), Integer.MAX_VALUE);
    }

    private boolean removeExpiredAndReopen() {
        if (FieldTimes.hasMoreExpiredThan(home(), access.nowMs(), REMOVED_ON_LOOP_MAX)) {
            access.removingMany();
        }
        long left = fieldExpiry.remove(key, record, FieldExpiry.ALL);
        if (left == 0) {
            table.find(key);
        }
        return open(key, left);
    }

    private boolean open(Slice newKey, long found) {
        key = newKey;
        record = found;
        hasExpiredFields = false;
        isRead = false;
        unexpired = null;
        search.reset();
        if (found == 0) {
            return false;
        }
        int kind = KeyRecord.kind(found);
        if (kind != PACKED) {
            members.open(KeyRecord.valueAddress(found));
            hasExpiredFields = kind == TIMED && FieldTimes.earliest(KeyRecord.valueAddress(found)) <= access.nowMs();
        }
        return true;
    }

    private boolean isPacked() {
        return KeyRecord.kind(record) == PACKED;
    }

    private long packed() {
        return KeyRecord.valueAddress(record);
    }

    private long home() {
        return KeyRecord.valueAddress(record);
    }

    /// Number of fields.
    public int count() {
        if (record == 0) {
            return 0;
        }
        if (isPacked()) {
            return Listpack.count(packed()) / 2;
        }
        if (!hasExpiredFields) {
            return members.count();
        }
        if (isRead && members.count() > CHECKED_ON_LOOP_MAX) {
            access.removingMany();
        }
        return members.count() - FieldTimes.countExpired(home(), access.nowMs());
    }

    /// The value of a field, valid until the next call; null if there is none.
    public @Nullable Slice get(Slice name) {
        if (record == 0) {
            return null;
        }
        if (isPacked()) {
            long entry = packedField(name);
            return entry == 0 ? null : valueText.of(Listpack.next(entry));
        }
        long member = member(name);
        return member == 0 ? null : MemberRecord.value(member, value);
    }

    public boolean has(Slice name) {
        return record != 0 && (isPacked() ? packedField(name) != 0 : member(name) != 0);
    }

    /// The record of a field that has not expired, or 0.
    private long member(Slice name) {
        long member = members.find(name);
        return hasExpiredFields && member != 0 && FieldTimes.isExpired(member, access.nowMs()) ? 0 : member;
    }

    /// When a field expires, in milliseconds since 1970; -1 if it does not expire, -2 if there is no such field.
    public long expiresAt(Slice name) {
        if (!isTimed()) {
            return has(name) ? Strings.NO_EXPIRY : -2;
        }
        long member = member(name);
        if (member == 0) {
            return -2;
        }
        return MemberRecord.hasWord(member) ? MemberRecord.word(member) : Strings.NO_EXPIRY;
    }

    private boolean isTimed() {
        return record != 0 && KeyRecord.kind(record) == TIMED;
    }

    private long packedField(Slice name) {
        return search.find(packed(), name);
    }

    /// Iterates over all fields, in no order.
    public ElementIterator elements() {
        expectHiddenFields(access, record);
        return elements.open(KeyRecord.kind(record), KeyRecord.valueAddress(record), access.nowMs());
    }

    /// Called before an iteration over any value. The count of a hash leaves out its expired fields, but they are
    /// work, too.
    static void expectHiddenFields(RecordAccess access, long record) {
        long home = KeyRecord.valueAddress(record);
        if (KeyRecord.encoding(record) == Encoding.TIMED_TABLE
                && FieldTimes.earliest(home) <= access.nowMs()
                && MemberTable.count(home) > CHECKED_ON_LOOP_MAX) {
            access.removingMany();
        }
    }

    /// Passes a random field to the visitor; all are about equally likely. The hash must have fields.
    public void random(FieldVisitor visitor) {
        if (isPacked()) {
            long entry = Listpack.seek(packed(), 2L * random.nextInt(count()));
            visitor.visit(fieldText.of(entry), valueText.of(Listpack.next(entry)));
        } else {
            visitField(hasExpiredFields ? randomMember() : members.random(), visitor);
        }
    }

    /// A random field that has not expired. If most fields have expired, collects the remaining ones once and picks
    /// from them, or from a random sample if there are many.
    private long randomMember() {
        for (int draw = 0; unexpired == null && draw < DRAWS_MAX; draw++) {
            long member = members.random();
            if (!FieldTimes.isExpired(member, access.nowMs())) {
                return member;
            }
        }
        var records = unexpired;
        if (records == null) {
            int count = count();
            records = new long[Math.min(count, UNEXPIRED_MAX)];
            var all = elements();
            for (int i = 0; i < records.length && all.next(); count--) {
                if (random.nextInt(count) < records.length - i) {
                    records[i++] = all.member();
                }
            }
            unexpired = records;
        }
        return records[random.nextInt(records.length)];
    }

    private void visitField(long member, FieldVisitor visitor) {
        visitor.visit(MemberRecord.name(member, field), MemberRecord.value(member, value));
    }

    /// Passes about `count` fields to the visitor, possibly a few more, starting at a cursor. Returns the next
    /// cursor; 0 means both the start and the end. A packed hash is visited completely. Expired fields count
    /// towards `count`, but are not passed to the visitor.
    public long scan(long cursor, int count, FieldVisitor visitor) {
        if (record == 0) {
            return 0;
        }
        if (isPacked()) {
            for (var all = elements(); all.next(); ) {
                visitor.visit(all.name(), all.value());
            }
            return 0;
        }
        LongPredicate visitIfUnexpired = member -> {
            if (!(hasExpiredFields && FieldTimes.isExpired(member, access.nowMs()))) {
                visitField(member, visitor);
            }
            return true;
        };
        return members.scan(cursor, count, visitIfUnexpired);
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
        changes++;
        if (record == 0) {
            create();
        }
        if (isPacked() && !fits(name, newValue)) {
            unpack(TABLE, MemberTable.HOME_BYTES);
        }
        return isPacked() ? putPacked(name, newValue) : putMember(name, newValue, keepsExpiry);
    }

    private void create() {
        table.create(key, PACKED, Listpack.EMPTY_BYTES, Strings.NO_EXPIRY);
        record = table.find(key);
        Listpack.create(packed());
    }

    /// Whether the hash can stay packed with this field.
    private boolean fits(Slice name, Slice newValue) {
        var limits = access.encodings();
        return name.length() <= limits.hashValueBytesMax()
                && newValue.length() <= limits.hashValueBytesMax()
                && Listpack.mayGrow(Listpack.bytes(packed()), name.length() + (long) newValue.length(), 2)
                && (count() < limits.hashEntriesMax() || (count() == limits.hashEntriesMax() && has(name)));
    }

    private void appendPacked(Slice name, Slice newValue) {
        resize(Listpack.bytes(packed()) + Listpack.entryBytes(name) + Listpack.entryBytes(newValue));
        Listpack.insert(packed(), Listpack.end(packed()), name);
        Listpack.insert(packed(), Listpack.end(packed()), newValue);
        search.added(name);
    }

    private boolean putPacked(Slice name, Slice newValue) {
        long entry = packedField(name);
        if (entry == 0) {
            appendPacked(name, newValue);
            return true;
        }
        int newBytes = Listpack.entryBytes(newValue);
        int bytes = Listpack.bytes(packed());
        long offset = Listpack.next(entry) - packed();
        int growth = newBytes - Listpack.bytesOf(packed() + offset);
        if (growth > 0) {
            resize(bytes + growth);
        }
        Listpack.replace(packed(), packed() + offset, newValue);
        if (growth < 0) {
            resize(bytes + growth);
        }
        return false;
    }

    private void resize(int bytes) {
        record = table.resize(record, bytes, false);
    }

    private boolean putMember(Slice name, Slice newValue, boolean keepsExpiry) {
        long member = members.find(name);
        if (member != 0 && MemberRecord.hasWord(member)) {
            putTimed(member, name, newValue, keepsExpiry);
            return false;
        }
        boolean isNew = member == 0;
        long written = isNew
                ? members.add(name, MemberRecord.VALUE, newValue.length())
                : members.replace(member, name, MemberRecord.VALUE, newValue.length());
        Memory.copy(newValue.address(), MemberRecord.valueAddress(written), newValue.length());
        return isNew;
    }

    private void putTimed(long member, Slice name, Slice newValue, boolean keepsExpiry) {
        long at = MemberRecord.word(member);
        int parts = keepsExpiry ? MemberRecord.VALUE | MemberRecord.WORD : MemberRecord.VALUE;
        long written = members.replace(member, name, parts, newValue.length());
        Memory.copy(newValue.address(), MemberRecord.valueAddress(written), newValue.length());
        if (keepsExpiry) {
            MemberRecord.setWord(written, at);
        } else {
            FieldTimes.setCount(home(), FieldTimes.count(home()) - 1);
            convertIfNoFieldExpires();
        }
    }

    /// Converts the hash to the encoding without expiry times, if no field has an expiry time any more.
    private void convertIfNoFieldExpires() {
        if (FieldTimes.count(home()) == 0) {
            record = table.convert(record, TABLE, MemberTable.HOME_BYTES);
            members.open(home());
        }
    }

    /// Sets the expiry time, which must be in the future, of an existing field of the current hash.
    public void expireAt(Slice name, long atMs) {
        changes++;
        if (!isTimed()) {
            makeTimed();
        }
        long member = members.find(name);
        if (!MemberRecord.hasWord(member)) {
            member = members.replace(member, name, MemberRecord.VALUE | MemberRecord.WORD);
            FieldTimes.setCount(home(), FieldTimes.count(home()) + 1);
        }
        MemberRecord.setWord(member, atMs);
        members.expect(atMs);
        table.expectFields(record);
    }

    private void makeTimed() {
        if (isPacked()) {
            unpack(TIMED, FieldTimes.HOME_BYTES);
        } else {
            record = table.convert(record, TIMED, FieldTimes.HOME_BYTES);
            members.open(home());
        }
        FieldTimes.create(home());
    }

    /// Removes the expiry time of a field of the current hash; returns whether it had one.
    public boolean persist(Slice name) {
        if (expiresAt(name) < 0) {
            return false;
        }
        changes++;
        members.replace(members.find(name), name, MemberRecord.VALUE);
        FieldTimes.setCount(home(), FieldTimes.count(home()) - 1);
        convertIfNoFieldExpires();
        return true;
    }

    /// Converts a packed hash to a table, in which each field has its own record.
    private void unpack(int kind, int homeBytes) {
        int bytes = Listpack.bytes(packed());
        long copy = cache.allocate(bytes);
        Memory.copy(packed(), copy, bytes);
        record = table.replace(record, key, kind, homeBytes, KeyRecord.expiresAt(record));
        members.create(KeyRecord.valueAddress(record));
        for (var all = elements.open(PACKED, copy); all.next(); ) {
            putMember(all.name(), all.value(), false);
        }
        cache.free(copy, bytes);
    }

    /// Removes a field of the current hash; returns whether it existed.
    public boolean remove(Slice name) {
        if (record == 0) {
            return false;
        }
        if (isPacked()) {
            long entry = packedField(name);
            if (entry == 0) {
                return false;
            }
            Listpack.remove(packed(), entry, 2);
            resize(Listpack.bytes(packed()));
        } else {
            long member = members.find(name);
            if (member == 0) {
                return false;
            }
            if (MemberRecord.hasWord(member)) {
                members.removeTimed();
                convertIfNoFieldExpires();
            } else {
                members.remove();
            }
        }
        changes++;
        return true;
    }

    /// Completes the changes of the current hash: reports them as one event, and removes the key if no field is left.
    /// Does nothing if nothing was changed.
    public void changed(Event event) {
        changed(event, null);
    }

    /// Like [#changed(Event)].
    ///
    /// @param more an additional event to report, or null
    public void changed(Event event, @Nullable Event more) {
        if (changes == 0) {
            return;
        }
        access.changed(key, event);
        if (more != null) {
            access.reportEvent(key, more);
        }
        if (count() == 0) {
            table.find(key);
            table.remove();
            record = 0;
            access.reportEvent(key, Event.DEL);
        }
    }
}
