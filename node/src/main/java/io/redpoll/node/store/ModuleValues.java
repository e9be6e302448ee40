package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.ModuleType;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// Keys whose values belong to a [ModuleType]. A value is known by the address of its root; 0 stands for no key.
///
/// Used by one thread, with the slot of the key locked.
public final class ModuleValues {
    private final RecordAccess access;

    ModuleValues(RecordAccess access) {
        this.access = access;
    }

    /// The thread's allocator, for the blocks of values.
    public SlabCache cache() {
        return access.cache();
    }

    /// The value of a key, which must not be changed.
    ///
    /// @throws WrongTypeException if the key has another type
    public long read(Slice key, ModuleType type) {
        return root(access.read(key, type.typeCode()));
    }

    /// Like [#read], but a key of another type counts as missing.
    public long readIfTypeMatches(Slice key, ModuleType type) {
        long recordAddress = access.read(key);
        return recordAddress != 0 && KeyRecord.type(recordAddress) == type.typeCode() ? root(recordAddress) : 0;
    }

    /// The value of a key, which may then be changed in place. Afterwards, [#reportChange] reports the change.
    ///
    /// @throws WrongTypeException if the key has another type
    public long findForWrite(Slice key, ModuleType type) {
        return root(access.findForWrite(key, type.typeCode()));
    }

    /// Creates a key that does not exist, and that then owns the value. Afterwards, [#reportChange] reports the
    /// change.
    public void createKey(Slice key, ModuleType type, long root) {
        var table = access.table();
        table.find(key);
        long recordAddress =
                table.createRecord(key, Encoding.kind(type.typeCode(), Encoding.MODULE), Long.BYTES, Strings.NO_EXPIRY);
        Memory.putLong(KeyRecord.valueAddress(recordAddress), root);
    }

    /// Stores the new root of a value, after [#findForWrite] or [#createKey].
    public void setRoot(Slice key, long root) {
        Memory.putLong(KeyRecord.valueAddress(access.table().find(key)), root);
    }

    /// Counts a change of the command, so that it is journalled, and reports it to the observers.
    public void reportChange(Slice key, Event event) {
        access.reportChange(key, event);
    }

    /// Removes a key, and frees its value, after [#reportChange] has reported the removal of its last element.
    public void removeEmptyKey(Slice key) {
        access.table().find(key);
        access.table().removeFoundRecord();
        access.reportEvent(key, Event.DEL);
    }

    private static long root(long recordAddress) {
        return recordAddress == 0 ? 0 : Memory.getLong(KeyRecord.valueAddress(recordAddress));
    }
}
