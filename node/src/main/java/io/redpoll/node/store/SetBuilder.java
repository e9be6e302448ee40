package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A temporary set, in which SUNION and similar commands build their result.
///
/// Used by one thread. Call [#startEmpty()] first, and always close it, because its members use off-heap memory.
public final class SetBuilder implements AutoCloseable {
    private static final int TABLE_KIND = Encoding.kind(Type.SET, Encoding.TABLE);

    /// A larger result is not packed, because no memory is reserved for a second copy.
    private static final int PACKABLE_RESULT_BYTES_MAX = 1 << 20;

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final MemberTable members;
    private final Sets sets;
    private final ElementIterator elements = new ElementIterator();
    private long headerAddress;
    private long totalMemberBytes;

    /// @param sets stores a small result
    SetBuilder(RecordAccess access, SegmentedHashTable segments, Sets sets) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.members = new MemberTable(cache, segments);
        this.sets = sets;
    }

    public SetBuilder startEmpty() {
        totalMemberBytes = 0;
        headerAddress = cache.allocate(MemberTable.HEADER_BYTES);
        members.create(headerAddress);
        return this;
    }

    /// Adds a member; returns whether it is new.
    public boolean add(Slice name) {
        if (has(name)) {
            return false;
        }
        access.beforeResultGrows(name.length(), 0);
        totalMemberBytes += name.length();
        members.add(name, 0, 0);
        return true;
    }

    /// Like [#add(Slice)], but always returns true, for callers that never stop early.
    public boolean addAndContinue(Slice name) {
        add(name);
        return true;
    }

    boolean has(Slice name) {
        return members.find(name) != 0;
    }

    public void clear() {
        MemberTable.free(cache, headerAddress);
        members.create(headerAddress);
        totalMemberBytes = 0;
    }

    public int count() {
        return members.count();
    }

    /// Iterates over all members, in no order.
    public ElementIterator elements() {
        return elements.open(TABLE_KIND, headerAddress);
    }

    /// Frees the memory, unless a key owns it now.
    @Override
    public void close() {
        MemberTable.free(cache, headerAddress);
        cache.free(headerAddress, MemberTable.HEADER_BYTES);
    }

    /// Stores the set at a key and replaces any value there; an empty set deletes the key.
    ///
    /// @param event reported if there are members
    public void storeAt(Slice key, Event event) {
        int count = members.count();
        long oldRecord = access.findForWrite(key);
        int usageMark = oldRecord == 0 ? access.usageMark() : KeyRecord.usageMark(oldRecord);
        if (oldRecord != 0 && count > 0) {
            access.reportOverwrite(key, oldRecord, Type.SET);
            access.markNextKeyAsReplacement();
        }
        if (oldRecord != 0) {
            table.removeFoundRecord();
        }
        if (count > 0) {
            storeMembers(key);
            long recordAddress = table.find(key);
            KeyRecord.setUsageMark(recordAddress, usageMark);
            table.recountSize(recordAddress);
            access.reportChange(key, event);
        } else if (oldRecord != 0) {
            access.reportChange(key, Event.DEL);
        }
    }

    /// Stores a large set as it is, and a small one member by member, so that it can be packed.
    private void storeMembers(Slice key) {
        if (sets.needsTable(members.count()) || totalMemberBytes > PACKABLE_RESULT_BYTES_MAX) {
            table.find(key);
            table.createRecord(key, TABLE_KIND, MemberTable.HEADER_BYTES, Strings.NO_EXPIRY);
            Memory.copy(headerAddress, KeyRecord.valueAddress(table.find(key)), MemberTable.HEADER_BYTES);
            members.create(headerAddress);
            return;
        }
        sets.openForWrite(key);
        for (var resultMembers = elements(); resultMembers.next(); ) {
            sets.add(resultMembers.elementName());
        }
    }
}
