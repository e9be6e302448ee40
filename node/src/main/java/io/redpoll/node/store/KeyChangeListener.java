package io.redpoll.node.store;

import io.redpoll.platform.bytes.Slice;

/// Receives the changes of keys in the store. Called with the key's slot locked; the slice is valid during the call
/// only. An implementation must not touch the keyspace.
///
/// Each [Access] has one listener, which journals the changes of its thread and passes them on. To follow the changes
/// of all threads, implement `KeyspaceObserver` instead.
public interface KeyChangeListener {
    /// Ignores all changes.
    KeyChangeListener NO_OP = new KeyChangeListener() {
        @Override
        public void onChanged(int database, Slice key, Event event) {}

        @Override
        public void onAdditionalEvent(int database, Slice key, Event event) {}

        @Override
        public void beforeRemoval(int database, Slice key, Removal reason) {}

        @Override
        public void fieldsExpired(int database, Slice key, FieldNames fields, boolean removesKey) {}
    };

    /// Called when a command has created, changed or deleted a key, but only while
    /// [Access#setReportsChanges(boolean)] is on.
    void onChanged(int database, Slice key, Event event);

    /// Called for an additional event of a change that was already reported: SET with an expiry time reports
    /// `expire` after `set`, and SREM of the last member reports `del` after `srem`. Only while
    /// [Access#setReportsChanges(boolean)] is on.
    void onAdditionalEvent(int database, Slice key, Event event);

    /// Called before the store removes an expired or evicted key; the key still exists. If a command found the key,
    /// this call comes before the command's own change, so that the journal gets a DEL first.
    void beforeRemoval(int database, Slice key, Removal reason);

    /// Called after an event of a hash, with the fields to which it applies.
    default void onFieldsOfEvent(int database, Slice key, Event event, FieldNames fields) {}

    /// Called when a command has given an expiry time in the past to keys or hash fields that count as expired.
    default void onExpiredAtOnce(int keyCount, int fieldCount) {}

    /// Called when a write has looked up a value that it returns or computes from, which counts like a read.
    default void onLookupByWrite(boolean isHit) {}

    /// Called after a read has cached its result in a string, at an offset in bytes.
    default void onResultCached(int database, Slice key, int offset, Slice bytes) {}

    /// Back-pressure: while this is true, keys are not evicted, and expired keys are removed only by writes.
    default boolean needsBackPressure() {
        return false;
    }

    /// Whether background expiry may remove this key or its fields. If not, it asks again a second later.
    default boolean mayExpireInBackground(Slice key) {
        return true;
    }

    /// While this is true, reads change nothing, because no memory is reserved for what they add to the journal.
    default boolean mustReadsAvoidChanges() {
        return false;
    }

    /// Called for a change that clients are not told about, such as what a consumer group has read.
    default void onSilentChange(int database, Slice key) {}

    /// Called before a command removes or checks so many expired fields of a hash that it will be slow; nothing has
    /// changed yet. An implementation may throw, to run the command on another thread.
    default void beforeSlowExpiryWork() {}

    /// Called repeatedly while a scan waits for a slot's lock. The scan holds no other lock, so an implementation
    /// may throw to end it.
    default void onAwaitingLock(int slot) {}

    /// Called before a command copies a string within the store; nothing has changed yet. An implementation may throw,
    /// as in [#beforeSlowExpiryWork()].
    default void beforeStringCopy(long bytes) {}

    /// Called before a temporary result gets another element. May throw to stop the command.
    ///
    /// @param bytes the memory of that element
    /// @param bytesNeededToFinish the memory that is needed in addition to complete the result
    default void beforeResultGrows(long bytes, long bytesNeededToFinish) {}

    /// Like [#beforeRemoval(int, Slice, Removal)], but for expired fields of a hash.
    ///
    /// @param removesKey whether these are the last fields, so that the key is removed, too
    void fieldsExpired(int database, Slice key, FieldNames fields, boolean removesKey);

    /// Called when background expiry is done with a slot, before it releases the lock. The slot may be read now,
    /// through another [Access].
    default void onSlotSwept() {}
}
