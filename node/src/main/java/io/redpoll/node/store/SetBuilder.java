package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A temporary set, in which SUNION and similar commands build their result.
///
/// Used by one thread. Call [#begin()] first, and always close it, because its members use off-heap memory.
public final class SetBuilder implements AutoCloseable {
    private static final int TABLE = Encoding.kind(Type.SET, Encoding.TABLE);

    /// A larger result is not packed, because no memory is reserved for a second copy.
    private static final int COPIED_BYTES_MAX = 1 << 20;

    private final RecordAccess access;
    private final KeyTable table;
    private final SlabCache cache;
    private final MemberTable members;
    private final Sets sets;
    private final ElementIterator elements = new ElementIterator();
    private long home;
    private long nameBytes;

    /// @param sets stores a small result
    SetBuilder(RecordAccess access, SegmentedHashTable segments, Sets sets) {
        this.access = access;
        this.table = access.table();
        this.cache = access.cache();
        this.members = new MemberTable(cache, segments);
        this.sets = sets;
    }

    public SetBuilder begin() {
        nameBytes = 0;
        home = cache.allocate(MemberTable.HOME_BYTES);
        members.create(home);
        return this;
    }

    /// Adds a member; returns whether it is new.
    public boolean add(Slice name) {
        if (has(name)) {
            return false;
        }
        access.building(name.length(), 0);
        nameBytes += name.length();
        members.add(name, 0, 0);
        return true;
    }

    /// Like [#add(Slice)], but always returns true, for callers that never stop early.
    public boolean gather(Slice name) {
        add(name);
        return true;
    }

    boolean has(Slice name) {
        return members.find(name) != 0;
    }

    public void clear() {
        MemberTable.free(cache, home);
        members.create(home);
        nameBytes = 0;
    }

    public int count() {
        return members.count();
    }

    /// Iterates over all members, in no order.
    public ElementIterator elements() {
        return elements.open(TABLE, home);
    }

    /// Frees the memory, unless a key owns it now.
    @Override
    public void close() {
        MemberTable.free(cache, home);
        cache.free(home, MemberTable.HOME_BYTES);
    }

    /// Stores the set at a key and replaces any value there; an empty set deletes the key.
    ///
    /// @param event reported if there are members
    public void storeAt(Slice key, Event event) {
        int count = members.count();
        long before = access.claim(key);
        int usageMark = before == 0 ? access.usageMark() : KeyRecord.usageMark(before);
        if (before != 0 && count > 0) {
            access.overwriting(key, before, Type.SET);
            access.replacing();
        }
        if (before != 0) {
            table.remove();
        }
        if (count > 0) {
            store(key);
            KeyRecord.setUsageMark(table.find(key), usageMark);
            access.changed(key, event);
        } else if (before != 0) {
            access.changed(key, Event.DEL);
        }
    }

    /// Stores a large set as it is, and a small one member by member, so that it can be packed.
    private void store(Slice key) {
        if (sets.isLarge(members.count()) || nameBytes > COPIED_BYTES_MAX) {
            table.find(key);
            table.create(key, TABLE, MemberTable.HOME_BYTES, Strings.NO_EXPIRY);
            Memory.copy(home, KeyRecord.valueAddress(table.find(key)), MemberTable.HOME_BYTES);
            members.create(home);
            return;
        }
        sets.claim(key);
        for (var all = elements(); all.next(); ) {
            sets.add(all.name());
        }
    }
}
