package io.redpoll.node.migration;

import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;

/// Estimates the size of slots from a few of their keys. A few large keys can make the result wrong many times
/// over. Used by one thread, which holds no slot lock.
final class SlotSizes implements AutoCloseable {
    /// How many keys of a slot are measured to estimate the size of all.
    private static final int SAMPLED_KEYS_PER_SLOT = 5;

    /// How many elements of a large value are measured.
    private static final int SAMPLED_ELEMENTS_PER_KEY = 5;

    private final Keyspace keyspace;
    private final Access access;

    SlotSizes(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.access = keyspace.openAccess();
        access.beginCommand(SlotReceiver.CLUSTER_DATABASE, Access.BEFORE_ANY_EXPIRY);
    }

    long estimateBytes(int slot) {
        if (keyspace.keyCount(SlotReceiver.CLUSTER_DATABASE, slot) == 0) {
            return 0;
        }
        var keys = access.keys();
        var sampledBytes = new long[1];
        keyspace.locks().lock(slot);
        try {
            int sampledKeyCount = keys.visitKeysInSlot(
                    slot,
                    SAMPLED_KEYS_PER_SLOT,
                    (key, type) ->
                            sampledBytes[0] += Math.max(0, keys.memoryUsageBytes(key, SAMPLED_ELEMENTS_PER_KEY)));
            return sampledKeyCount == 0 ? 0 : sampledBytes[0] * keys.countInSlot(slot) / sampledKeyCount;
        } finally {
            keyspace.locks().unlock(slot);
        }
    }

    @Override
    public void close() {
        access.close();
    }
}
