package io.redpoll.node.store;

import io.redpoll.platform.bytes.Slice;

/// Receives the records of a snapshot, each exactly once, in no order.
///
/// Called by several threads, perhaps at the same time, with the record's slot locked: by the thread that runs the
/// snapshot, and by threads that are about to change a record which the snapshot has not reached yet. An implementation
/// must be fast and must not use the keyspace. After an error, it stores the reason and calls [Snapshot#cancel()].
public interface SnapshotSink {
    /// A separate sink for the thread that runs the snapshot, so that other threads do not have to wait for it.
    default SnapshotSink forScanThread() {
        return this;
    }

    /// A separate sink for the large values that other threads are about to change, so that small ones do not have
    /// to wait for them.
    default SnapshotSink forLargeValues() {
        return this;
    }

    /// Whether the thread that runs the snapshot should release the slot, so that the data in the sink can be
    /// processed.
    default boolean shouldEndBatch() {
        return false;
    }

    /// Receives a key with a string value. The slices are valid during the call only.
    ///
    /// @param expiresAtMs [Strings#NO_EXPIRY] if the key does not expire; may be in the past
    /// @param usageMark when or how often the key was used, for [Keyspace#idleSeconds(int)] or
    ///     [Keyspace#lfuCounter(int)], depending on the policy
    void onString(int database, Slice key, Slice value, long expiresAtMs, int usageMark);

    /// Receives a key whose value is not a string. The value must be read during the call.
    ///
    /// @param expiresAtMs see [#onString(int, Slice, Slice, long, int)]
    /// @param usageMark see [#onString(int, Slice, Slice, long, int)]
    void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int usageMark);
}
