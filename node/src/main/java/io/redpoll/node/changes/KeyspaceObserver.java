package io.redpoll.node.changes;

import io.redpoll.node.store.Access;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import java.util.function.BiPredicate;

/// Receives every change of the node's keys: by clients, scripts, a master, expiry, eviction or a load.
///
/// Data that is derived from keys, such as an index, stays exact with four methods: [#keyChanged], [#keyRemoved],
/// [#databaseEmptied] and [#databasesSwapped]. The methods that begin with `on` or `before` are for observers that
/// tell clients about a change, in the order in which Redis does. They must not use the keyspace, because the change
/// is not complete.
///
/// Methods about a key run under its slot's lock, so several threads call them at once, but never for the same slot.
/// Methods about a database run under all locks. A slice is valid during the call only. No method may throw.
public interface KeyspaceObserver {
    /// Whether the observer needs to know about keys now. Asked before each command, so it must be very fast. If no
    /// observer is active, changes cost nothing. An inactive observer may still be called.
    ///
    /// An observer that becomes active misses no command that gets its locks afterwards.
    boolean isActive();

    /// Called after a command has created or changed a key, or after some fields of a hash have expired. In a
    /// transaction or script, it is called after each command. It may be called twice for one change.
    ///
    /// @param readAccess reads the key's value during this call, even if it has expired. It must not be used to
    ///     write
    default void keyChanged(int database, Slice key, Access readAccess) {}

    /// Called when a key was deleted or has moved, or when it is removed because it has expired or is evicted.
    default void keyRemoved(int database, Slice key) {}

    /// Called for each key after all data was loaded from a file or from a master, and after [#databaseEmptied] for
    /// the old data. All slots are locked meanwhile.
    ///
    /// @param readAccess see [#keyChanged]
    default void keyLoaded(int database, Slice key, Access readAccess) {
        keyChanged(database, key, readAccess);
    }

    /// Called after all keys of a database were deleted.
    ///
    /// @param database a number, or [Keyspace#ALL_DATABASES]
    default void databaseEmptied(int database) {}

    /// Called after SWAPDB.
    default void databasesSwapped(int firstDatabase, int secondDatabase) {}

    /// Called after a full resynchronization or a rollback, without locks: what clients have read may be out of date.
    /// [#keyLoaded] has reported the new keys already. A reload of the same data does not count.
    default void dataReplaced() {}

    /// Called while a command creates, changes or deletes a key.
    default void onWrite(int database, Slice key, Event event) {}

    /// Like [#onWrite], for a change that clients are not told about, such as what a consumer group has read.
    default void onWriteWithoutEvent(int database, Slice key) {}

    /// Called for an event that is no change of its own, such as `del` after `srem` of the last member, or `keymiss`.
    default void onEvent(int database, Slice key, Event event) {}

    /// Called before an expired or evicted key is removed.
    default void beforeRemoval(int database, Slice key, Removal cause) {}

    /// Called before expired fields of a hash are removed.
    ///
    /// @param removesKey whether these are its last fields
    default void beforeFieldExpiry(int database, Slice key, FieldNames fields, boolean removesKey) {}

    /// Called before FLUSHDB or FLUSHALL.
    ///
    /// @param database a number, or [Keyspace#ALL_DATABASES]
    /// @param keyExists tests whether a key exists in a database
    default void beforeFlush(int database, BiPredicate<Integer, Slice> keyExists) {}

    /// Called before SWAPDB.
    ///
    /// @param keyExists tests whether a key exists in a database
    default void beforeSwap(int firstDatabase, int secondDatabase, BiPredicate<Integer, Slice> keyExists) {}
}
