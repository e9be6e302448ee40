package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.listpack.ListpackSearch;
import io.redpoll.node.store.listpack.ListpackText;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/// Sets: unordered collections of unique members. One is opened at a time: [#open(Slice)] opens it for reading,
/// [#openForWrite(Slice)] for changes. The other methods apply to the opened one. SMOVE takes a second view
/// ([Access#secondSetsView()]); commands that read several sets side by side use [ScoredSources].
///
/// A small set of whole numbers, or of short members, is packed in the key's record; a larger one has a table with a
/// record for each member. Used by one thread, with the slot of the opened key locked. Arguments may point to the
/// memory of another set, but not of this one.
public final class Sets {
    private static final int INTSET_KIND = Encoding.kind(Type.SET, Encoding.INTSET);
    private static final int LISTPACK_KIND = Encoding.kind(Type.SET, Encoding.LISTPACK);
    private static final int TABLE_KIND = Encoding.kind(Type.SET, Encoding.TABLE);

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final MemberTable members;
    private final SplittableRandom random = new SplittableRandom();
    private final ListpackText memberDecoder = new ListpackText();
    private final ListpackSearch listpackSearch = new ListpackSearch(1);
    private final Slice memberView = new Slice();
    private final ElementIterator elements = new ElementIterator();

    // The key of the opened set.
    private Slice currentKey = new Slice();
    private long currentRecord;
    private int currentKind;
    private int changeCount;
    private boolean isCleared;

    Sets(RecordAccess access, SegmentedHashTable segments) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.members = new MemberTable(cache, segments);
    }

    /// Opens the set at a key for reading.
    ///
    /// @return false if there is no key: the set is empty
    /// @throws WrongTypeException if the key holds another type
    public boolean open(Slice newKey) {
        return open(newKey, access.read(newKey, Type.SET));
    }

    /// Opens the set at a key for changes; the key need not exist. Afterwards, [#finishChanges(Event)] reports the
    /// changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean openForWrite(Slice newKey) {
        changeCount = 0;
        isCleared = false;
        return open(newKey, access.findForWrite(newKey, Type.SET));
    }

    private boolean open(Slice newKey, long foundRecord) {
        currentKey = newKey;
        listpackSearch.reset();
        if (foundRecord == 0) {
            currentRecord = 0;
            return false;
        }
        setRecord(foundRecord);
        return true;
    }

    private void setRecord(long foundRecord) {
        currentRecord = foundRecord;
        currentKind = KeyRecord.kind(foundRecord);
        if (currentKind == TABLE_KIND) {
            members.open(KeyRecord.valueAddress(foundRecord));
        }
    }

    private long valueAddress() {
        return KeyRecord.valueAddress(currentRecord);
    }

    /// Number of members.
    public int count() {
        if (currentRecord == 0) {
            return 0;
        }
        if (currentKind == TABLE_KIND) {
            return members.count();
        }
        return currentKind == INTSET_KIND ? Intset.count(valueAddress()) : Listpack.count(valueAddress());
    }

    public boolean has(Slice name) {
        if (currentRecord == 0) {
            return false;
        }
        if (currentKind == TABLE_KIND) {
            return members.find(name) != 0;
        }
        return currentKind == INTSET_KIND
                ? name.isLong() && Intset.has(valueAddress(), name.toLong())
                : listpackSearch.find(valueAddress(), name) != 0;
    }

    /// Iterates over all members, in no order.
    public ElementIterator elements() {
        return elements.open(KeyRecord.kind(currentRecord), valueAddress());
    }

    /// A random member; all are about equally likely. Valid until the next call. The set must have members.
    public Slice randomMember() {
        if (currentKind == TABLE_KIND) {
            return MemberRecord.name(members.randomRecord(), memberView);
        }
        int index = random.nextInt(count());
        return currentKind == INTSET_KIND
                ? memberDecoder.ofNumber(Intset.at(valueAddress(), index))
                : memberDecoder.ofEntry(Listpack.seek(valueAddress(), index));
    }

    /// Passes about `count` members to the visitor, possibly a few more, starting at a cursor. Returns the next cursor;
    /// 0 means both the start and the end. A packed set is visited completely.
    public long scan(long cursor, int count, Consumer<Slice> visitor) {
        if (currentRecord == 0) {
            return 0;
        }
        if (currentKind != TABLE_KIND) {
            for (var allMembers = elements(); allMembers.next(); ) {
                visitor.accept(allMembers.elementName());
            }
            return 0;
        }
        LongPredicate visitRecord = found -> {
            visitor.accept(MemberRecord.name(found, memberView));
            return true;
        };
        return members.scan(cursor, count, visitRecord);
    }

    /// Adds a member to the current set; returns whether it is new.
    public boolean add(Slice name) {
        if (currentRecord == 0) {
            createEmptySetFor(name);
        }
        if (has(name)) {
            return false;
        }
        changeCount++;
        if (currentKind == INTSET_KIND && !fitsIntset(name)) {
            convertEncoding(fitsListpack(name) ? LISTPACK_KIND : TABLE_KIND);
        } else if (currentKind == LISTPACK_KIND && !fitsListpack(name)) {
            convertEncoding(TABLE_KIND);
        }
        insertNewMember(name);
        return true;
    }

    private void createEmptySetFor(Slice firstMember) {
        int newKind =
                firstMember.isLong() && access.encodingLimits().intsetEntriesMax() > 0 ? INTSET_KIND : LISTPACK_KIND;
        int bytes = newKind == INTSET_KIND ? Intset.emptyBytes() : Listpack.EMPTY_BYTES;
        table.createRecord(currentKey, newKind, bytes, Strings.NO_EXPIRY);
        setRecord(table.find(currentKey));
        if (currentKind == INTSET_KIND) {
            Intset.create(valueAddress());
        } else {
            Listpack.create(valueAddress());
        }
    }

    /// Whether a set with this many members always needs a table.
    boolean needsTable(int memberCount) {
        var limits = access.encodingLimits();
        return memberCount > limits.intsetEntriesMax() && memberCount > limits.setListpackEntriesMax();
    }

    private boolean fitsIntset(Slice name) {
        return name.isLong()
                && count() < access.encodingLimits().intsetEntriesMax()
                && Intset.bytesAfterAdding(valueAddress(), name.toLong()) <= Listpack.BYTES_MAX;
    }

    /// Whether the set can be packed with one more member. An intset can become a listpack only if the size limit for
    /// members allows the text of any `long`.
    private boolean fitsListpack(Slice name) {
        var limits = access.encodingLimits();
        return count() < limits.setListpackEntriesMax()
                && name.length() <= limits.setListpackValueBytesMax()
                && (currentKind != INTSET_KIND || limits.setListpackValueBytesMax() >= Numbers.LONG_TEXT_BYTES_MAX)
                && Listpack.canGrow(listpackBytesMax(), name.length(), 1);
    }

    /// An upper limit for the size of the members in a packed block.
    private long listpackBytesMax() {
        return currentKind == INTSET_KIND
                ? Listpack.EMPTY_BYTES + (long) Listpack.ENTRY_OVERHEAD_MAX * count()
                : Listpack.bytes(valueAddress());
    }

    /// Adds a member that is not in the set.
    private void insertNewMember(Slice name) {
        if (currentKind == TABLE_KIND) {
            members.add(name, 0, 0);
        } else if (currentKind == INTSET_KIND) {
            resizeValue(Intset.bytesAfterAdding(valueAddress(), name.toLong()));
            Intset.add(valueAddress(), name.toLong());
        } else {
            resizeValue(Listpack.bytes(valueAddress()) + Listpack.entryBytesFor(name));
            Listpack.insert(valueAddress(), Listpack.entriesEndAddress(valueAddress()), name);
            listpackSearch.onNameAdded(name);
        }
    }

    private void resizeValue(long bytes) {
        currentRecord = table.resizeValue(currentRecord, bytes, false);
    }

    private void convertEncoding(int newKind) {
        int oldKind = currentKind;
        int oldValueBytes = KeyRecord.valueLength(currentRecord);
        long copyAddress = cache.allocate(oldValueBytes);
        Memory.copy(valueAddress(), copyAddress, oldValueBytes);
        int newBytes = newKind == TABLE_KIND ? MemberTable.HEADER_BYTES : Listpack.EMPTY_BYTES;
        setRecord(
                table.replaceRecord(currentRecord, currentKey, newKind, newBytes, KeyRecord.expiresAt(currentRecord)));
        if (currentKind == TABLE_KIND) {
            members.create(valueAddress());
        } else {
            Listpack.create(valueAddress());
        }
        for (var oldMembers = elements.open(oldKind, copyAddress); oldMembers.next(); ) {
            insertNewMember(oldMembers.elementName());
        }
        cache.free(copyAddress, oldValueBytes);
    }

    /// Removes a member of the current set; returns whether it existed. `name` may point into the set's own memory.
    public boolean remove(Slice name) {
        if (!has(name)) {
            return false;
        }
        changeCount++;
        if (currentKind == TABLE_KIND) {
            // has() has already located the member.
            members.removeFoundMember();
        } else if (currentKind == INTSET_KIND) {
            Intset.removeAt(valueAddress(), Intset.binarySearch(valueAddress(), name.toLong()));
            resizeValue(Intset.bytes(valueAddress()));
        } else {
            Listpack.remove(valueAddress(), listpackSearch.find(valueAddress(), name), 1);
            resizeValue(Listpack.bytes(valueAddress()));
        }
        return true;
    }

    /// Removes all members of the current set.
    public void clear() {
        changeCount += count();
        isCleared = true;
    }

    /// Reports all changes since [#openForWrite(Slice)] as one event, and removes the key if the set is now empty.
    /// Does nothing if nothing was changed.
    public void finishChanges(Event event) {
        if (changeCount == 0) {
            return;
        }
        access.reportChange(currentKey, event);
        if (isCleared || count() == 0) {
            table.find(currentKey);
            table.removeFoundRecord();
            currentRecord = 0;
            access.reportEvent(currentKey, Event.DEL);
        }
        table.recountSize(currentRecord);
    }
}
